apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2027-01-02T14:53:02Z"
    creationTimestamp: "2027-01-02T14:52:35Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: stock
    resourceVersion: "372"
    uid: f95d7ae1-68c1-4cf9-b132-3d4e551f3bc1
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
    - lastTransitionTime: "2027-01-02T14:52:35Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:52:43Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:52:35Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-02T14:52:33Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2027-01-02T14:52:33Z"
    learnedSince: "2027-01-02T14:52:33Z"
    learnedUntil: "2027-01-02T14:52:36.712929Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-02T14:52:33Z"
      lastSeen: "2027-01-02T14:52:33Z"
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
      firstSeen: "2027-01-02T14:52:36Z"
      lastSeen: "2027-01-02T14:52:36Z"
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
      networkenforcer.kubewarden.io/revert-at: "2126-12-09T14:52:41Z"
    creationTimestamp: "2027-01-02T14:52:36Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: stock
    resourceVersion: "364"
    uid: 76bd429a-e657-4587-8820-a05601c5aac2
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
    - lastTransitionTime: "2027-01-02T14:52:36Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:52:41Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:52:36Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-02T14:52:33Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2027-01-02T14:52:33Z"
    learnedSince: "2027-01-02T14:52:33Z"
    learnedUntil: "2027-01-02T14:52:36.712929Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-02T14:52:33Z"
      lastSeen: "2027-01-02T14:52:33Z"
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
      firstSeen: "2027-01-02T14:52:36Z"
      lastSeen: "2027-01-02T14:52:36Z"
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
    creationTimestamp: "2027-01-02T14:52:43Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-db-ingress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-db-ingress
      uid: f95d7ae1-68c1-4cf9-b132-3d4e551f3bc1
    resourceVersion: "371"
    uid: e7357554-853a-4cbf-9765-21f8b0e8e3c5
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
    creationTimestamp: "2027-01-02T14:52:41Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-web-egress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: 76bd429a-e657-4587-8820-a05601c5aac2
    resourceVersion: "363"
    uid: d03c0f4f-f26e-4131-8407-e14fcf0804a2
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
    creationTimestamp: "2027-01-02T14:52:35Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-1
    namespace: stock
    resourceVersion: "329"
    uid: 47d16689-450b-489f-b267-0ac2d5208d40
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2027-01-02T14:52:34Z"
        generation: 1
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "322"
        uid: 3e1da2c9-63fa-46ea-a022-5274dfd82497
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
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 1 rule, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:33.213446Z"
        ruleCount: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
    time: "2027-01-02T14:52:35Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:35Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-2
    namespace: stock
    resourceVersion: "330"
    uid: 21204187-7dc3-4593-bb92-21ffe3f34686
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
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:33.213446Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
    time: "2027-01-02T14:52:35Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:39Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-3
    namespace: stock
    resourceVersion: "353"
    uid: e8de7739-5ed2-4124-b0c9-0c5cd3b7a67a
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2027-01-02T14:52:35Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "341"
        uid: f95d7ae1-68c1-4cf9-b132-3d4e551f3bc1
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
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:37Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:36.712929Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
          firstSeen: "2027-01-02T14:52:36Z"
          id: vabbd45b1
          lastSeen: "2027-01-02T14:52:36Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2027-01-02T14:52:39Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:39Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-4
    namespace: stock
    resourceVersion: "356"
    uid: e1a0c522-9955-4277-9dd7-bcc1db3d831c
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2027-01-02T14:52:35Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "341"
        uid: f95d7ae1-68c1-4cf9-b132-3d4e551f3bc1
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
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:37Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:36.712929Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
          firstSeen: "2027-01-02T14:52:36Z"
          lastSeen: "2027-01-02T14:52:36Z"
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
    time: "2027-01-02T14:52:39Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:42Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-5
    namespace: stock
    resourceVersion: "369"
    uid: 2e90a619-9782-4623-8e8c-14cc5e70eee5
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 20s
        creationTimestamp: "2027-01-02T14:52:35Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "358"
        uid: f95d7ae1-68c1-4cf9-b132-3d4e551f3bc1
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
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2027-01-02T14:52:39Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2027-01-02T14:52:35Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:39Z"
          message: it would deny nothing that was observed since 2027-01-02T14:52:33Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:36.712929Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
          firstSeen: "2027-01-02T14:52:36Z"
          lastSeen: "2027-01-02T14:52:36Z"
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
    time: "2027-01-02T14:52:42Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:36Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-1
    namespace: stock
    resourceVersion: "334"
    uid: 3f662240-a6a4-4a6b-9033-613b7f163875
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2027-01-02T14:52:34Z"
        generation: 1
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "324"
        uid: 1020ad5c-93bf-4993-9409-6fe704758a96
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
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 3 rules, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:33.213446Z"
        ruleCount: 3
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
    time: "2027-01-02T14:52:35Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:36Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-2
    namespace: stock
    resourceVersion: "336"
    uid: 44dff7b5-81f3-49ad-8443-caa348fba966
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
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:33.213446Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
    time: "2027-01-02T14:52:35Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:38Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-3
    namespace: stock
    resourceVersion: "346"
    uid: 835861cb-6a1e-40b5-9b00-de51e5357770
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2027-01-02T14:52:36Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "342"
        uid: 76bd429a-e657-4587-8820-a05601c5aac2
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
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:37Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:36.712929Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
          firstSeen: "2027-01-02T14:52:36Z"
          id: v19f2da4e
          lastSeen: "2027-01-02T14:52:36Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2027-01-02T14:52:38Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:38Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-4
    namespace: stock
    resourceVersion: "348"
    uid: 1c9933e1-fb8a-494a-a0bf-5506d71ea19c
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2027-01-02T14:52:36Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "342"
        uid: 76bd429a-e657-4587-8820-a05601c5aac2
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
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:37Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:36.712929Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
          firstSeen: "2027-01-02T14:52:36Z"
          lastSeen: "2027-01-02T14:52:36Z"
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
    time: "2027-01-02T14:52:38Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-02T14:52:41Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-5
    namespace: stock
    resourceVersion: "361"
    uid: 70943556-4ca2-41d1-af9a-65a836081723
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 3153600000s
        creationTimestamp: "2027-01-02T14:52:36Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "351"
        uid: 76bd429a-e657-4587-8820-a05601c5aac2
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
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2027-01-02T14:52:38Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2027-01-02T14:52:36Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2027-01-02T14:52:33Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2027-01-02T14:52:38Z"
          message: it would deny nothing that was observed since 2027-01-02T14:52:33Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2027-01-02T14:52:33Z"
        learnedSince: "2027-01-02T14:52:33Z"
        learnedUntil: "2027-01-02T14:52:36.712929Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2027-01-02T14:52:33Z"
          lastSeen: "2027-01-02T14:52:33Z"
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
          firstSeen: "2027-01-02T14:52:36Z"
          lastSeen: "2027-01-02T14:52:36Z"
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
    time: "2027-01-02T14:52:41Z"
    verb: promote
kind: List
metadata:
  resourceVersion: ""
