apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  labels:
    networkenforcer.kubewarden.io/derived: "true"
  name: deployment-api-ingress
  namespace: shop
spec:
  endpointSelector:
    matchLabels:
      app: api
  ingress:
  - fromEndpoints:
    - matchLabels:
        app: web
        "k8s:io.kubernetes.pod.namespace": shop
    toPorts:
    - ports:
      - port: "8080"
        protocol: TCP
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  labels:
    networkenforcer.kubewarden.io/derived: "true"
  name: deployment-api-egress
  namespace: shop
spec:
  egress:
  - toEndpoints:
    - matchLabels:
        k8s-app: kube-dns
        "k8s:io.kubernetes.pod.namespace": kube-system
    toPorts:
    - ports:
      - port: "53"
        protocol: TCP
      - port: "53"
        protocol: UDP
  - toEndpoints:
    - matchLabels:
        app: db
        "k8s:io.kubernetes.pod.namespace": shop
    toPorts:
    - ports:
      - port: "5432"
        protocol: TCP
  endpointSelector:
    matchLabels:
      app: api
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  labels:
    networkenforcer.kubewarden.io/derived: "true"
  name: deployment-web-ingress
  namespace: shop
spec:
  endpointSelector:
    matchLabels:
      app: web
  ingress:
  - fromEntities:
    - remote-node
    toPorts:
    - ports:
      - port: "8080"
        protocol: TCP
  - fromEntities:
    - world
    toPorts:
    - ports:
      - port: "8080"
        protocol: TCP
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  labels:
    networkenforcer.kubewarden.io/derived: "true"
  name: deployment-web-egress
  namespace: shop
spec:
  egress:
  - toEndpoints:
    - matchLabels:
        k8s-app: kube-dns
        "k8s:io.kubernetes.pod.namespace": kube-system
    toPorts:
    - ports:
      - port: "53"
        protocol: TCP
      - port: "53"
        protocol: UDP
  - toEndpoints:
    - matchLabels:
        app: api
        "k8s:io.kubernetes.pod.namespace": shop
    toPorts:
    - ports:
      - port: "8080"
        protocol: TCP
  endpointSelector:
    matchLabels:
      app: web
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  labels:
    networkenforcer.kubewarden.io/derived: "true"
  name: statefulset-db-ingress
  namespace: shop
spec:
  endpointSelector:
    matchLabels:
      app: db
  ingress:
  - fromEndpoints:
    - matchLabels:
        app: api
        "k8s:io.kubernetes.pod.namespace": shop
    toPorts:
    - ports:
      - port: "5432"
        protocol: TCP
  - fromEndpoints:
    - matchLabels:
        app: db
        "k8s:io.kubernetes.pod.namespace": shop
    toPorts:
    - ports:
      - port: "5432"
        protocol: TCP
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  labels:
    networkenforcer.kubewarden.io/derived: "true"
  name: statefulset-db-egress
  namespace: shop
spec:
  egress:
  - toEndpoints:
    - matchLabels:
        k8s-app: kube-dns
        "k8s:io.kubernetes.pod.namespace": kube-system
    toPorts:
    - ports:
      - port: "53"
        protocol: TCP
      - port: "53"
        protocol: UDP
  - toEndpoints:
    - matchLabels:
        app: db
        "k8s:io.kubernetes.pod.namespace": shop
    toPorts:
    - ports:
      - port: "5432"
        protocol: TCP
  endpointSelector:
    matchLabels:
      app: db
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  labels:
    networkenforcer.kubewarden.io/derived: "true"
  name: default-deny
  namespace: shop
spec:
  egress:
  - {}
  endpointSelector: {}
  ingress:
  - {}
