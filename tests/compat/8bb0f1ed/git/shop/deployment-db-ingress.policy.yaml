apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-db-ingress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
  annotations:
    networkenforcer.kubewarden.io/kept-blocked: "{\"shop/job/dump -> shop/deployment/db 5432/TCP\":\"unwanted\"}"
    networkenforcer.kubewarden.io/trial: 3153600000s
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: db
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Ingress
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: migrate
      ports:
      - protocol: TCP
        port: 5432
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: web
      ports:
      - protocol: TCP
        port: 5432
