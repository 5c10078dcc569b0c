{{- $metrics := list . "metrics" -}}
apiVersion: v1
kind: Service
{{ include "netenf.metadata" $metrics }}
spec:
  # The metrics show why the agent is not ready.
  publishNotReadyAddresses: true
  selector: {{- include "netenf.selector" (list . "controller-manager") | nindent 4 }}
  ports:
  - {name: metrics, port: 8443, targetPort: metrics}
{{- if .Values.metrics.secure }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "netenf.clusterMetadata" (list . "metrics-reader") }}
rules:
- nonResourceURLs: [/metrics]
  verbs: [get]
{{- end }}
