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
      source: web-7d9f8b6c5-abcde
      destination: db-0
  uncoveredCount: 0
---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-ingress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: web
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
      app: web
  ruleCount: 0
  uncoveredCount: 1
  uncovered:
  - id: ug8cp77
    peer:
      kind: Node
      name: "10.0.0.5"
      address: "10.0.0.5"
    port: 8080
    extendedPeer:
      entity: Nodes
    protocol: TCP
    reason: Node
    count: 1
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
            app: web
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
      name: web
    port: 5432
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
      destination: db-0
  uncoveredCount: 0
---
# not in any proposal
funnel: {received: 3, learned: 1, skipped: {"NodeLocal": 1}, uncovered: 1, violations: 0, errors: 0, lost: 0}
