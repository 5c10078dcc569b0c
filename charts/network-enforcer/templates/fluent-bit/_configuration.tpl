{{- define "netenf.fluentBit.configuration" -}}
{{- $settings := include "netenf.settings" . | fromYaml }}
{{- $tls := .Values.controller.provider.tls -}}
service:
  flush: 1
  log_level: warn
  # Retry after 1 to 5 seconds: a connection may have reached a replica that stands by.
  scheduler.base: 1
  scheduler.cap: 5
  storage.path: /var/lib/fluent-bit/chunks
  # A chunk has up to 2 MB. The others wait on the disk.
  storage.max_chunks_up: 32
  storage.backlog.mem_limit: 16M
  storage.delete_irrecoverable_chunks: "on"
pipeline:
  inputs:
  - name: tail
    tag: ztunnel
    # POD_NAMESPACE_CONTAINER-ID.log. Names cannot contain "_", so no other namespace matches.
    path: {{ printf "/var/log/containers/*ztunnel*_%s_*.log" .Values.istio.ztunnelNamespace | quote }}
    path_key: path
    # Joins lines that the container runtime has split.
    multiline.parser: docker, cri
    db: /var/lib/fluent-bit/offsets.db
    read_from_head: "on"
    refresh_interval: 5
    rotate_wait: 30
    buffer_max_size: 256k
    skip_long_lines: "on"
    storage.type: filesystem
  # Lets the agent tell a stopped shipper from a quiet mesh.
  {{- /* Fluent Bit expands no variable after a closing brace, and toJson would sort the node last. */}}
  {{- $line := dict "scope" "netenf" "message" "heartbeat" | toJson }}
  - name: dummy
    tag: heartbeat
    dummy: {{ printf `{"netenf.heartbeat":"${NODE_NAME}","k8s.namespace.name":%s,"log":%s}` (toJson .Values.istio.ztunnelNamespace) (toJson $line) | squote }}
    interval_sec: 5
    # It pauses while the agent is unreachable, instead of queueing heartbeats.
    mem_buf_limit: 2k
  filters:
  - name: lua
    match: ztunnel
    script: /etc/fluent-bit/config/ztunnel.lua
    call: select_line
  outputs:
  - name: opentelemetry
    match: "*"
    host: {{ include "netenf.host" (list . "istio-otlp") | quote }}
    port: {{ $settings.receiver.port }}
    grpc: "on"
    # The line becomes the body, and the other keys become attributes.
    logs_body_key: $log
    logs_body_key_attributes: "on"
    # One request per chunk. With several, a failed one may not be repeated:
    # https://github.com/fluent/fluent-bit/issues/12384
    batch_size: 20000
    retry_limit: no_limits
    storage.total_limit_size: {{ quote .Values.fluentBit.bufferSize }}
    net.io_timeout: 30s
    {{- if ne $settings.tlsMode "insecure" }}
    tls: "on"
    tls.verify: "on"
    tls.verify_hostname: "on"
    {{- with $tls.serverName }}
    tls.vhost: {{ quote . }}
    {{- end }}
    tls.ca_file: /etc/fluent-bit/certs/ca.crt
    {{- if eq $tls.clientAuth "require" }}
    tls.crt_file: /etc/fluent-bit/certs/tls.crt
    tls.key_file: /etc/fluent-bit/certs/tls.key
    {{- end }}
    {{- end }}
{{- end }}
