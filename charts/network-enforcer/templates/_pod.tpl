{{/*
The metadata of a pod and the start of its spec.
Takes (dict "component" (list $ COMPONENT) "values" VALUES "configuration" TEXT). The pod restarts
when its configuration changes.

Pods stay outside of Istio's mesh: there, sending ztunnel's logs would cause more logs, and the
ports in our NetworkPolicies would not match.
*/}}
{{- define "netenf.pod" -}}
{{- $outsideMesh := dict "istio.io/dataplane-mode" "none" "sidecar.istio.io/inject" "false" }}
{{- $labels := merge (include "netenf.labels" .component | fromYaml) (.values.podLabels | default dict) $outsideMesh }}
{{- $annotations := .values.podAnnotations | default dict | deepCopy }}
{{- with .configuration }}{{ $_ := set $annotations "checksum/configuration" (sha256sum .) }}{{ end -}}
metadata:
  labels: {{- toYaml $labels | nindent 4 }}
  {{- with $annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "netenf.name" .component | quote }}
  # The variables for a Service named netenf-… could be mistaken for options of the agent.
  enableServiceLinks: false
  securityContext: {{- include "netenf.podSecurityContext" . | nindent 4 }}
  {{- range $key := list "imagePullSecrets" "nodeSelector" "affinity" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
  {{- with get $.values $key }}
  {{- dict $key . | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
{{- end }}

{{/* Not empty on OpenShift. Takes $. */}}
{{- define "netenf.hasSecurityConstraints" -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}true{{ end }}
{{- end }}

{{/* Takes the same as netenf.pod. OpenShift assigns users and groups, and refuses the chart's default. */}}
{{- define "netenf.podSecurityContext" -}}
{{- $context := .values.podSecurityContext | default dict }}
{{- if include "netenf.hasSecurityConstraints" (first .component) }}
  {{- range list "runAsUser" "runAsGroup" "fsGroup" }}
    {{- if eq (get $context . | int) 65532 }}{{ $context = omit $context . }}{{ end }}
  {{- end }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{/* The fields that all containers have. Takes (list $ VALUES). */}}
{{- define "netenf.container" -}}
{{- $values := last . }}
{{- $version := print ":" ($values.image.tag | default (first .).Chart.AppVersion) }}
{{- with $values.image.digest }}{{ $version = print "@" . }}{{ end -}}
image: {{ print $values.image.repository $version | quote }}
imagePullPolicy: {{ $values.image.pullPolicy | quote }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- $values.containerSecurityContext | default dict | toYaml | nindent 2 }}
resources: {{- $values.resources | default dict | toYaml | nindent 2 }}
{{- end }}

{{/*
A volume with a certificate from cert-manager's CSI driver, which also renews it. Takes
(dict "component" (list $ COMPONENT) "values" VALUES "usage" USAGE "issuer" ISSUER_REF "alias" DNS_NAME).
Without an issuer, the chart's CA signs. The usage keeps a server's certificate from being used by a client.
*/}}
{{- define "netenf.certificateVolume" -}}
{{- $root := first .component }}
{{- $name := include "netenf.name" .component }}
{{- $issuer := dict "name" (include "netenf.name" (list $root "ca")) "kind" "Issuer" "group" "cert-manager.io" }}
{{- if (.issuer).name }}{{ $issuer = .issuer }}{{ end }}
{{- $hosts := list $name (printf "%s.%s.svc" $name $root.Release.Namespace) (include "netenf.host" .component) .alias -}}
csi:
  driver: csi.cert-manager.io
  readOnly: true
  volumeAttributes:
    csi.cert-manager.io/issuer-name: {{ $issuer.name | quote }}
    csi.cert-manager.io/issuer-kind: {{ $issuer.kind | quote }}
    csi.cert-manager.io/issuer-group: {{ $issuer.group | quote }}
    csi.cert-manager.io/common-name: {{ $name | quote }}
    csi.cert-manager.io/dns-names: {{ compact $hosts | uniq | join "," | quote }}
    csi.cert-manager.io/key-usages: {{ print "digital signature,key encipherment," .usage | quote }}
    csi.cert-manager.io/key-encoding: PKCS8
    {{- with (include "netenf.podSecurityContext" . | fromYaml).fsGroup }}
    csi.cert-manager.io/fs-group: {{ int64 . | quote }}
    {{- end }}
{{- end }}
