controller:
  image: {repository: localhost/netenf-agent}
  provider: {name: cilium}
  wnpStatusUpdateInterval: 1s
  schedulingGates: true
learning: {flushInterval: 1s, subjects: all}
telemetry:
  defaultCollector:
    image: {repository: localhost/otelcol, tag: local}
    # Tests kill only the other nodes.
    nodeSelector: {kubernetes.io/hostname: node-1}
