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
  - lastTransitionTime: "2026-09-01T10:00:01Z"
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
    count: 1
    firstSeen: "2026-09-01T10:00:01Z"
    lastSeen: "2026-09-01T10:00:01Z"
    services:
    - direct
    example:
      source: web-7d9f8b6c5-abcde
      destination: db-0
  uncoveredCount: 1
  uncovered:
  - id: u8c5q0f
    peer:
      kind: Remote
      namespace: shop
      name: other/db
    port: 5432
    selector:
      matchLabels:
        app: db
    extendedPeer:
      remotePods:
        cluster: other
        namespace: shop
        podSelector:
          matchLabels:
            app: db
    protocol: TCP
    reason: External
    count: 1
    firstSeen: "2026-09-01T10:00:00Z"
    lastSeen: "2026-09-01T10:00:00Z"
    notes:
    - "in another cluster of the mesh: no NetworkPolicy here selects it"
  learnedSince: "2026-09-01T10:00:00Z"
  lastNewRule: "2026-09-01T10:00:01Z"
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
  - lastTransitionTime: "2026-09-01T10:00:01Z"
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
    count: 1
    firstSeen: "2026-09-01T10:00:01Z"
    lastSeen: "2026-09-01T10:00:01Z"
    services:
    - direct
    example:
      source: web-7d9f8b6c5-abcde
      destination: db-0
  uncoveredCount: 0
  learnedSince: "2026-09-01T10:00:00Z"
  lastNewRule: "2026-09-01T10:00:01Z"
---
# not in any proposal
funnel: {received: 2, learned: 1, skipped: {}, uncovered: 1, violations: 0, errors: 0, lost: 0}
