revision: 1
time: "2026-09-02T12:30:00Z"
verb: derive
summary: created from manifests
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    name: deployment-web-ingress
    namespace: shop
    labels:
      networkenforcer.kubewarden.io/derived: "true"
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
      ingress:
      - ports:
        - protocol: TCP
          port: 8080
  status:
    selector:
      matchLabels:
        app: web
    ruleCount: 1
    rules:
    - peer:
        kind: External
      port: 8080
      protocol: TCP
      provenance: declared
      count: 0
      declaredBy:
      - service/web spec.type
      - service/web spec.externalTrafficPolicy
    uncoveredCount: 0
