{{/* The flags of the agent and their values, as a map. */}}
{{- define "netenf.controller.flags" -}}
{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $provider := .Values.controller.provider }}
health-probe-bind-address: ":8081"
metrics-bind-address: ":8443"
metrics-secure: {{ quote .Values.metrics.secure }}
{{- if .Values.metrics.certificateSecret }}
metrics-cert-path: /etc/network-enforcer/metrics
{{- end }}
log-level: {{ quote .Values.controller.logLevel }}
wnp-status-update-interval: {{ quote .Values.controller.wnpStatusUpdateInterval }}

{{- with .Values.learning }}
learning-flush-interval: {{ quote .flushInterval }}
{{- with .includeNamespaces }}
learning-include-namespaces: {{ join "," . | quote }}
{{- end }}
learning-exclude-namespaces: {{ join "," .excludeNamespaces | quote }}
learning-subjects: {{ quote .subjects }}
{{- with .ignoreLabels }}
learning-ignore-labels: {{ join "," . | quote }}
{{- end }}
{{- with .selectorLabels }}
learning-selector-labels: {{ join "," . | quote }}
{{- end }}
learning-external-peers: {{ quote .externalPeers }}
learning-max-rules: {{ int64 .maxRules | quote }}
learning-max-ports: {{ int64 .maxPorts | quote }}
learning-max-proposals: {{ int64 .maxProposals | quote }}
{{- end }}
{{- with .Values.istio.rootNamespace }}
istio-root-namespace: {{ quote . }}
{{- end }}

provider-name: {{ quote $settings.provider }}
provider-tls-mode: {{ $settings.tlsMode | replace "generated" "existingSecret" | quote }}
{{- if $settings.isIstio }}
ztunnel-namespace: {{ quote .Values.istio.ztunnelNamespace }}
{{- end }}
{{- if eq $settings.provider "logs" }}
provider-log-format: {{ quote $provider.logFormat }}
{{- end }}
{{- with $settings.sockets }}
sockets-bind-address: ":{{ .port }}"
sockets-tls-cert-dir: /etc/network-enforcer/sockets
{{- end }}
{{- if and (or $settings.sockets (and $settings.isNode (ne $settings.tlsMode "insecure"))) (ne (toString .Values.nodeAgent.requireToken) "false") }}
{{- $name := include "netenf.name" (list . "node-agent") }}
node-agent-account: {{ print .Release.Namespace "/" $name | quote }}
{{- end }}
{{- if $settings.receiver }}
provider-endpoint: ":{{ $settings.receiver.port }}"
{{- if and (eq $provider.tls.clientAuth "none") (ne $settings.tlsMode "insecure") }}
provider-tls-client-auth: none
{{- end }}
{{- else }}
{{- with or $provider.endpoint (and (eq $settings.provider "cilium") (include "netenf.relay" $ | fromYaml).endpoint) }}
provider-endpoint: {{ quote . }}
{{- end }}
{{- with $provider.tls.serverName }}
provider-tls-server-name: {{ quote . }}
{{- end }}
{{- end }}

{{- if $settings.watchesSecret }}
provider-tls-cert-secret: {{ print $settings.secretNamespace "/" $settings.secretName | quote }}
provider-tls-ca-bundle-key: {{ quote $provider.tls.existingSecret.caBundleKey }}
{{- with $provider.tls.existingSecret.caBundleConfigMap }}
provider-tls-ca-configmap: {{ print $settings.secretNamespace "/" . | quote }}
{{- end }}
{{- else if ne $settings.tlsMode "insecure" }}
provider-tls-cert-dir: {{ quote $settings.tlsFolder }}
{{- end }}
{{- end }}

{{/* The collector that receives violations, in the form of telemetry.externalCollector. */}}
{{- define "netenf.controller.collector" -}}
{{- if eq .Values.telemetry.collectorStrategy "default" }}
endpoint: {{ printf "https://%s:4317" (include "netenf.host" (list . "otel-collector")) | quote }}
protocol: grpc
otelCollectorCertificateSecret: {{ include "netenf.name" (list . "ca") | quote }}
{{- else if eq .Values.telemetry.collectorStrategy "external" }}
{{ toYaml .Values.telemetry.externalCollector }}
{{- end }}
{{- end }}

{{/* The environment variables of the agent, as a map. */}}
{{- define "netenf.controller.environment" -}}
POD_NAME: {valueFrom: {fieldRef: {fieldPath: metadata.name}}}
POD_NAMESPACE: {valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
{{- with include "netenf.controller.collector" . | fromYaml }}
OTEL_EXPORTER_OTLP_ENDPOINT: {value: {{ quote .endpoint }}}
OTEL_EXPORTER_OTLP_PROTOCOL: {value: {{ quote .protocol }}}
{{- if .otelCollectorCertificateSecret }}
OTEL_EXPORTER_OTLP_CERTIFICATE: {value: /etc/network-enforcer/collector-ca/ca.crt}
{{- end }}
{{- if .otelCollectorClientCertificateSecret }}
OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: {value: /etc/network-enforcer/collector-client/tls.crt}
OTEL_EXPORTER_OTLP_CLIENT_KEY: {value: /etc/network-enforcer/collector-client/tls.key}
{{- end }}
{{- end }}
{{- end }}

{{/* The volumes of the agent, each with its mountPath, as a map. */}}
{{- define "netenf.controller.volumes" -}}
{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $collector := include "netenf.controller.collector" . | fromYaml }}
{{- $tls := .Values.controller.provider.tls }}
{{- if $settings.mountsSecret }}
provider-tls:
  mountPath: {{ quote $settings.tlsFolder }}
  # Without the Secret, the agent starts and reports it in the FlowSource.
  secret: {secretName: {{ quote $settings.secretName }}, optional: true}
{{- else if eq $settings.tlsMode "generated" }}
provider-tls:
  mountPath: {{ quote $settings.tlsFolder }}
  secret: {secretName: {{ include "netenf.name" (list . ($settings.receiver).service) | quote }}}
{{- else if eq $settings.tlsMode "issuer" }}
{{- $server := dict "component" (list . ($settings.receiver).service) "usage" "server auth" "alias" $tls.serverName }}
{{- $client := dict "component" (list . "controller-manager") "usage" "client auth" }}
{{- $certificate := merge (ternary $client $server (not $settings.receiver)) (dict "values" .Values.controller "issuer" $tls.issuerRef) }}
provider-tls:
  mountPath: {{ quote $settings.tlsFolder }}
  {{- include "netenf.certificateVolume" $certificate | nindent 2 }}
{{- end }}
{{- with $settings.sockets }}
sockets-tls:
  mountPath: /etc/network-enforcer/sockets
  {{- if eq .tlsMode "issuer" }}
  {{- include "netenf.certificateVolume" (dict "component" (list $ .service) "values" $.Values.controller "usage" "server auth") | nindent 2 }}
  {{- else }}
  secret: {secretName: {{ ($.Values.nodeAgent.socketsTls).controllerSecret | default (include "netenf.name" (list $ .service)) | quote }}}
  {{- end }}
{{- end }}
{{- with $collector.otelCollectorCertificateSecret }}
collector-ca:
  mountPath: /etc/network-enforcer/collector-ca
  # The Secret may hold the private key of the CA too.
  secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- with $collector.otelCollectorClientCertificateSecret }}
collector-client:
  mountPath: /etc/network-enforcer/collector-client
  secret: {secretName: {{ quote . }}}
{{- end }}
{{- with .Values.metrics.certificateSecret }}
metrics-tls:
  mountPath: /etc/network-enforcer/metrics
  secret: {secretName: {{ quote . }}}
{{- end }}
{{- end }}
