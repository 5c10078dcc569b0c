# Written by kubectl netenf export, which does not overwrite edits. Checksum: 6eb7e0d7
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: api
  namespace: shop
spec:
  podSelector: {matchLabels: {app: api}}
  policyTypes: [Ingress, Egress]
  ingress:
  - from:
    # prometheus in monitoring: seen
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
      podSelector: {matchLabels: {app: prometheus}}
    ports: [{protocol: TCP, port: 9102}]
  - from:
    # web: seen
    - podSelector: {matchLabels: {app: web}}
    ports: [{protocol: TCP, port: 8080}]
  egress:
  - to:
    # db: seen
    - podSelector: {matchLabels: {app: db}}
    ports: [{protocol: TCP, port: 5432}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: db
  namespace: shop
spec:
  podSelector: {matchLabels: {app: db}}
  policyTypes: [Ingress, Egress]
  ingress:
  - from:
    # api: seen
    - podSelector: {matchLabels: {app: api}}
    # report: seen
    - podSelector: {matchLabels: {app: report}}
    ports: [{protocol: TCP, port: 5432}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: report
  namespace: shop
spec:
  podSelector: {matchLabels: {app: report}}
  policyTypes: [Ingress, Egress]
  egress:
  - to:
    # db: seen
    - podSelector: {matchLabels: {app: db}}
    ports: [{protocol: TCP, port: 5432}]
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: web
  namespace: shop
spec:
  endpointSelector: {matchLabels: {app: web}}
  enableDefaultDeny: {ingress: false, egress: false}
  egress:
  - toEndpoints:
    # DNS: needed to look up names
    - matchLabels: {k8s-app: kube-dns, "k8s:io.kubernetes.pod.namespace": kube-system}
    toPorts:
    - ports: [{port: "53", protocol: TCP}, {port: "53", protocol: UDP}]
      rules: {dns: [{matchPattern: "*"}]}
  - toFQDNs:
    # api.example.com: allowed by hand
    - matchName: api.example.com
    toPorts: [{ports: [{port: "443", protocol: TCP}]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: web
  namespace: shop
spec:
  podSelector: {matchLabels: {app: web}}
  policyTypes: [Ingress, Egress]
  egress:
  - to:
    # api: seen
    - podSelector: {matchLabels: {app: api}}
    ports: [{protocol: TCP, port: 8080}]
---
# For every pod of the namespace, denies all traffic that no policy allows.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  namespace: shop
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  egress:
  - to:
    # DNS: needed to look up names
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
      podSelector: {matchLabels: {k8s-app: kube-dns}}
    ports: [{protocol: TCP, port: 53}, {protocol: UDP, port: 53}]
