revision: 1
time: "2026-09-02T12:30:00Z"
verb: promote
summary: to monitor
object:
  apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    name: cronjob-report-ingress
    namespace: shop
  spec:
    mode: monitor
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
