revision: 1
time: "2026-09-02T12:30:00Z"
verb: promote
summary: default-deny
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    name: new-workloads-ingress
    namespace: shop
  spec:
    mode: protect
    backend: kubernetes
    direction: Ingress
    kubernetes:
      podSelector:
        matchExpressions:
        - key: app
          operator: NotIn
          values:
          - api
          - cache
          - db
          - report
          - web
      policyTypes:
      - Ingress
