apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    annotations:
      networkenforcer.kubewarden.io/ignored: "true"
    creationTimestamp: "2027-01-10T00:40:10Z"
    generation: 1
    name: deployment-cache-ingress
    namespace: shop
    resourceVersion: "261"
    uid: 42ef63ea-2df7-4393-a52c-6ffca32452e8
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
    - lastTransitionTime: "2027-01-10T00:40:09Z"
      message: 1 rule, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:40:09Z"
    learnedSince: "2027-01-10T00:40:09Z"
    learnedUntil: "2027-01-10T00:40:09.888278Z"
    ruleCount: 1
    rules:
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:09Z"
      lastSeen: "2027-01-10T00:40:09Z"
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
    selector:
      matchLabels:
        app: cache
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:13Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:13Z"
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 2
    name: deployment-cache-egress
    namespace: shop
    resourceVersion: "285"
    uid: 79f56320-2c68-467b-8e08-37122950a3b9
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
      podSelector:
        matchLabels:
          app: cache
      policyTypes:
      - Egress
    mode: protect
    targetRef:
      kind: Deployment
      name: cache
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 2
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:13Z"
      networkenforcer.kubewarden.io/rules-for: '[{"peer":{"kind":"External","address":"203.0.113.9","names":["backup.example.com"]},"port":443,"protocol":"TCP","provenance":"manual","count":1}]'
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:13Z"
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 3
    name: deployment-db-egress
    namespace: shop
    resourceVersion: "330"
    uid: 1112d6a3-bd20-4385-b98f-6b679c4beb35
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
        - port: 443
          protocol: TCP
        to:
        - ipBlock:
            cidr: 203.0.113.9/32
      podSelector:
        matchLabels:
          app: db
      policyTypes:
      - Egress
    mode: protect
    targetRef:
      kind: Deployment
      name: db
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-10T00:40:14.606541Z"
    observedGeneration: 3
    rules:
    - count: 1
      peer:
        address: 203.0.113.9
        kind: External
        names:
        - backup.example.com
      port: 443
      protocol: TCP
      provenance: manual
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/kept-blocked: '{"shop/job/dump -> shop/deployment/db
        5432/TCP":"unwanted"}'
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:13Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:13Z"
    creationTimestamp: "2027-01-10T00:40:12Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: shop
    resourceVersion: "333"
    uid: d2c25399-ff9e-4795-83a6-551cfaf4d800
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
              app: migrate
        ports:
        - port: 5432
          protocol: TCP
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
    mode: protect
    targetRef:
      kind: Deployment
      name: db
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: a rule selects no pod with app=migrate in shop. Correct the rules in
        the spec
      observedGeneration: 3
      reason: StaleRules
      status: "True"
      type: Stale
    lastNewRule: "2027-01-10T00:40:09Z"
    learnedSince: "2027-01-10T00:40:09Z"
    learnedUntil: "2027-01-10T00:40:09.888278Z"
    observedGeneration: 3
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:09Z"
      lastSeen: "2027-01-10T00:40:09Z"
      peer:
        kind: Deployment
        name: web
        namespace: shop
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: web
      services:
      - direct
    selector:
      matchLabels:
        app: db
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      argocd.argoproj.io/hook: PreSync
      argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded,HookFailed
      argocd.argoproj.io/sync-wave: "-1000"
      networkenforcer.kubewarden.io/copy-of: deployment-db-ingress
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    name: deployment-db-ingress-hook
    namespace: shop
    resourceVersion: "328"
    uid: 87d1c63a-9794-45f1-930c-8e2a16ae62cb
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
              app: migrate
        ports:
        - port: 5432
          protocol: TCP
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
    mode: protect
    targetRef:
      kind: Deployment
      name: db
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: a rule selects no pod with app=migrate in shop. Correct the rules in
        the spec
      observedGeneration: 1
      reason: StaleRules
      status: "True"
      type: Stale
    observedGeneration: 1
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:13Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:13Z"
    creationTimestamp: "2027-01-10T00:40:12Z"
    generation: 2
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "302"
    uid: c0354567-db60-4d74-910b-f4138e106782
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      egress:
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
          app: web
      policyTypes:
      - Egress
    mode: protect
    targetRef:
      kind: Deployment
      name: web
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    lastNewRule: "2027-01-10T00:40:09Z"
    learnedSince: "2027-01-10T00:40:09Z"
    learnedUntil: "2027-01-10T00:40:09.888278Z"
    observedGeneration: 2
    rules:
    - count: 1
      example:
        destination: cache-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:09Z"
      lastSeen: "2027-01-10T00:40:09Z"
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
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:09Z"
      lastSeen: "2027-01-10T00:40:09Z"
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
    selector:
      matchLabels:
        app: web
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:13Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:13Z"
    creationTimestamp: "2027-01-10T00:40:12Z"
    generation: 2
    name: deployment-web-ingress
    namespace: shop
    resourceVersion: "305"
    uid: c2e90a6c-6d02-438f-b78b-4e4a9ae36ea1
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      podSelector:
        matchLabels:
          app: web
      policyTypes:
      - Ingress
    mode: protect
    targetRef:
      kind: Deployment
      name: web
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 2
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:17Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:17Z"
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    name: job-migrate-egress
    namespace: shop
    resourceVersion: "347"
    uid: e238ba1b-3b24-4537-84ad-3c442817b9cf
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
          app: migrate
      policyTypes:
      - Egress
    mode: protect
    targetRef:
      kind: Job
      name: migrate
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 1
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      argocd.argoproj.io/hook: PreSync
      argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded,HookFailed
      argocd.argoproj.io/sync-wave: "-1000"
      networkenforcer.kubewarden.io/copy-of: job-migrate-egress
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    name: job-migrate-egress-hook
    namespace: shop
    resourceVersion: "342"
    uid: b97c6fc9-b3bd-4d9d-915c-10eac0d2c1fd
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
          app: migrate
      policyTypes:
      - Egress
    mode: protect
    targetRef:
      kind: Job
      name: migrate
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 1
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:17Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:17Z"
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    name: job-migrate-ingress
    namespace: shop
    resourceVersion: "348"
    uid: e2660274-7a4d-4ade-a57f-12f3530c665c
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      podSelector:
        matchLabels:
          app: migrate
      policyTypes:
      - Ingress
    mode: protect
    targetRef:
      kind: Job
      name: migrate
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:17Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 1
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/kept-blocked: '{"shop/job/dump -> shop/deployment/db
        5432/TCP":"unwanted"}'
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:13Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:13Z"
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 1
    name: new-workloads-egress
    namespace: shop
    resourceVersion: "341"
    uid: 7e580f92-0bbb-4316-980c-d31cec1a6b62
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
      podSelector: {}
      policyTypes:
      - Egress
    mode: protect
  status:
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-10T00:40:15.104472Z"
    observedGeneration: 1
    violationCount: 1
    violations:
    - action: protect
      count: 1
      decidedBy:
        kind: WorkloadNetworkPolicy
        name: new-workloads-egress
        namespace: shop
        tier: NetworkPolicy
      dest:
        kind: Deployment
        name: db
        namespace: shop
      direction: Egress
      dstPort: 5432
      firstSeen: "2027-01-10T00:40:15Z"
      id: v936de48d
      lastSeen: "2027-01-10T00:40:15Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Job
        name: migrate
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/left-open: '{"deployment-cache-ingress":{"matchLabels":{"app":"cache"}}}'
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:13Z"
      networkenforcer.kubewarden.io/trial: 3153600000s
      networkenforcer.kubewarden.io/trial-started: "2027-01-10T00:40:13Z"
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 1
    name: new-workloads-ingress
    namespace: shop
    resourceVersion: "311"
    uid: e0ece05b-7e04-4c67-97db-467037dee9d8
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      podSelector: {}
      policyTypes:
      - Ingress
    mode: protect
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:13Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 1
    violationCount: 0
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-cache-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-cache-egress
      uid: 79f56320-2c68-467b-8e08-37122950a3b9
    resourceVersion: "283"
    uid: aedc40a3-7dd0-423e-8b09-a8e934cdeabe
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
    podSelector:
      matchLabels:
        app: cache
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 2
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-db-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-db-egress
      uid: 1112d6a3-bd20-4385-b98f-6b679c4beb35
    resourceVersion: "324"
    uid: ad0a2b22-6396-4e7c-a41d-27a230488810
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
      - port: 443
        protocol: TCP
      to:
      - ipBlock:
          cidr: 203.0.113.9/32
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 2
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-db-ingress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-db-ingress
      uid: d2c25399-ff9e-4795-83a6-551cfaf4d800
    resourceVersion: "332"
    uid: 4f615d52-0a59-4143-9427-cd4917b3a997
  spec:
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: migrate
      ports:
      - port: 5432
        protocol: TCP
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
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-db-ingress-hook
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-db-ingress-hook
      uid: 87d1c63a-9794-45f1-930c-8e2a16ae62cb
    resourceVersion: "327"
    uid: b8e27504-4355-4569-a4d5-53d82eb7acda
  spec:
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: migrate
      ports:
      - port: 5432
        protocol: TCP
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
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:13Z"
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
      uid: c0354567-db60-4d74-910b-f4138e106782
    resourceVersion: "300"
    uid: baa46dfd-bc51-4e89-b700-3eba3e18883a
  spec:
    egress:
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
        app: web
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-web-ingress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-ingress
      uid: c2e90a6c-6d02-438f-b78b-4e4a9ae36ea1
    resourceVersion: "303"
    uid: e8c87691-4a6c-4b39-872f-6d55cc62e564
  spec:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: job-migrate-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: job-migrate-egress
      uid: e238ba1b-3b24-4537-84ad-3c442817b9cf
    resourceVersion: "344"
    uid: 44c47b5d-fa2d-43a6-87ce-abd64f1d437a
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
        app: migrate
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: job-migrate-egress-hook
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: job-migrate-egress-hook
      uid: b97c6fc9-b3bd-4d9d-915c-10eac0d2c1fd
    resourceVersion: "338"
    uid: a9f1c80a-8c19-4934-9449-c3f56b424de9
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
        app: migrate
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:17Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: job-migrate-ingress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: job-migrate-ingress
      uid: e2660274-7a4d-4ade-a57f-12f3530c665c
    resourceVersion: "346"
    uid: a78e2876-cafd-4ebd-acb9-ddd4b89c61e8
  spec:
    podSelector:
      matchLabels:
        app: migrate
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: new-workloads-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: new-workloads-egress
      uid: 7e580f92-0bbb-4316-980c-d31cec1a6b62
    resourceVersion: "307"
    uid: 5a3ef7bb-72b4-4483-b624-f99b1ff3f02e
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
    podSelector: {}
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:13Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: new-workloads-ingress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: new-workloads-ingress
      uid: e0ece05b-7e04-4c67-97db-467037dee9d8
    resourceVersion: "309"
    uid: 903c9456-c72b-4537-9b62-2887c9381b33
  spec:
    podSelector:
      matchExpressions:
      - key: app
        operator: NotIn
        values:
        - cache
    policyTypes:
    - Ingress
kind: List
metadata:
  resourceVersion: ""
