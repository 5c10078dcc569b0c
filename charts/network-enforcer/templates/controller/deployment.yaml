{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $controller := list . "controller-manager" }}
{{- $values := .Values.controller }}
{{- $hasStandby := gt (int $values.replicas) 1 }}
{{- $volumes := include "netenf.controller.volumes" . | fromYaml }}
{{- $flags := include "netenf.controller.flags" . | fromYaml }}
{{- range $values.args }}{{ $flags = omit $flags (splitList "=" . | first | trimPrefix "--") }}{{ end }}
{{- $environment := include "netenf.controller.environment" . | fromYaml }}
{{- range $values.env }}{{ $environment = omit $environment .name }}{{ end -}}
apiVersion: apps/v1
kind: Deployment
{{ include "netenf.metadata" $controller }}
spec:
  replicas: {{ int $values.replicas }}
  selector:
    matchLabels: {{- include "netenf.selector" $controller | nindent 6 }}
  # The new replica reads the cluster and stands by before the old one ends.
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    {{- include "netenf.pod" (dict "component" $controller "values" $values) | nindent 4 }}
      {{- if and $hasStandby (not $values.topologySpreadConstraints) }}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{- include "netenf.selector" $controller | nindent 12 }}
      {{- end }}
      # The agent needs up to 10 seconds to write what it learned.
      terminationGracePeriodSeconds: 20
      containers:
      - name: agent
        {{- include "netenf.container" (list . $values) | nindent 8 }}
        args:
        - controller
        - --leader-elect
        {{- if $values.schedulingGates }}
        - --scheduling-gates
        {{- end }}
        {{- range $flag, $value := $flags }}
        - {{ printf "--%s=%s" $flag $value | quote }}
        {{- end }}
        {{- range without $values.args "--leader-elect" }}
        - {{ quote . }}
        {{- end }}
        env:
        {{- range $name, $source := $environment }}
        - name: {{ $name }}
          {{- toYaml $source | nindent 10 }}
        {{- end }}
        {{- with $values.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - {name: health, containerPort: 8081}
        - {name: metrics, containerPort: 8443}
        {{- range list $settings.receiver $settings.sockets | compact }}
        - {name: {{ .name }}, containerPort: {{ .port }}}
        {{- end }}
        livenessProbe:
          httpGet: {path: /healthz, port: health}
          periodSeconds: 20
          timeoutSeconds: 5
        readinessProbe:
          httpGet: {path: /readyz, port: health}
          periodSeconds: 5
          timeoutSeconds: 5
      {{- with $volumes }}
        volumeMounts:
        {{- range $name, $volume := . }}
        - {name: {{ $name }}, mountPath: {{ quote $volume.mountPath }}, readOnly: true}
        {{- end }}
      volumes:
      {{- range $name, $volume := . }}
      - name: {{ $name }}
        {{- omit $volume "mountPath" | toYaml | nindent 8 }}
      {{- end }}
      {{- end }}
{{- if and $hasStandby $values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "netenf.metadata" $controller }}
spec:
  maxUnavailable: 1
  # The leader is not ready while its provider is down. That must not block draining its node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "netenf.selector" $controller | nindent 6 }}
{{- end }}
