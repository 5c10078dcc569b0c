{{- if (include "netenf.settings" . | fromYaml).hasAuthority }}
{{- $ca := list . "ca" }}
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "netenf.metadata" (list . "selfsigned") }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "netenf.metadata" $ca }}
spec:
  isCA: true
  commonName: {{ include "netenf.name" $ca | quote }}
  secretName: {{ include "netenf.name" $ca | quote }}
  duration: 43800h
  # Pods get the renewed CA with their next certificate, which the CSI driver issues for 90 days.
  renewBefore: 8760h
  privateKey:
    algorithm: ECDSA
    size: 256
    # With a new key, pods would refuse each other until all their certificates are renewed.
    rotationPolicy: Never
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: {{ include "netenf.name" (list . "selfsigned") | quote }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "netenf.metadata" $ca }}
spec:
  ca:
    secretName: {{ include "netenf.name" $ca | quote }}
{{- end }}
