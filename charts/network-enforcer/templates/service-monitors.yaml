{{- $metrics := .Values.metrics }}
{{- if $metrics.serviceMonitor.enabled }}
{{- range (include "netenf.settings" . | fromYaml).hasCollector | ternary (list "metrics" "otel-collector") (list "metrics") }}
{{- $service := list $ . }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "netenf.name" $service | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- mergeOverwrite (include "netenf.labels" $service | fromYaml) $metrics.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "netenf.selector" $service | nindent 6 }}
  endpoints:
  - port: metrics
    interval: {{ quote $metrics.serviceMonitor.interval }}
    {{- if and (eq . "metrics") $metrics.secure }}
    scheme: https
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    tlsConfig:
      {{- with $metrics.certificateSecret }}
      serverName: {{ printf "%s.%s.svc" (include "netenf.name" $service) $.Release.Namespace | quote }}
      ca:
        secret: {name: {{ quote . }}, key: ca.crt}
      {{- else }}
      insecureSkipVerify: true
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
