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
  - id: uc0y8j7
    peer:
      kind: ApiServer
      address: "10.0.0.2"
      addresses:
      - "10.0.0.2"
      - "10.0.0.3"
    port: 10250
    extendedPeer:
      entity: ApiServer
    protocol: TCP
    reason: Node
    count: 1
  - id: u2rw9yd
    peer:
      kind: ApiServer
      address: "10.0.0.2"
      addresses:
      - "10.0.0.2"
      - "10.0.0.3"
      service: svc/kubernetes
    port: 6443
    extendedPeer:
      entity: ApiServer
    protocol: TCP
    reason: ApiServer
    count: 1
    notes:
    - Cilium matches no node by address
---
# not in any proposal
funnel: {received: 3, learned: 0, skipped: {}, uncovered: 3, violations: 0, errors: 0, lost: 0}
