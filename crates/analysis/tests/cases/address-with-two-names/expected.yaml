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
  uncoveredCount: 2
  uncovered:
  - id: ujr958z
    peer:
      kind: External
      names:
      - api.example.com
    port: 443
    extendedPeer:
      domainName: api.example.com
    protocol: TCP
    reason: External
    count: 1
    firstSeen: "2026-09-01T10:00:00Z"
    lastSeen: "2026-09-01T10:00:00Z"
  - id: uef5h45
    peer:
      kind: External
      names:
      - evil.example.net
    port: 443
    extendedPeer:
      domainName: evil.example.net
    protocol: TCP
    reason: External
    count: 1
    firstSeen: "2026-09-01T10:05:00Z"
    lastSeen: "2026-09-01T10:05:00Z"
  learnedSince: "2026-09-01T10:00:00Z"
---
# not in any proposal
funnel: {received: 2, learned: 0, skipped: {}, uncovered: 2, violations: 0, errors: 0, lost: 0}
