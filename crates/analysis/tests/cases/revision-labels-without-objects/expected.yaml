---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-x-egress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: x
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
        app: x
    policyTypes:
    - Egress
status:
  conditions:
  - lastTransitionTime: "1970-01-01T00:00:00Z"
    message: "the selector comes from labels in flows, not from the workload's object: give --cluster-state, or check it"
    reason: NoWorkloadObject
    status: "True"
    type: SelectorInferred
  - lastTransitionTime: "1970-01-01T00:00:00Z"
    message: "the selector leaves out labels that change between pods, runs or revisions: app.kubernetes.io/version, failure-domain.beta.kubernetes.io/zone, helm.sh/chart, version"
    reason: LabelsLeftOut
    status: "True"
    type: SelectorReduced
  selector:
    matchLabels:
      app: x
  ruleCount: 1
  rules:
  - peer:
      kind: StatefulSet
      namespace: shop
      name: db
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: db
    provenance: observed
    count: 1
    services:
    - direct
    example:
      source: x-abc
      destination: db-0
  uncoveredCount: 0
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: statefulset-db-ingress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: StatefulSet
    name: db
  direction: Ingress
  kubernetes:
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: x
      ports:
      - port: 5432
        protocol: TCP
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Ingress
status:
  conditions:
  - lastTransitionTime: "1970-01-01T00:00:00Z"
    message: "the selector comes from labels in flows, not from the workload's object: give --cluster-state, or check it"
    reason: NoWorkloadObject
    status: "True"
    type: SelectorInferred
  selector:
    matchLabels:
      app: db
  ruleCount: 1
  rules:
  - peer:
      kind: Deployment
      namespace: shop
      name: x
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: x
    provenance: observed
    count: 1
    services:
    - direct
    notes:
    - "its selector leaves out labels that change: app.kubernetes.io/version, failure-domain.beta.kubernetes.io/zone, helm.sh/chart, version"
    example:
      source: x-abc
      destination: db-0
  uncoveredCount: 0
---
# not in any proposal
funnel: {received: 1, learned: 1, skipped: {}, uncovered: 0, violations: 0, errors: 0, lost: 0}
