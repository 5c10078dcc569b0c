revision: 2
time: "2026-09-02T12:30:00Z"
verb: promote
summary: to protect
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    name: deployment-cache-ingress
    namespace: shop
  spec:
    mode: protect
    backend: kubernetes
    targetRef:
      kind: Deployment
      name: cache
    direction: Ingress
    kubernetes:
      podSelector:
        matchLabels:
          app: cache
      policyTypes:
      - Ingress
