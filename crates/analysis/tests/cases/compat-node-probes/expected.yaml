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
  selector:
    matchLabels:
      app: web
  ruleCount: 0
  uncoveredCount: 1
  uncovered:
  - id: u9mgxb9
    peer:
      kind: Node
      name: n1
      address: "10.0.0.4"
      addresses:
      - "10.0.0.4"
      - fd00:10::4
    port: 8080
    extendedPeer:
      entity: Nodes
    protocol: TCP
    reason: Node
    count: 2
---
# not in any proposal
funnel: {received: 2, learned: 0, skipped: {}, uncovered: 2, violations: 0, errors: 0, lost: 0}
