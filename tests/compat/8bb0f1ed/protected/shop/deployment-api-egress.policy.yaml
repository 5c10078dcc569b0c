apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-api-egress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: deployment-api-egress
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: api
  direction: Egress
  kubernetes:
    podSelector:
      matchLabels:
        app: api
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
            app: db
      ports:
      - protocol: TCP
        port: 5432
status:
  violationCount: 0
  activeViolationCount: 0
  selector:
    matchLabels:
      app: api
  rules:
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
    firstSeen: "2026-09-01T08:39:02Z"
    lastSeen: "2026-09-02T08:03:02Z"
    services:
    - svc/kube-dns
    example:
      source: api-6f5d9c7d8-4tsvd
      destination: coredns-5dd5756b68-cnszf
  - peer:
      kind: StatefulSet
      namespace: shop
      name: db
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: db
    provenance: observed
    count: 40
    firstSeen: "2026-09-01T08:00:01Z"
    lastSeen: "2026-09-02T09:21:01Z"
    services:
    - svc/db
    example:
      source: api-6f5d9c7d8-4tsvd
      destination: db-0
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:01Z"
