# Sends the log of ztunnel to netenf-agent with an OpenTelemetry Collector (the contrib or k8s
# distribution) instead of Fluent Bit. The tests run this file with version 0.142.0.
#
# Run it as a DaemonSet, set the endpoint below, and mount:
#   /var/log/pods     from the node, read-only
#   /var/lib/otelcol  from the node, to continue at the same line after a restart
#   /etc/netenf/tls   ca.crt, and tls.crt and tls.key of a client that the agent trusts
receivers:
  filelog:
    include: [/var/log/pods/istio-system_ztunnel-*/istio-proxy/*.log]
    start_at: beginning
    # The agent accepts only lines from ztunnel's namespace, which is part of the path.
    include_file_path: true
    storage: file_storage
    retry_on_failure: {enabled: true, max_elapsed_time: 0s}
    operators:
    # Removes the prefix of the container runtime. The agent parses the line itself.
    - type: container

exporters:
  otlp:
    # The Service in front of the agent's --provider-endpoint.
    endpoint: AGENT-SERVICE.NAMESPACE.svc:4317
    tls:
      ca_file: /etc/netenf/tls/ca.crt
      cert_file: /etc/netenf/tls/tls.crt
      key_file: /etc/netenf/tls/tls.key
      reload_interval: 1m
    # Only the leader listens, so requests fail while the leader changes.
    retry_on_failure: {initial_interval: 500ms, max_interval: 5s, max_elapsed_time: 0s}
    # One consumer keeps the order: a policy line must arrive before its access line.
    sending_queue: {num_consumers: 1, storage: file_storage}

extensions:
  file_storage: {directory: /var/lib/otelcol, create_directory: true}

service:
  extensions: [file_storage]
  pipelines:
    logs: {receivers: [filelog], exporters: [otlp]}
