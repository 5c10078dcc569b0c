apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: statefulset-prometheus-egress
  namespace: monitoring
spec:
  backend: kubernetes
  targetRef:
    kind: StatefulSet
    name: prometheus
  direction: Egress
  kubernetes:
    podSelector:
      matchLabels:
        app: prometheus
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
        port: 9102
status:
  conditions:
  - type: Stable
    status: "True"
    reason: NothingNew
    message: 3 rules, 0 uncovered
    lastTransitionTime: "2026-09-02T09:21:05Z"
  selector:
    matchLabels:
      app: prometheus
  ruleCount: 3
  rules:
  - peer:
      kind: Deployment
      namespace: shop
      name: api
    port: 9102
    protocol: TCP
    selector:
      matchLabels:
        app: api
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
    count: 0
  uncoveredCount: 0
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:04Z"
