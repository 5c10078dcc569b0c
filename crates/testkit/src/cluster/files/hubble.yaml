apiVersion: apps/v1
kind: DaemonSet
metadata: {name: hubble, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: hubble}}
  template:
    metadata: {labels: {k8s-app: hubble}}
    spec:
      serviceAccountName: addons
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
      - name: hubble
        image: localhost/hubble:local
        args: [-in-cluster, -node=$(NODE), "-listen=:4244", -ring=16383]
        env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
        resources: {requests: {cpu: 100m}}
        securityContext: {capabilities: {add: [NET_ADMIN, NET_RAW]}}
        startupProbe: {tcpSocket: {port: 4244}, periodSeconds: 1, failureThreshold: 120}
---
apiVersion: v1
kind: Service
metadata: {name: hubble-relay, namespace: kube-system}
spec:
  selector: {k8s-app: hubble-relay}
  ports: [{port: 80, targetPort: 4245}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: hubble-relay, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: hubble-relay}}
  template:
    metadata: {labels: {k8s-app: hubble-relay}}
    spec:
      # Tests kill only the other nodes.
      nodeSelector: {kubernetes.io/hostname: node-1}
      terminationGracePeriodSeconds: 1
      containers:
      - name: hubble-relay
        image: localhost/hubble-relay:local
        args: [serve, "--peer-service=$(NODE):4244", --disable-client-tls, --disable-server-tls, --gops=false, --retry-timeout=1s]
        env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}]
        resources: {requests: {cpu: 100m}}
        startupProbe: {grpc: {port: 4222}, periodSeconds: 1, failureThreshold: 120}
