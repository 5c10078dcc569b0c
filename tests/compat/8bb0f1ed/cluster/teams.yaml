apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2027-01-10T00:45:07Z"
    generation: 1
    name: deployment-crawler-egress
    namespace: ads
    resourceVersion: "295"
    uid: 0e9954be-00c1-4610-9047-1029b3849309
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      egress:
      - ports:
        - port: 22
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: billing
          podSelector:
            matchLabels:
              app: ledger
      podSelector:
        matchLabels:
          app: crawler
      policyTypes:
      - Egress
    targetRef:
      kind: Deployment
      name: crawler
  status:
    conditions:
    - lastTransitionTime: "2027-01-10T00:45:07Z"
      message: 1 rule, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:45:07Z"
    learnedSince: "2027-01-10T00:45:04Z"
    learnedUntil: "2027-01-10T00:45:07.606315Z"
    ruleCount: 1
    rules:
    - count: 1
      example:
        destination: ledger-7d9f8b6c5-abcde
        source: crawler-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:45:07Z"
      lastSeen: "2027-01-10T00:45:07Z"
      peer:
        kind: Deployment
        name: ledger
        namespace: billing
      port: 22
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: ledger
      services:
      - direct
    selector:
      matchLabels:
        app: crawler
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2027-01-10T00:45:05Z"
    generation: 2
    name: deployment-ledger-ingress
    namespace: billing
    resourceVersion: "296"
    uid: 1c9bead6-d684-4781-bb1c-b25547bfe4d2
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: ads
          podSelector:
            matchLabels:
              app: crawler
        ports:
        - port: 22
          protocol: TCP
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: billing
          podSelector:
            matchLabels:
              app: payments
        ports:
        - port: 8080
          protocol: TCP
      podSelector:
        matchLabels:
          app: ledger
      policyTypes:
      - Ingress
    targetRef:
      kind: Deployment
      name: ledger
  status:
    conditions:
    - lastTransitionTime: "2027-01-10T00:45:04Z"
      message: 2 rules, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:45:07Z"
    learnedSince: "2027-01-10T00:45:04Z"
    learnedUntil: "2027-01-10T00:45:07.606315Z"
    ruleCount: 2
    rules:
    - count: 1
      example:
        destination: ledger-7d9f8b6c5-abcde
        source: crawler-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:45:07Z"
      lastSeen: "2027-01-10T00:45:07Z"
      peer:
        kind: Deployment
        name: crawler
        namespace: ads
      port: 22
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: crawler
      services:
      - direct
    - count: 1
      example:
        destination: ledger-7d9f8b6c5-abcde
        source: payments-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:45:04Z"
      lastSeen: "2027-01-10T00:45:04Z"
      peer:
        kind: Deployment
        name: payments
        namespace: billing
      port: 8080
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: payments
      services:
      - direct
    selector:
      matchLabels:
        app: ledger
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2027-01-10T00:45:05Z"
    generation: 1
    name: deployment-payments-egress
    namespace: billing
    resourceVersion: "265"
    uid: 6d089784-a2d8-49d5-a0a6-812a013194db
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      egress:
      - ports:
        - port: 8080
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: billing
          podSelector:
            matchLabels:
              app: ledger
      podSelector:
        matchLabels:
          app: payments
      policyTypes:
      - Egress
    targetRef:
      kind: Deployment
      name: payments
  status:
    conditions:
    - lastTransitionTime: "2027-01-10T00:45:04Z"
      message: 1 rule, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:45:04Z"
    learnedSince: "2027-01-10T00:45:04Z"
    learnedUntil: "2027-01-10T00:45:04.820556Z"
    ruleCount: 1
    rules:
    - count: 1
      example:
        destination: ledger-7d9f8b6c5-abcde
        source: payments-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:45:04Z"
      lastSeen: "2027-01-10T00:45:04Z"
      peer:
        kind: Deployment
        name: ledger
        namespace: billing
      port: 8080
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: ledger
      services:
      - direct
    selector:
      matchLabels:
        app: payments
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    creationTimestamp: "2027-01-10T00:45:05Z"
    generation: 1
    name: deployment-payments-ingress
    namespace: billing
    resourceVersion: "267"
    uid: 24f8f971-7d05-4a14-b1b3-8f6798d45c75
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
        - port: 8080
          protocol: TCP
      podSelector:
        matchLabels:
          app: payments
      policyTypes:
      - Ingress
    targetRef:
      kind: Deployment
      name: payments
  status:
    conditions:
    - lastTransitionTime: "2027-01-10T00:45:04Z"
      message: 1 rule, 0 uncovered
      reason: NewRules
      status: "False"
      type: Stable
    lastNewRule: "2027-01-10T00:45:04Z"
    learnedSince: "2027-01-10T00:45:04Z"
    learnedUntil: "2027-01-10T00:45:04.820556Z"
    ruleCount: 1
    rules:
    - count: 1
      example:
        destination: payments-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:45:04Z"
      lastSeen: "2027-01-10T00:45:04Z"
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
    selector:
      matchLabels:
        app: payments
    uncoveredCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:07Z"
    generation: 2
    name: namespace-boundary-egress
    namespace: billing
    resourceVersion: "363"
    uid: 0d024226-9568-4fd2-be0b-388b8df2844f
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      egress:
      - to:
        - podSelector: {}
      podSelector: {}
      policyTypes:
      - Egress
    mode: protect
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:45:07Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:45:12Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:45:07Z"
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
    creationTimestamp: "2027-01-10T00:45:07Z"
    generation: 2
    name: namespace-boundary-ingress
    namespace: billing
    resourceVersion: "365"
    uid: 0e2e5679-14ea-4c4e-8c46-30a2ef42f001
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - podSelector: {}
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
        ports:
        - port: 8080
          protocol: TCP
      podSelector: {}
      policyTypes:
      - Ingress
    mode: protect
  status:
    acknowledgedViolations:
    - acknowledgedAt: "2027-01-10T00:45:08Z"
      acknowledgedBy: admin
      previousMode: monitor
      reason: unwanted
      violation:
        action: monitor
        count: 1
        decidedBy:
          kind: WorkloadNetworkPolicy
          name: namespace-boundary-ingress
          namespace: billing
          tier: NetworkPolicy
        dest:
          kind: Deployment
          name: ledger
          namespace: billing
        direction: Ingress
        dstPort: 22
        firstSeen: "2027-01-10T00:45:07Z"
        id: vfd42ead7
        lastSeen: "2027-01-10T00:45:07Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: crawler
          namespace: ads
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:45:07Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:45:12Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:45:07Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-10T00:45:07.606315Z"
    observedGeneration: 2
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:06Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "374"
    uid: 7ef3ed98-af20-49a0-aae2-f44706aa7950
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      egress:
      - ports:
        - port: 8080
          protocol: TCP
        - port: 9090
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: billing
          podSelector:
            matchLabels:
              app: payments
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
    - lastTransitionTime: "2027-01-10T00:45:06Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:45:14Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:45:06Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    lastNewRule: "2027-01-10T00:45:04Z"
    learnedSince: "2027-01-10T00:45:04Z"
    learnedUntil: "2027-01-10T00:45:04.820556Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: payments-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:45:04Z"
      lastSeen: "2027-01-10T00:45:04Z"
      peer:
        kind: Deployment
        name: payments
        namespace: billing
      port: 8080
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: payments
      services:
      - direct
    - count: 0
      effectiveAt: "2027-01-10T00:46:44Z"
      notes:
      - 'allowed because: refunds'
      peer:
        kind: Deployment
        name: payments
        namespace: billing
      port: 9090
      protocol: TCP
      provenance: manual
      selector:
        matchLabels:
          app: payments
    selector:
      matchLabels:
        app: web
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:06Z"
    generation: 2
    name: deployment-web-ingress
    namespace: shop
    resourceVersion: "340"
    uid: 7536c8f5-d85a-4030-b909-67478c8f28a6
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
    - lastTransitionTime: "2027-01-10T00:45:06Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:45:09Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:45:06Z"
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
      networkenforcer.kubewarden.io/scope: workload
    creationTimestamp: "2027-01-10T00:45:06Z"
    generation: 2
    name: new-workloads-egress
    namespace: shop
    resourceVersion: "342"
    uid: 3e26dc14-ca80-45cf-83ae-491897ac67b1
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      podSelector: {}
      policyTypes:
      - Egress
    mode: protect
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:45:06Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:45:09Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:45:06Z"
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
      networkenforcer.kubewarden.io/scope: workload
    creationTimestamp: "2027-01-10T00:45:06Z"
    generation: 2
    name: new-workloads-ingress
    namespace: shop
    resourceVersion: "344"
    uid: 85d68474-d561-449d-899c-137601eaf911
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
    - lastTransitionTime: "2027-01-10T00:45:06Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:45:10Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:45:06Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 2
    violationCount: 0
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:12Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: namespace-boundary-egress
    namespace: billing
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: namespace-boundary-egress
      uid: 0d024226-9568-4fd2-be0b-388b8df2844f
    resourceVersion: "350"
    uid: f4a73e8d-f2e7-4538-a71c-f654d65c64a6
  spec:
    egress:
    - to:
      - podSelector: {}
    podSelector: {}
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:12Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: namespace-boundary-ingress
    namespace: billing
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: namespace-boundary-ingress
      uid: 0e2e5679-14ea-4c4e-8c46-30a2ef42f001
    resourceVersion: "358"
    uid: 3ecb07df-1a4d-472a-a51b-209dac3e7743
  spec:
    ingress:
    - from:
      - podSelector: {}
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
      ports:
      - port: 8080
        protocol: TCP
    podSelector: {}
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:09Z"
    generation: 2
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
      uid: 7ef3ed98-af20-49a0-aae2-f44706aa7950
    resourceVersion: "373"
    uid: f6c8762b-1e42-4c7d-8609-7b9e71af1d38
  spec:
    egress:
    - ports:
      - port: 8080
        protocol: TCP
      - port: 9090
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: billing
        podSelector:
          matchLabels:
            app: payments
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:09Z"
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
      uid: 7536c8f5-d85a-4030-b909-67478c8f28a6
    resourceVersion: "320"
    uid: c618c4eb-61bb-4acb-8492-27a3a767feda
  spec:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:09Z"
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
      uid: 3e26dc14-ca80-45cf-83ae-491897ac67b1
    resourceVersion: "327"
    uid: 644b13d1-b9dc-4aba-b668-ab445fb5c499
  spec:
    podSelector: {}
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:45:10Z"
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
      uid: 85d68474-d561-449d-899c-137601eaf911
    resourceVersion: "333"
    uid: 1dd18b61-290e-4bbc-ba8e-d17ac2bfb41d
  spec:
    podSelector: {}
    policyTypes:
    - Ingress
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:45:07Z"
    generation: 3
    name: neighbors
    namespace: ads
    resourceVersion: "357"
    uid: 37c1e544-07d0-4121-8419-2cebcc0029d8
  spec:
    data: KLUv/WQEBeURAHZcUiMgjbYNoBLVdh+tfH+NgUnEv+0OI6/FKhJFba8COWSxACEAu0UARQBIAAlZkM8Ua7vw3gw1B2cEU4QpQl6JC/5JZTSWMfh9fW8gh9ubbNm5sv9gwqt0/CcTcMGlzMGEARJcUJfxuwNziZUFdbJYCc0bwcREzFuHCZXl864sW1e9s7nn7VwiJIb/3IRBRHU+b1u9ndUdY8L3iPWGC7b+oWxzL2iwc5kiiAW51SWajVDWGmvOLWsdVhaDVn9sYcI7KhtM2Oq9z619Ir6gvFwKbbOgrNzmvH3IiGsZINGvlxPGu3oL0auLogi7QQn5wgVboVWK4IpJ3tl5O+knBBEDsSA35GAWaYX3pRAmpiWv23egLMLHemtOFMLHgo8FR0NDQEDRUAwsFLyy8ajcUduaRbs7varpcAlrlZgAFnRkWyaBOpuZO0oDJWIIXqihITKkzNDQFCaVYQ0gQmKQU+sBEuAEGQjjJGMCIRJJQnkUFZSR4qkpUgh3mrhFaK1S0uhpxRAviSwQbsNHgTsFi8u3Q26lgMUGV29Nq7qNReZzTLmai993fVGECRQFn1IaYmlJS5KBHWQrlESKhtNwA+iX0wZKs8fHMmLbKXt9qWmU9T+yCMlTkq+kx1gNO3j+dk+IM0E1nZ6A7AW2EWIzAPube3sgxhcMUOGCT4x7CViUxT63vGKOWYs4NLT2dAVOQj/y023wxuA6q68AwKjuJWvsoVVts5vPBGV3VgRQo6kcNBU16unMvldudKqqQd0kQw==
    rows: 0
    version: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:45:07Z"
    generation: 1
    name: netenf
    namespace: ads
    resourceVersion: "297"
    uid: 09ec8bc1-f93f-4b1f-a84b-21f3e8b150d3
  spec:
    data: KLUv/WShAMUGAHINKSBgSasDZoHP3iYSGaWd9HMEg6SczrFvEKAVMwwkQRB0AU0y9NCpJBn63oVoacgzvWDA4FkoGPr4mnsmlGf1IrT3TE2ylpNmzOzIxjkFeQ/Fz+ZvGUE95PqlrhzchOrnY28iobFbAqac0b9dd8bQw9isudX7ZF5aHwV6Y2zJawfMYi/Pc44BARzOAXEKFGAoCgTSL9IMPg83br89FuX61asg6jgTEgBtCOQmATOUGlFxl5sZrOCQZmwPEUZUhMTNBDGEfXgosHGNAcXbwIex4aEt+vXcA9/E4+c=
    rows: 1
    version: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:45:05Z"
    generation: 5
    name: neighbors
    namespace: billing
    resourceVersion: "375"
    uid: 41428868-e589-4126-b3dd-28b0ed59fb1d
  spec:
    data: KLUv/WSADLUYAPbgXCMwb6oDCMQWmSCoXOOLrx+yuXphc+PnmXCMuQhrQomLiIgCA1AAUQBWAMlx1S0WXfnY0pEczxRr6gC/sWmNmA+jx+hxhWOtscXJZ9IJDCgTiN87+KWBxPYlW26u3DNGvsoXzySDk5djECMTRJzslEV4CfbSk2TnqCcB8L3nebytSceXk9c1qtTBFYvARwhUZ8+wUR9GyqNAfUZ2LBl4x3Kdqm+2x3zfywWkxMN3kfBQmwzUVW+P6i8avjkJlZPXnZFoe0cYiO8leigCigHDwA6NCCc3VbqMAkZBsicpYdUhW0aOP+wrYK6RD1G5qK/Ct5SpeMByJ2BJVmqDQJ3Ix2tJEHFfMB0BeAXV4e6WO08f0ejZphHZYxvgl2uMlJZRnwaPQpEcnxjg3D1VcdW5nCQrOPYojss1jkOA9Nik+gKw7mhr6VVn1LJxyTCSjby+qEv3CELwf560Bko8wlalESO5kU1ZpNncqFA8SYTkybceCF2jgKSoIZ6hqZGRpKCQaQ0gQkKMQoc3EoBDHQVzIIYIQYYgIhgioYyMhCORBDOUBypLRQYrDjyGbOqRG3JyzTWEVLxoqcg9svleQFvFpjb6WvJsmTozS62/jYoJRlZ8IEEfIrzB4FTrmEiWGpiVqbIagafMuAQM/OBYJ+YXRXjULiAKoLXGbepatwghC7Du1uz8PHFDpSA+vXXW42bGDcUN7vKLOlUOPmyUEo/Q/nDCmbP4Ho+pNlxo6p9PRgSCIhmgTLyLq32wjiIPI0trMAFLMDpd0218GK/QlxgLVsm1XgsFkihjEvQ8a9Azr3V41UTnKTEsOoytyi3e0gUjEMoJaUwse77BKHb2MMU8VbhGVhiHrsDAFo7xZgSX7EY4NLlwmoqspGllgKprzuhSQOeM0kH4UY0NaQOojxBfEULowFPCPNBhFXvdMYQ25RFUjnRA3DTdMUrRHsVHQM94cFzwtBt4FgfGXCXfX5Z/K1la77XQPM4/6STXTRvc47IRYdnhCkQ9z4STrPYiBkSbEemBbvhhlshHdbn+p5B6M40qeBUKTPyH
    rows: 0
    version: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:45:05Z"
    generation: 2
    name: netenf
    namespace: billing
    resourceVersion: "299"
    uid: 9eb8206d-4a28-49c5-9892-ca5b148177dd
  spec:
    data: KLUv/WQgAgUJAJJPLyBgR6wDQQeCy70lcKtIBThXXEHJFD3FPtAHZhhIgiDoAlFT2Kl0TktLIAiiHYaRiFUo7M1MFRSZb/tAAME3rbQU9jqj/Da1qWk2xPlt0cIGGQ0oNLjJ0MZNdhqGG0npKOTFwW906uTZnX4QvuVOUi64/r42Fw4ilCzwnh/YJ7P8QWGntV+UTfMXQqjZK0BzrdGZscBQhCMdCHy1oW9KaSHEUqtIiSqMJEEUOzP96PeUK/fkBXrO3jQ/jFt+CCggcCJBs9szBLkJnAFnUsBHGwA8cjhugAJPMkDyEuVsXloxi49pIRh3KjNyb61kHDWMQMb0C3TpCIUpEAOOBj5QOug2iRhoXkBCF5hL+L+hTHjl1Sk5fmPD0wpi6xsGCpgE4+o=
    rows: 3
    version: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:45:05Z"
    generation: 3
    name: neighbors
    namespace: shop
    resourceVersion: "359"
    uid: 32cef45e-54ae-45e1-b88e-d67bed2f8148
  spec:
    data: KLUv/WQQBWURALaaTCIwbdsGCCwM2z2y/bz3J6Sb2wq8WvzqSrjgnLAIUQYOBgY4QABAAEQArOnCy2anMRiXo+fo+erCT88GnSJAmYKz071UHIZbKtiwcWFnc/RUuJwNJjx9OcYcXcDxdKeMXzqwxUfS3UMfCUd3DJuXjmE7VdnYtsneRQSUcL6dMFhUY/O0VbZklctHZ9ynt8sGom2zIIB3ET0Q6dwqJRSNcKw1piQ3bKRzMhWoHL1Vtr5d2kQkAOThco4qAJCF2pinD7hsQwGHy/XwoXipnjZcun2e590cbOR6ejtHlSJIxRwvmXn66Exo1uUoeZKnG08Ckc7tMJgtrfByOecoaci6+p4vMBqe3lQpWgwsBtIjjb7GgWMO6WCt8GiRzsCmzOE0Nie5kAbIw7B0H0kGrfKxdfRkVGGo0R0ypIZmRguTjTUgQmKMU3oDEiA1HcfCjDEiVIFIEEXlFNTKcK0RK05aTdlCF1mpY15KBMxzSKLK4SLJEAgPEFkYtA5GgKJpUxAqbZxDyUU5ju1eGjx/skbBiDIm2l7oD7eDC5fYLbokSVYkI0Vx11hXkwxmvww3yAs8XV5Z+0fZ9JdSTqUPIiylp0lmLKlxMfRAULhW8acE3+hBIJ4ZvUQ10y780d80IYm+Y/YXT4l+sgjCyuI5f7k5ylnTI+8UdWwqAbGlh/673wRlvktLGKwr2ZWBJIY/9j5lc1vPUHakRWml4me3FDg+qsT9n7nvIY1aeRVWHvpL
    rows: 0
    version: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:45:05Z"
    generation: 1
    name: netenf
    namespace: shop
    resourceVersion: "261"
    uid: fa972841-1679-488a-a853-e2f7318d2357
  spec:
    data: KLUv/WSgALUGAGKNKB9gSasDZiAa20kiaEezIf8PAZVBqwb3BzNuwQcUBFFczTLUZbNkGeq8K9ECj+t6wYDB9aSTDPUZYV8X0oPwHmC8rkayTti955o23Uy+bexdm7c9XL0hgjxruQbG109eQwJ8vQROOaMed/uMoS4nO9gI7/W9hdWnAO+cMInw4LnJy/WckwoACSXiFIgIKIoCUt+Dnbxe7lyO2xbl6givcrB2JhIAbwjkJgEylJpRcYubcawwimbYzwYh0gt4gbnYzCxArEODgMOySY1HY8NxW/TruQffpx8i
    rows: 1
    version: 1
kind: List
metadata:
  resourceVersion: ""
