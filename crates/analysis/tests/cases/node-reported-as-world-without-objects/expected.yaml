---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-ingress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Ingress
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
  - id: ug8cp77
    peer:
      kind: Node
      name: "10.0.0.5"
      address: "10.0.0.5"
    port: 8080
    extendedPeer:
      entity: Nodes
    protocol: TCP
    reason: Node
    count: 2
---
# not in any proposal
funnel: {received: 2, learned: 0, skipped: {}, uncovered: 2, violations: 0, errors: 0, lost: 0}
