{{- $settings := include "netenf.settings" . | fromYaml }}
{{- if $settings.hasFluentBit }}
{{- $fluentBit := list . "istio-fluent-bit" }}
{{- $values := .Values.fluentBit }}
{{- $logDirectories := prepend $values.logDirectories "/var/log/containers" | uniq }}
{{- $configuration := dict "fluent-bit.yaml" (include "netenf.fluentBit.configuration" .) "ztunnel.lua" (.Files.Get "files/ztunnel.lua") | toYaml }}
apiVersion: v1
kind: ServiceAccount
{{ include "netenf.metadata" $fluentBit }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
{{ include "netenf.metadata" $fluentBit }}
data: {{- $configuration | nindent 2 }}
---
apiVersion: apps/v1
kind: DaemonSet
{{ include "netenf.metadata" $fluentBit }}
spec:
  selector:
    matchLabels: {{- include "netenf.selector" $fluentBit | nindent 6 }}
  template:
    {{- include "netenf.pod" (dict "component" $fluentBit "values" $values "configuration" $configuration) | nindent 4 }}
      containers:
      - name: fluent-bit
        {{- include "netenf.container" (list . $values) | nindent 8 }}
        command: [/fluent-bit/bin/fluent-bit]
        args: [--config=/etc/fluent-bit/config/fluent-bit.yaml]
        env:
        - name: NODE_NAME
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        volumeMounts:
        - {name: config, mountPath: /etc/fluent-bit/config, readOnly: true}
        - {name: state, mountPath: /var/lib/fluent-bit}
        {{- range $index, $path := $logDirectories }}
        - {name: logs-{{ $index }}, mountPath: {{ quote $path }}, readOnly: true}
        {{- end }}
        {{- if ne $settings.tlsMode "insecure" }}
        - {name: tls, mountPath: /etc/fluent-bit/certs, readOnly: true}
        {{- end }}
      volumes:
      - name: config
        configMap: {name: {{ include "netenf.name" $fluentBit | quote }}}
      - name: state
        hostPath: {path: {{ quote $values.stateDirectory }}, type: DirectoryOrCreate}
      {{- range $index, $path := $logDirectories }}
      - name: logs-{{ $index }}
        hostPath: {path: {{ quote $path }}}
      {{- end }}
      {{- if eq $settings.tlsMode "issuer" }}
      - name: tls
        {{- $issuer := .Values.controller.provider.tls.issuerRef }}
        {{- include "netenf.certificateVolume" (dict "component" $fluentBit "values" $values "usage" "client auth" "issuer" $issuer) | nindent 8 }}
      {{- else if eq $settings.tlsMode "existingSecret" }}
      - name: tls
        secret: {secretName: {{ quote $values.certificateSecret }}}
      {{- else if eq $settings.tlsMode "generated" }}
      - name: tls
        secret: {secretName: {{ include "netenf.name" $fluentBit | quote }}}
      {{- end }}
{{- end }}
