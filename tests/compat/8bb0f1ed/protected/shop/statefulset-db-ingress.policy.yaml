apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: statefulset-db-ingress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: statefulset-db-ingress
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: StatefulSet
    name: db
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Ingress
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: api
      ports:
      - protocol: TCP
        port: 5432
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: report
      ports:
      - protocol: TCP
        port: 5432
status:
  violationCount: 0
  activeViolationCount: 0
  selector:
    matchLabels:
      app: db
  rules:
  - peer:
      kind: CronJob
      namespace: shop
      name: report
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: report
    provenance: observed
    count: 4
    firstSeen: "2026-09-01T08:00:05Z"
    lastSeen: "2026-09-02T09:21:05Z"
    services:
    - svc/db
    example:
      source: report-29012345-x9z2k
      destination: db-0
  - peer:
      kind: Deployment
      namespace: shop
      name: api
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: api
    provenance: observed
    count: 40
    firstSeen: "2026-09-01T08:00:01Z"
    lastSeen: "2026-09-02T09:21:01Z"
    services:
    - svc/db
    example:
      source: api-6f5d9c7d8-4tsvd
      destination: db-0
  uncovered:
  - id: ugjtth2
    peer:
      kind: Deployment
      namespace: shop
      name: web
    port: 9999
    selector:
      matchLabels:
        app: web
    protocol: TCP
    reason: Unanswered
    count: 1
    firstSeen: "2026-09-01T21:00:00Z"
    lastSeen: "2026-09-01T21:00:04Z"
    notes:
    - "blocked on purpose: unwanted"
    accepted: true
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:05Z"
