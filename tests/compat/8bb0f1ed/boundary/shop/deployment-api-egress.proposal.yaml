apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-api-egress
  namespace: shop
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
    message: 3 rules, 0 uncovered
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
  uncoveredCount: 0
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:01Z"
