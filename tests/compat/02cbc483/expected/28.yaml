apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: pod-db-ingress
  namespace: lab
spec:
  backend: kubernetes
  targetRef:
    kind: Pod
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
            kubernetes.io/metadata.name: lab
        podSelector:
          matchLabels:
            app: web
      ports:
      - protocol: TCP
        port: 5432
      - protocol: TCP
        port: 8080
status:
  conditions:
  - type: Stable
    status: "False"
    reason: NewRules
    message: 2 rules, 1 uncovered
    lastTransitionTime: "2026-12-28T19:31:38Z"
  selector:
    matchLabels:
      app: db
  ruleCount: 2
  rules:
  - peer:
      kind: Pod
      namespace: lab
      name: web
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: web
    provenance: observed
    count: 1
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
    services:
    - direct
  - peer:
      kind: Pod
      namespace: lab
      name: web
    port: 8080
    protocol: TCP
    selector:
      matchLabels:
        app: web
    provenance: observed
    count: 3
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
    services:
    - direct
  uncoveredCount: 1
  uncovered:
  - id: un7vrn1
    peer:
      kind: Pod
      namespace: lab
      name: web
    port: 9999
    selector:
      matchLabels:
        app: web
    protocol: TCP
    reason: Unanswered
    count: 1
    firstSeen: "2026-12-28T19:31:38Z"
    lastSeen: "2026-12-28T19:31:38Z"
  learnedSince: "2026-12-28T19:31:32Z"
  lastNewRule: "2026-12-28T19:31:32Z"
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: pod-dns-ingress
  namespace: lab
spec:
  backend: kubernetes
  targetRef:
    kind: Pod
    name: dns
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: dns
    policyTypes:
    - Ingress
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: lab
        podSelector:
          matchLabels:
            app: web
      ports:
      - protocol: UDP
        port: 5353
status:
  conditions:
  - type: Stable
    status: "False"
    reason: NewRules
    message: 1 rule, 0 uncovered
    lastTransitionTime: "2026-12-28T19:31:38Z"
  selector:
    matchLabels:
      app: dns
  ruleCount: 1
  rules:
  - peer:
      kind: Pod
      namespace: lab
      name: web
    port: 5353
    protocol: UDP
    selector:
      matchLabels:
        app: web
    provenance: observed
    count: 1
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
    services:
    - direct
  uncoveredCount: 0
  learnedSince: "2026-12-28T19:31:32Z"
  lastNewRule: "2026-12-28T19:31:32Z"
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: pod-web-egress
  namespace: lab
spec:
  backend: kubernetes
  targetRef:
    kind: Pod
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
            kubernetes.io/metadata.name: lab
        podSelector:
          matchLabels:
            app: db
      ports:
      - protocol: TCP
        port: 5432
      - protocol: TCP
        port: 8080
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: lab
        podSelector:
          matchLabels:
            app: dns
      ports:
      - protocol: UDP
        port: 5353
status:
  conditions:
  - type: Stable
    status: "False"
    reason: NewRules
    message: 3 rules, 3 uncovered
    lastTransitionTime: "2026-12-28T19:31:38Z"
  selector:
    matchLabels:
      app: web
  ruleCount: 3
  rules:
  - peer:
      kind: Pod
      namespace: lab
      name: db
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: db
    provenance: observed
    count: 1
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
    services:
    - direct
  - peer:
      kind: Pod
      namespace: lab
      name: db
    port: 8080
    protocol: TCP
    selector:
      matchLabels:
        app: db
    provenance: observed
    count: 3
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
    services:
    - direct
  - peer:
      kind: Pod
      namespace: lab
      name: dns
    port: 5353
    protocol: UDP
    selector:
      matchLabels:
        app: dns
    provenance: observed
    count: 1
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
    services:
    - direct
  uncoveredCount: 3
  uncovered:
  - id: uftw4ww
    peer:
      kind: External
      address: "192.0.2.2"
      names:
      - u.test
    port: 443
    protocol: TCP
    reason: External
    count: 1
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
  - id: ua2d708
    peer:
      kind: Node
      name: node-1
      address: "10.244.0.1"
    port: 9100
    protocol: TCP
    reason: Node
    count: 1
    firstSeen: "2026-12-28T19:31:32Z"
    lastSeen: "2026-12-28T19:31:32Z"
  - id: uhgeeyx
    peer:
      kind: Pod
      namespace: lab
      name: db
    port: 9999
    selector:
      matchLabels:
        app: db
    protocol: TCP
    reason: Unanswered
    count: 1
    firstSeen: "2026-12-28T19:31:38Z"
    lastSeen: "2026-12-28T19:31:38Z"
  learnedSince: "2026-12-28T19:31:32Z"
  lastNewRule: "2026-12-28T19:31:32Z"
