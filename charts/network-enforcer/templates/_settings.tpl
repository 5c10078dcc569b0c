{{/* What follows from the values, with the defaults of the provider. Takes $; use it with fromYaml. */}}
{{- define "netenf.settings" -}}
{{- $provider := .Values.controller.provider }}
{{- $secret := $provider.tls.existingSecret }}
{{- $name := (include "netenf.provider" . | fromYaml).name }}
{{- $isIstio := eq $name "istio" }}
{{- $receivesLogs := or $isIstio (eq $name "logs") }}
{{- $isCalico := eq $name "calico" }}
{{- $isNode := eq $name "node" }}
{{- $hasCollector := eq .Values.telemetry.collectorStrategy "default" }}
{{- $socketsMode := and .Values.nodeAgent.sockets (not $isNode) ((.Values.nodeAgent.socketsTls).mode | default "generated") }}
{{- $socketsNeedIssuer := eq (toString $socketsMode) "issuer" }}
{{- $mode := $provider.tls.mode }}
{{- if eq $mode "auto" }}
  {{- $mode = get (dict "istio" "issuer" "calico" "existingSecret" "cilium" "insecure" "node" "generated" "logs" "generated") $name }}
  {{- /* Generated certificates stay when cert-manager is installed later. */}}
  {{- if and $isIstio (or (include "netenf.lacksCertManager" .) (include "netenf.lacksCsiDriver" .) (lookup "v1" "Secret" .Release.Namespace (include "netenf.name" (list . "istio-otlp")))) }}
    {{- $mode = "generated" }}
  {{- end }}
  {{- if $provider.tls.issuerRef.name }}{{ $mode = "issuer" }}{{ end }}
  {{- if $secret.name }}{{ $mode = "existingSecret" }}{{ end }}
{{- end }}
{{- $namespace := $secret.namespace | default .Release.Namespace }}
{{- $isMountable := and (eq $namespace .Release.Namespace) (not $secret.caBundleConfigMap) (eq $secret.caBundleKey "ca.crt") -}}
provider: {{ $name }}
isIstio: {{ $isIstio }}
receivesLogs: {{ $receivesLogs }}
isNode: {{ $isNode }}
{{- if or $receivesLogs $isNode }}
# The port on which the controller receives flows, and the Service in front of it.
receiver:
  name: {{ $receivesLogs | ternary "otlp" "reports" }}
  service: {{ $receivesLogs | ternary (print $name "-otlp") "node-reports" }}
  port: {{ $provider.endpoint | default ($receivesLogs | ternary 4317 9444) | int }}
{{- end }}
{{- if $socketsMode }}
# The same for the node agents that list sockets beside the provider.
sockets: {name: reports, service: node-reports, port: 9444, tlsMode: {{ $socketsMode }}}
{{- end }}
hasFluentBit: {{ and $isIstio .Values.fluentBit.enabled }}
hasCollector: {{ $hasCollector }}
hasAuthority: {{ or $hasCollector $socketsNeedIssuer (and (eq $mode "issuer") (not $provider.tls.issuerRef.name)) }}
needsCertManager: {{ or $hasCollector $socketsNeedIssuer (eq $mode "issuer") }}
tlsMode: {{ $mode | quote }}
tlsFolder: {{ $isCalico | ternary "/etc/goldmane/certs" "/etc/network-enforcer/provider" }}
secretName: {{ $secret.name | default ($isCalico | ternary "net-enf-goldmane-client-certs" "") | quote }}
secretNamespace: {{ $namespace | quote }}
mountsSecret: {{ and (eq $mode "existingSecret") $isMountable }}
watchesSecret: {{ and (eq $mode "existingSecret") (not $isMountable) }}
{{- end }}

{{/* Not empty if the cluster has no cert-manager. `helm template` cannot know that: its lookup finds nothing. */}}
{{- define "netenf.lacksCertManager" -}}
{{- if and (not (.Capabilities.APIVersions.Has "cert-manager.io/v1")) (lookup "v1" "Namespace" "" "kube-system") }}true{{ end }}
{{- end }}

{{/* Not empty if the cluster lacks the CSI driver, without which pods wait for certificates of cert-manager. */}}
{{- define "netenf.lacksCsiDriver" -}}
{{- if and (not (lookup "storage.k8s.io/v1" "CSIDriver" "" "csi.cert-manager.io")) (lookup "v1" "Namespace" "" "kube-system") }}true{{ end }}
{{- end }}
