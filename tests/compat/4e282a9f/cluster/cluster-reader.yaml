# Source: network-enforcer/templates/user-roles.yaml
# What kubectl netenf evaluates policies with, in check, explain and the preflight. It is a role of
# its own because pods and workloads may have secrets in their environment.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "network-enforcer-cluster-reader"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "cluster-reader"
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.2.0"
rules:
- {apiGroups: [''], resources: [namespaces, nodes, pods, serviceaccounts, services], verbs: [list]}
- {apiGroups: [''], resources: [configmaps], resourceNames: [amazon-vpc-cni, cilium-config, istio], verbs: [list]}
- {apiGroups: [apps], resources: [daemonsets, deployments, replicasets, statefulsets], verbs: [list]}
- {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list]}
- apiGroups:
  - policy.networking.k8s.io
  resources:
  - adminnetworkpolicies
  - baselineadminnetworkpolicies
  - clusternetworkpolicies
  verbs:
  - list
- apiGroups:
  - security.istio.io
  resources:
  - authorizationpolicies
  - peerauthentications
  verbs:
  - list
- apiGroups:
  - cilium.io
  resources:
  - ciliumcidrgroups
  - ciliumclusterwidenetworkpolicies
  - ciliumnetworkpolicies
  verbs:
  - list
- apiGroups:
  - crd.projectcalico.org
  resources:
  - globalnetworkpolicies
  - globalnetworksets
  - hostendpoints
  - networkpolicies
  - networksets
  - stagedglobalnetworkpolicies
  - stagedkubernetesnetworkpolicies
  - stagednetworkpolicies
  - tiers
  verbs:
  - list
- apiGroups:
  - projectcalico.org
  resources:
  - globalnetworkpolicies
  - globalnetworksets
  - hostendpoints
  - networkpolicies
  - networksets
  - stagedglobalnetworkpolicies
  - stagedkubernetesnetworkpolicies
  - stagednetworkpolicies
  - tiers
  verbs:
  - list
- apiGroups:
  - networking.gke.io
  resources:
  - fqdnnetworkpolicies
  verbs:
  - list
- apiGroups:
  - networking.k8s.aws
  resources:
  - applicationnetworkpolicies
  verbs:
  - list
- apiGroups:
  - k8s.ovn.org
  resources:
  - egressfirewalls
  verbs:
  - list
- apiGroups:
  - eks.amazonaws.com
  resources:
  - nodeclasses
  verbs:
  - list
- {apiGroups: [networkenforcer.kubewarden.io], resources: [flowsources, workloadnetworkpolicies, workloadnetworkpolicyproposals], verbs: [list]}
