apiVersion: v1
items:
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata:
    annotations:
      networkenforcer.kubewarden.io/leader: '{"grpcPort":0,"knowsExtendedRules":true,"pod":"released","version":"0.3.0"}'
      networkenforcer.kubewarden.io/learned-until: replay:/recordings/flows
        2027-01-02T14:52:31.368515Z
    creationTimestamp: "2027-01-02T14:52:26Z"
    name: netenf-controller
    namespace: netenf
    resourceVersion: "316"
    uid: a9a769cf-86e0-4eaf-896e-fa6a05e6de42
  spec:
    acquireTime: "2027-01-02T14:52:26.002813Z"
    holderIdentity: ""
    leaseDurationSeconds: 1
    leaseTransitions: 1
    renewTime: "2027-01-02T14:52:31.725386Z"
- apiVersion: v1
  binaryData:
    counts: KLUv/SBajQIA4gQSGJCnDquaXSRf/PIUEVL/UczmTmwck6oyLAnAcY49asNgHel2+HMuUKkQYOkIImqqKYWnV+2IUVaXGTdVE9nw5jlCP2r3hQ4RAQB/bj4B
  kind: ConfigMap
  metadata:
    creationTimestamp: "2027-01-02T14:52:27Z"
    name: netenf-waiting-counts-0
    namespace: netenf
    resourceVersion: "315"
    uid: ac615134-f9f3-4185-9055-fe751ee2e7c7
kind: List
metadata:
  resourceVersion: ""
