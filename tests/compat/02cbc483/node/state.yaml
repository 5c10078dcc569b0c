# The pods of the network namespaces in which flows.jsonl was recorded.
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: lab, labels: {app: web}}
spec: {nodeName: node-1, containers: [{name: web, image: web}]}
status: {phase: Running, podIP: 10.244.0.2, podIPs: [{ip: 10.244.0.2}, {ip: "fd00:244::2"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: db, namespace: lab, labels: {app: db}}
spec: {nodeName: node-1, containers: [{name: db, image: db}]}
status: {phase: Running, podIP: 10.244.0.3, podIPs: [{ip: 10.244.0.3}, {ip: "fd00:244::3"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: dns, namespace: lab, labels: {app: dns}}
spec: {nodeName: node-1, containers: [{name: dns, image: dns}]}
status: {phase: Running, podIP: 10.244.0.4, podIPs: [{ip: 10.244.0.4}, {ip: "fd00:244::4"}]}
---
apiVersion: v1
kind: Node
metadata: {name: node-1}
status: {addresses: [{type: InternalIP, address: 10.244.0.1}]}
