apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-web-egress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
  annotations:
    networkenforcer.kubewarden.io/trial: 3153600000s
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Egress
  kubernetes:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
    egress:
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: cache
      ports:
      - protocol: TCP
        port: 6379
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: db
      ports:
      - protocol: TCP
        port: 5432
