apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: namespace-boundary-egress
  namespace: shop
  annotations:
    networkenforcer.kubewarden.io/kept-blocked: "{\"shop/deployment/web -> external/api.example.com 443/TCP\":\"unwanted\"}"
spec:
  mode: protect
  backend: kubernetes
  direction: Egress
  kubernetes:
    podSelector: {}
    policyTypes:
    - Egress
    egress:
    - to:
      - podSelector: {}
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
status:
  violationCount: 0
  activeViolationCount: 0
  revision: 1
  rules:
  - peer:
      kind: Dns
      namespace: kube-system
    port: 53
    protocol: TCP
    selector:
      matchLabels:
        k8s-app: kube-dns
    provenance: infrastructure
    count: 0
  - peer:
      kind: Dns
      namespace: kube-system
    port: 53
    protocol: UDP
    selector:
      matchLabels:
        k8s-app: kube-dns
    provenance: infrastructure
    count: 0
  uncovered:
  - id: v96af66df
    peer:
      kind: External
      address: "203.0.113.7"
      names:
      - api.example.com
    port: 443
    extendedPeer:
      domainName: api.example.com
    protocol: TCP
    reason: External
    count: 3
    notes:
    - "blocked on purpose: decided at the other end"
    accepted: true
  - id: v9094fe32
    peer:
      kind: External
      address: "203.0.113.8"
      names:
      - api.example.com
    port: 443
    extendedPeer:
      domainName: api.example.com
    protocol: TCP
    reason: External
    count: 2
    notes:
    - "blocked on purpose: decided at the other end"
    accepted: true
  - id: v8aad0f8f
    peer:
      kind: External
      address: "203.0.113.9"
      names:
      - api.example.com
    port: 443
    extendedPeer:
      domainName: api.example.com
    protocol: TCP
    reason: External
    count: 3
    notes:
    - "blocked on purpose: decided at the other end"
    accepted: true
