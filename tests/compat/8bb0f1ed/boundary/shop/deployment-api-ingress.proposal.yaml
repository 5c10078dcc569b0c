apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-api-ingress
  namespace: shop
spec:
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
    - from:
      - ipBlock:
          cidr: 198.51.100.1/32
      ports:
      - protocol: TCP
        port: 8080
status:
  conditions:
  - type: Stable
    status: "True"
    reason: NothingNew
    message: 2 rules, 0 uncovered
    lastTransitionTime: "2026-09-02T09:21:05Z"
  selector:
    matchLabels:
      app: api
  ruleCount: 3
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
    lastSeen: "2026-09-02T09:21:00Z"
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
  - peer:
      kind: External
      address: "198.51.100.1"
    port: 8080
    protocol: TCP
    provenance: manual
    count: 0
  uncoveredCount: 0
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:04Z"
