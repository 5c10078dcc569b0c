---
# Source: network-enforcer/templates/user-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "network-enforcer-viewer"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "viewer"
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
rules:
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [connectiontables, flowsources, workloadnetworkpolicies, workloadnetworkpolicyproposals, workloadnetworkpolicyrevisions]
  verbs: [get, list, watch]
---
# Source: network-enforcer/templates/user-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "network-enforcer-reviewer"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "reviewer"
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
rules:
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [connectiontables, flowsources, workloadnetworkpolicies, workloadnetworkpolicyproposals, workloadnetworkpolicyrevisions]
  verbs: [get, list, watch]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicyproposals]
  verbs: [update, patch, delete]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicies]
  verbs: [update, patch]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicyrevisions]
  verbs: [create]
---
# Source: network-enforcer/templates/user-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "network-enforcer-promoter"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "promoter"
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
rules:
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [connectiontables, flowsources, workloadnetworkpolicies, workloadnetworkpolicyproposals, workloadnetworkpolicyrevisions]
  verbs: [get, list, watch]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicies, workloadnetworkpolicyproposals]
  verbs: [create, update, patch, delete]
# A policy that is demoted to a proposal keeps its evidence.
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicyproposals/status]
  verbs: [patch]
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [workloadnetworkpolicyrevisions]
  verbs: [create, delete]
# prune and relearn remove the connections of the rules that they delete.
- apiGroups: [networkenforcer.kubewarden.io]
  resources: [connectiontables]
  verbs: [update]
---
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
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
rules:
- {apiGroups: [''], resources: [configmaps], resourceNames: [amazon-vpc-cni, cilium-config, istio], verbs: [list]}
- apiGroups:
  - ""
  resources:
  - namespaces
  - nodes
  - pods
  - replicationcontrollers
  - serviceaccounts
  - services
  verbs:
  - list
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  - replicasets
  - statefulsets
  verbs:
  - list
- apiGroups:
  - batch
  resources:
  - cronjobs
  - jobs
  verbs:
  - list
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - list
- apiGroups:
  - networking.k8s.io
  resources:
  - ingressclasses
  - ingresses
  - networkpolicies
  verbs:
  - list
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - gatewayclasses
  - gateways
  - grpcroutes
  - httproutes
  - referencegrants
  - tcproutes
  - tlsroutes
  - udproutes
  verbs:
  - list
- apiGroups:
  - networking.istio.io
  resources:
  - gateways
  - virtualservices
  verbs:
  - list
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  - clusterroles
  - rolebindings
  - roles
  verbs:
  - list
- apiGroups:
  - apiregistration.k8s.io
  resources:
  - apiservices
  verbs:
  - list
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - mutatingwebhookconfigurations
  - validatingwebhookconfigurations
  verbs:
  - list
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
- apiGroups:
  - apps.openshift.io
  resources:
  - deploymentconfigs
  verbs:
  - list
- apiGroups:
  - argoproj.io
  resources:
  - rollouts
  verbs:
  - list
- apiGroups:
  - projectcontour.io
  resources:
  - httpproxies
  verbs:
  - list
- apiGroups:
  - traefik.io
  resources:
  - ingressroutes
  - ingressroutetcps
  - ingressrouteudps
  verbs:
  - list
- apiGroups:
  - route.openshift.io
  resources:
  - routes
  verbs:
  - list
- apiGroups:
  - monitoring.coreos.com
  resources:
  - alertmanagers
  - podmonitors
  - probes
  - prometheusagents
  - prometheuses
  - scrapeconfigs
  - servicemonitors
  - thanosrulers
  verbs:
  - list
- apiGroups:
  - operator.victoriametrics.com
  resources:
  - vmagents
  - vmpodscrapes
  - vmservicescrapes
  verbs:
  - list
- apiGroups:
  - ceph.rook.io
  resources:
  - cephclusters
  verbs:
  - list
- apiGroups:
  - postgresql.cnpg.io
  resources:
  - clusters
  verbs:
  - list
- apiGroups:
  - elasticsearch.k8s.elastic.co
  resources:
  - elasticsearches
  verbs:
  - list
- apiGroups:
  - kafka.strimzi.io
  resources:
  - kafkas
  verbs:
  - list
- apiGroups:
  - acid.zalan.do
  resources:
  - postgresqls
  verbs:
  - list
- apiGroups:
  - rabbitmq.com
  resources:
  - rabbitmqclusters
  verbs:
  - list
- apiGroups:
  - redis.redis.opstreelabs.in
  resources:
  - redis
  verbs:
  - list
- apiGroups:
  - databases.spotahome.com
  resources:
  - redisfailovers
  verbs:
  - list
- apiGroups:
  - cert-manager.io
  resources:
  - certificates
  - clusterissuers
  - issuers
  verbs:
  - list
- apiGroups:
  - barmancloud.cnpg.io
  resources:
  - objectstores
  verbs:
  - list
- apiGroups:
  - keda.sh
  resources:
  - scaledobjects
  verbs:
  - list
- apiGroups:
  - consul.hashicorp.com
  resources:
  - serviceintentions
  verbs:
  - list
- apiGroups:
  - crd.antrea.io
  resources:
  - clusternetworkpolicies
  - networkpolicies
  verbs:
  - list
- apiGroups:
  - security.antrea.tanzu.vmware.com
  resources:
  - clusternetworkpolicies
  - networkpolicies
  verbs:
  - list
- apiGroups:
  - crd.nsx.vmware.com
  resources:
  - securitypolicies
  verbs:
  - list
- apiGroups:
  - nsx.vmware.com
  resources:
  - securitypolicies
  verbs:
  - list
- apiGroups:
  - kubeovn.io
  resources:
  - security-groups
  verbs:
  - list
- apiGroups:
  - kuma.io
  resources:
  - meshtrafficpermissions
  - trafficpermissions
  verbs:
  - list
- apiGroups:
  - network.openshift.io
  resources:
  - egressnetworkpolicies
  verbs:
  - list
- apiGroups:
  - networking.k8s.aws
  resources:
  - applicationnetworkpolicies
  - clusternetworkpolicies
  verbs:
  - list
- apiGroups:
  - vpcresources.k8s.aws
  resources:
  - securitygrouppolicies
  verbs:
  - list
- apiGroups:
  - policy.linkerd.io
  resources:
  - authorizationpolicies
  - egressnetworks
  - serverauthorizations
  - servers
  verbs:
  - list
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
- {apiGroups: [networkenforcer.kubewarden.io], resources: [connectiontables, flowsources, workloadnetworkpolicies, workloadnetworkpolicyproposals], verbs: [list]}
---
# Source: network-enforcer/templates/user-roles.yaml
# To RBAC, reviewing and promoting are both updates. This policy allows the updates that promote, or
# that change what is enforced, only to users who may create policies in the namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "network-enforcer-promotion-rights"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "promotion-rights"
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [networkenforcer.kubewarden.io]
      apiVersions: [v1alpha1]
      resources: [workloadnetworkpolicyproposals]
      operations: [CREATE, UPDATE]
    - apiGroups: [networkenforcer.kubewarden.io]
      apiVersions: [v1alpha1]
      resources: [workloadnetworkpolicies]
      operations: [UPDATE]
  matchConditions:
  - name: may-not-create-policies
    expression: >-
      !authorizer.group('networkenforcer.kubewarden.io').resource('workloadnetworkpolicies')
      .namespace(request.namespace).check('create').allowed()
  variables:
  - name: isPolicy
    expression: request.resource.resource == 'workloadnetworkpolicies'
  - name: isProtected
    expression: variables.isPolicy && [object, oldObject].exists(policy, dyn(policy.spec).?mode.orValue('monitor') != 'monitor')
  - name: labels
    expression: dyn(object.metadata).?labels.orValue({})
  - name: oldLabels
    expression: "oldObject == null ? {} : dyn(oldObject.metadata).?labels.orValue({})"
  - name: annotations
    expression: dyn(object.metadata).?annotations.orValue({})
  - name: oldAnnotations
    expression: "oldObject == null ? {} : dyn(oldObject.metadata).?annotations.orValue({})"
  # These two list all that a reviewer may add, change or remove. The names of other tools are refused
  # too, because a promotion copies them to the policy, and the agent copies labels to the native policy.
  - name: refusedLabels
    expression: >-
      (variables.labels.map(name, name) + variables.oldLabels.map(name, name))
      .filter(name, variables.labels[?name] != variables.oldLabels[?name] &&
      name != 'networkenforcer.kubewarden.io/derived')
  # kubectl apply writes its annotation with each edit. In protect mode, a false one would make the next
  # kubectl apply of a promoter remove fields.
  - name: refusedAnnotations
    expression: >-
      (variables.annotations.map(name, name) + variables.oldAnnotations.map(name, name))
      .filter(name, variables.annotations[?name] != variables.oldAnnotations[?name] && !(
      name == 'networkenforcer.kubewarden.io/decisions' ||
      name == 'networkenforcer.kubewarden.io/kept-blocked' ||
      (name == 'networkenforcer.kubewarden.io/ignored' && !variables.isPolicy) ||
      (name.startsWith('networkenforcer.kubewarden.io/acknowledge-') && variables.isPolicy) ||
      (name == 'kubectl.kubernetes.io/last-applied-configuration' && !variables.isProtected)))
  - name: decisions
    expression: object.metadata.?annotations[?'networkenforcer.kubewarden.io/decisions'].orValue('')
  validations:
  # The spec of a proposal with the label is about to become a policy, so it must stay as it is.
  - expression: >-
      variables.isPolicy || !('networkenforcer.kubewarden.io/promote' in variables.labels) ||
      ('networkenforcer.kubewarden.io/promote' in variables.oldLabels && object.spec == oldObject.spec)
    reason: Forbidden
    message: "promoting a proposal, or changing a promoted one, needs the right to create workloadnetworkpolicies: ask for the ClusterRole network-enforcer-promoter"
  - expression: "!variables.isProtected || object.spec == oldObject.spec"
    reason: Forbidden
    message: "changing the mode, or the rules in protect mode, needs the right to create workloadnetworkpolicies: ask for the ClusterRole network-enforcer-promoter"
  # The default-deny leaves out the pods that a policy in monitor mode selects.
  - expression: >-
      !variables.isPolicy || (dyn(object.spec).?direction == dyn(oldObject.spec).?direction &&
      dyn(object.spec).?targetRef == dyn(oldObject.spec).?targetRef &&
      dyn(object.spec).?istio.?selector == dyn(oldObject.spec).?istio.?selector &&
      dyn(object.spec).?kubernetes.?podSelector == dyn(oldObject.spec).?kubernetes.?podSelector &&
      dyn(object.spec).?kubernetes.?policyTypes == dyn(oldObject.spec).?kubernetes.?policyTypes)
    reason: Forbidden
    message: "changing the pods or the direction of a policy needs the right to create workloadnetworkpolicies: ask for the ClusterRole network-enforcer-promoter"
  - expression: size(variables.refusedLabels) == 0
    reason: Forbidden
    messageExpression: >-
      'changing the label ' + variables.refusedLabels[0] + ' needs the right to create workloadnetworkpolicies: ask for the ClusterRole network-enforcer-promoter'
  - expression: size(variables.refusedAnnotations) == 0
    reason: Forbidden
    messageExpression: >-
      'changing the annotation ' + variables.refusedAnnotations[0] + ' needs the right to create workloadnetworkpolicies: ask for the ClusterRole network-enforcer-promoter'
  # Kubernetes deletes a policy whose owner does not exist. Its garbage collector may delete policies,
  # but not create them.
  - expression: >-
      !variables.isPolicy ||
      (dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences &&
      dyn(oldObject.metadata).?finalizers.orValue([]).all(name, name in dyn(object.metadata).?finalizers.orValue([]))) ||
      authorizer.group('networkenforcer.kubewarden.io').resource('workloadnetworkpolicies')
      .namespace(request.namespace).name(request.name).check('delete').allowed()
    reason: Forbidden
    message: "changing the owner of a policy, or removing a finalizer, needs the right to delete it: ask for the ClusterRole network-enforcer-promoter"
  # The agent takes evidence only from decisions that start like this.
  - expression: >-
      !variables.decisions.startsWith('{"byPromoter"') || (oldObject != null && variables.decisions ==
      oldObject.metadata.?annotations[?'networkenforcer.kubewarden.io/decisions'].orValue(''))
    reason: Forbidden
    message: "restoring evidence needs the right to create workloadnetworkpolicies: ask for the ClusterRole network-enforcer-promoter"
  # A finalizer would keep a deleted policy in force.
  - expression: >-
      dyn(object.metadata).?finalizers.orValue([]).all(name,
      oldObject != null && name in dyn(oldObject.metadata).?finalizers.orValue([]))
    reason: Forbidden
    message: "adding a finalizer needs the right to create workloadnetworkpolicies: ask for the ClusterRole network-enforcer-promoter"
---
# Source: network-enforcer/templates/user-roles.yaml
# A rollback enforces what a revision says, so those of other users than promoters are marked.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "network-enforcer-revision-rights"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "revision-rights"
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [networkenforcer.kubewarden.io]
      apiVersions: [v1alpha1]
      resources: [workloadnetworkpolicyrevisions]
      operations: [CREATE]
  matchConditions:
  - name: may-not-create-policies
    expression: >-
      !authorizer.group('networkenforcer.kubewarden.io').resource('workloadnetworkpolicies')
      .namespace(request.namespace).check('create').allowed()
  validations:
  - expression: object.metadata.?labels[?'networkenforcer.kubewarden.io/by-reviewer'].orValue('') == 'true'
    reason: Forbidden
    message: a reviewer's revision needs the label networkenforcer.kubewarden.io/by-reviewer=true; upgrade kubectl netenf
  - expression: object.spec.?author.orValue(request.userInfo.username) == request.userInfo.username
    reason: Forbidden
    message: the author of a reviewer's revision must be that reviewer
  - expression: object.spec.revision <= 1000000000 && !has(dyn(object.metadata).finalizers)
    reason: Forbidden
    message: a reviewer's revision must have a number up to 1000000000, and no finalizer
---
# Source: network-enforcer/templates/user-roles.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "network-enforcer-promotion-rights"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "promotion-rights"
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
spec:
  policyName: "network-enforcer-promotion-rights"
  validationActions: [Deny]
---
# Source: network-enforcer/templates/user-roles.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "network-enforcer-revision-rights"
  labels:
    app.kubernetes.io/name: "network-enforcer"
    app.kubernetes.io/instance: "network-enforcer"
    app.kubernetes.io/component: "revision-rights"
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: "Helm"
    helm.sh/chart: "network-enforcer-0.5.0"
spec:
  policyName: "network-enforcer-revision-rights"
  validationActions: [Deny]

