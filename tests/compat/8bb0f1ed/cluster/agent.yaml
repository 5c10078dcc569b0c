apiVersion: v1
items:
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata:
    annotations:
      networkenforcer.kubewarden.io/leader: '{"grpcPort":0,"knowsExtendedRules":true,"pod":"released","version":"0.5.0"}'
      networkenforcer.kubewarden.io/learned-until: replay:/recordings/flows
        2027-01-10T00:40:26.603724Z
    creationTimestamp: "2027-01-10T00:40:23Z"
    name: netenf-controller
    namespace: netenf
    resourceVersion: "324"
    uid: 42992f03-fcc1-4584-ba75-f508e6cefb30
  spec:
    acquireTime: "2027-01-10T00:40:23.253059Z"
    holderIdentity: ""
    leaseDurationSeconds: 1
    leaseTransitions: 1
    renewTime: "2027-01-10T00:40:26.968887Z"
kind: List
metadata:
  resourceVersion: ""
