apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-web-ingress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: deployment-web-ingress
spec:
  mode: monitor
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
  violationCount: 0
  activeViolationCount: 0
  selector:
    matchLabels:
      app: web
  uncovered:
  - id: u986z0k
    peer:
      kind: Node
      name: n2
      address: "10.0.0.5"
    port: 8080
    extendedPeer:
      entity: Nodes
    protocol: TCP
    reason: Unanswered
    count: 4
    firstSeen: "2026-09-01T08:00:07Z"
    lastSeen: "2026-09-02T03:30:07Z"
  learnedSince: "2026-09-01T08:00:00Z"
