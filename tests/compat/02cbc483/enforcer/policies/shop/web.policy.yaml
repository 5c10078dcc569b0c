apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: web, namespace: shop}
spec:
  backend: kubernetes
  mode: protect
  kubernetes:
    podSelector: {matchLabels: {app: web}}
    policyTypes: [Egress]
    egress: [{to: [{podSelector: {matchLabels: {app: dns}}}]}]
  extendedRules: [{peer: {domainName: u.test}, ports: [{port: 443, protocol: TCP}]}]
