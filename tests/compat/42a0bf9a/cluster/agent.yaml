apiVersion: v1
items:
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata:
    annotations:
      networkenforcer.kubewarden.io/leader: '{"grpcPort":0,"pod":"released","version":"0.1.0"}'
      networkenforcer.kubewarden.io/learned-until: replay:/recordings/flows
        2026-12-26T04:59:46.790893Z
    creationTimestamp: "2026-12-26T04:59:44Z"
    name: netenf-controller
    namespace: netenf
    resourceVersion: "311"
    uid: d41822b9-f06e-4edb-ae0b-7499affd21c2
  spec:
    acquireTime: "2026-12-26T04:59:44.168521Z"
    holderIdentity: ""
    leaseDurationSeconds: 1
    leaseTransitions: 1
    renewTime: "2026-12-26T04:59:46.874765Z"
- apiVersion: v1
  binaryData:
    counts: KLUv/SBajQIA4gQSGJC1Dquaukh6ZSRI7F/+325kfdAIirErSgWjSOhetSBpWPoNPqEjbAUOt7Bk5uFNRr6ePSxKoD3MurrG6LCMTEJAv2r3ppAQAQB/bj4B
  kind: ConfigMap
  metadata:
    creationTimestamp: "2026-12-26T04:59:44Z"
    name: netenf-waiting-counts-0
    namespace: netenf
    resourceVersion: "310"
    uid: 956b2428-0ad2-46eb-8a2d-a69836aee2bc
kind: List
metadata:
  resourceVersion: ""
