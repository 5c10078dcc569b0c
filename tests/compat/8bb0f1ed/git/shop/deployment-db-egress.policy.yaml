apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: deployment-db-egress
  namespace: shop
  annotations:
    networkenforcer.kubewarden.io/rules-for: "[{\"peer\":{\"kind\":\"External\",\"address\":\"203.0.113.9\",\"names\":[\"backup.example.com\"]},\"port\":443,\"protocol\":\"TCP\",\"provenance\":\"manual\",\"count\":1}]"
    networkenforcer.kubewarden.io/trial: 3153600000s
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: db
  direction: Egress
  kubernetes:
    podSelector:
      matchLabels:
        app: db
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
      - ipBlock:
          cidr: 203.0.113.9/32
      ports:
      - protocol: TCP
        port: 443
