apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-web-ingress
  namespace: shop
  annotations:
    networkenforcer.kubewarden.io/trial: 3153600000s
spec:
  mode: protect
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
