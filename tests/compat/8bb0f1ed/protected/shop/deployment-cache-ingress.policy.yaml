apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-cache-ingress
  namespace: shop
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: cache
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: cache
    policyTypes:
    - Ingress
status:
  violationCount: 3
  activeViolationCount: 1
  violations:
  - id: vac3fa981
    direction: Ingress
    source:
      kind: Deployment
      namespace: shop
      name: web
    dest:
      kind: Deployment
      namespace: shop
      name: cache
    protocol: TCP
    dstPort: 6379
    action: protect
    reason: NoRule
    decidedBy:
      tier: NetworkPolicy
      kind: WorkloadNetworkPolicy
      namespace: shop
      name: deployment-cache-ingress
    count: 3
    passedCount: 3
    firstSeen: "2026-09-02T12:00:00Z"
    lastSeen: "2026-09-02T12:02:00Z"
