{{- $settings := include "netenf.settings" . | fromYaml }}
{{- if $settings.isIstio }}
# Only the leader listens. The other replicas refuse connections, and the log shipper tries again.
apiVersion: v1
kind: Service
{{ include "netenf.metadata" (list . "istio-otlp") }}
spec:
  # The agent is not ready while handshakes fail, and needs a connection to become ready again.
  publishNotReadyAddresses: true
  selector: {{- include "netenf.selector" (list . "controller-manager") | nindent 4 }}
  ports:
  - {name: otlp, port: {{ $settings.otlpPort }}, targetPort: otlp}
{{- end }}
