revision: 1
time: "2026-09-02T12:30:00Z"
verb: derive
summary: created from manifests
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    name: statefulset-db-ingress
    namespace: shop
    labels:
      networkenforcer.kubewarden.io/derived: "true"
  spec:
    backend: kubernetes
    targetRef:
      kind: StatefulSet
      name: db
    direction: Ingress
    kubernetes:
      podSelector:
        matchLabels:
          app: db
      policyTypes:
      - Ingress
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: api
        ports:
        - protocol: TCP
          port: 5432
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: db
        ports:
        - protocol: TCP
          port: 5432
  status:
    selector:
      matchLabels:
        app: db
    ruleCount: 2
    rules:
    - peer:
        kind: Deployment
        namespace: shop
        name: api
      port: 5432
      protocol: TCP
      selector:
        matchLabels:
          app: api
      provenance: declared
      count: 0
      declaredBy:
      - secret/database stringData.DATABASE_URL (DATABASE_URL)
    - peer:
        kind: StatefulSet
        namespace: shop
        name: db
      port: 5432
      protocol: TCP
      selector:
        matchLabels:
          app: db
      provenance: declared
      count: 0
      declaredBy:
      - statefulset/db (replicas)
    uncoveredCount: 0
