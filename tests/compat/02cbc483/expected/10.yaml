apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-web-egress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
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
            kubernetes.io/metadata.name: kube-system
        podSelector:
          matchLabels:
            k8s-app: kube-dns
      ports:
      - protocol: TCP
        port: 53
      - protocol: UDP
        port: 53
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: api
      ports:
      - protocol: TCP
        port: 8080
  extendedRules:
  - peer:
      domainName: api.example.com
    ports:
    - protocol: TCP
      port: 443
