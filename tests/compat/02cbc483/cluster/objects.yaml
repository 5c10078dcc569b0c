apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    generation: 3
    name: statefulset-prometheus-egress
    namespace: monitoring
    resourceVersion: "276"
    uid: 56345d6c-3873-4ad4-80d5-061d99d3ccde
  spec:
    backend: kubernetes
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
        - port: 9090
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: api
      - ports:
        - port: 9121
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: cache
      - ports:
        - port: 9187
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: db
      - ports:
        - port: 9090
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: web
      - ports:
        - port: 8008
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              cnpg.io/cluster: pg
      - ports:
        - port: 9100
          protocol: TCP
        to:
        - ipBlock:
            cidr: 192.0.2.0/24
      podSelector:
        matchLabels:
          app: prometheus
      policyTypes:
      - Egress
    targetRef:
      kind: StatefulSet
      name: prometheus
  status:
    conditions:
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: 8 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2026-12-28T19:31:27Z"
    learnedSince: "2026-12-28T19:30:27Z"
    learnedUntil: "2026-12-28T19:31:27.635835Z"
    ruleCount: 7
    rules:
    - count: 1
      example:
        destination: pg-0
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      notes:
      - 'its selector leaves out labels that change: role'
      peer:
        kind: Cluster
        name: pg
        namespace: shop
      port: 8008
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          cnpg.io/cluster: pg
      services:
      - direct
    - count: 2
      example:
        destination: pg-0
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      notes:
      - 'its selector leaves out labels that change: role'
      peer:
        kind: Cluster
        name: pg
        namespace: shop
      port: 9188
      protocol: TCP
      provenance: observed
      refused: true
      selector:
        matchLabels:
          cnpg.io/cluster: pg
      services:
      - direct
    - count: 1
      example:
        destination: api-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: api
        namespace: shop
      port: 9090
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: api
      services:
      - direct
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: cache
        namespace: shop
      port: 9121
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: cache
      services:
      - direct
    - count: 2
      example:
        destination: db-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: db
        namespace: shop
      port: 9187
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: db
      services:
      - direct
    - count: 1
      example:
        destination: web-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: web
        namespace: shop
      port: 9090
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: web
      services:
      - direct
    - count: 0
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: TCP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
    - count: 1
      example:
        destination: coredns-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: UDP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
      services:
      - direct
    selector:
      matchLabels:
        app: prometheus
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    generation: 1
    name: deployment-api-ingress
    namespace: shop
    resourceVersion: "309"
    uid: f314881a-27a8-4f80-ae1c-faef51d5a5b2
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app: prometheus
        ports:
        - port: 9090
          protocol: TCP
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
    targetRef:
      kind: Deployment
      name: api
  status:
    conditions:
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: 2 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2026-12-28T19:31:27Z"
    learnedSince: "2026-12-28T19:30:27Z"
    learnedUntil: "2026-12-28T19:31:28.945363Z"
    ruleCount: 2
    rules:
    - count: 3
      example:
        destination: api-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:30:27Z"
      lastSeen: "2026-12-28T19:31:28Z"
      peer:
        kind: Deployment
        name: web
        namespace: shop
      port: 8080
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: web
      services:
      - direct
    - count: 1
      example:
        destination: api-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: StatefulSet
        name: prometheus
        namespace: monitoring
      port: 9090
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: prometheus
      services:
      - direct
    selector:
      matchLabels:
        app: api
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    generation: 2
    name: deployment-cache-ingress
    namespace: shop
    resourceVersion: "277"
    uid: b031bed8-735c-4dfc-a078-7d238edae19e
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app: prometheus
        ports:
        - port: 9121
          protocol: TCP
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: api
        ports:
        - port: 6379
          protocol: TCP
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: web
        ports:
        - port: 6379
          protocol: TCP
      podSelector:
        matchLabels:
          app: cache
      policyTypes:
      - Ingress
    targetRef:
      kind: Deployment
      name: cache
  status:
    conditions:
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: 3 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2026-12-28T19:31:27Z"
    learnedSince: "2026-12-28T19:30:27Z"
    learnedUntil: "2026-12-28T19:31:27.635835Z"
    ruleCount: 3
    rules:
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: api
        namespace: shop
      port: 6379
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: api
      services:
      - direct
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: web
        namespace: shop
      port: 6379
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: web
      services:
      - direct
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: StatefulSet
        name: prometheus
        namespace: monitoring
      port: 9121
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: prometheus
      services:
      - direct
    selector:
      matchLabels:
        app: cache
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    generation: 2
    name: deployment-db-ingress
    namespace: shop
    resourceVersion: "278"
    uid: 457da838-ab4e-47dc-b0ec-a88d26548c91
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: api
        ports:
        - port: 5432
          protocol: TCP
      podSelector:
        matchLabels:
          app: db
      policyTypes:
      - Ingress
    targetRef:
      kind: Deployment
      name: db
  status:
    conditions:
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: 2 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2026-12-28T19:31:27Z"
    learnedSince: "2026-12-28T19:30:27Z"
    learnedUntil: "2026-12-28T19:31:27.635835Z"
    ruleCount: 1
    rules:
    - count: 3
      example:
        destination: db-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:30:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: api
        namespace: shop
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: api
      services:
      - direct
    - count: 2
      example:
        destination: db-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: StatefulSet
        name: prometheus
        namespace: monitoring
      port: 9187
      protocol: TCP
      provenance: observed
      refused: true
      selector:
        matchLabels:
          app: prometheus
      services:
      - direct
    selector:
      matchLabels:
        app: db
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    generation: 2
    name: deployment-web-ingress
    namespace: shop
    resourceVersion: "298"
    uid: 9d67ae83-7dd7-4a3d-b9d7-0c3bb8f39339
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app: prometheus
        ports:
        - port: 9090
          protocol: TCP
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: api
        ports:
        - port: 5432
          protocol: TCP
      podSelector:
        matchLabels:
          app: web
      policyTypes:
      - Ingress
    targetRef:
      kind: Deployment
      name: web
  status:
    conditions:
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: 2 rules, 1 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2026-12-28T19:31:28Z"
    learnedSince: "2026-12-28T19:30:27Z"
    learnedUntil: "2026-12-28T19:31:28.313489Z"
    ruleCount: 2
    rules:
    - count: 2
      example:
        destination: web-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:28Z"
      lastSeen: "2026-12-28T19:31:28Z"
      peer:
        kind: Deployment
        name: api
        namespace: shop
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: api
      services:
      - direct
    - count: 1
      example:
        destination: web-7d9f8b6c5-abcde
        source: prometheus-0
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: StatefulSet
        name: prometheus
        namespace: monitoring
      port: 9090
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: prometheus
      services:
      - direct
    selector:
      matchLabels:
        app: web
    uncovered:
    - count: 1
      firstSeen: "2026-12-28T19:31:27Z"
      id: u572xds
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        address: 198.51.100.4
        kind: External
      port: 80
      protocol: TCP
      reason: External
    uncoveredCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2026-12-28T19:31:28Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-api-egress
    name: deployment-api-egress
    namespace: shop
    resourceVersion: "308"
    uid: a88166db-4887-4f0d-b4e2-0cee2b2a5212
  spec:
    backend: kubernetes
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
        - port: 6379
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: cache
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
          app: api
      policyTypes:
      - Egress
    mode: monitor
    targetRef:
      kind: Deployment
      name: api
  status:
    acknowledgedViolations:
    - acknowledgedAt: "2026-12-28T19:31:28Z"
      reason: known
      violation:
        action: monitor
        count: 2
        decidedBy:
          kind: WorkloadNetworkPolicy
          name: deployment-api-egress
          namespace: shop
          tier: NetworkPolicy
        dest:
          kind: Deployment
          name: web
          namespace: shop
        direction: Egress
        dstPort: 5432
        firstSeen: "2026-12-28T19:31:28Z"
        id: vacda25a7
        lastSeen: "2026-12-28T19:31:28Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: api
          namespace: shop
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2026-12-28T19:31:28Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-28T19:31:28Z"
      message: violations are found in the observed connections and reported, not
        blocked; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2026-12-28T19:31:28Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-12-28T19:31:28Z"
      message: it would deny the connections in status.violations; allow or acknowledge
        them
      observedGeneration: 1
      reason: ActiveViolations
      status: "True"
      type: WouldDeny
    lastNewRule: "2026-12-28T19:31:27Z"
    learnedSince: "2026-12-28T19:30:27Z"
    learnedUntil: "2026-12-28T19:31:28.945363Z"
    observedGeneration: 1
    rules:
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: cache
        namespace: shop
      port: 6379
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: cache
      services:
      - direct
    - count: 3
      example:
        destination: db-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:30:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: db
        namespace: shop
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: db
      services:
      - direct
    - count: 0
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: TCP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
    - count: 1
      example:
        destination: coredns-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: UDP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
      services:
      - direct
    selector:
      matchLabels:
        app: api
    uncovered:
    - count: 1
      firstSeen: "2026-12-28T19:31:27Z"
      id: u238teh
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        address: 203.0.113.8
        kind: External
      port: 443
      protocol: TCP
      reason: External
    - count: 0
      firstSeen: "2026-12-28T19:31:28Z"
      id: uq3mhw5
      lastSeen: "2026-12-28T19:31:28Z"
      peer:
        address: 203.0.113.9
        kind: External
      port: 443
      protocol: TCP
      reason: External
    violationCount: 3
    violations:
    - action: monitor
      count: 1
      decidedBy:
        kind: WorkloadNetworkPolicy
        name: deployment-api-egress
        namespace: shop
        tier: NetworkPolicy
      dest:
        address: 203.0.113.9
        kind: External
      direction: Egress
      dstPort: 443
      firstSeen: "2026-12-28T19:31:28Z"
      id: ve66346c4
      lastSeen: "2026-12-28T19:31:28Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: api
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "310"
    uid: 8001cf98-c6a9-4280-ad4e-79dda3665c5a
  spec:
    backend: kubernetes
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
        - port: 6379
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: cache
      - ports:
        - port: 5432
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              cnpg.io/cluster: pg
      podSelector:
        matchLabels:
          app: web
      policyTypes:
      - Egress
    mode: protect
    targetRef:
      kind: Deployment
      name: web
  status:
    acknowledgedViolations:
    - acknowledgedAt: "2026-12-28T19:31:28Z"
      reason: known
      violation:
        action: protect
        count: 2
        decidedBy:
          kind: WorkloadNetworkPolicy
          name: deployment-web-egress
          namespace: shop
          tier: NetworkPolicy
        dest:
          address: 203.0.113.9
          kind: External
        direction: Egress
        dstPort: 443
        firstSeen: "2026-12-28T19:31:28Z"
        id: v6e034045
        lastSeen: "2026-12-28T19:31:28Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: web
          namespace: shop
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2026-12-28T19:31:27Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    lastNewRule: "2026-12-28T19:31:27Z"
    learnedSince: "2026-12-28T19:30:27Z"
    learnedUntil: "2026-12-28T19:31:28.945363Z"
    observedGeneration: 1
    rules:
    - count: 1
      example:
        destination: pg-0
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      notes:
      - 'its selector leaves out labels that change: role'
      peer:
        kind: Cluster
        name: pg
        namespace: shop
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          cnpg.io/cluster: pg
      services:
      - direct
    - count: 2
      example:
        destination: api-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:30:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: api
        namespace: shop
      port: 8080
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: api
      services:
      - direct
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Deployment
        name: cache
        namespace: shop
      port: 6379
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: cache
      services:
      - direct
    - count: 0
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: TCP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
    - count: 1
      example:
        destination: coredns-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:27Z"
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: UDP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
      services:
      - direct
    selector:
      matchLabels:
        app: web
    uncovered:
    - count: 1
      firstSeen: "2026-12-28T19:31:27Z"
      id: ukrd558
      lastSeen: "2026-12-28T19:31:27Z"
      peer:
        address: 203.0.113.7
        kind: External
      port: 443
      protocol: TCP
      reason: External
    violationCount: 3
    violations:
    - action: protect
      count: 1
      decidedBy:
        kind: WorkloadNetworkPolicy
        name: deployment-web-egress
        namespace: shop
        tier: NetworkPolicy
      dest:
        kind: Deployment
        name: db
        namespace: shop
      direction: Egress
      dstPort: 6432
      firstSeen: "2026-12-28T19:31:28Z"
      id: v8f47d2b5
      lastSeen: "2026-12-28T19:31:28Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: web
        namespace: shop
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    generation: 1
    name: deployment-web-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: 8001cf98-c6a9-4280-ad4e-79dda3665c5a
    resourceVersion: "285"
    uid: a1cc3a53-7b87-4123-8697-d87d75dfa576
  spec:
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
      - port: 6379
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: cache
    - ports:
      - port: 5432
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            cnpg.io/cluster: pg
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
kind: List
metadata:
  resourceVersion: ""
