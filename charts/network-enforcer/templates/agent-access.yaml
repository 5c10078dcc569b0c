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
# No API has this verb. The admission policy below recognizes flow readers by it.
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [flowsources]
  verbs: [read-flows]
{{- $policy := list . "port-forward-rights" }}
---
# RBAC cannot name the pods of a Deployment. A port-forward to a pod on the host's network, such as
# a node agent, would reach every port that its node binds to 127.0.0.1.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "netenf.clusterMetadata" $policy }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      resources: [pods/portforward]
      operations: [CONNECT]
  matchConditions:
  - name: reads-flows
    expression: >-
      authorizer.group('networkenforcer.kubewarden.io').resource('flowsources')
      .namespace(request.namespace).check('read-flows').allowed()
  - name: may-not-create-pods
    expression: "!authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()"
  validations:
  # Kubernetes cuts the prefix of a generated name to 58 characters.
  - expression: {{ printf "request.name.startsWith('%s')" (print (include "netenf.name" (list . "controller-manager")) "-" | trunc 58) | quote }}
    reason: Forbidden
    message: a flow reader may forward ports only to the controller of Network Enforcer
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "netenf.clusterMetadata" $policy }}
spec:
  policyName: {{ include "netenf.name" $policy | quote }}
  validationActions: [Deny]
{{- end }}
