# docs/guides/install.md has the commands for each provider. values.schema.json refuses unknown keys.

nameOverride: ""
# Prefix of the names of all objects; it is cut at 44 characters.
fullnameOverride: ""
kubernetesClusterDomain: cluster.local

# The agent.
controller:
  image:
    # Required. If it is empty, build an image with `make image` and push it to your registry.
    repository: ""
    # Default: the appVersion of the chart.
    tag: ""
    # sha256:…; used instead of the tag.
    digest: ""
    pullPolicy: IfNotPresent
  # One replica works; the others stand by. With 2 or more, the chart spreads them over the nodes
  # and adds a PodDisruptionBudget.
  replicas: 1
  podDisruptionBudget:
    enabled: true

  provider:
    # Source of the flows: istio, cilium, calico, or node for any other cluster.
    # auto: the first of Hubble Relay, Goldmane and ztunnel that the cluster has, or else node. Each
    #   upgrade chooses again. It needs access to the cluster, which `helm template` does not have.
    name: istio
    # istio: the port that receives ztunnel's logs (4317).
    # node: the port that receives the reports of the node agents (9444).
    # cilium: HOST:PORT of Hubble Relay (hubble-relay.kube-system.svc:80, with TLS :443).
    # calico: HOST:PORT of Goldmane (goldmane.calico-system.svc:7443).
    endpoint: ""
    tls:
      # issuer: certificates from cert-manager's CSI driver.
      # existingSecret: certificates from the Secret below.
      # generated: certificates that Helm creates, valid for ten years; for istio and node. `helm template`
      #   and Argo CD create new ones each time, so use another mode with them.
      # insecure: plain text; not for calico.
      # auto: existingSecret or issuer if one is named below; otherwise issuer for istio (generated in a
      #   cluster without cert-manager), existingSecret for calico, insecure for cilium, and generated for node.
      mode: auto
      # Name in the server's certificate, if it is not the host name. For istio and node, the agent is the server.
      serverName: ""
      # istio: require accepts logs only from clients with a certificate, none from all clients.
      clientAuth: require
      issuerRef:
        # Default for istio and node: a CA that the chart creates. Everybody with a client certificate of this
        # issuer can send flows to the agent.
        name: ""
        kind: Issuer
        group: cert-manager.io
      existingSecret:
        # Has ca.crt, tls.crt and tls.key; for cilium without mutual TLS, only ca.crt.
        # Default for calico: net-enf-goldmane-client-certs.
        name: ""
        # Default: the namespace of the release. The agent may read only this Secret there.
        namespace: ""
        # A ConfigMap in that namespace with the CA certificates, if they are not in the Secret.
        caBundleConfigMap: ""
        caBundleKey: ca.crt

  # How often counts of known violations are written to policies.
  wnpStatusUpdateInterval: 30s
  # Lets the agent patch pods, to remove the gate of `kubectl netenf apply --scheduling-gates`.
  schedulingGates: false
  # error, warn, info, debug or trace; also by module: info,netenf_cluster=debug.
  logLevel: info
  # More flags of `netenf-agent controller`. They replace the chart's flags of the same name.
  args: []
  # More environment variables, as in a pod: OTEL_EXPORTER_OTLP_HEADERS from a Secret, for example.
  env: []
  serviceAccount:
    annotations: {}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  podSecurityContext: &nonRoot
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    # Also the group that may read certificates from the CSI driver.
    fsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  containerSecurityContext: &unprivileged
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
  # nodeAgent, fluentBit and telemetry.defaultCollector take the following keys too.
  podLabels: {}
  podAnnotations: {}
  imagePullSecrets: []
  nodeSelector: {kubernetes.io/os: linux}
  affinity: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""

learning:
  # How often new rules are written to proposals.
  flushInterval: 5s
  # Namespaces whose workloads get proposals. Default: all but the namespace of the release.
  includeNamespaces: []
  excludeNamespaces: [kube-system]
  # workloads: Deployments, StatefulSets and DaemonSets. all: also Jobs, pods without an owner, and
  # the pods of custom resources, such as a Rollout or a database cluster.
  subjects: workloads
  # More labels to leave out of selectors because they change, and labels to keep although they
  # seem to. A key may end with *.
  ignoreLabels: []
  selectorLabels: []
  # Peers outside the cluster. uncovered: list them for you to decide. addresses: add ipBlock rules.
  # names: add rules by domain name, which need Cilium or nodeAgent.enforce.
  externalPeers: uncovered
  # Limits: peers per proposal, ports per peer, proposals.
  maxRules: 250
  maxPorts: 100
  maxProposals: 20000

istio:
  # Only logs of pods in this namespace are read.
  ztunnelNamespace: istio-system
  # The mesh's rootNamespace, if it is neither istio-system nor the namespace of istiod.
  rootNamespace: ""

# Observes the connections of each node; for the provider node, or with sockets. It has the controller's image.
nodeAgent:
  # Beside another provider: list the lasting connections of pods, which that provider misses. The pod then
  # has the node's PID namespace, no capability, the user 64217 instead of root, and certificates from Helm.
  sockets: false
  # Enforce NetworkPolicies and cluster-wide policies, also those that exist already. Only for a
  # cluster whose network plugin does not; see docs/guides/enforce-on-nodes.md.
  enforce: false
  # With enforce: whether new connections pass while the agent of a node does not run.
  failOpen: true
  # With enforce: the address on each node that serves metrics over HTTP; "0" turns them off.
  metricsAddress: 127.0.0.1:9447
  # With enforce: the folder of each node in which domain names outlast a restart of the agent; "" turns that off.
  stateDirectory: /run/network-enforcer
  # With enforce: mount the node's /proc read-only, to find the addresses of pods before the kubelet publishes them.
  readProc: true
  # With enforce: in an upgrade, the new agent of a node takes over before the old one ends. Turn it off for an image before 0.2.0.
  takeOver: true
  # Accept the reports of a node agent only for the node of its token. Turn it off for an image that sends none.
  requireToken: true
  # Name outside peers by the DNS answers that pods get. This adds the capability NET_RAW.
  dnsNames: false
  # Most distinct edges in five seconds, and while the controller is away. More are counted as lost.
  maxEdges: 10000
  # Port of the probes on the node's loopback interface.
  healthPort: 9446
  # For the TLS mode existingSecret: a Secret with ca.crt, and the client's tls.crt and tls.key.
  certificateSecret: ""
  # More flags of `netenf-agent node`.
  args: []
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}
  podSecurityContext:
    # Kubernetes gives added capabilities only to root.
    runAsUser: 0
    seccompProfile: {type: RuntimeDefault}
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL], add: [NET_ADMIN]}
  nodeSelector: {kubernetes.io/os: linux}
  # A node without the agent is a gap in the proposals of its pods.
  tolerations: [{operator: Exists}]

# Sends ztunnel's logs from each node to the agent; only for the provider istio.
fluentBit:
  # To use your own log shipper, turn this off and set networkPolicy.logShippersFrom.
  enabled: true
  image:
    repository: cr.fluentbit.io/fluent/fluent-bit
    # Versions before 5.1 do not reload renewed certificates.
    tag: "5.1.2"
    pullPolicy: IfNotPresent
  # For the TLS mode existingSecret: a Secret with ca.crt, and the client's tls.crt and tls.key.
  certificateSecret: ""
  # Folders of the node that the links in /var/log/containers lead to. With Docker as the runtime,
  # add /var/lib/docker/containers.
  logDirectories: [/var/log/pods]
  # Folder of the node for read offsets and unsent logs. It stays after the chart is uninstalled.
  stateDirectory: /var/lib/network-enforcer/fluent-bit
  # Limit of unsent logs per node. Beyond it, the oldest are dropped.
  bufferSize: 256M
  resources:
    requests: {cpu: 20m, memory: 64Mi}
    limits: {memory: 256Mi}
  podSecurityContext:
    # Only root may read the logs of containers. It needs no capabilities for that.
    runAsUser: 0
    seccompProfile: {type: RuntimeDefault}
  containerSecurityContext: *unprivileged
  nodeSelector: {kubernetes.io/os: linux}
  # ztunnel runs on all nodes.
  tolerations: [{operator: Exists}]

# Where violations are sent as OpenTelemetry logs.
telemetry:
  # default: a collector in this release; needs cert-manager and its CSI driver.
  # external: externalCollector. none: violations are only in the status of policies.
  collectorStrategy: default
  defaultCollector:
    image:
      repository: docker.io/otel/opentelemetry-collector-contrib
      tag: "0.142.0"
      pullPolicy: IfNotPresent
    resources:
      requests: {cpu: 10m, memory: 64Mi}
      limits: {memory: 256Mi}
    podSecurityContext: *nonRoot
    containerSecurityContext: *unprivileged
    nodeSelector: {kubernetes.io/os: linux}
  externalCollector:
    # https://HOST:PORT, or http://HOST:PORT for plain text.
    endpoint: ""
    # grpc or http/protobuf.
    protocol: grpc
    # A Secret with ca.crt. Default: the public CAs in the image.
    otelCollectorCertificateSecret: ""
    # A Secret with tls.crt and tls.key, for mutual TLS.
    otelCollectorClientCertificateSecret: ""

metrics:
  # Serve the agent's metrics over HTTPS, to clients with the ClusterRole <fullname>-metrics-reader.
  secure: true
  # A Secret with ca.crt, tls.crt and tls.key for <fullname>-metrics.<namespace>.svc.
  # Default: a self-signed certificate, which the ServiceMonitor does not verify.
  certificateSecret: ""
  # For the Prometheus Operator: scrapes the agent and the default collector.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}

# NetworkPolicies for the pods of this release.
networkPolicy:
  enabled: true
  # NetworkPolicy peers that may connect to the metrics ports. Default: all.
  metricsFrom: []
  # NetworkPolicy peers that may send ztunnel's logs, besides the chart's Fluent Bit.
  logShippersFrom: []

rbac:
  # Create the roles for users, such as viewer, reviewer and promoter, and the admission policy that limits reviewers.
  userRoles: true

crds:
  # Install and upgrade the custom resource definitions. Helm never deletes them.
  enabled: true
