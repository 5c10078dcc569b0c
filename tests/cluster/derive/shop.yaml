# Clients stand before their servers, and the namespace is last.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations:
    networkenforcer.kubewarden.io/intent-from: world:8080 all-pods:9000-9010 apiserver:9443
    networkenforcer.kubewarden.io/intent-to: 192.0.2.0/24 [2001:db8::1]:443
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: web, volumeMounts: [{name: settings, mountPath: /etc/web}]}]
      volumes:
      - name: settings
        secret:
          secretName: settings
          defaultMode: 0440
---
apiVersion: v1
kind: Secret
metadata: {name: settings}
stringData: {url: "postgres://shop:example-password@db/shop"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: db, image: db}]
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: NAMESPACE}
