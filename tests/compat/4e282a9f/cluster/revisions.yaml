apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2026-12-31T21:17:25Z"
    creationTimestamp: "2026-12-31T21:17:03Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: stock
    resourceVersion: "362"
    uid: a594ad73-d8d8-4c24-a1ae-73c5fc4ed329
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
    - lastTransitionTime: "2026-12-31T21:17:03Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-31T21:17:05Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2026-12-31T21:17:03Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-12-31T21:17:02Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2026-12-31T21:17:02Z"
    learnedSince: "2026-12-31T21:17:02Z"
    learnedUntil: "2026-12-31T21:17:03.971070Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-31T21:17:02Z"
      lastSeen: "2026-12-31T21:17:02Z"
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
      firstSeen: "2026-12-31T21:17:03Z"
      lastSeen: "2026-12-31T21:17:03Z"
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
      networkenforcer.kubewarden.io/revert-at: "2126-12-07T21:17:04Z"
    creationTimestamp: "2026-12-31T21:17:03Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: stock
    resourceVersion: "356"
    uid: 852c481f-4c2f-4e3d-9610-06045ef84f5a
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
    - lastTransitionTime: "2026-12-31T21:17:03Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2026-12-31T21:17:04Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2026-12-31T21:17:03Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2026-12-31T21:17:02Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2026-12-31T21:17:02Z"
    learnedSince: "2026-12-31T21:17:02Z"
    learnedUntil: "2026-12-31T21:17:03.971070Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2026-12-31T21:17:02Z"
      lastSeen: "2026-12-31T21:17:02Z"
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
      firstSeen: "2026-12-31T21:17:03Z"
      lastSeen: "2026-12-31T21:17:03Z"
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
    creationTimestamp: "2026-12-31T21:17:05Z"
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
      uid: a594ad73-d8d8-4c24-a1ae-73c5fc4ed329
    resourceVersion: "361"
    uid: d9e888f6-8bc8-48bf-87a5-a9c5d420c391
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
    creationTimestamp: "2026-12-31T21:17:04Z"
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
      uid: 852c481f-4c2f-4e3d-9610-06045ef84f5a
    resourceVersion: "355"
    uid: b1b3c4eb-5ae8-4e31-84af-acea16e2f50f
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
    creationTimestamp: "2026-12-31T21:17:03Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-1
    namespace: stock
    resourceVersion: "324"
    uid: 688b3cb6-f74d-40d8-bfda-db1a966aadfb
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2026-12-31T21:17:02Z"
        generation: 1
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "318"
        uid: b2ea13c0-ff83-4fb0-8214-48f8e9784f9c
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
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 1 rule, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:02.514612Z"
        ruleCount: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
    time: "2026-12-31T21:17:03Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:03Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-2
    namespace: stock
    resourceVersion: "325"
    uid: 6503e3b2-73f4-4101-b348-a9833f86cefe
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
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:02.514612Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
    time: "2026-12-31T21:17:03Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:04Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-3
    namespace: stock
    resourceVersion: "346"
    uid: bdf30953-54a0-43f7-aaa4-133f66bf9e12
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-31T21:17:03Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "335"
        uid: a594ad73-d8d8-4c24-a1ae-73c5fc4ed329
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
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:03.971070Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
          firstSeen: "2026-12-31T21:17:03Z"
          id: vabbd45b1
          lastSeen: "2026-12-31T21:17:03Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2026-12-31T21:17:04Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:04Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-4
    namespace: stock
    resourceVersion: "349"
    uid: e37ccd86-8359-411e-9ad4-37d7f81aa180
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-31T21:17:03Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "335"
        uid: a594ad73-d8d8-4c24-a1ae-73c5fc4ed329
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
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:03.971070Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
          firstSeen: "2026-12-31T21:17:03Z"
          lastSeen: "2026-12-31T21:17:03Z"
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
    time: "2026-12-31T21:17:04Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:05Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
    name: deployment-db-ingress-5
    namespace: stock
    resourceVersion: "360"
    uid: a2f9b4db-11e1-4e92-907a-5d72b52faed4
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 20s
        creationTimestamp: "2026-12-31T21:17:03Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
        name: deployment-db-ingress
        namespace: stock
        resourceVersion: "350"
        uid: a594ad73-d8d8-4c24-a1ae-73c5fc4ed329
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
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: it would deny nothing that was observed since 2026-12-31T21:17:02Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:03.971070Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
          firstSeen: "2026-12-31T21:17:03Z"
          lastSeen: "2026-12-31T21:17:03Z"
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
    time: "2026-12-31T21:17:04Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:03Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-1
    namespace: stock
    resourceVersion: "330"
    uid: decbea05-8d77-46de-bbed-60bdb421129f
  spec:
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicyProposal
      metadata:
        creationTimestamp: "2026-12-31T21:17:02Z"
        generation: 1
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "316"
        uid: af5de502-c434-4efa-ae4b-390cc61cbbac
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
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 3 rules, 0 uncovered
          reason: NewRules
          status: "False"
          type: Stable
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:02.514612Z"
        ruleCount: 3
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
    time: "2026-12-31T21:17:03Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:03Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-2
    namespace: stock
    resourceVersion: "331"
    uid: d20e76f1-ce91-40ea-8e7f-e85ffdb2f697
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
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:02.514612Z"
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
    time: "2026-12-31T21:17:03Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:04Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-3
    namespace: stock
    resourceVersion: "342"
    uid: da5a8ee6-3caf-4bdc-b7ba-54b5ea7691df
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-31T21:17:03Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "334"
        uid: 852c481f-4c2f-4e3d-9610-06045ef84f5a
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
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:03.971070Z"
        observedGeneration: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
          firstSeen: "2026-12-31T21:17:03Z"
          id: v19f2da4e
          lastSeen: "2026-12-31T21:17:03Z"
          protocol: TCP
          reason: NoRule
          source:
            kind: Deployment
            name: web
            namespace: stock
    revision: 3
    summary: listed traffic of a recording
    time: "2026-12-31T21:17:04Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:04Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-4
    namespace: stock
    resourceVersion: "343"
    uid: 49047392-b534-425b-b1c2-79fc5cc75e46
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        creationTimestamp: "2026-12-31T21:17:03Z"
        generation: 1
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "334"
        uid: 852c481f-4c2f-4e3d-9610-06045ef84f5a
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
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 1
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 1
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: the spec is valid
          observedGeneration: 1
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: it would deny the connections in status.violations; allow or acknowledge
            them
          observedGeneration: 1
          reason: ActiveViolations
          status: "True"
          type: WouldDeny
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:03.971070Z"
        observedGeneration: 1
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
          firstSeen: "2026-12-31T21:17:03Z"
          lastSeen: "2026-12-31T21:17:03Z"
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
    time: "2026-12-31T21:17:04Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2026-12-31T21:17:04Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
    name: deployment-web-egress-5
    namespace: stock
    resourceVersion: "354"
    uid: bd7cacd4-ab3d-4ded-a5e9-93fc2f8958d2
  spec:
    author: admin
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        annotations:
          networkenforcer.kubewarden.io/revert-after: 3153600000s
        creationTimestamp: "2026-12-31T21:17:03Z"
        generation: 2
        labels:
          networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
        name: deployment-web-egress
        namespace: stock
        resourceVersion: "341"
        uid: 852c481f-4c2f-4e3d-9610-06045ef84f5a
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
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: no other NetworkPolicy has this name
          observedGeneration: 2
          reason: NameFree
          status: "False"
          type: Conflict
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: violations are found in the observed connections and reported,
            not blocked; there is no NetworkPolicy
          observedGeneration: 2
          reason: Monitoring
          status: "False"
          type: Enforced
        - lastTransitionTime: "2026-12-31T21:17:03Z"
          message: the spec is valid
          observedGeneration: 2
          reason: Valid
          status: "True"
          type: Ready
        - lastTransitionTime: "2026-12-31T21:17:02Z"
          message: 'the selector comes from labels in flows, not from the workload''s
            object: give --cluster-state, or check it'
          reason: NoWorkloadObject
          status: "True"
          type: SelectorInferred
        - lastTransitionTime: "2026-12-31T21:17:04Z"
          message: it would deny nothing that was observed since 2026-12-31T21:17:02Z
          observedGeneration: 2
          reason: NothingDenied
          status: "False"
          type: WouldDeny
        lastNewRule: "2026-12-31T21:17:02Z"
        learnedSince: "2026-12-31T21:17:02Z"
        learnedUntil: "2026-12-31T21:17:03.971070Z"
        observedGeneration: 2
        revision: 1
        rules:
        - count: 1
          example:
            destination: db-7d9f8b6c5-abcde
            source: web-7d9f8b6c5-abcde
          firstSeen: "2026-12-31T21:17:02Z"
          lastSeen: "2026-12-31T21:17:02Z"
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
          firstSeen: "2026-12-31T21:17:03Z"
          lastSeen: "2026-12-31T21:17:03Z"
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
    time: "2026-12-31T21:17:04Z"
    verb: promote
kind: List
metadata:
  resourceVersion: ""
