apiVersion: v1
items:
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata:
    annotations:
      networkenforcer.kubewarden.io/leader: '{"grpcPort":0,"knowsExtendedRules":true,"pod":"released","version":"0.2.0"}'
      networkenforcer.kubewarden.io/learned-until: replay:/recordings/flows
        2026-12-31T21:17:02.069861Z
    creationTimestamp: "2026-12-31T21:17:00Z"
    name: netenf-controller
    namespace: netenf
    resourceVersion: "310"
    uid: eeaa8c2b-11b8-4509-82ab-ee5961eef8bf
  spec:
    acquireTime: "2026-12-31T21:17:00.551328Z"
    holderIdentity: ""
    leaseDurationSeconds: 1
    leaseTransitions: 1
    renewTime: "2026-12-31T21:17:02.158201Z"
- apiVersion: v1
  binaryData:
    counts: KLUv/SBajQIA4gQSGIDFDls3nfSkcROwwTOYR5RyDbgq1ElMjQOjWAmfNSB5aToGfqUjri0HbGlUdZFipN7exTTMq0ngYc9RSyTFaVcq/azdH0tBAQB/bj4B
  kind: ConfigMap
  metadata:
    creationTimestamp: "2026-12-31T21:17:01Z"
    name: netenf-waiting-counts-0
    namespace: netenf
    resourceVersion: "309"
    uid: bee0664d-7e32-45ed-841f-1faa8849badf
kind: List
metadata:
  resourceVersion: ""
