apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: namespace-boundary-deployment-api-ingress
  namespace: shop
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: Deployment
    name: api
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: api
    policyTypes:
    - Ingress
    ingress:
    - from:
      - ipBlock:
          cidr: 198.51.100.1/32
      ports:
      - protocol: TCP
        port: 8080
status:
  violationCount: 0
  activeViolationCount: 0
  revision: 1
  rules:
  - peer:
      kind: External
      address: "198.51.100.1"
    port: 8080
    protocol: TCP
    provenance: manual
    count: 0
