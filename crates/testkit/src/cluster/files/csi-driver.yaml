# Stands in for cert-manager's CSI driver: a pod gets the Secret that is named like the certificate it asks for.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: csi-driver}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  matchConditions: [{name: has-volumes, expression: has(object.spec.volumes)}]
  reinvocationPolicy: Never
  # Kubernetes 1.34 has no function for a range. No pod of the chart has more than eight volumes.
  variables:
  - name: indexes
    expression: |
      [0, 1, 2, 3, 4, 5, 6, 7].filter(index, index < size(object.spec.volumes)
        && object.spec.volumes[index].?csi.driver.orValue("") == "csi.cert-manager.io")
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: |
        variables.indexes.map(index, JSONPatch{op: "add", path: "/spec/volumes/" + string(index) + "/secret",
          value: {"secretName": object.spec.volumes[index].csi.volumeAttributes["csi.cert-manager.io/common-name"]}})
        + variables.indexes.map(index, JSONPatch{op: "remove", path: "/spec/volumes/" + string(index) + "/csi"})
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: csi-driver}
spec: {policyName: csi-driver}
