apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: namespace-boundary-ingress
  namespace: shop
  annotations:
    networkenforcer.kubewarden.io/kept-blocked: "{\"node/n2 -> shop/deployment/web 8080/TCP\":\"unwanted\"}"
spec:
  mode: protect
  backend: kubernetes
  direction: Ingress
  kubernetes:
    podSelector: {}
    policyTypes:
    - Ingress
    ingress:
    - from:
      - podSelector: {}
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: monitoring
        podSelector:
          matchLabels:
            app: prometheus
status:
  violationCount: 0
  activeViolationCount: 0
  revision: 2
