apiVersion: v1
kind: ServiceAccount
metadata: {name: addons, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: addons}
rules:
- apiGroups: ["", discovery.k8s.io, networking.k8s.io]
  resources: [endpointslices, namespaces, networkpolicies, nodes, pods, services]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: addons}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: addons}
subjects: [{kind: ServiceAccount, name: addons, namespace: kube-system}]
