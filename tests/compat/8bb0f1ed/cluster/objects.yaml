apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2027-01-10T00:40:23Z"
    generation: 3
    name: statefulset-prometheus-egress
    namespace: monitoring
    resourceVersion: "285"
    uid: 7de249ff-9668-4149-9aa3-02ee86bff41d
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
    - lastTransitionTime: "2027-01-10T00:40:22Z"
      message: 8 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:40:24Z"
    learnedSince: "2027-01-10T00:39:22Z"
    learnedUntil: "2027-01-10T00:40:24.210129Z"
    ruleCount: 7
    rules:
    - count: 1
      example:
        destination: pg-0
        source: prometheus-0
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:24Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:24Z"
      lastSeen: "2027-01-10T00:40:24Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:24Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
    creationTimestamp: "2027-01-10T00:40:23Z"
    generation: 1
    name: deployment-api-ingress
    namespace: shop
    resourceVersion: "321"
    uid: a74d1633-4ea1-4775-bbda-4d72a42a06cc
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
    - lastTransitionTime: "2027-01-10T00:40:22Z"
      message: 2 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:40:22Z"
    learnedSince: "2027-01-10T00:39:22Z"
    learnedUntil: "2027-01-10T00:40:26.603724Z"
    ruleCount: 2
    rules:
    - count: 3
      example:
        destination: api-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:39:22Z"
      lastSeen: "2027-01-10T00:40:26Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
    creationTimestamp: "2027-01-10T00:40:23Z"
    generation: 2
    name: deployment-cache-ingress
    namespace: shop
    resourceVersion: "282"
    uid: 97130fa8-b6d4-4825-823b-6108126f89ff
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
    - lastTransitionTime: "2027-01-10T00:40:22Z"
      message: 3 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:40:24Z"
    learnedSince: "2027-01-10T00:39:22Z"
    learnedUntil: "2027-01-10T00:40:24.210129Z"
    ruleCount: 3
    rules:
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:24Z"
      lastSeen: "2027-01-10T00:40:24Z"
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
    creationTimestamp: "2027-01-10T00:40:23Z"
    generation: 2
    name: deployment-db-ingress
    namespace: shop
    resourceVersion: "280"
    uid: e683ad3c-5990-4763-8476-e15d3f9cb263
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
    - lastTransitionTime: "2027-01-10T00:40:22Z"
      message: 2 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:40:22Z"
    learnedSince: "2027-01-10T00:39:22Z"
    learnedUntil: "2027-01-10T00:40:24.210129Z"
    ruleCount: 1
    rules:
    - count: 3
      example:
        destination: db-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:39:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:24Z"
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
    creationTimestamp: "2027-01-10T00:40:23Z"
    generation: 2
    name: deployment-web-ingress
    namespace: shop
    resourceVersion: "309"
    uid: abc38703-e71a-4fe4-9c54-1ce128e7b5e6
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
    - lastTransitionTime: "2027-01-10T00:40:22Z"
      message: 2 rules, 1 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:40:25Z"
    learnedSince: "2027-01-10T00:39:22Z"
    learnedUntil: "2027-01-10T00:40:25.388321Z"
    ruleCount: 2
    rules:
    - count: 2
      example:
        destination: web-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:25Z"
      lastSeen: "2027-01-10T00:40:25Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      id: u572xds
      lastSeen: "2027-01-10T00:40:22Z"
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
    creationTimestamp: "2027-01-10T00:40:25Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-api-egress
    name: deployment-api-egress
    namespace: shop
    resourceVersion: "319"
    uid: 1cdca41b-9e5f-41dc-bb75-eb4962a0b29d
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
    - acknowledgedAt: "2027-01-10T00:40:26Z"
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
        firstSeen: "2027-01-10T00:40:25Z"
        id: vacda25a7
        lastSeen: "2027-01-10T00:40:25Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: api
          namespace: shop
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:25Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:25Z"
      message: the policy blocks nothing, and reports the violations in the observed
        connections; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:25Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:25Z"
      message: it would deny the connections in status.violations; allow or acknowledge
        them
      observedGeneration: 1
      reason: ActiveViolations
      status: "True"
      type: WouldDeny
    lastNewRule: "2027-01-10T00:40:22Z"
    learnedSince: "2027-01-10T00:39:22Z"
    learnedUntil: "2027-01-10T00:40:26.603724Z"
    observedGeneration: 1
    rules:
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: api-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:39:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      id: u238teh
      lastSeen: "2027-01-10T00:40:22Z"
      peer:
        address: 203.0.113.8
        kind: External
      port: 443
      protocol: TCP
      reason: External
    - count: 0
      firstSeen: "2027-01-10T00:40:25Z"
      id: uq3mhw5
      lastSeen: "2027-01-10T00:40:25Z"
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
      firstSeen: "2027-01-10T00:40:25Z"
      id: ve66346c4
      lastSeen: "2027-01-10T00:40:25Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: api
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:24Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "322"
    uid: 925f074e-5f5f-4776-96e7-f3666b7c094f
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
    - acknowledgedAt: "2027-01-10T00:40:26Z"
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
        firstSeen: "2027-01-10T00:40:25Z"
        id: v6e034045
        lastSeen: "2027-01-10T00:40:25Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: web
          namespace: shop
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:24Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:24Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:24Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    lastNewRule: "2027-01-10T00:40:22Z"
    learnedSince: "2027-01-10T00:39:22Z"
    learnedUntil: "2027-01-10T00:40:26.603724Z"
    observedGeneration: 1
    rules:
    - count: 1
      example:
        destination: pg-0
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:39:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:22Z"
      id: ukrd558
      lastSeen: "2027-01-10T00:40:22Z"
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
      firstSeen: "2027-01-10T00:40:25Z"
      id: v8f47d2b5
      lastSeen: "2027-01-10T00:40:25Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: web
        namespace: shop
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:24Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-web-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: 925f074e-5f5f-4776-96e7-f3666b7c094f
    resourceVersion: "292"
    uid: c7fd2dd7-f7a0-4587-ae44-c28e22697ef4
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
