revision: 1
time: "2026-09-02T12:30:00Z"
verb: promote
summary: to monitor
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    name: deployment-cache-ingress
    namespace: shop
  spec:
    mode: monitor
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
