revision: 1
time: "2026-09-02T12:30:00Z"
verb: derive
summary: created from manifests
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyProposal
  metadata:
    name: deployment-web-egress
    namespace: shop
    labels:
      networkenforcer.kubewarden.io/derived: "true"
  spec:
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
  status:
    selector:
      matchLabels:
        app: web
    ruleCount: 3
    rules:
    - peer:
        kind: Deployment
        namespace: shop
        name: api
      port: 8080
      protocol: TCP
      selector:
        matchLabels:
          app: api
      provenance: declared
      count: 0
      declaredBy:
      - deployment/web spec.template.spec.containers[0].env[0] (API_URL)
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
      - deployment/web (dns)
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
      - deployment/web (dns)
    uncoveredCount: 0
