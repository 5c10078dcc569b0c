apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-cache-ingress
  namespace: shop
spec:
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
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: web
      ports:
      - protocol: TCP
        port: 6379
status:
  conditions:
  - type: Stable
    status: "False"
    reason: NewRules
    message: 1 rule, 0 uncovered
    lastTransitionTime: "2026-09-02T12:02:10Z"
  selector:
    matchLabels:
      app: cache
  ruleCount: 1
  rules:
  - peer:
      kind: Deployment
      namespace: shop
      name: web
    port: 6379
    protocol: TCP
    selector:
      matchLabels:
        app: web
    provenance: observed
    count: 3
    firstSeen: "2026-09-02T12:00:00Z"
    lastSeen: "2026-09-02T12:02:00Z"
    services:
    - svc/cache
    example:
      source: web-7d9f8b6c5-abcde
      destination: cache-5b8c9d7f6-q2w3e
  uncoveredCount: 0
  learnedSince: "2026-09-02T12:00:00Z"
  lastNewRule: "2026-09-02T12:00:00Z"
