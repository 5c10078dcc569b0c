revision: 1
time: "2026-09-02T12:30:00Z"
verb: derive
summary: created from manifests
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    name: deployment-api-ingress
    namespace: shop
    labels:
      networkenforcer.kubewarden.io/derived: "true"
  spec:
    backend: kubernetes
    targetRef:
      kind: Deployment
      name: api
    direction: Ingress
    kubernetes:
      podSelector:
        matchLabels:
          app: api
      policyTypes:
      - Ingress
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: web
        ports:
        - protocol: TCP
          port: 8080
  status:
    selector:
      matchLabels:
        app: api
    ruleCount: 1
    rules:
    - peer:
        kind: Deployment
        namespace: shop
        name: web
      port: 8080
      protocol: TCP
      selector:
        matchLabels:
          app: web
      provenance: declared
      count: 0
      declaredBy:
      - deployment/web spec.template.spec.containers[0].env[0] (API_URL)
    uncoveredCount: 0
