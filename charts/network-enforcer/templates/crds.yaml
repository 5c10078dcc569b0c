{{- /*
Helm never upgrades the folder "crds" of a chart, so the definitions are templates. Their annotation
helm.sh/resource-policy keeps them, and with them all policies, when the release is uninstalled.
*/}}
{{- if .Values.crds.enabled }}
{{- range $path, $_ := .Files.Glob "generated/crds/*.yaml" }}
---
{{- $text := $.Files.Get $path }}
{{- /* Older API servers drop this field, which a delivery tool would report as drift. */}}
{{- if semverCompare "<1.31.0-0" $.Capabilities.KubeVersion.Version }}
{{- $text = regexReplaceAll " +selectableFields:\\s+?\\n?( +- jsonPath: .*\\n)+" $text "" }}
{{- end }}
{{ $text }}
{{- end }}
{{- end }}
