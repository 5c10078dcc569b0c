{{- $policy := list . "wnpp-promote-label" -}}
# Refuses a promote label with an invalid value.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "netenf.clusterMetadata" $policy }}
spec: {{- include "netenf.generated" (list . "admission.yaml" "ValidatingAdmissionPolicy" "spec") | nindent 2 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "netenf.clusterMetadata" $policy }}
spec:
  policyName: {{ include "netenf.name" $policy | quote }}
  validationActions: [Deny]
