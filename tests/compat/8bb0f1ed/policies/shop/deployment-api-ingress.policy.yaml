apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-api-ingress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: deployment-api-ingress
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: api
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: api
    policyTypes:
    - Ingress
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: monitoring
        podSelector:
          matchLabels:
            app: prometheus
      ports:
      - protocol: TCP
        port: 9102
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: web
      ports:
      - protocol: TCP
        port: 8080
status:
  violationCount: 0
  activeViolationCount: 0
  selector:
    matchLabels:
      app: api
  rules:
  - peer:
      kind: Deployment
      namespace: shop
      name: web
    port: 8080
    protocol: TCP
    selector:
      matchLabels:
        app: web
    provenance: observed
    count: 40
    firstSeen: "2026-09-01T08:00:00Z"
    lastSeen: "2026-09-02T12:02:10Z"
    services:
    - svc/api
    example:
      source: web-7d9f8b6c5-abcde
      destination: api-6f5d9c7d8-4tsvd
  - peer:
      kind: StatefulSet
      namespace: monitoring
      name: prometheus
    port: 9102
    protocol: TCP
    selector:
      matchLabels:
        app: prometheus
    provenance: observed
    count: 14
    firstSeen: "2026-09-01T08:00:04Z"
    lastSeen: "2026-09-02T09:21:04Z"
    services:
    - direct
    example:
      source: prometheus-0
      destination: api-6f5d9c7d8-4tsvd
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:04Z"
