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
