# Shortened output of `kubectl get ns,nodes,pods,rs,deploy,sts,ds,jobs,cronjobs,svc,endpointslices,netpol,ingressclasses,cm,ing,sa,rolebindings,clusterrolebindings,apiservices,mutatingwebhookconfigurations,validatingwebhookconfigurations -A -o yaml`.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
- {apiVersion: v1, kind: Namespace, metadata: {name: monitoring}}
- {apiVersion: v1, kind: Namespace, metadata: {name: kube-system}}
- apiVersion: v1
  kind: Node
  metadata: {name: n1}
  spec: {podCIDR: 10.244.1.0/24}
  status: {addresses: [{type: InternalIP, address: 10.0.0.4}]}
- apiVersion: v1
  kind: Node
  metadata: {name: n2}
  spec: {podCIDR: 10.244.2.0/24}
  status: {addresses: [{type: InternalIP, address: 10.0.0.5}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web, app.kubernetes.io/version: "1.4"}}
      spec: {containers: [{name: web, image: web, ports: [{name: http, containerPort: 8080}], readinessProbe: {httpGet: {port: http}}}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: web-7d9f8b6c5
    namespace: shop
    ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: "1", controller: true}]
  spec:
    selector: {matchLabels: {app: web, pod-template-hash: 7d9f8b6c5}}
    template: {metadata: {labels: {app: web, pod-template-hash: 7d9f8b6c5}}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: web-7d9f8b6c5-abcde
    generateName: web-7d9f8b6c5-
    namespace: shop
    labels: {app: web, pod-template-hash: 7d9f8b6c5}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7d9f8b6c5, uid: "2", controller: true}]
  spec: {nodeName: n1, containers: [{name: web, image: web, ports: [{name: http, containerPort: 8080}], readinessProbe: {httpGet: {port: http}}}]}
  status: {podIP: 10.244.1.10, podIPs: [{ip: 10.244.1.10}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: api, namespace: shop}
  spec:
    selector: {matchLabels: {app: api}}
    template:
      metadata: {labels: {app: api}}
      spec: {containers: [{name: api, image: api, ports: [{name: http, containerPort: 8080}, {name: metrics, containerPort: 9102}]}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: api-6f5d9c7d8
    namespace: shop
    ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: api, uid: "3", controller: true}]
  spec:
    selector: {matchLabels: {app: api, pod-template-hash: 6f5d9c7d8}}
    template: {metadata: {labels: {app: api, pod-template-hash: 6f5d9c7d8}}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: api-6f5d9c7d8-4tsvd
    generateName: api-6f5d9c7d8-
    namespace: shop
    labels: {app: api, pod-template-hash: 6f5d9c7d8}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: api-6f5d9c7d8, uid: "4", controller: true}]
  spec: {nodeName: n2, containers: [{name: api, image: api}]}
  status: {podIP: 10.244.2.15, podIPs: [{ip: 10.244.2.15}]}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db, namespace: shop}
  spec:
    serviceName: db
    selector: {matchLabels: {app: db}}
    template:
      metadata: {labels: {app: db}}
      spec: {containers: [{name: db, image: db, ports: [{containerPort: 5432}]}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: db-0
    generateName: db-
    namespace: shop
    labels: {app: db, statefulset.kubernetes.io/pod-name: db-0}
    ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: "5", controller: true}]
  spec: {nodeName: n2, containers: [{name: db, image: db}]}
  status: {podIP: 10.244.2.20, podIPs: [{ip: 10.244.2.20}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: cache, namespace: shop}
  spec:
    selector: {matchLabels: {app: cache}}
    template: {metadata: {labels: {app: cache}}, spec: {containers: [{name: cache, image: cache}]}}
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: report, namespace: shop}
  spec:
    schedule: "*/5 * * * *"
    jobTemplate:
      spec:
        template:
          metadata: {labels: {app: report}}
          spec: {restartPolicy: Never, containers: [{name: report, image: report}]}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: prometheus, namespace: monitoring}
  spec:
    serviceName: prometheus
    selector: {matchLabels: {app: prometheus}}
    template: {metadata: {labels: {app: prometheus}}, spec: {containers: [{name: prometheus, image: prometheus}]}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: coredns, namespace: kube-system}
  spec:
    selector: {matchLabels: {k8s-app: kube-dns}}
    template:
      metadata: {labels: {k8s-app: kube-dns}}
      spec: {containers: [{name: coredns, image: coredns, ports: [{name: dns, containerPort: 53, protocol: UDP}, {name: dns-tcp, containerPort: 53}]}]}
- apiVersion: v1
  kind: Service
  metadata: {name: kube-dns, namespace: kube-system}
  spec:
    clusterIP: 10.96.0.10
    clusterIPs: [10.96.0.10]
    selector: {k8s-app: kube-dns}
    ports: [{name: dns, port: 53, protocol: UDP, targetPort: 53}, {name: dns-tcp, port: 53, protocol: TCP, targetPort: 53}]
- apiVersion: v1
  kind: Service
  metadata: {name: api, namespace: shop}
  spec: {clusterIP: 10.96.0.20, clusterIPs: [10.96.0.20], selector: {app: api}, ports: [{name: http, port: 80, targetPort: http}]}
- apiVersion: v1
  kind: Service
  metadata: {name: db, namespace: shop}
  spec: {clusterIP: None, clusterIPs: [None], selector: {app: db}, ports: [{port: 5432}]}
---
# The network plugin, which enforces the policies.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: cilium, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: cilium}}
  template:
    metadata: {labels: {k8s-app: cilium}}
    spec: {hostNetwork: true, containers: [{name: cilium-agent, image: cilium}]}
