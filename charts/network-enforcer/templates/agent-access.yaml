{{- define "netenf.agentViewerRules" -}}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [netenf-controller]
  verbs: [get, list]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [flowsources]
  resourceNames: [netenf]
  verbs: [get, list]
{{- end }}
{{- if .Values.rbac.userRoles }}
---
# Finds the leading agent in any namespace, and reads its version and the state of its source.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "netenf.clusterMetadata" (list . "agent-viewer") }}
rules: {{- include "netenf.agentViewerRules" . | nindent 0 }}
---
# Reads the flows of all namespaces. It is a Role, so that it cannot be bound for other pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "netenf.metadata" (list . "flow-reader") }}
rules: {{- include "netenf.agentViewerRules" . | nindent 0 }}
# A WebSocket needs get, and newer API servers also check create.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
{{- end }}
