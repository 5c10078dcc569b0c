---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-egress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Egress
  kubernetes:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
status:
  conditions:
  - lastTransitionTime: "1970-01-01T00:00:00Z"
    message: "the selector comes from labels in flows, not from the workload's object: give --cluster-state, or check it"
    reason: NoWorkloadObject
    status: "True"
    type: SelectorInferred
  selector:
    matchLabels:
      app: web
  ruleCount: 0
  uncoveredCount: 1
  uncovered:
  - id: u2rw9yd
    peer:
      kind: ApiServer
    port: 6443
    extendedPeer:
      entity: ApiServer
    protocol: TCP
    reason: ApiServer
    count: 1
---
# not in any proposal
funnel: {received: 1, learned: 0, skipped: {}, uncovered: 1, violations: 0, errors: 0, lost: 0}
