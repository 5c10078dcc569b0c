apiVersion: v1
kind: ConfigMap
metadata: {name: coredns, namespace: kube-system}
data:
  Corefile: |
    .:53 {
      errors
      ready
      # The gateway of the nodes stands for a host outside the cluster.
      hosts /dev/null example.test {
        172.30.0.254 api.example.test other.example.test
      }
      kubernetes cluster.local in-addr.arpa ip6.arpa
    }
---
apiVersion: v1
kind: Service
metadata: {name: kube-dns, namespace: kube-system, labels: {k8s-app: kube-dns}}
spec:
  clusterIP: 10.96.0.10
  selector: {k8s-app: kube-dns}
  ports: [{name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53, protocol: TCP}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: coredns, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: kube-dns}}
  template:
    metadata: {labels: {k8s-app: kube-dns}}
    spec:
      # Tests kill only the other nodes.
      nodeSelector: {kubernetes.io/hostname: node-1}
      serviceAccountName: addons
      containers:
      - name: coredns
        image: localhost/coredns:local
        args: [-conf, /etc/coredns/Corefile]
        resources: {requests: {cpu: 100m}}
        startupProbe: {httpGet: {path: /ready, port: 8181}, periodSeconds: 1, failureThreshold: 120}
        volumeMounts: [{name: configuration, mountPath: /etc/coredns}]
      volumes: [{name: configuration, configMap: {name: coredns}}]
