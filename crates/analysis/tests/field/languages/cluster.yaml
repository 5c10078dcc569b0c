{kind: Namespace, metadata: {name: shop, labels: {team: shop}}}
---
{kind: Namespace, metadata: {name: ops, labels: {team: ops}}}
---
{kind: Node, metadata: {name: n1}, status: {addresses: [{type: InternalIP, address: 192.168.0.1}]}}
---
{kind: Node, metadata: {name: n2}, status: {addresses: [{type: InternalIP, address: 192.168.0.2}]}}
---
{kind: Node, metadata: {name: n3, labels: {pool: edge}}, status: {addresses: [{type: InternalIP, address: 192.168.0.3}]}}
---
kind: Pod
metadata: {name: web, namespace: shop, labels: {app: web, pod-template-hash: abc}}
spec: {nodeName: n1, serviceAccountName: web, containers: [{name: app}]}
status: {phase: Running, podIP: 10.0.0.1}
---
kind: Pod
metadata: {name: api, namespace: shop, labels: {app: api}}
spec: {nodeName: n1, serviceAccountName: api, containers: [{name: app, ports: [{name: http, containerPort: 8080}]}]}
status: {phase: Running, podIP: 10.0.0.2}
---
kind: Pod
metadata: {name: db, namespace: shop, labels: {app: db}}
spec: {nodeName: n2, containers: [{name: app}]}
status: {phase: Running, podIP: 10.0.0.3}
---
kind: Pod
metadata: {name: probe, namespace: ops, labels: {app: web}}
spec: {nodeName: n2, serviceAccountName: web, containers: [{name: app}]}
status: {phase: Running, podIP: 10.0.0.4}
---
kind: Service
metadata: {name: api, namespace: shop, labels: {exposed: "yes"}}
spec: {clusterIP: 10.96.0.2, selector: {app: api}, ports: [{name: http, port: 80, targetPort: 8080}, {name: tcp-raw, port: 9000}]}
---
{kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {clusterIP: 10.96.0.1, ports: [{name: https, port: 443, targetPort: 6443}]}}
---
kind: EndpointSlice
metadata: {name: kubernetes, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}
addressType: IPv4
endpoints: [{addresses: [192.168.0.2]}]
ports: [{name: https, port: 6443}]
