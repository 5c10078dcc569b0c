apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: netenf-dns-proxy
  namespace: shop
spec:
  egress:
  - toEndpoints:
    - matchLabels:
        k8s-app: kube-dns
        "k8s:io.kubernetes.pod.namespace": kube-system
    toPorts:
    - ports:
      - port: "53"
        protocol: TCP
      - port: "53"
        protocol: UDP
      rules:
        dns:
        - matchPattern: "*"
  enableDefaultDeny:
    egress: false
    ingress: false
  endpointSelector: {}
