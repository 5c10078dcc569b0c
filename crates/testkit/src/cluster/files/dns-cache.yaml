# Neither its name nor its arguments show its address, so only the nodes know where pods ask.
apiVersion: v1
kind: ConfigMap
metadata: {name: dns-cache, namespace: kube-system}
data:
  Corefile: |
    .:53 {
      errors
      ready 127.0.0.1:8181
      bind 169.254.20.10
      cache 1
      forward . 10.96.0.10 {
        force_tcp
      }
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: dns-cache, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: dns-cache}}
  template:
    metadata: {labels: {k8s-app: dns-cache}}
    spec:
      hostNetwork: true
      containers:
      - name: coredns
        image: localhost/coredns:local
        args: [-conf, /etc/coredns/Corefile]
        resources: {requests: {cpu: 50m}}
        startupProbe: {httpGet: {host: 127.0.0.1, path: /ready, port: 8181}, periodSeconds: 1, failureThreshold: 120}
        volumeMounts: [{name: configuration, mountPath: /etc/coredns}]
      volumes: [{name: configuration, configMap: {name: dns-cache}}]
