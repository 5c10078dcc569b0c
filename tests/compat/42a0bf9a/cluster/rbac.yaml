# The rights of the agent. It uses all of them and needs no others; the tests run it with exactly
# these rules.
apiVersion: v1
kind: ServiceAccount
metadata: {name: netenf-agent, namespace: netenf}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: netenf-agent}
rules:
- apiGroups: ['']
  resources: [namespaces, nodes, pods, services]
  verbs: [list, watch]
- apiGroups: [apps]
  resources: [daemonsets, deployments, replicasets, statefulsets]
  verbs: [list, watch]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, watch]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicies, workloadnetworkpolicyproposals]
  verbs: [list, watch]
- apiGroups: [policy.networking.k8s.io]
  resources: [adminnetworkpolicies, baselineadminnetworkpolicies, clusternetworkpolicies]
  verbs: [list, watch]
- apiGroups: [security.istio.io]
  resources: [authorizationpolicies]
  verbs: [list, watch]
# Writes proposals and policies, and the native policies that enforce them.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [create, update, delete]
- apiGroups: [security.istio.io]
  resources: [authorizationpolicies]
  verbs: [create, update, delete]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicyproposals]
  verbs: [create, update, delete]
# Gets a policy to check that it still exists before it creates the native one. Never deletes
# policies: only people do.
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicies]
  verbs: [create, get, update]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicies/status, workloadnetworkpolicyproposals/status]
  verbs: [update]
# Sets blockOwnerDeletion in the owner reference of native policies (admission plugin
# OwnerReferencesPermissionEnforcement).
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicies/finalizers]
  verbs: [update]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, get, patch]
# Checks who requests metrics (--metrics-secure).
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [authorization.k8s.io]
  resources: [subjectaccessreviews]
  verbs: [create]
# Notices at once when the definition of a missing kind is installed.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: netenf-agent}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: netenf-agent}
subjects: [{kind: ServiceAccount, name: netenf-agent, namespace: netenf}]
---
# Elects a leader among several replicas, and saves counts that wait to be written.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: netenf-agent, namespace: netenf}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [netenf-controller]
  verbs: [get, update]
- apiGroups: ['']
  resources: [configmaps]
  verbs: [create]
- apiGroups: ['']
  resources: [configmaps]
  resourceNames: [netenf-waiting-counts-0, netenf-waiting-counts-1, netenf-waiting-counts-2, netenf-waiting-counts-3]
  verbs: [get, update]
# Reports the state of the connection to the provider.
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [flowsources]
  verbs: [create]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [flowsources/status]
  resourceNames: [netenf]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: netenf-agent, namespace: netenf}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: netenf-agent}
subjects: [{kind: ServiceAccount, name: netenf-agent, namespace: netenf}]
