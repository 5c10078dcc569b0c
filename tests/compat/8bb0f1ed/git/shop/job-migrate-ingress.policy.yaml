apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: job-migrate-ingress
  namespace: shop
  annotations:
    networkenforcer.kubewarden.io/trial: 3153600000s
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Job
    name: migrate
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: migrate
    policyTypes:
    - Ingress
