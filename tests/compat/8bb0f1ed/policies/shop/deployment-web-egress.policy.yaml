apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-web-egress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
spec:
  mode: monitor
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Egress
  kubernetes:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
    egress:
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: kube-system
        podSelector:
          matchLabels:
            k8s-app: kube-dns
      ports:
      - protocol: TCP
        port: 53
      - protocol: UDP
        port: 53
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: api
      ports:
      - protocol: TCP
        port: 8080
status:
  violationCount: 3
  activeViolationCount: 1
  violations:
  - id: vf760ecfd
    direction: Egress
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
    action: monitor
    reason: NoRule
    decidedBy:
      tier: NetworkPolicy
      kind: WorkloadNetworkPolicy
      namespace: shop
      name: deployment-web-egress
    count: 3
    firstSeen: "2026-09-02T12:00:00Z"
    lastSeen: "2026-09-02T12:02:00Z"
  selector:
    matchLabels:
      app: web
  rules:
  - peer:
      kind: Deployment
      namespace: shop
      name: api
    port: 8080
    protocol: TCP
    selector:
      matchLabels:
        app: api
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
      kind: Dns
      namespace: kube-system
    port: 53
    protocol: TCP
    selector:
      matchLabels:
        k8s-app: kube-dns
    provenance: infrastructure
    count: 0
  - peer:
      kind: Dns
      namespace: kube-system
    port: 53
    protocol: UDP
    selector:
      matchLabels:
        k8s-app: kube-dns
    provenance: infrastructure
    count: 10
    firstSeen: "2026-09-01T08:00:02Z"
    lastSeen: "2026-09-02T07:24:02Z"
    services:
    - svc/kube-dns
    example:
      source: web-7d9f8b6c5-abcde
      destination: coredns-5dd5756b68-cnszf
  uncovered:
  - id: ujr958z
    peer:
      kind: External
      address: "203.0.113.7"
      addresses:
      - "203.0.113.7"
      - "203.0.113.8"
      - "203.0.113.9"
      names:
      - api.example.com
    port: 443
    extendedPeer:
      domainName: api.example.com
    protocol: TCP
    reason: External
    count: 8
    firstSeen: "2026-09-01T08:00:03Z"
    lastSeen: "2026-09-02T06:45:03Z"
  - id: uv1v9c5
    peer:
      kind: StatefulSet
      namespace: shop
      name: db
    port: 9999
    selector:
      matchLabels:
        app: db
    protocol: TCP
    reason: Unanswered
    count: 1
    firstSeen: "2026-09-01T21:00:00Z"
    lastSeen: "2026-09-01T21:00:04Z"
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:00Z"
