apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: cronjob-report-egress
  namespace: shop
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: CronJob
    name: report
  direction: Egress
  kubernetes:
    podSelector:
      matchLabels:
        app: report
    policyTypes:
    - Egress
    egress:
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: kube-system
        podSelector:
          matchLabels:
            k8s-app: kube-dns
      ports:
      - protocol: TCP
        port: 53
      - protocol: UDP
        port: 53
    - to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: db
      ports:
      - protocol: TCP
        port: 5432
status:
  violationCount: 0
  activeViolationCount: 0
  revision: 1
  rules:
  - peer:
      kind: Dns
      namespace: kube-system
    port: 53
    protocol: TCP
    selector:
      matchLabels:
        k8s-app: kube-dns
    provenance: infrastructure
    count: 0
  - peer:
      kind: Dns
      namespace: kube-system
    port: 53
    protocol: UDP
    selector:
      matchLabels:
        k8s-app: kube-dns
    provenance: infrastructure
    count: 0
  - peer:
      kind: StatefulSet
      namespace: shop
      name: db
    port: 5432
    protocol: TCP
    selector:
      matchLabels:
        app: db
    provenance: manual
    count: 4
    notes:
    - added for a recorded call
