# Stands in for cert-manager's CSI driver: a pod gets the Secret that is named like the certificate it asks for.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: csi-driver}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  matchConditions: [{name: has-volumes, expression: has(object.spec.volumes)}]
  reinvocationPolicy: Never
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: |
        lists.range(size(object.spec.volumes))
          .filter(index, object.spec.volumes[index].?csi.driver.orValue("") == "csi.cert-manager.io")
          .map(index, [
            JSONPatch{op: "remove", path: "/spec/volumes/" + string(index) + "/csi"},
            JSONPatch{op: "add", path: "/spec/volumes/" + string(index) + "/secret",
              value: {"secretName": object.spec.volumes[index].csi.volumeAttributes["csi.cert-manager.io/common-name"]}}
          ]).flatten()
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: csi-driver}
spec: {policyName: csi-driver}
