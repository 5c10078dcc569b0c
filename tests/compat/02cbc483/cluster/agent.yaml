apiVersion: v1
items:
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata:
    annotations:
      networkenforcer.kubewarden.io/leader: '{"grpcPort":0,"knowsExtendedRules":true,"pod":"released","version":"0.1.0"}'
      networkenforcer.kubewarden.io/learned-until: replay:/recordings/flows
        2026-12-28T19:31:28.945363Z
    creationTimestamp: "2026-12-28T19:31:27Z"
    name: netenf-controller
    namespace: netenf
    resourceVersion: "312"
    uid: fffd37d6-bd15-4da8-a578-53f01cd86198
  spec:
    acquireTime: "2026-12-28T19:31:27.167210Z"
    holderIdentity: ""
    leaseDurationSeconds: 1
    leaseTransitions: 1
    renewTime: "2026-12-28T19:31:29.164406Z"
- apiVersion: v1
  binaryData:
    counts: KLUv/SBalQIA8kQSGIC1DlubOim9KAw2QkwyheS4nQYrsglpFgNiaCrfNeCIWnoGvqkb8CWFfFqMMUihtIz9PZxa1J6VlvcwFhQvs3WaIv2u3aNTQQEAf2M+AQ==
  kind: ConfigMap
  metadata:
    creationTimestamp: "2026-12-28T19:31:27Z"
    name: netenf-waiting-counts-0
    namespace: netenf
    resourceVersion: "311"
    uid: a0f18461-def2-477d-b8ff-8974e29404e4
kind: List
metadata:
  resourceVersion: ""
