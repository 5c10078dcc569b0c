{{- if (.Values.metrics.prometheusRule).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "netenf.name" (list . "alerts") | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- mergeOverwrite (include "netenf.labels" (list . "alerts") | fromYaml) (.Values.metrics.prometheusRule.labels | default dict) | toYaml | nindent 4 }}
spec: {{- .Files.Get "files/alerts.yaml" | replace "NAMESPACE" .Release.Namespace | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- if (.Values.metrics.dashboard).enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "netenf.name" (list . "dashboard") | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- mergeOverwrite (include "netenf.labels" (list . "dashboard") | fromYaml) (.Values.metrics.dashboard.labels | default dict) | toYaml | nindent 4 }}
data:
  netenf.json: {{ .Files.Get "files/dashboard.json" | quote }}
{{- end }}
