# Model-labelled, by reading the manifests of each set. A change needs a reason in its commit.
# declared: the edges of the hand-written policies whose server and port the manifests name.
# exposed: the ports that a public load balancer, a webhook or an aggregated API needs open.
# disputed: edges that the manifests declare and the hand-written policies deny, with the reason.
online-boutique:
  exposed: [frontend 8080]
  declared:
  - cartservice > redis-cart 6379
  - checkoutservice > cartservice 7070
  - checkoutservice > currencyservice 7000
  - checkoutservice > emailservice 8080
  - checkoutservice > paymentservice 50051
  - checkoutservice > productcatalogservice 3550
  - checkoutservice > shippingservice 50051
  - frontend > adservice 9555
  - frontend > cartservice 7070
  - frontend > checkoutservice 5050
  - frontend > currencyservice 7000
  - frontend > productcatalogservice 3550
  - frontend > recommendationservice 8080
  - frontend > shippingservice 50051
  - recommendationservice > productcatalogservice 3550
sock-shop:
  declared:
  - user > user-db 27017
argo-cd: {}
argo-cd-ha:
  declared:
  - argocd-application-controller > argocd-redis-ha-haproxy 6379
  - argocd-redis-ha-haproxy > argocd-redis-ha-server 6379
  - argocd-redis-ha-haproxy > argocd-redis-ha-server 26379
  - argocd-redis-ha-server > argocd-redis-ha-server 6379
  - argocd-redis-ha-server > argocd-redis-ha-server 26379
  - argocd-repo-server > argocd-redis-ha-haproxy 6379
  - argocd-server > argocd-redis-ha-haproxy 6379
flux: {}
kube-prometheus:
  exposed: [prometheus-adapter 6443]
  declared:
  - grafana > k8s 9090
  - k8s > blackbox-exporter 9115
  - k8s > grafana 3000
  - k8s > k8s 8080
  - k8s > k8s 9090
  - k8s > kube-state-metrics 8443
  - k8s > kube-state-metrics 9443
  - k8s > main 8080
  - k8s > main 9093
  - k8s > node-exporter 9100
  - k8s > prometheus-operator 8443
  - main > main 9094
  - main > main 9094/UDP
  - prometheus-adapter > k8s 9090
kubeflow:
  exposed:
  - admission-webhook-deployment 4443
  - cache-server 8443
  - cert-manager-webhook 10250
  - istiod 15017
  - jobset-controller-manager 9443
  - katib-controller 8443
  - kserve-controller-manager 9443
  - kubeflow-trainer-controller-manager 9443
  - llmisvc-controller-manager 9443
  - net-istio-webhook 8443
  - pvcviewer-controller-manager 9443
  - spark-operator-webhook 9443
  - webhook 8443
  declared:
  - istio-ingressgateway > dex 5556
  - istio-ingressgateway > oauth2-proxy 4180
  - oauth2-proxy > dex 5556
  disputed:
    cluster-local-gateway > oauth2-proxy 4180: A VirtualService of this gateway routes to the Service, and the policy admits only istio-ingressgateway.
    istio-ingressgateway > profiles-deployment 8081: The VirtualService profiles-kfam routes there, and no policy admits the gateway.
longhorn:
  declared:
  - longhorn-driver-deployer > longhorn-manager 9500
  - longhorn-ui > longhorn-manager 9500
