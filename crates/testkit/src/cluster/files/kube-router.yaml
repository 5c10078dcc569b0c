apiVersion: apps/v1
kind: DaemonSet
metadata: {name: kube-router, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: kube-router}}
  template:
    metadata: {labels: {k8s-app: kube-router}}
    spec:
      serviceAccountName: addons
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
      - name: kube-router
        image: localhost/kube-router:local
        args: ["--enable-ipv6=$IPV6", "--service-cluster-ip-range=$SERVICES"]
        resources: {requests: {cpu: 100m}}
        securityContext: {capabilities: {add: [NET_ADMIN]}}
        startupProbe: {exec: {command: [iptables, -S, KUBE-ROUTER-FORWARD]}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 120}
        volumeMounts:
        - {name: usr, mountPath: /usr, readOnly: true}
        - {name: alternatives, mountPath: /etc/alternatives, readOnly: true}
      # iptables and ipset are those of the machine.
      volumes:
      - {name: usr, hostPath: {path: /usr, type: Directory}}
      - {name: alternatives, hostPath: {path: /etc/alternatives, type: Directory}}
