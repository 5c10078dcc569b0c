apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-api-egress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/derived: "true"
spec:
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
  conditions:
  - type: Blocked
    status: "True"
    reason: DeniedWhileLearning
    message: 1 flow was denied by a policy that the source does not name while learning
    lastTransitionTime: "2026-09-02T09:21:05Z"
  - type: Stable
    status: "True"
    reason: NothingNew
    message: 3 rules, 1 uncovered
    lastTransitionTime: "2026-09-02T09:21:05Z"
  selector:
    matchLabels:
      app: api
  ruleCount: 3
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
    declaredBy:
    - deployment/api (dns)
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
    declaredBy:
    - deployment/api (dns)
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
    declaredBy:
    - secret/database stringData.DATABASE_URL (DATABASE_URL)
  uncoveredCount: 1
  uncovered:
  - id: ustz9vc
    peer:
      kind: External
      address: "198.51.100.7"
      addresses:
      - "198.51.100.7"
      - "198.51.100.8"
      - "198.51.100.9"
      names:
      - pay.example.com
    port: 443
    extendedPeer:
      domainName: pay.example.com
    protocol: TCP
    reason: External
    count: 8
    firstSeen: "2026-09-01T08:00:03Z"
    lastSeen: "2026-09-02T06:45:03Z"
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:01Z"
