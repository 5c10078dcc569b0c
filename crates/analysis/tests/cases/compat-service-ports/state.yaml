{apiVersion: v1, kind: Service, metadata: {name: api, namespace: shop}, spec: {clusterIP: 10.96.0.80, selector: {app: api}, ports: [{name: first, port: 80, targetPort: 8080}, {name: second, port: 81, targetPort: 8080}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: api, namespace: shop}, spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: api-0, namespace: shop, labels: {app: api}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: api, uid: "9", controller: true}]}, spec: {containers: []}, status: {podIPs: [{ip: 10.244.2.30}]}}
