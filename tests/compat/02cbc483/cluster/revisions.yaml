apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2026-12-28T19:31:51Z"
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: stock
    resourceVersion: "363"
    uid: 9959dc23-c8bb-414e-a48d-10d351ae00d3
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
    - lastTransitionTime: "2026-12-28T19:31:30Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-28T19:31:31Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2026-12-28T19:31:30Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-12-28T19:31:29Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2026-12-28T19:31:29Z"
    learnedSince: "2026-12-28T19:31:29Z"
    learnedUntil: "2026-12-28T19:31:30.363892Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:29Z"
      lastSeen: "2026-12-28T19:31:29Z"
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
      firstSeen: "2026-12-28T19:31:30Z"
      lastSeen: "2026-12-28T19:31:30Z"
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
      networkenforcer.kubewarden.io/revert-at: "2126-12-04T19:31:31Z"
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: stock
    resourceVersion: "357"
    uid: 7200cfc3-cb74-4843-a063-87e6183ec202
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
    - lastTransitionTime: "2026-12-28T19:31:30Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-28T19:31:31Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2026-12-28T19:31:30Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-12-28T19:31:29Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2026-12-28T19:31:29Z"
    learnedSince: "2026-12-28T19:31:29Z"
    learnedUntil: "2026-12-28T19:31:30.363892Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-28T19:31:29Z"
      lastSeen: "2026-12-28T19:31:29Z"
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
      firstSeen: "2026-12-28T19:31:30Z"
      lastSeen: "2026-12-28T19:31:30Z"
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
    creationTimestamp: "2026-12-28T19:31:31Z"
    generation: 1
    name: deployment-db-ingress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-db-ingress
      uid: 9959dc23-c8bb-414e-a48d-10d351ae00d3
    resourceVersion: "362"
    uid: a28f1650-226f-4660-b8f7-3e46245e1942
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
    creationTimestamp: "2026-12-28T19:31:31Z"
    generation: 1
    name: deployment-web-egress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: 7200cfc3-cb74-4843-a063-87e6183ec202
    resourceVersion: "356"
    uid: dd497edc-4d08-4889-b0c5-db5135fa394d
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
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-1
    namespace: stock
    resourceVersion: "325"
    uid: f50b39a3-b278-4691-b440-95d0245f0f8f
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2026-12-28T19:31:29Z"
        generation: 1
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "318"
        uid: 1535b81f-b75c-418f-a111-e53714124a1e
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
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 1 rule, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:29.669695Z"
        ruleCount: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
    time: "2026-12-28T19:31:30Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-2
    namespace: stock
    resourceVersion: "326"
    uid: 8a2fbb6a-8531-48db-a885-ed06a61f575c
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
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:29.669695Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
    time: "2026-12-28T19:31:30Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-3
    namespace: stock
    resourceVersion: "350"
    uid: 17e10181-6b23-4a0e-b226-6023237f4902
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-28T19:31:30Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "336"
        uid: 9959dc23-c8bb-414e-a48d-10d351ae00d3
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
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:30.363892Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
          firstSeen: "2026-12-28T19:31:30Z"
          id: vabbd45b1
          lastSeen: "2026-12-28T19:31:30Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2026-12-28T19:31:30Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-4
    namespace: stock
    resourceVersion: "351"
    uid: 07616687-398d-46fa-b491-1988237f6b96
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-28T19:31:30Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "336"
        uid: 9959dc23-c8bb-414e-a48d-10d351ae00d3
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
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:30.363892Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
          firstSeen: "2026-12-28T19:31:30Z"
          lastSeen: "2026-12-28T19:31:30Z"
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
    time: "2026-12-28T19:31:30Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:31Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-5
    namespace: stock
    resourceVersion: "360"
    uid: b9a49d30-22ae-4c6a-b7ce-0fb7ddcd1944
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 20s
        creationTimestamp: "2026-12-28T19:31:30Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "352"
        uid: 9959dc23-c8bb-414e-a48d-10d351ae00d3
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
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: it would deny nothing that was observed since 2026-12-28T19:31:29Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:30.363892Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
          firstSeen: "2026-12-28T19:31:30Z"
          lastSeen: "2026-12-28T19:31:30Z"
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
    time: "2026-12-28T19:31:31Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-1
    namespace: stock
    resourceVersion: "332"
    uid: 135a278d-7ec1-4480-b59c-9e6d454f36e4
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2026-12-28T19:31:30Z"
        generation: 1
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "320"
        uid: 37dc6e7f-2838-4641-90a0-2c4527f54ae7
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
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 3 rules, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:29.669695Z"
        ruleCount: 3
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
    time: "2026-12-28T19:31:30Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-2
    namespace: stock
    resourceVersion: "333"
    uid: 6ba8db25-a29d-4d25-9692-eabccecd687e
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
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:29.669695Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
    time: "2026-12-28T19:31:30Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-3
    namespace: stock
    resourceVersion: "344"
    uid: f1d808f2-d9b7-40f0-8600-e1244099a950
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-28T19:31:30Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "337"
        uid: 7200cfc3-cb74-4843-a063-87e6183ec202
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
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:30.363892Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
          firstSeen: "2026-12-28T19:31:30Z"
          id: v19f2da4e
          lastSeen: "2026-12-28T19:31:30Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2026-12-28T19:31:30Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-4
    namespace: stock
    resourceVersion: "345"
    uid: 2b164ee3-42b1-4f39-be74-db270a1ebe6c
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-28T19:31:30Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "337"
        uid: 7200cfc3-cb74-4843-a063-87e6183ec202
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
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:30.363892Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
          firstSeen: "2026-12-28T19:31:30Z"
          lastSeen: "2026-12-28T19:31:30Z"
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
    time: "2026-12-28T19:31:30Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-28T19:31:31Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-5
    namespace: stock
    resourceVersion: "355"
    uid: 666bed9d-03dd-455e-af70-519623941c67
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 3153600000s
        creationTimestamp: "2026-12-28T19:31:30Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "343"
        uid: 7200cfc3-cb74-4843-a063-87e6183ec202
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
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-28T19:31:29Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-28T19:31:30Z"
          message: it would deny nothing that was observed since 2026-12-28T19:31:29Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2026-12-28T19:31:29Z"
        learnedSince: "2026-12-28T19:31:29Z"
        learnedUntil: "2026-12-28T19:31:30.363892Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-28T19:31:29Z"
          lastSeen: "2026-12-28T19:31:29Z"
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
          firstSeen: "2026-12-28T19:31:30Z"
          lastSeen: "2026-12-28T19:31:30Z"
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
    time: "2026-12-28T19:31:30Z"
    verb: promote
kind: List
metadata:
  resourceVersion: ""
