---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-webhook-ingress
  namespace: cert-manager
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: webhook
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: webhook
    policyTypes:
    - Ingress
status:
  selector:
    matchLabels:
      app: webhook
  ruleCount: 0
  uncoveredCount: 1
  uncovered:
  - id: udmgvny
    peer:
      kind: ApiServer
      address: "10.0.0.2"
    port: 10250
    extendedPeer:
      entity: ApiServer
    protocol: TCP
    reason: ApiServer
    count: 1
    notes:
    - Cilium matches no node by address
---
# not in any proposal
funnel: {received: 1, learned: 0, skipped: {}, uncovered: 1, violations: 0, errors: 0, lost: 0}
