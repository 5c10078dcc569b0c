{{/* Names and labels. Unless noted, the templates take (list $ COMPONENT). */}}

{{/* Takes $. With the longest suffix of a workload, a name has at most 63 characters. */}}
{{- define "netenf.fullname" -}}
{{- $chart := .Values.nameOverride | default .Chart.Name }}
{{- $name := contains $chart .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $chart) }}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 44 | trimAll "-" }}
{{- end }}

{{- define "netenf.name" -}}
{{ include "netenf.fullname" (first .) }}-{{ last . }}
{{- end }}

{{/* The full DNS name of a Service. */}}
{{- define "netenf.host" -}}
{{ include "netenf.name" . }}.{{ (first .).Release.Namespace }}.svc.{{ (first .).Values.kubernetesClusterDomain }}
{{- end }}

{{/* Selectors are immutable: a change here breaks upgrades. */}}
{{- define "netenf.selector" -}}
{{- $root := first . -}}
app.kubernetes.io/name: {{ $root.Values.nameOverride | default $root.Chart.Name | quote }}
app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
app.kubernetes.io/component: {{ last . | quote }}
{{- end }}

{{- define "netenf.labels" -}}
{{- $root := first . -}}
{{ include "netenf.selector" . }}
app.kubernetes.io/version: {{ $root.Chart.AppVersion | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ $root.Release.Service | quote }}
helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" | quote }}
{{- end }}

{{- define "netenf.clusterMetadata" -}}
metadata:
  name: {{ include "netenf.name" . | quote }}
  labels: {{- include "netenf.labels" . | nindent 4 }}
{{- end }}

{{- define "netenf.metadata" -}}
{{ include "netenf.clusterMetadata" . }}
  namespace: {{ (first .).Release.Namespace | quote }}
{{- end }}

{{/* A field of an object in the folder "generated". Takes (list $ FILE KIND FIELD). */}}
{{- define "netenf.generated" -}}
{{- range printf "generated/%s" (index . 1) | (first .).Files.Get | replace "\r" "" | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- if eq $object.kind (index $ 2) }}{{ get $object (last $) | toYaml }}{{ end }}
{{- end }}
{{- end }}
