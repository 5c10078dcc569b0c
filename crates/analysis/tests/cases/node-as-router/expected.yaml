---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-hooks-ingress
  namespace: ops
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: hooks
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: hooks
    policyTypes:
    - Ingress
status:
  selector:
    matchLabels:
      app: hooks
  ruleCount: 0
  uncoveredCount: 1
  uncovered:
  - id: uz1k0tm
    peer:
      kind: Node
      name: n3
      address: "10.244.7.3"
    port: 8080
    extendedPeer:
      entity: Nodes
    protocol: TCP
    reason: Node
    count: 1
    notes:
    - "router address, original client unknown: on the network of that node, or came through a NodePort or LoadBalancer with externalTrafficPolicy Cluster"
---
# not in any proposal
funnel: {received: 1, learned: 0, skipped: {}, uncovered: 1, violations: 0, errors: 0, lost: 0}
