{{/* What follows from the values, with the defaults of the provider. Takes $; use it with fromYaml. */}}
{{- define "netenf.settings" -}}
{{- $provider := .Values.controller.provider }}
{{- $secret := $provider.tls.existingSecret }}
{{- $isIstio := eq $provider.name "istio" }}
{{- $isCalico := eq $provider.name "calico" }}
{{- $hasCollector := eq .Values.telemetry.collectorStrategy "default" }}
{{- $mode := $provider.tls.mode }}
{{- if eq $mode "auto" }}
  {{- $mode = get (dict "istio" "issuer" "calico" "existingSecret" "cilium" "insecure") $provider.name }}
  {{- if $provider.tls.issuerRef.name }}{{ $mode = "issuer" }}{{ end }}
  {{- if $secret.name }}{{ $mode = "existingSecret" }}{{ end }}
{{- end }}
{{- $namespace := $secret.namespace | default .Release.Namespace }}
{{- $isMountable := and (eq $namespace .Release.Namespace) (not $secret.caBundleConfigMap) (eq $secret.caBundleKey "ca.crt") -}}
isIstio: {{ $isIstio }}
hasFluentBit: {{ and $isIstio .Values.fluentBit.enabled }}
hasCollector: {{ $hasCollector }}
hasAuthority: {{ or $hasCollector (and (eq $mode "issuer") (not $provider.tls.issuerRef.name)) }}
needsCertManager: {{ or $hasCollector (eq $mode "issuer") }}
otlpPort: {{ $provider.endpoint | default 4317 | int }}
tlsMode: {{ $mode | quote }}
tlsFolder: {{ $isCalico | ternary "/etc/goldmane/certs" "/etc/network-enforcer/provider" }}
secretName: {{ $secret.name | default ($isCalico | ternary "net-enf-goldmane-client-certs" "") | quote }}
secretNamespace: {{ $namespace | quote }}
mountsSecret: {{ and (eq $mode "existingSecret") $isMountable }}
watchesSecret: {{ and (eq $mode "existingSecret") (not $isMountable) }}
{{- end }}
