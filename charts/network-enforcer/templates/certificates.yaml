{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $pairs := list }}
{{- if and (eq $settings.tlsMode "generated") $settings.receiver }}
  {{- $client := get (dict "istio" "istio-fluent-bit" "logs" "log-shipper" "node" "node-agent") $settings.provider }}
  {{- $pairs = append $pairs (dict "server" $settings.receiver.service "client" $client "host" .Values.controller.provider.tls.serverName) }}
{{- end }}
{{- if eq (toString ($settings.sockets).tlsMode) "generated" }}
  {{- $pairs = append $pairs (dict "server" $settings.sockets.service "client" "node-agent") }}
{{- end }}
{{- range $pairs }}
{{- $server := list $ .server }}
{{- $client := list $ .client }}
{{- $host := .host | default (include "netenf.host" $server) }}
{{- $oldServer := lookup "v1" "Secret" $.Release.Namespace (include "netenf.name" $server) }}
{{- $oldClient := lookup "v1" "Secret" $.Release.Namespace (include "netenf.name" $client) }}
{{- $data := list $oldServer.data $oldClient.data }}
{{- /* The key of the CA is not stored, so both certificates are replaced together. */}}
{{- if not (and $oldClient (eq (dig "metadata" "annotations" "networkenforcer.kubewarden.io/host" "" $oldServer) $host)) }}
  {{- $ca := genCAWithKey (include "netenf.name" (list $ "node-ca")) 3650 (genPrivateKey "ecdsa") }}
  {{- $data = list }}
  {{- range $names := list (list $host) list }}
    {{- $pair := genSignedCertWithKey "network-enforcer" nil $names 3650 $ca (genPrivateKey "ecdsa") }}
    {{- $data = append $data (dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $pair.Cert) "tls.key" (b64enc $pair.Key)) }}
  {{- end }}
{{- end }}
{{- range $index, $component := list $server $client }}
---
apiVersion: v1
kind: Secret
{{ include "netenf.metadata" $component }}
  annotations: {networkenforcer.kubewarden.io/host: {{ quote $host }}}
type: kubernetes.io/tls
data: {{- index $data $index | toYaml | nindent 2 }}
{{- end }}
{{- end }}
