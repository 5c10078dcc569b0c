{{- $settings := include "netenf.settings" . | fromYaml }}
{{- if or $settings.isNode $settings.sockets }}
{{- $agent := list . "node-agent" }}
{{- $tls := .Values.controller.provider.tls }}
{{- $values := merge (deepCopy .Values.nodeAgent) (pick .Values.controller "image" "imagePullSecrets") }}
{{- if $settings.sockets }}
  {{- /* The values for TLS are those of the provider. */}}
  {{- $tls = dict }}
  {{- $settings = dict "sockets" true "receiver" $settings.sockets "tlsMode" $settings.sockets.tlsMode "tlsFolder" "/etc/network-enforcer/sockets" }}
  {{- $values = omit $values "dnsNames" "reportDrops" }}
  {{- if ne $settings.tlsMode "existingSecret" }}{{ $values = omit $values "certificateSecret" }}{{ end }}
  {{- $_ := unset (dig "containerSecurityContext" "capabilities" dict $values) "add" }}
  {{- /* A process can inspect those of the same user, so this is one that images do not use. */}}
  {{- $values = merge $values (dict "podSecurityContext" (dict "runAsUser" 64217 "runAsGroup" 64217 "runAsNonRoot" true)) }}
  {{- if eq $settings.tlsMode "issuer" }}
    {{- /* Only root and this group may read the files of the CSI driver. */}}
    {{- $values = merge $values (dict "podSecurityContext" (dict "fsGroup" 64217)) }}
  {{- end }}
{{- end }}
{{- if $values.enforce }}
  {{- /* New connections wait for this pod, so others must not take its place. */}}
  {{- $values = merge $values (dict "priorityClassName" "system-node-critical") }}
{{- end }}
{{- if $values.dnsNames }}
  {{- $added := append (dig "containerSecurityContext" "capabilities" "add" list $values) "NET_RAW" }}
  {{- $values = mergeOverwrite $values (dict "containerSecurityContext" (dict "capabilities" (dict "add" $added))) }}
{{- end }}
{{- $savesNames := and $values.enforce $values.stateDirectory }}
{{- $readsProc := and $values.enforce (ne (toString $values.readProc) "false") }}
{{- if or $settings.sockets $readsProc }}
  {{- /* With SELinux, the usual type of containers may not read other processes. */}}
  {{- $values = merge $values (dict "podSecurityContext" (dict "seLinuxOptions" (dict "type" "spc_t"))) }}
{{- end }}
{{- $takesOver := and $values.enforce (ne (toString $values.takeOver) "false") }}
{{- if not $values.affinity }}
  {{- /* Fargate runs no pod of a DaemonSet. */}}
  {{- $terms := list (dict "matchExpressions" (list (dict "key" "eks.amazonaws.com/compute-type" "operator" "NotIn" "values" (list "fargate")))) }}
  {{- $_ := set $values "affinity" (dict "nodeAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $terms))) }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
{{ include "netenf.metadata" $agent }}
automountServiceAccountToken: {{ $values.enforce | default false }}
{{- if and (or $values.priorityQuota (contains "-gke" .Capabilities.KubeVersion.Version)) (hasPrefix "system-" ($values.priorityClassName | default "")) }}
---
# Outside kube-system, GKE admits pods of this class only within a quota.
apiVersion: v1
kind: ResourceQuota
{{ include "netenf.metadata" $agent }}
spec:
  hard: {pods: 1G}
  scopeSelector:
    matchExpressions: [{scopeName: PriorityClass, operator: In, values: [{{ quote $values.priorityClassName }}]}]
{{- end }}
---
apiVersion: apps/v1
kind: DaemonSet
{{ include "netenf.metadata" $agent }}
spec:
  selector:
    matchLabels: {{- include "netenf.selector" $agent | nindent 6 }}
  # Only if they enforce does traffic depend on the agents.
  updateStrategy:
    {{- if $takesOver }}
    rollingUpdate: {maxSurge: 10%, maxUnavailable: 0}
    {{- else }}
    rollingUpdate: {maxSurge: 0, maxUnavailable: {{ $values.enforce | default false | ternary "10%" "25%" }}}
    {{- end }}
  template:
    {{- include "netenf.pod" (dict "component" $agent "values" $values) | nindent 4 }}
      hostNetwork: true
      {{- if $settings.sockets }}
      hostPID: true
      {{- end }}
      # The agent finds the controller, and the DNS servers of pods, in its resolv.conf.
      dnsPolicy: ClusterFirstWithHostNet
      terminationGracePeriodSeconds: 15
      containers:
      - name: agent
        {{- include "netenf.container" (list . $values) | nindent 8 }}
        args:
        - node
        - --provider-endpoint={{ include "netenf.host" (list . $settings.receiver.service) }}:{{ $settings.receiver.port }}
        {{- if eq $settings.tlsMode "insecure" }}
        - --provider-tls-mode=insecure
        {{- else }}
        - --provider-tls-cert-dir={{ $settings.tlsFolder }}
        {{- end }}
        {{- with $tls.serverName }}
        - --provider-tls-server-name={{ . }}
        {{- end }}
        {{- if $settings.sockets }}
        - --sockets
        {{- end }}
        {{- if $values.dnsNames }}
        - --dns-names
        - --cluster-domain={{ .Values.kubernetesClusterDomain }}
        {{- end }}
        {{- if $values.enforce }}
        - --enforce
        - --fail-open={{ eq (toString $values.failOpen) "true" }}
        - --daemon-set={{ .Release.Namespace }}/{{ include "netenf.name" $agent }}
        - {{ print "--metrics-bind-address=" ($values.metricsAddress | default "0") | quote }}
        {{- end }}
        - --max-edges={{ int64 $values.maxEdges }}
        - --health-probe-bind-address=127.0.0.1:{{ int $values.healthPort }}
        {{- range $values.args }}
        - {{ quote . }}
        {{- end }}
        env:
        - name: NODE_NAME
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        {{- if ne $settings.tlsMode "insecure" }}
        - {name: NETENF_PROVIDER_TOKEN_FILE, value: /var/run/network-enforcer/token}
        {{- end }}
        {{- if $values.reportDrops }}
        - {name: NETENF_REPORT_DROPS, value: "true"}
        {{- end }}
        {{- if not (or $values.enforce $settings.sockets) }}
        - {name: NETENF_DAEMON_SET, value: {{ print .Release.Namespace "/" (include "netenf.name" $agent) | quote }}}
        {{- end }}
        {{- if $savesNames }}
        - {name: NETENF_NAMES_FILE, value: /var/lib/network-enforcer/names}
        {{- end }}
        {{- if $readsProc }}
        - {name: NETENF_PROC_ROOT, value: /host/proc}
        {{- end }}
        {{- if $takesOver }}
        - {name: NETENF_READINESS_FILE, value: /dev/shm/readiness}
        {{- end }}
        - {name: NETENF_LOG_LEVEL, value: {{ quote .Values.controller.logLevel }}}
        livenessProbe:
          httpGet: {host: 127.0.0.1, path: /healthz, port: {{ int $values.healthPort }}}
          periodSeconds: 20
          timeoutSeconds: 5
        readinessProbe:
          {{- if $takesOver }}
          # The last agent of the node has the port until it ends.
          exec: {command: [/netenf-agent, is-ready]}
          {{- else }}
          httpGet: {host: 127.0.0.1, path: /readyz, port: {{ int $values.healthPort }}}
          {{- end }}
          periodSeconds: 5
          timeoutSeconds: 5
      {{- if or $savesNames $readsProc (ne $settings.tlsMode "insecure") }}
        volumeMounts:
        {{- if $savesNames }}
        - {name: state, mountPath: /var/lib/network-enforcer}
        {{- end }}
        {{- if $readsProc }}
        - {name: proc, mountPath: /host/proc, readOnly: true}
        {{- end }}
        {{- if ne $settings.tlsMode "insecure" }}
        - {name: tls, mountPath: {{ quote $settings.tlsFolder }}, readOnly: true}
        - {name: token, mountPath: /var/run/network-enforcer, readOnly: true}
        {{- end }}
      volumes:
      {{- end }}
      {{- if $savesNames }}
      - name: state
        hostPath: {path: {{ quote $values.stateDirectory }}, type: DirectoryOrCreate}
      {{- end }}
      {{- if $readsProc }}
      - name: proc
        hostPath: {path: /proc, type: Directory}
      {{- end }}
      {{- if ne $settings.tlsMode "insecure" }}
      - name: tls
        {{- if eq $settings.tlsMode "issuer" }}
        {{- include "netenf.certificateVolume" (dict "component" $agent "values" $values "usage" "client auth" "issuer" $tls.issuerRef) | nindent 8 }}
        {{- else }}
        secret: {secretName: {{ $values.certificateSecret | default (include "netenf.name" $agent) | quote }}}
        {{- end }}
      # It proves the node to the controller. The API server does not accept its audience.
      - name: token
        projected:
          sources:
          - serviceAccountToken: {audience: netenf-node-reports, expirationSeconds: 3600, path: token}
      {{- end }}
{{- end }}
