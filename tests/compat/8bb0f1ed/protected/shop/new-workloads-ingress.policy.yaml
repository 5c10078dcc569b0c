apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: new-workloads-ingress
  namespace: shop
  annotations:
    networkenforcer.kubewarden.io/scope: workload
spec:
  mode: protect
  backend: kubernetes
  direction: Ingress
  kubernetes:
    podSelector: {}
    policyTypes:
    - Ingress
