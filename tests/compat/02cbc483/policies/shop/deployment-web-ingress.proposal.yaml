apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicyProposal
metadata:
  name: deployment-web-ingress
  namespace: shop
  labels:
    networkenforcer.kubewarden.io/derived: "true"
spec:
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: web
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Ingress
    ingress:
    - ports:
      - protocol: TCP
        port: 8080
status:
  conditions:
  - type: Stable
    status: "True"
    reason: NothingNew
    message: 2 rules, 0 uncovered
    lastTransitionTime: "2026-09-02T09:21:05Z"
  selector:
    matchLabels:
      app: web
  ruleCount: 2
  rules:
  - peer:
      kind: External
    port: 8080
    protocol: TCP
    provenance: declared
    count: 0
    declaredBy:
    - service/web spec.type
    - service/web spec.externalTrafficPolicy
  - peer:
      kind: Node
      name: n2
      address: "10.0.0.5"
    port: 8080
    protocol: TCP
    provenance: manual
    count: 4
    firstSeen: "2026-09-01T08:00:07Z"
    lastSeen: "2026-09-02T03:30:07Z"
  uncoveredCount: 0
  learnedSince: "2026-09-01T08:00:00Z"
  lastNewRule: "2026-09-01T08:00:07Z"
