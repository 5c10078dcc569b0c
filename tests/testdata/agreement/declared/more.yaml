# With objects.yaml, each rule of derive finds a connection on Cilium.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: istio-system}}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: istiod, namespace: istio-system}, spec: {selector: {matchLabels: {app: istiod, istio: pilot}}, template: {metadata: {labels: {app: istiod, istio: pilot}}, spec: {containers: [{name: istiod, image: istiod}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: istiod, namespace: istio-system}, spec: {selector: {app: istiod}, ports: [{port: 15012}]}}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: sidecar, namespace: shop}, spec: {selector: {matchLabels: {app: sidecar}}, template: {metadata: {labels: {app: sidecar, sidecar.istio.io/inject: 'true'}}, spec: {containers: [{name: main, image: main}]}}}}
- {apiVersion: monitoring.coreos.com/v1, kind: Alertmanager, metadata: {name: main, namespace: shop}, spec: {replicas: 3}}
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: alertmanager-main, namespace: shop, ownerReferences: [{apiVersion: monitoring.coreos.com/v1, kind: Alertmanager, name: main, uid: main, controller: true}]}, spec: {replicas: 3, selector: {matchLabels: {app.kubernetes.io/name: alertmanager, alertmanager: main}}, template: {metadata: {labels: {app.kubernetes.io/name: alertmanager, alertmanager: main}}, spec: {containers: [{name: main, image: main}]}}}}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: shipped, namespace: shop}, spec: {podSelector: {matchLabels: {app: control}}, policyTypes: [Ingress], ingress: [{from: [{podSelector: {matchLabels: {app: sidecar}}}], ports: [{port: 8080}]}]}}
