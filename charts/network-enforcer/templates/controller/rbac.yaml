{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $controller := list . "controller-manager" }}
{{- $name := include "netenf.name" $controller }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" $name "namespace" .Release.Namespace) -}}
apiVersion: v1
kind: ServiceAccount
{{ include "netenf.metadata" $controller }}
  {{- with .Values.controller.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- range $kind, $metadata := dict "ClusterRole" "netenf.clusterMetadata" "Role" "netenf.metadata" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
{{ include $metadata $controller }}
rules: {{- include "netenf.generated" (list $ "rbac.yaml" $kind "rules") | nindent 0 }}
{{- if and (eq $kind "ClusterRole") $.Values.controller.schedulingGates }}
- apiGroups: [""]
  resources: [pods]
  verbs: [patch]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
{{ include $metadata $controller }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ quote $name }}}
subjects: {{- toYaml $subjects | nindent 0 }}
{{- end }}
{{- if $settings.watchesSecret }}
{{- $role := list . "provider-tls" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "netenf.clusterMetadata" $role }}
  namespace: {{ quote $settings.secretNamespace }}
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [{{ quote $settings.secretName }}]
  verbs: [list, watch]
{{- with .Values.controller.provider.tls.existingSecret.caBundleConfigMap }}
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [{{ quote . }}]
  verbs: [list, watch]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "netenf.clusterMetadata" $role }}
  namespace: {{ quote $settings.secretNamespace }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "netenf.name" $role | quote }}}
subjects: {{- toYaml $subjects | nindent 0 }}
{{- end }}
