# Prints violations, and counts them for Prometheus.
receivers:
  otlp:
    protocols:
      grpc:
        endpoint: ":4317"
        tls:
          cert_file: /etc/collector/certs/tls.crt
          key_file: /etc/collector/certs/tls.key
          # The CSI driver renews the certificate in place.
          reload_interval: 5s
connectors:
  count:
    logs:
      network_enforcer_policy_denies:
        description: Violations that were observed, by policy and by the ends of the connection
        # The event name is needed, since acknowledged violations have the same attributes.
        conditions: ['event_name == "policy_violation_observed"']
        attributes:
          - {key: enforcement.provider, default_value: unknown}
          - {key: action, default_value: unknown}
          - {key: policy.ref.namespace, default_value: unknown}
          - {key: policy.ref.name, default_value: unknown}
          - {key: source.workload.namespace, default_value: unknown}
          - {key: source.workload.name, default_value: unknown}
          - {key: destination.workload.namespace, default_value: unknown}
          - {key: destination.workload.name, default_value: unknown}
processors:
  # Counts get the time of their records, and deltatocumulative drops a count that is not newer than
  # the one before. Violations may arrive late, so they are counted at their arrival.
  transform/arrival:
    log_statements: ['set(log.time, Now())']
  # By default, a counter disappears 5 minutes after its last violation, here and in the exporter.
  deltatocumulative: {max_stale: 24h, max_streams: 10000}
extensions:
  health_check: {endpoint: ":13133"}
exporters:
  debug: {verbosity: normal}
  prometheus: {endpoint: ":9090", metric_expiration: 24h}
service:
  telemetry: {metrics: {level: none}}
  extensions: [health_check]
  pipelines:
    logs: {receivers: [otlp], exporters: [debug]}
    logs/count: {receivers: [otlp], processors: [transform/arrival], exporters: [count]}
    metrics: {receivers: [count], processors: [deltatocumulative], exporters: [prometheus]}
