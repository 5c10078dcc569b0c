---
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
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: web
      ports:
      - port: 8080
        protocol: TCP
    podSelector:
      matchLabels:
        app: api
    policyTypes:
    - Ingress
status:
  conditions:
  - lastTransitionTime: "2026-09-01T10:00:00Z"
    message: 1 rule, 0 uncovered
    reason: NewRules
    status: "False"
    type: Stable
  selector:
    matchLabels:
      app: api
  ruleCount: 1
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
    count: 2
    firstSeen: "2026-09-01T10:00:00Z"
    lastSeen: "2026-09-01T10:00:00Z"
    services:
    - svc/api:80
    - svc/api:81
  uncoveredCount: 0
  learnedSince: "2026-09-01T10:00:00Z"
  lastNewRule: "2026-09-01T10:00:00Z"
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
      - port: 8080
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: api
    - ports:
      - port: 81
        protocol: TCP
      to:
      - ipBlock:
          cidr: 10.96.0.80/32
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
status:
  conditions:
  - lastTransitionTime: "2026-09-01T10:00:00Z"
    message: 4 rules, 0 uncovered
    reason: NewRules
    status: "False"
    type: Stable
  selector:
    matchLabels:
      app: web
  ruleCount: 4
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
    count: 2
    firstSeen: "2026-09-01T10:00:00Z"
    lastSeen: "2026-09-01T10:00:00Z"
    services:
    - svc/api:80
    - svc/api:81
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
      kind: External
      address: "10.96.0.80"
    port: 81
    protocol: TCP
    provenance: infrastructure
    count: 0
    notes:
    - "compat: only a rule for its address opens this port of the Service"
  uncoveredCount: 0
  learnedSince: "2026-09-01T10:00:00Z"
  lastNewRule: "2026-09-01T10:00:00Z"
---
# not in any proposal
funnel: {received: 2, learned: 2, skipped: {}, uncovered: 0, violations: 0, errors: 0, lost: 0}
