{{- /* Refuses combinations of values that cannot work. Single values are checked by values.schema.json. */}}
{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $provider := .Values.controller.provider }}
{{- $tls := $provider.tls }}
{{- $mode := $settings.tlsMode }}

{{- if not .Values.controller.image.repository }}
  {{- fail "controller.image.repository is empty: build the image with `make image`, push it, and set its repository" }}
{{- end }}
{{- if regexMatch ":[^/]*$" .Values.controller.image.repository }}
  {{- fail "controller.image.repository has a tag: move it to controller.image.tag" }}
{{- end }}

{{- with and $settings.isNode (eq $provider.name "auto") (include "netenf.hiddenFromNodeAgents" .) }}
  {{- fail (print "no source of flows was found, and " .) }}
{{- end }}
{{- if and (eq $settings.provider "logs") (not $provider.logFormat) }}
  {{- fail "controller.provider.logFormat is empty: set it to gke, aws, envoy or plain" }}
{{- end }}

{{- with toString $provider.endpoint }}
  {{- $isInRange := le (regexFind "[0-9]+$" . | int) 65535 }}
  {{- if $settings.receiver }}
    {{- if or (not (and $isInRange (regexMatch "^[1-9][0-9]{0,4}$" .))) (has . (list "8081" "8443" "9443")) }}
      {{- fail (printf "controller.provider.endpoint is %q: for %s, set a port other than 8081, 8443 and 9443" . $settings.provider) }}
    {{- end }}
  {{- else if not (and $isInRange (regexMatch "^[^/\\s]+:[1-9][0-9]{0,4}$" .)) }}
    {{- fail (printf "controller.provider.endpoint is %q: for %s, set HOST:PORT" . $settings.provider) }}
  {{- end }}
{{- end }}

{{- if and (eq $mode "insecure") (eq $settings.provider "calico") }}
  {{- fail "Goldmane needs mutual TLS: set controller.provider.tls.mode to existingSecret or issuer" }}
{{- end }}
{{- if and (eq $mode "insecure") $tls.serverName }}
  {{- fail "controller.provider.tls.serverName is not used without TLS: remove it, or name a Secret or an issuer" }}
{{- end }}
{{- range $key, $neededMode := dict "existingSecret" "existingSecret" "issuerRef" "issuer" }}
  {{- $reference := get $tls $key }}
  {{- if and (or $reference.name $reference.namespace $reference.caBundleConfigMap) (ne $mode $neededMode) }}
    {{- fail (printf "controller.provider.tls.%s is not used in the mode %s: remove it, or set the mode %s" $key $mode $neededMode) }}
  {{- end }}
{{- end }}
{{- if and (eq $mode "existingSecret") (not $settings.secretName) }}
  {{- fail "controller.provider.tls.existingSecret.name is empty: name the Secret with the certificates" }}
{{- end }}
{{- if and (eq $mode "issuer") (not $settings.receiver) (not $tls.issuerRef.name) }}
  {{- fail (printf "controller.provider.tls.issuerRef.name is empty: name the issuer of the certificates of %s" $settings.provider) }}
{{- end }}
{{- if and (eq $tls.clientAuth "none") (not $settings.receivesLogs) }}
  {{- fail "controller.provider.tls.clientAuth is only for istio and logs: remove it" }}
{{- end }}
{{- if and (eq $mode "existingSecret") $settings.hasFluentBit (not .Values.fluentBit.certificateSecret) }}
  {{- fail "fluentBit.certificateSecret is empty: name the Secret with the certificates for Fluent Bit" }}
{{- end }}
{{- if and (eq $mode "generated") (not $settings.receiver) }}
  {{- fail "the TLS mode generated is only for the providers istio, logs and node: remove controller.provider.tls.mode" }}
{{- end }}
{{- if and $settings.isNode (ne (eq $mode "existingSecret") (ne .Values.nodeAgent.certificateSecret "")) }}
  {{- fail "set both nodeAgent.certificateSecret and controller.provider.tls.existingSecret.name, or neither" }}
{{- end }}
{{- if and $settings.sockets (eq (toString $provider.endpoint) "9444") }}
  {{- fail "nodeAgent.sockets uses the port 9444: set another controller.provider.endpoint" }}
{{- end }}
{{- with $settings.sockets }}
  {{- $server := ($.Values.nodeAgent.socketsTls).controllerSecret }}
  {{- if and (eq .tlsMode "existingSecret") (not (and $server $.Values.nodeAgent.certificateSecret)) }}
    {{- fail "nodeAgent.socketsTls.mode is existingSecret: set nodeAgent.socketsTls.controllerSecret and nodeAgent.certificateSecret" }}
  {{- else if and (ne .tlsMode "existingSecret") $server }}
    {{- fail (printf "nodeAgent.socketsTls.controllerSecret is not used in the mode %s: remove it, or set the mode existingSecret" .tlsMode) }}
  {{- end }}
{{- end }}
{{- if and .Values.nodeAgent.enforce (not $settings.isNode) }}
  {{- fail "nodeAgent.enforce needs the node agents: set controller.provider.name to node, or nodeAgent.enforce to false" }}
{{- end }}
{{- if and $settings.receivesLogs (not $settings.hasFluentBit) .Values.networkPolicy.enabled (not .Values.networkPolicy.logShippersFrom) }}
  {{- fail "no pod may send logs to the agent: select your log shipper in networkPolicy.logShippersFrom" }}
{{- end }}

{{- if eq .Values.telemetry.collectorStrategy "external" }}
  {{- with .Values.telemetry.externalCollector }}
    {{- if not .endpoint }}
      {{- fail "telemetry.externalCollector.endpoint is empty: set it to https://HOST:PORT" }}
    {{- end }}
    {{- if and (hasPrefix "http://" .endpoint) (or .otelCollectorCertificateSecret .otelCollectorClientCertificateSecret) }}
      {{- fail "telemetry.externalCollector.endpoint is plain text: use https://, or remove the certificates" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and .Values.telemetry.externalCollector.endpoint (eq .Values.telemetry.collectorStrategy "default") }}
  {{- fail "telemetry.externalCollector.endpoint is not used: remove it, or set telemetry.collectorStrategy to external" }}
{{- end }}
{{- range .Values.learning.includeNamespaces }}
  {{- if has . $.Values.learning.excludeNamespaces }}
    {{- fail (printf "the namespace %s is included and excluded: remove it from learning.excludeNamespaces" .) }}
  {{- end }}
{{- end }}
{{- if and .Values.metrics.certificateSecret (not .Values.metrics.secure) }}
  {{- fail "metrics.certificateSecret is not used without TLS: remove it, or set metrics.secure" }}
{{- end }}

{{- if and $settings.needsCertManager (include "netenf.lacksCertManager" .) }}
  {{- fail "cert-manager is missing: install it and its CSI driver, or use a telemetry.collectorStrategy other than default and TLS modes other than issuer" }}
{{- end }}
