{{- /* Written by kubectl netenf export, which does not overwrite edits. Checksum: ff20c2e0 */}}
{{- $values := .Values.networkPolicy | default dict }}
{{- if dig "enabled" true $values }}
{{- /* The defaults of networkPolicy.peers. An empty list removes the rules for a peer. */}}
{{- $peers := fromYaml `
prometheus:
- namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  podSelector: {matchLabels: {app: prometheus}}
dnsForCilium:
- matchLabels: {k8s-app: kube-dns, "k8s:io.kubernetes.pod.namespace": kube-system}
apiExampleCom:
- matchName: api.example.com
dns:
- namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
  podSelector: {matchLabels: {k8s-app: kube-dns}}
` }}
{{- range $name, $list := $values.peers }}{{ $_ := set $peers $name $list }}{{ end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "{{ $.Release.Name }}-api"
  namespace: "{{ $.Release.Namespace }}"
spec:
  podSelector: {matchLabels: {app: api}}
  policyTypes: [Ingress, Egress]
  ingress:
  {{- with $peers.prometheus }}
  # prometheus in monitoring: seen
  - from: {{- toYaml . | nindent 4 }}
    ports: [{protocol: TCP, port: 9102}]
  {{- end }}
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
  name: "{{ $.Release.Name }}-cache"
  namespace: "{{ $.Release.Namespace }}"
spec:
  podSelector: {matchLabels: {app: cache}}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "{{ $.Release.Name }}-db"
  namespace: "{{ $.Release.Namespace }}"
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
  name: "{{ $.Release.Name }}-report"
  namespace: "{{ $.Release.Namespace }}"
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
  name: "{{ $.Release.Name }}-web"
  namespace: "{{ $.Release.Namespace }}"
spec:
  endpointSelector: {matchLabels: {app: web}}
  enableDefaultDeny: {ingress: false, egress: false}
  egress:
  {{- with $peers.dnsForCilium }}
  # DNS: needed to look up names
  - toEndpoints: {{- toYaml . | nindent 4 }}
    toPorts:
    - ports: [{port: "53", protocol: TCP}, {port: "53", protocol: UDP}]
      rules: {dns: [{matchPattern: "*"}]}
  {{- end }}
  {{- with $peers.apiExampleCom }}
  # api.example.com: allowed by hand
  - toFQDNs: {{- toYaml . | nindent 4 }}
    toPorts: [{ports: [{port: "443", protocol: TCP}]}]
  {{- end }}
  - {} # allows nothing; Cilium needs a rule if the values leave none
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "{{ $.Release.Name }}-web"
  namespace: "{{ $.Release.Namespace }}"
spec:
  podSelector: {matchLabels: {app: web}}
  policyTypes: [Ingress, Egress]
  egress:
  - to:
    # api: seen
    - podSelector: {matchLabels: {app: api}}
    ports: [{protocol: TCP, port: 8080}]
---
# The DNS rule that these workloads share.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "{{ $.Release.Name }}-allow-dns"
  namespace: "{{ $.Release.Namespace }}"
spec:
  podSelector: {matchExpressions: [{key: app, operator: In, values: [api, cache, db, report, web]}]}
  policyTypes: [Egress]
  egress:
  {{- with $peers.dns }}
  # DNS: needed to look up names
  - to: {{- toYaml . | nindent 4 }}
    ports: [{protocol: TCP, port: 53}, {protocol: UDP, port: 53}]
  {{- end }}
{{- end }}
