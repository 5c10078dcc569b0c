apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: statefulset-db-egress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/derived: "true"
spec:
  backend: kubernetes
  targetRef:
    kind: StatefulSet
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
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: db
      ports:
      - protocol: TCP
        port: 5432
status:
  selector:
    matchLabels:
      app: db
  ruleCount: 3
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
    declaredBy:
    - statefulset/db (dns)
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
    declaredBy:
    - statefulset/db (dns)
  - peer:
      kind: StatefulSet
      namespace: shop
      name: db
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: db
    provenance: declared
    count: 0
    declaredBy:
    - statefulset/db (replicas)
  uncoveredCount: 0
