{{- $settings := include "netenf.settings" . | fromYaml }}
{{- range list $settings.receiver $settings.sockets | compact }}
---
# Only the leader listens. The other replicas refuse connections, and the client tries again.
apiVersion: v1
kind: Service
{{ include "netenf.metadata" (list $ .service) }}
spec:
  {{- if eq .name "reports" }}
  # A node agent tries all addresses in turn, and so finds the leader at once.
  clusterIP: None
  {{- end }}
  # The agent is not ready while handshakes fail, and needs a connection to become ready again.
  publishNotReadyAddresses: true
  selector: {{- include "netenf.selector" (list $ "controller-manager") | nindent 4 }}
  ports:
  - {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}}
{{- end }}
