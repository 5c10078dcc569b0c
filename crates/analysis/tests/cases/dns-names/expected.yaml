---
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-egress
  namespace: shop
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Egress
  kubernetes:
    egress:
    - ports:
      - port: 53
        protocol: TCP
      - port: 53
        protocol: UDP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: kube-system
        podSelector:
          matchLabels:
            k8s-app: kube-dns
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
status:
  selector:
    matchLabels:
      app: web
  ruleCount: 2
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
  uncoveredCount: 1
  uncovered:
  - id: ujr958z
    peer:
      kind: External
      address: "203.0.113.20"
      addresses:
      - "203.0.113.20"
      - "203.0.113.21"
      - "203.0.113.22"
      names:
      - api.example.com
      - API.example.com
      - api.example.com.cluster.local
    port: 443
    extendedPeer:
      domainName: api.example.com
    protocol: TCP
    reason: External
    count: 3
---
# not in any proposal
funnel: {received: 3, learned: 0, skipped: {}, uncovered: 3, violations: 0, errors: 0, lost: 0}
