apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  annotations:
    networkenforcer.kubewarden.io/extended-rules: "[{\"peer\":{\"domainName\":\"u.test\"},\"ports\":[{\"port\":443,\"protocol\":\"TCP\"}]}]"
  labels:
    networkenforcer.kubewarden.io/exported: "true"
  name: web
  namespace: shop
spec:
  egress:
  - to:
    - podSelector:
        matchLabels:
          app: dns
  podSelector:
    matchLabels:
      app: web
  policyTypes:
  - Egress
