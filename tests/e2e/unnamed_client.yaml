# web calls db by a name that it computes, so that no manifest has it. guest calls nobody.
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db}
  ports: [{port: 5432}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: "localhost/agnhost:local", args: [serve-hostname, --port=5432]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: "localhost/agnhost:local", command: [sh, -c, "while sleep 1; do /agnhost connect --timeout=3s $(echo DB | tr A-Z a-z):$((5431+1)); done"]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: guest}
spec:
  selector: {matchLabels: {app: guest}}
  template:
    metadata: {labels: {app: guest}}
    spec:
      containers: [{name: guest, image: "localhost/agnhost:local", args: [pause]}]
