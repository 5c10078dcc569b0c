{{- if .Values.networkPolicy.enabled }}
{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $controller := list . "controller-manager" }}
{{- $collector := list . "otel-collector" }}
{{- $fluentBit := list . "istio-fluent-bit" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "netenf.metadata" $controller }}
  annotations:
    {{- range list "allows-everything" "metadata" }}
    networkenforcer.kubewarden.io/accept-{{ . }}: egress is open, because no NetworkPolicy selects the API server with all network plugins
    {{- end }}
spec:
  podSelector:
    matchLabels: {{- include "netenf.selector" $controller | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress: [{}]
  ingress:
  - ports: [{protocol: TCP, port: 8443}]
    {{- with .Values.networkPolicy.metricsFrom }}
    from: {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $settings.isNode | ternary $settings.receiver $settings.sockets }}
  # No selector matches the node agents, which are in the network of their nodes.
  - ports: [{protocol: TCP, port: {{ .port }}}]
  {{- end }}
  {{- if $settings.receivesLogs }}
  - ports: [{protocol: TCP, port: {{ $settings.receiver.port }}}]
    from:
    {{- if $settings.isIstio }}
    - podSelector:
        matchLabels: {{- include "netenf.selector" $fluentBit | nindent 10 }}
    {{- end }}
    {{- with .Values.networkPolicy.logShippersFrom }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- if $settings.hasCollector }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "netenf.metadata" $collector }}
spec:
  podSelector:
    matchLabels: {{- include "netenf.selector" $collector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
  - ports: [{protocol: TCP, port: 9090}]
    {{- with .Values.networkPolicy.metricsFrom }}
    from: {{- toYaml . | nindent 4 }}
    {{- end }}
  - ports: [{protocol: TCP, port: 4317}]
    from:
    - podSelector:
        matchLabels: {{- include "netenf.selector" $controller | nindent 10 }}
{{- end }}
{{- if $settings.hasFluentBit }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "netenf.metadata" $fluentBit }}
spec:
  podSelector:
    matchLabels: {{- include "netenf.selector" $fluentBit | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
  # DNS at any address, since it may be a cache on the node. OpenShift's DNS pods listen on 5353.
  - ports:
    - {protocol: UDP, port: 53}
    - {protocol: TCP, port: 53}
    - {protocol: UDP, port: 5353}
    - {protocol: TCP, port: 5353}
  - ports: [{protocol: TCP, port: {{ $settings.receiver.port }}}]
    to:
    - podSelector:
        matchLabels: {{- include "netenf.selector" $controller | nindent 10 }}
{{- end }}
{{- end }}
