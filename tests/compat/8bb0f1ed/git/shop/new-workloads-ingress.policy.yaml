apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: new-workloads-ingress
  namespace: shop
  annotations:
    networkenforcer.kubewarden.io/left-open: "{\"deployment-cache-ingress\":{\"matchLabels\":{\"app\":\"cache\"}}}"
    networkenforcer.kubewarden.io/trial: 3153600000s
spec:
  mode: protect
  backend: kubernetes
  direction: Ingress
  kubernetes:
    podSelector: {}
    policyTypes:
    - Ingress
