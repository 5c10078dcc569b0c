{{- /*
Helm never upgrades the folder "crds" of a chart, so the definitions are templates. Their annotation
helm.sh/resource-policy keeps them, and with them all policies, when the release is uninstalled.
*/}}
{{- if .Values.crds.enabled }}
{{- range $path, $_ := .Files.Glob "generated/crds/*.yaml" }}
---
{{ $.Files.Get $path }}
{{- end }}
{{- end }}
