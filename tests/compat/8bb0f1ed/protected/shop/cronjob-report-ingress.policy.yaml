apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata:
  name: cronjob-report-ingress
  namespace: shop
spec:
  mode: protect
  backend: kubernetes
  targetRef:
    kind: CronJob
    name: report
  direction: Ingress
  kubernetes:
    podSelector:
      matchLabels:
        app: report
    policyTypes:
    - Ingress
