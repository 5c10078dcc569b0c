---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: statefulset-etcd-ingress
  namespace: data
spec:
  backend: kubernetes
  targetRef:
    kind: StatefulSet
    name: etcd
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
      - port: 2379
        protocol: TCP
    podSelector:
      matchLabels:
        app.kubernetes.io/instance: e1
        app.kubernetes.io/name: etcd
    policyTypes:
    - Ingress
status:
  conditions:
  - lastTransitionTime: "1970-01-01T00:00:00Z"
    message: "the selector comes from labels in flows, not from the workload's object: give --cluster-state, or check it"
    reason: NoWorkloadObject
    status: "True"
    type: SelectorInferred
  - lastTransitionTime: "1970-01-01T00:00:00Z"
    message: "the selector leaves out labels that change between pods, runs or revisions: app.kubernetes.io/version, helm.sh/chart"
    reason: LabelsLeftOut
    status: "True"
    type: SelectorReduced
  selector:
    matchLabels:
      app.kubernetes.io/instance: e1
      app.kubernetes.io/name: etcd
  ruleCount: 1
  rules:
  - peer:
      kind: Deployment
      namespace: shop
      name: web
    port: 2379
    protocol: TCP
    selector:
      matchLabels:
        app: web
    provenance: observed
    count: 1
    services:
    - direct
    example:
      source: web-7d9f8b6c5-abcde
      destination: etcd-0
  uncoveredCount: 0
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-egress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Egress
  kubernetes:
    egress:
    - ports:
      - port: 2379
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: data
        podSelector:
          matchLabels:
            app.kubernetes.io/instance: e1
            app.kubernetes.io/name: etcd
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
status:
  conditions:
  - lastTransitionTime: "1970-01-01T00:00:00Z"
    message: "the selector comes from labels in flows, not from the workload's object: give --cluster-state, or check it"
    reason: NoWorkloadObject
    status: "True"
    type: SelectorInferred
  selector:
    matchLabels:
      app: web
  ruleCount: 1
  rules:
  - peer:
      kind: StatefulSet
      namespace: data
      name: etcd
    port: 2379
    protocol: TCP
    selector:
      matchLabels:
        app.kubernetes.io/instance: e1
        app.kubernetes.io/name: etcd
    provenance: observed
    count: 1
    services:
    - direct
    notes:
    - "its selector leaves out labels that change: app.kubernetes.io/version, helm.sh/chart"
    example:
      source: web-7d9f8b6c5-abcde
      destination: etcd-0
  uncoveredCount: 0
---
# not in any proposal
funnel: {received: 1, learned: 1, skipped: {}, uncovered: 0, violations: 0, errors: 0, lost: 0}
