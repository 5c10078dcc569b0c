---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-egress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Egress
  kubernetes:
    egress:
    - ports:
      - port: 53
        protocol: TCP
      - port: 53
        protocol: UDP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: kube-system
        podSelector:
          matchLabels:
            k8s-app: kube-dns
    - ports:
      - port: 5432
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: db
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
status:
  conditions:
  - lastTransitionTime: "2026-09-01T10:00:03Z"
    message: 3 rules, 1 uncovered
    reason: NewRules
    status: "False"
    type: Stable
  selector:
    matchLabels:
      app: web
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
    count: 0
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
    count: 3
    firstSeen: "2026-09-01T10:00:00Z"
    lastSeen: "2026-09-01T10:00:02Z"
    services:
    - direct
    - svc/db:80
    example:
      source: web-7d9f8b6c5-abcde
      destination: db-0
  uncoveredCount: 1
  uncovered:
  - id: u2rw9yd
    peer:
      kind: ApiServer
      address: "10.0.0.2"
      service: svc/kubernetes
    port: 6443
    extendedPeer:
      entity: ApiServer
    protocol: TCP
    reason: ApiServer
    count: 1
    firstSeen: "2026-09-01T10:00:03Z"
    lastSeen: "2026-09-01T10:00:03Z"
    notes:
    - Cilium matches no node by address
  learnedSince: "2026-09-01T10:00:00Z"
  lastNewRule: "2026-09-01T10:00:00Z"
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: statefulset-db-ingress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: StatefulSet
    name: db
  direction: Ingress
  kubernetes:
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: web
      ports:
      - port: 5432
        protocol: TCP
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Ingress
status:
  conditions:
  - lastTransitionTime: "2026-09-01T10:00:03Z"
    message: 1 rule, 0 uncovered
    reason: NewRules
    status: "False"
    type: Stable
  selector:
    matchLabels:
      app: db
  ruleCount: 1
  rules:
  - peer:
      kind: Deployment
      namespace: shop
      name: web
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: web
    provenance: observed
    count: 3
    firstSeen: "2026-09-01T10:00:00Z"
    lastSeen: "2026-09-01T10:00:02Z"
    services:
    - direct
    - svc/db:80
    example:
      source: web-7d9f8b6c5-abcde
      destination: db-0
  uncoveredCount: 0
  learnedSince: "2026-09-01T10:00:00Z"
  lastNewRule: "2026-09-01T10:00:00Z"
---
# not in any proposal
funnel: {received: 7, learned: 5, skipped: {}, uncovered: 2, violations: 0, errors: 0, lost: 0}
