apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:20Z"
    generation: 1
    name: cronjob-backup-egress
    namespace: shop
    resourceVersion: "433"
    uid: 7b3ea633-e893-49c8-8deb-b8cbbe63bf0b
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      podSelector:
        matchLabels:
          app: backup
      policyTypes:
      - Egress
    mode: monitor
    targetRef:
      kind: CronJob
      name: backup
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the policy blocks nothing, and reports the violations in the observed
        connections; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: it has no rule and would deny every connection; learn longer or add
        rules
      observedGeneration: 1
      reason: NoRules
      status: "True"
      type: WouldDeny
    observedGeneration: 1
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:20Z"
    generation: 1
    name: cronjob-backup-ingress
    namespace: shop
    resourceVersion: "436"
    uid: 2a60ec2a-62ae-4d79-b9f9-19ebefe571e4
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      podSelector:
        matchLabels:
          app: backup
      policyTypes:
      - Ingress
    mode: monitor
    targetRef:
      kind: CronJob
      name: backup
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the policy blocks nothing, and reports the violations in the observed
        connections; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: it has no rule and would deny every connection; learn longer or add
        rules
      observedGeneration: 1
      reason: NoRules
      status: "True"
      type: WouldDeny
    observedGeneration: 1
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:20Z"
    generation: 1
    name: deployment-db-egress
    namespace: shop
    resourceVersion: "439"
    uid: a6a33242-5be6-4d48-99dd-e690e989ee6b
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      podSelector:
        matchLabels:
          app: db
      policyTypes:
      - Egress
    mode: monitor
    targetRef:
      kind: Deployment
      name: db
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the policy blocks nothing, and reports the violations in the observed
        connections; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: it has no rule and would deny every connection; learn longer or add
        rules
      observedGeneration: 1
      reason: NoRules
      status: "True"
      type: WouldDeny
    observedGeneration: 1
    violationCount: 0
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:19Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: shop
    resourceVersion: "425"
    uid: 7c4fc925-bba0-4827-a642-5f3a1cad97eb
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
    mode: monitor
    targetRef:
      kind: Deployment
      name: db
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:19Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:19Z"
      message: the policy blocks nothing, and reports the violations in the observed
        connections; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:19Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:19Z"
      message: it would deny nothing that was observed since 2027-01-10T00:40:18Z
      observedGeneration: 1
      reason: NothingDenied
      status: "False"
      type: WouldDeny
    lastNewRule: "2027-01-10T00:40:18Z"
    learnedSince: "2027-01-10T00:40:18Z"
    learnedUntil: "2027-01-10T00:40:18.396349Z"
    observedGeneration: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:18Z"
      lastSeen: "2027-01-10T00:40:18Z"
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
    creationTimestamp: "2027-01-10T00:40:19Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "449"
    uid: 9566414d-25d0-40e8-8afb-c6192eddde43
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      egress:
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
    mode: monitor
    targetRef:
      kind: Deployment
      name: web
  status:
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:19Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:19Z"
      message: the policy blocks nothing, and reports the violations in the observed
        connections; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:19Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: it would deny the connections in status.violations; allow or acknowledge
        them
      observedGeneration: 1
      reason: ActiveViolations
      status: "True"
      type: WouldDeny
    lastNewRule: "2027-01-10T00:40:18Z"
    learnedSince: "2027-01-10T00:40:18Z"
    learnedUntil: "2027-01-10T00:40:20.684223Z"
    observedGeneration: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:18Z"
      lastSeen: "2027-01-10T00:40:18Z"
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
    violationCount: 1
    violations:
    - action: monitor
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
      firstSeen: "2027-01-10T00:40:20Z"
      id: v641081f7
      lastSeen: "2027-01-10T00:40:20Z"
      protocol: TCP
      reason: NoRule
      source:
        kind: Deployment
        name: web
        namespace: shop
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:20Z"
    generation: 1
    name: deployment-web-ingress
    namespace: shop
    resourceVersion: "448"
    uid: b3974f67-1b41-4d25-9ba4-ed87d1e30050
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      podSelector:
        matchLabels:
          app: web
      policyTypes:
      - Ingress
    mode: monitor
    targetRef:
      kind: Deployment
      name: web
  status:
    activeViolationCount: 1
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the policy blocks nothing, and reports the violations in the observed
        connections; there is no NetworkPolicy
      observedGeneration: 1
      reason: Monitoring
      status: "False"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:20Z"
      message: it would deny the connections in status.violations; allow or acknowledge
        them
      observedGeneration: 1
      reason: ActiveViolations
      status: "True"
      type: WouldDeny
    learnedUntil: "2027-01-10T00:40:20.684223Z"
    observedGeneration: 1
    violationCount: 1
    violations:
    - action: monitor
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
      dstPort: 8080
      firstSeen: "2027-01-10T00:40:20Z"
      id: v0fe8c27a
      lastSeen: "2027-01-10T00:40:20Z"
      protocol: TCP
      reason: NoRule
      source:
        address: 198.51.100.1
        kind: External
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:40:19Z"
    generation: 1
    name: neighbors
    namespace: shop
    resourceVersion: "418"
    uid: 6c335e6b-0109-462c-9a91-ea6718f344c3
  spec:
    data: KLUv/SSyBQQAYggaGoC5Od5oba0YLW2n4tMIEmR7ljAmdCu6MANH72BA75Ey7evzvikR6L0iTYzQ7nZJgk3E5/k8KwxZo69yFQCmxd59tRtLsulGpnR5pLvy8VEqe5UDo4+liY8DjNGL6bYXVEk36JVgbgIHAGIE2OECnBocmWc5ilRLFKOBggKn51ZY
    rows: 0
    version: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: ConnectionTable
  metadata:
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
      kustomize.toolkit.fluxcd.io/prune: disabled
    creationTimestamp: "2027-01-10T00:40:19Z"
    generation: 2
    name: netenf
    namespace: shop
    resourceVersion: "447"
    uid: 8f6f068c-a64d-4664-aaf9-8acf1ee062c1
  spec:
    data: KLUv/WRvAkULAHaUPiEwaVgHw0KfORoV8KUpxT0K4L30SsPDDYW+3aiDDRwMDHA1ADQANQARku4XQPa9M1FnAVvrSJC0onMldE4pISkttZpC1FFozaDcu5GOPd/2bVmbgZ67Q9lP85gvAgwzBeSsB8gRpc/GZl48R2f64O50Gtg/alvx5PlXtiJhRtoI5/nCvXbTLxR3e6UzKZR9jgEHgrMhUU1xv3XS86I4QdkHs56XKLoyUlKGKhhJU81gShnJYGnd3dquEL7z45O1L0IAhZ7mBdESLYq7ZYaEIQhLWFOwb8dGWOg19CWWtlJKUpL4YMfBeC2Ku+y2CprNuaF63WE7suF5+UAsIHAiOZPjAR0MXjE9zGUAklmzKEtuRqhwVxMRWIwuL8BsIcAjh6uBEjAHDsoFmNfjPXQlzGLdJQn1Ro1O3NH+KVRw9X64iIeII1lHBMzpouq2qwlZANjfbfbB+g8C1rJc419s+FK8UX/re35EKxQ=
    rows: 3
    version: 1
kind: List
metadata:
  resourceVersion: ""
