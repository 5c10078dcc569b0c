apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:33Z"
    generation: 2
    name: deployment-cache-egress
    namespace: shop
    resourceVersion: "377"
    uid: 5bdf9303-5cdc-485e-8e80-f0d6462056d2
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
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
    - lastTransitionTime: "2027-01-02T14:28:33Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:47Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:33Z"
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
    creationTimestamp: "2027-01-02T14:28:34Z"
    generation: 3
    name: deployment-cache-ingress
    namespace: shop
    resourceVersion: "379"
    uid: 48818ad9-3224-478a-a2f7-24a5bdd2825e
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
    mode: protect
    targetRef:
      kind: Deployment
      name: cache
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-02T14:28:34Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:48Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:34Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-02T14:28:34.903496Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      firstSeen: "2027-01-02T14:28:34Z"
      lastSeen: "2027-01-02T14:28:34Z"
      peer:
        kind: Deployment
        name: web
        namespace: shop
      port: 6379
      protocol: TCP
      provenance: manual
      selector:
        matchLabels:
          app: web
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:34Z"
    generation: 2
    name: deployment-db-egress
    namespace: shop
    resourceVersion: "381"
    uid: f387070a-d595-4784-be4a-b5db5d32c1db
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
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
    acknowledgedViolations:
    - acknowledgedAt: "2027-01-02T14:28:43Z"
      acknowledgedBy: admin
      previousMode: monitor
      reason: unwanted
      violation:
        action: monitor
        count: 1
        decidedBy:
          kind: WorkloadNetworkPolicy
          name: deployment-db-egress
          namespace: shop
          tier: NetworkPolicy
        dest:
          kind: Deployment
          name: web
          namespace: shop
        direction: Egress
        dstPort: 22
        firstSeen: "2027-01-02T14:28:34Z"
        id: v328032e4
        lastSeen: "2027-01-02T14:28:34Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: db
          namespace: shop
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-02T14:28:34Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:49Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:34Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-02T14:28:34.903496Z"
    observedGeneration: 2
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:33Z"
    generation: 2
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: shop
    resourceVersion: "383"
    uid: 9eab3928-1913-47db-a920-cafe75eb70cc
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
    - lastTransitionTime: "2027-01-02T14:28:33Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:49Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:33Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    lastNewRule: "2027-01-02T14:28:27Z"
    learnedSince: "2027-01-02T14:28:27Z"
    learnedUntil: "2027-01-02T14:28:27.447660Z"
    observedGeneration: 2
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-02T14:28:27Z"
      lastSeen: "2027-01-02T14:28:27Z"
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
    creationTimestamp: "2027-01-02T14:28:33Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "396"
    uid: ad62635c-ab68-4c74-a7af-19192185c4a2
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
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-02T14:28:33Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:50Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:33Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    lastNewRule: "2027-01-02T14:28:27Z"
    learnedSince: "2027-01-02T14:28:27Z"
    learnedUntil: "2027-01-02T14:28:58.908394Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-02T14:28:27Z"
      lastSeen: "2027-01-02T14:28:27Z"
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
    - count: 1
      firstSeen: "2027-01-02T14:28:34Z"
      lastSeen: "2027-01-02T14:28:34Z"
      peer:
        kind: Deployment
        name: cache
        namespace: shop
      port: 6379
      protocol: TCP
      provenance: manual
      selector:
        matchLabels:
          app: cache
    selector:
      matchLabels:
        app: web
    violationCount: 2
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
      dstPort: 9187
      firstSeen: "2027-01-02T14:28:58Z"
      id: v641081f7
      lastSeen: "2027-01-02T14:28:58Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: web
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:34Z"
    generation: 2
    name: deployment-web-ingress
    namespace: shop
    resourceVersion: "388"
    uid: d6bc86ce-636e-4743-8e94-8ccb331c8b19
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
    acknowledgedViolations:
    - acknowledgedAt: "2027-01-02T14:28:43Z"
      acknowledgedBy: admin
      previousMode: monitor
      reason: unwanted
      violation:
        action: monitor
        count: 1
        decidedBy:
          kind: WorkloadNetworkPolicy
          name: deployment-web-ingress
          namespace: shop
          tier: NetworkPolicy
        dest:
          kind: Deployment
          name: web
          namespace: shop
        direction: Ingress
        dstPort: 22
        firstSeen: "2027-01-02T14:28:34Z"
        id: v5ab2501a
        lastSeen: "2027-01-02T14:28:34Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: db
          namespace: shop
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-02T14:28:34Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:51Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 2
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:34Z"
      message: the spec is valid
      observedGeneration: 2
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-02T14:28:34.903496Z"
    observedGeneration: 2
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:51Z"
    generation: 1
    name: new-workloads-egress
    namespace: shop
    resourceVersion: "397"
    uid: db9fcbe0-0f1a-40db-8dda-1fdc77142bf2
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      podSelector:
        matchExpressions:
        - key: app
          operator: NotIn
          values:
          - cache
          - db
          - web
      policyTypes:
      - Egress
    mode: protect
  status:
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-02T14:28:51Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:51Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:51Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-02T14:28:58.908394Z"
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
      firstSeen: "2027-01-02T14:28:58Z"
      id: vd4ff1918
      lastSeen: "2027-01-02T14:28:58Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: mailer
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:51Z"
    generation: 1
    name: new-workloads-ingress
    namespace: shop
    resourceVersion: "392"
    uid: 93564817-965b-41f6-8aae-6bbfb4636fb2
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      podSelector:
        matchExpressions:
        - key: app
          operator: NotIn
          values:
          - cache
          - db
          - web
      policyTypes:
      - Ingress
    mode: protect
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-02T14:28:51Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:28:51Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:28:51Z"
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
    creationTimestamp: "2027-01-02T14:28:47Z"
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
      uid: 5bdf9303-5cdc-485e-8e80-f0d6462056d2
    resourceVersion: "320"
    uid: 87ab6e11-cf9d-400d-b0b0-d756e4ad39f5
  spec:
    podSelector:
      matchLabels:
        app: cache
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-cache-ingress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-cache-ingress
      uid: 48818ad9-3224-478a-a2f7-24a5bdd2825e
    resourceVersion: "327"
    uid: 9053cf5f-3d1f-4992-9436-4982f9f8dac0
  spec:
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
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:49Z"
    generation: 1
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
      uid: f387070a-d595-4784-be4a-b5db5d32c1db
    resourceVersion: "340"
    uid: 032054cf-831f-4e9c-8786-30872393471b
  spec:
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:49Z"
    generation: 1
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
      uid: 9eab3928-1913-47db-a920-cafe75eb70cc
    resourceVersion: "341"
    uid: c629e41d-b872-4bc8-8d70-9a0d088ca229
  spec:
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
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:50Z"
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
      uid: ad62635c-ab68-4c74-a7af-19192185c4a2
    resourceVersion: "351"
    uid: d259d88e-dfc1-44f2-9b0a-f11a500aad56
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
    creationTimestamp: "2027-01-02T14:28:51Z"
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
      uid: d6bc86ce-636e-4743-8e94-8ccb331c8b19
    resourceVersion: "362"
    uid: c6381b3a-fe51-4817-b8ea-e131760e1783
  spec:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:51Z"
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
      uid: db9fcbe0-0f1a-40db-8dda-1fdc77142bf2
    resourceVersion: "365"
    uid: c6849481-190a-4793-a9c1-d009db5adcc5
  spec:
    podSelector:
      matchExpressions:
      - key: app
        operator: NotIn
        values:
        - cache
        - db
        - web
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:28:51Z"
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
      uid: 93564817-965b-41f6-8aae-6bbfb4636fb2
    resourceVersion: "370"
    uid: 1b416ff9-ea89-4b45-96de-e89d668a7db6
  spec:
    podSelector:
      matchExpressions:
      - key: app
        operator: NotIn
        values:
        - cache
        - db
        - web
    policyTypes:
    - Ingress
kind: List
metadata:
  resourceVersion: ""
