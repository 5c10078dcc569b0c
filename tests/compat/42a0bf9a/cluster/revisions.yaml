apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2026-12-26T05:00:09Z"
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: stock
    resourceVersion: "363"
    uid: b97b32d1-b6b6-4c41-9ab1-46f4f10cc4c8
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: stock
          podSelector:
            matchLabels:
              app: web
        ports:
        - port: 5432
          protocol: TCP
        - port: 6432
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
    - lastTransitionTime: "2026-12-26T04:59:48Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-26T04:59:49Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2026-12-26T04:59:48Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-12-26T04:59:47Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2026-12-26T04:59:47Z"
    learnedSince: "2026-12-26T04:59:47Z"
    learnedUntil: "2026-12-26T04:59:48.471779Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-26T04:59:47Z"
      lastSeen: "2026-12-26T04:59:47Z"
      peer:
        kind: Deployment
        name: web
        namespace: stock
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: web
      services:
      - direct
    - count: 1
      firstSeen: "2026-12-26T04:59:48Z"
      lastSeen: "2026-12-26T04:59:48Z"
      peer:
        kind: Deployment
        name: web
        namespace: stock
      port: 6432
      protocol: TCP
      provenance: manual
      selector:
        matchLabels:
          app: web
    selector:
      matchLabels:
        app: db
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-02T04:59:49Z"
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: stock
    resourceVersion: "356"
    uid: ffa70097-519a-45a0-b826-4e746e9bc979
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
        - port: 6432
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: stock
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
    - lastTransitionTime: "2026-12-26T04:59:48Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-26T04:59:49Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2026-12-26T04:59:48Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-12-26T04:59:47Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2026-12-26T04:59:47Z"
    learnedSince: "2026-12-26T04:59:47Z"
    learnedUntil: "2026-12-26T04:59:48.471779Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-26T04:59:47Z"
      lastSeen: "2026-12-26T04:59:47Z"
      peer:
        kind: Deployment
        name: db
        namespace: stock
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
    - count: 0
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: UDP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
    - count: 1
      firstSeen: "2026-12-26T04:59:48Z"
      lastSeen: "2026-12-26T04:59:48Z"
      peer:
        kind: Deployment
        name: db
        namespace: stock
      port: 6432
      protocol: TCP
      provenance: manual
      selector:
        matchLabels:
          app: db
    selector:
      matchLabels:
        app: web
    violationCount: 1
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2026-12-26T04:59:49Z"
    generation: 1
    name: deployment-db-ingress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-db-ingress
      uid: b97b32d1-b6b6-4c41-9ab1-46f4f10cc4c8
    resourceVersion: "362"
    uid: f93f82b1-367a-4927-87ca-04ed5400e679
  spec:
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: stock
        podSelector:
          matchLabels:
            app: web
      ports:
      - port: 5432
        protocol: TCP
      - port: 6432
        protocol: TCP
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2026-12-26T04:59:49Z"
    generation: 1
    name: deployment-web-egress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: ffa70097-519a-45a0-b826-4e746e9bc979
    resourceVersion: "355"
    uid: 9de731a8-5c41-4f00-80c8-7c405f0307b3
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
      - port: 6432
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: stock
        podSelector:
          matchLabels:
            app: db
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-1
    namespace: stock
    resourceVersion: "323"
    uid: 8fcc79be-f9a9-4012-8e06-39dd2c40e35f
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2026-12-26T04:59:47Z"
        generation: 1
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "317"
        uid: a268dba0-48b5-41f1-9097-023279b3b9e4
      spec:
        backend: kubernetes
        direction: Ingress
        kubernetes:
          ingress:
          - from:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: stock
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
        targetRef:
          kind: Deployment
          name: db
      status:
        conditions:
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 1 rule, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:47.306521Z"
        ruleCount: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: web
            namespace: stock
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
        uncoveredCount: 0
    revision: 1
    summary: as found before the next change
    time: "2026-12-26T04:59:48Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-2
    namespace: stock
    resourceVersion: "324"
    uid: 83c90859-a401-48b5-abdc-ab25216628f9
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
      spec:
        backend: kubernetes
        direction: Ingress
        kubernetes:
          ingress:
          - from:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: stock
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
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:47.306521Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: web
            namespace: stock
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
    revision: 2
    summary: to monitor
    time: "2026-12-26T04:59:48Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-3
    namespace: stock
    resourceVersion: "348"
    uid: d09247b4-b413-46bb-a451-3ea613a2e913
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-26T04:59:48Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "335"
        uid: b97b32d1-b6b6-4c41-9ab1-46f4f10cc4c8
      spec:
        backend: kubernetes
        direction: Ingress
        kubernetes:
          ingress:
          - from:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: stock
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
        activeViolationCount: 1
        conditions:
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:48.471779Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: web
            namespace: stock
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
        violationCount: 1
        violations:
        - action: monitor
          count: 1
          decidedBy:
            kind: WorkloadNetworkPolicy
            name: deployment-db-ingress
            namespace: stock
            tier: NetworkPolicy
          dest:
            kind: Deployment
            name: db
            namespace: stock
          direction: Ingress
          dstPort: 6432
          firstSeen: "2026-12-26T04:59:48Z"
          id: vabbd45b1
          lastSeen: "2026-12-26T04:59:48Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2026-12-26T04:59:48Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-4
    namespace: stock
    resourceVersion: "350"
    uid: 467864f8-22be-4b94-8cdc-b89af31bc4aa
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-26T04:59:48Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "335"
        uid: b97b32d1-b6b6-4c41-9ab1-46f4f10cc4c8
      spec:
        backend: kubernetes
        direction: Ingress
        kubernetes:
          ingress:
          - from:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: stock
              podSelector:
                matchLabels:
                  app: web
            ports:
            - port: 5432
              protocol: TCP
            - port: 6432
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
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:48.471779Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: web
            namespace: stock
          port: 5432
          protocol: TCP
          provenance: observed
          selector:
            matchLabels:
              app: web
          services:
          - direct
        - count: 1
          firstSeen: "2026-12-26T04:59:48Z"
          lastSeen: "2026-12-26T04:59:48Z"
          peer:
            kind: Deployment
            name: web
            namespace: stock
          port: 6432
          protocol: TCP
          provenance: manual
          selector:
            matchLabels:
              app: web
        selector:
          matchLabels:
            app: db
        violationCount: 1
    revision: 4
    summary: allowed vabbd45b1
    time: "2026-12-26T04:59:48Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:49Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-5
    namespace: stock
    resourceVersion: "361"
    uid: 7e3d9cbf-cc4f-489a-8f05-548e946896b7
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 20s
        creationTimestamp: "2026-12-26T04:59:48Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "351"
        uid: b97b32d1-b6b6-4c41-9ab1-46f4f10cc4c8
      spec:
        backend: kubernetes
        direction: Ingress
        kubernetes:
          ingress:
          - from:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: stock
              podSelector:
                matchLabels:
                  app: web
            ports:
            - port: 5432
              protocol: TCP
            - port: 6432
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
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: it would deny nothing that was observed since 2026-12-26T04:59:47Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:48.471779Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: web
            namespace: stock
          port: 5432
          protocol: TCP
          provenance: observed
          selector:
            matchLabels:
              app: web
          services:
          - direct
        - count: 1
          firstSeen: "2026-12-26T04:59:48Z"
          lastSeen: "2026-12-26T04:59:48Z"
          peer:
            kind: Deployment
            name: web
            namespace: stock
          port: 6432
          protocol: TCP
          provenance: manual
          selector:
            matchLabels:
              app: web
        selector:
          matchLabels:
            app: db
        violationCount: 1
    revision: 5
    summary: to protect
    time: "2026-12-26T04:59:49Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-1
    namespace: stock
    resourceVersion: "331"
    uid: 1f980d1e-b87f-4de6-8793-c8248520e998
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2026-12-26T04:59:47Z"
        generation: 1
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "319"
        uid: f7faade9-79d0-4938-b728-d1b36f85f07b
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
                  kubernetes.io/metadata.name: stock
              podSelector:
                matchLabels:
                  app: db
          podSelector:
            matchLabels:
              app: web
          policyTypes:
          - Egress
        targetRef:
          kind: Deployment
          name: web
      status:
        conditions:
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 3 rules, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:47.306521Z"
        ruleCount: 3
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: db
            namespace: stock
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
        - count: 0
          peer:
            kind: Dns
            namespace: kube-system
          port: 53
          protocol: UDP
          provenance: infrastructure
          selector:
            matchLabels:
              k8s-app: kube-dns
        selector:
          matchLabels:
            app: web
        uncoveredCount: 0
    revision: 1
    summary: as found before the next change
    time: "2026-12-26T04:59:48Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-2
    namespace: stock
    resourceVersion: "332"
    uid: 1de8e603-7d42-45e7-a233-10a1abf58552
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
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
                  kubernetes.io/metadata.name: stock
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
        activeViolationCount: 0
        conditions:
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:47.306521Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: db
            namespace: stock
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
        - count: 0
          peer:
            kind: Dns
            namespace: kube-system
          port: 53
          protocol: UDP
          provenance: infrastructure
          selector:
            matchLabels:
              k8s-app: kube-dns
        selector:
          matchLabels:
            app: web
        violationCount: 0
    revision: 2
    summary: to monitor
    time: "2026-12-26T04:59:48Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-3
    namespace: stock
    resourceVersion: "343"
    uid: 5e9c256a-48eb-4559-a461-3da45cbcf7ae
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-26T04:59:48Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "336"
        uid: ffa70097-519a-45a0-b826-4e746e9bc979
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
                  kubernetes.io/metadata.name: stock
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
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:48.471779Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: db
            namespace: stock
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
        - count: 0
          peer:
            kind: Dns
            namespace: kube-system
          port: 53
          protocol: UDP
          provenance: infrastructure
          selector:
            matchLabels:
              k8s-app: kube-dns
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
            namespace: stock
            tier: NetworkPolicy
          dest:
            kind: Deployment
            name: db
            namespace: stock
          direction: Egress
          dstPort: 6432
          firstSeen: "2026-12-26T04:59:48Z"
          id: v19f2da4e
          lastSeen: "2026-12-26T04:59:48Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2026-12-26T04:59:48Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:48Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-4
    namespace: stock
    resourceVersion: "344"
    uid: bccff9c7-e24b-4621-9fa8-9dedf4085ce9
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-26T04:59:48Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "336"
        uid: ffa70097-519a-45a0-b826-4e746e9bc979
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
            - port: 6432
              protocol: TCP
            to:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: stock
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
        activeViolationCount: 0
        conditions:
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:48.471779Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: db
            namespace: stock
          port: 5432
          protocol: TCP
          provenance: observed
          selector:
            matchLabels:
              app: db
          services:
          - direct
        - count: 1
          firstSeen: "2026-12-26T04:59:48Z"
          lastSeen: "2026-12-26T04:59:48Z"
          peer:
            kind: Deployment
            name: db
            namespace: stock
          port: 6432
          protocol: TCP
          provenance: manual
          selector:
            matchLabels:
              app: db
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
        - count: 0
          peer:
            kind: Dns
            namespace: kube-system
          port: 53
          protocol: UDP
          provenance: infrastructure
          selector:
            matchLabels:
              k8s-app: kube-dns
        selector:
          matchLabels:
            app: web
        violationCount: 1
    revision: 4
    summary: allowed v19f2da4e
    time: "2026-12-26T04:59:48Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-26T04:59:49Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-5
    namespace: stock
    resourceVersion: "354"
    uid: e54b89fc-f445-4390-8cd3-9545a7ca145e
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 3153600000s
        creationTimestamp: "2026-12-26T04:59:48Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "342"
        uid: ffa70097-519a-45a0-b826-4e746e9bc979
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
            - port: 6432
              protocol: TCP
            to:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: stock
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
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-26T04:59:47Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-26T04:59:48Z"
          message: it would deny nothing that was observed since 2026-12-26T04:59:47Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2026-12-26T04:59:47Z"
        learnedSince: "2026-12-26T04:59:47Z"
        learnedUntil: "2026-12-26T04:59:48.471779Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-26T04:59:47Z"
          lastSeen: "2026-12-26T04:59:47Z"
          peer:
            kind: Deployment
            name: db
            namespace: stock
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
        - count: 0
          peer:
            kind: Dns
            namespace: kube-system
          port: 53
          protocol: UDP
          provenance: infrastructure
          selector:
            matchLabels:
              k8s-app: kube-dns
        - count: 1
          firstSeen: "2026-12-26T04:59:48Z"
          lastSeen: "2026-12-26T04:59:48Z"
          peer:
            kind: Deployment
            name: db
            namespace: stock
          port: 6432
          protocol: TCP
          provenance: manual
          selector:
            matchLabels:
              app: db
        selector:
          matchLabels:
            app: web
        violationCount: 1
    revision: 5
    summary: to protect
    time: "2026-12-26T04:59:49Z"
    verb: promote
kind: List
metadata:
  resourceVersion: ""
