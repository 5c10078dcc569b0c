apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 2
    name: deployment-cache-egress
    namespace: shop
    resourceVersion: "369"
    uid: fd78c3bc-10cb-4215-a677-8105bb02922e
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
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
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
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 3
    name: deployment-cache-ingress
    namespace: shop
    resourceVersion: "371"
    uid: 400b5fec-efe2-4781-abd7-83bc499da75d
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
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-10T00:40:11.934912Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      effectiveAt: "2027-01-10T00:40:17Z"
      firstSeen: "2027-01-10T00:40:11Z"
      lastSeen: "2027-01-10T00:40:11Z"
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
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 2
    name: deployment-db-egress
    namespace: shop
    resourceVersion: "373"
    uid: 2e818899-1137-4ace-8631-a489e8681dc4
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
    - acknowledgedAt: "2027-01-10T00:40:13Z"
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
        firstSeen: "2027-01-10T00:40:11Z"
        id: v328032e4
        lastSeen: "2027-01-10T00:40:11Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: db
          namespace: shop
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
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
    learnedUntil: "2027-01-10T00:40:11.934912Z"
    observedGeneration: 2
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 2
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: shop
    resourceVersion: "375"
    uid: 277a114a-be62-4e56-b530-0c85b685998f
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
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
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
    lastNewRule: "2027-01-10T00:40:09Z"
    learnedSince: "2027-01-10T00:40:09Z"
    learnedUntil: "2027-01-10T00:40:09.806748Z"
    observedGeneration: 2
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
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "387"
    uid: 29c84ad2-55f4-4744-961d-ea4e6545596b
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
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    lastNewRule: "2027-01-10T00:40:09Z"
    learnedSince: "2027-01-10T00:40:09Z"
    learnedUntil: "2027-01-10T00:40:16.315360Z"
    observedGeneration: 3
    revision: 1
    rules:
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
    - count: 1
      effectiveAt: "2027-01-10T00:40:17Z"
      firstSeen: "2027-01-10T00:40:11Z"
      lastSeen: "2027-01-10T00:40:11Z"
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
      firstSeen: "2027-01-10T00:40:16Z"
      id: v641081f7
      lastSeen: "2027-01-10T00:40:16Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: web
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:11Z"
    generation: 2
    name: deployment-web-ingress
    namespace: shop
    resourceVersion: "380"
    uid: 3df140a0-241c-4ecd-a7fd-3bec43b2f564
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
    - acknowledgedAt: "2027-01-10T00:40:13Z"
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
        firstSeen: "2027-01-10T00:40:11Z"
        id: v5ab2501a
        lastSeen: "2027-01-10T00:40:11Z"
        protocol: TCP
        reason: NoRule
        source:
          kind: Deployment
          name: db
          namespace: shop
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:11Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 2
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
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
    learnedUntil: "2027-01-10T00:40:11.934912Z"
    observedGeneration: 2
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:14Z"
    generation: 1
    name: new-workloads-egress
    namespace: shop
    resourceVersion: "388"
    uid: 71d75e5b-583c-40e2-8237-9cc70afc5aff
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      podSelector: {}
      policyTypes:
      - Egress
    mode: protect
  status:
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:14Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:14Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    learnedUntil: "2027-01-10T00:40:16.315360Z"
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
      firstSeen: "2027-01-10T00:40:16Z"
      id: vf143dcfe
      lastSeen: "2027-01-10T00:40:16Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: mailer
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:14Z"
    generation: 1
    name: new-workloads-ingress
    namespace: shop
    resourceVersion: "384"
    uid: 59ce791a-4e51-48ea-8fc4-031daca3b031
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
    - lastTransitionTime: "2027-01-10T00:40:14Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:14Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 1
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:14Z"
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
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: fd78c3bc-10cb-4215-a677-8105bb02922e
    resourceVersion: "319"
    uid: d424f448-490a-411d-b8a6-d0eda649aeb0
  spec:
    podSelector:
      matchLabels:
        app: cache
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: 400b5fec-efe2-4781-abd7-83bc499da75d
    resourceVersion: "325"
    uid: 9d0954c6-e1b2-4ee8-a2f8-eeefbb244728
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
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: 2e818899-1137-4ace-8631-a489e8681dc4
    resourceVersion: "334"
    uid: cb28d09a-d162-4975-95e9-ecb1ebbd713d
  spec:
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: 277a114a-be62-4e56-b530-0c85b685998f
    resourceVersion: "340"
    uid: 504c0b63-6383-4f9a-9f1d-3ebd319153e7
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
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: 29c84ad2-55f4-4744-961d-ea4e6545596b
    resourceVersion: "345"
    uid: 6600bdc0-2811-4498-b775-a4f97c170bd7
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
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: 3df140a0-241c-4ecd-a7fd-3bec43b2f564
    resourceVersion: "355"
    uid: b1954921-dbb2-4164-adef-31b1e2caeb97
  spec:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: 71d75e5b-583c-40e2-8237-9cc70afc5aff
    resourceVersion: "358"
    uid: 08ade3a7-2145-4e11-8e7f-f9e00bbea85e
  spec:
    podSelector: {}
    policyTypes:
    - Egress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:14Z"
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
      uid: 59ce791a-4e51-48ea-8fc4-031daca3b031
    resourceVersion: "364"
    uid: 3d25cea5-7031-44f2-83c3-a2adb08e8377
  spec:
    podSelector: {}
    policyTypes:
    - Ingress
kind: List
metadata:
  resourceVersion: ""
