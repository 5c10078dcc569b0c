apiVersion: v1
kind: ServiceAccount
metadata: {name: netenf-enforcer, namespace: kube-system}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: netenf-enforcer, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: netenf-enforcer}}
  template:
    metadata: {labels: {k8s-app: netenf-enforcer}}
    spec:
      serviceAccountName: netenf-enforcer
      hostNetwork: true
      # The agent takes the cluster's DNS server from its resolv.conf.
      dnsPolicy: ClusterFirstWithHostNet
      tolerations: [{operator: Exists}]
      containers:
      - name: agent
        image: $IMAGE
        args: [node, --enforce, --proc-root=/host/proc, "--health-probe-bind-address=127.0.0.1:9081"]
        env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
        resources: {requests: {cpu: 100m}}
        securityContext: {runAsUser: 0, capabilities: {drop: [ALL], add: [NET_ADMIN]}}
        readinessProbe: {httpGet: {host: 127.0.0.1, path: /readyz, port: 9081}, periodSeconds: 1, timeoutSeconds: 10}
        volumeMounts: [{name: proc, mountPath: /host/proc, readOnly: true}]
      volumes: [{name: proc, hostPath: {path: /proc}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: netenf-enforcer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: netenf-enforcer}
subjects: [{kind: ServiceAccount, name: netenf-enforcer, namespace: kube-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: netenf-enforcer}
# The chart's generated rules are appended.
rules:
