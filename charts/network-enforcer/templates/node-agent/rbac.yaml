{{- if .Values.nodeAgent.enforce }}
{{- $agent := list . "node-agent" }}
{{- $name := include "netenf.name" $agent -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "netenf.clusterMetadata" $agent }}
rules:
{{ .Files.Get "generated/node-enforcer-rules.yaml" | fromYamlArray | toYaml }}
# A stopping agent looks whether it is uninstalled.
- apiGroups: [apps]
  resources: [daemonsets]
  resourceNames: [{{ quote $name }}]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
{{ include "netenf.clusterMetadata" $agent }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $name }}}
subjects: [{kind: ServiceAccount, name: {{ quote $name }}, namespace: {{ quote .Release.Namespace }}}]
{{- end }}
