# Values of Cilium's chart. What is off would change the machine, or needs Envoy.
image: {override: "localhost/cilium-health-responder:local"}
resources: {requests: {cpu: 200m}}
ipam: {mode: kubernetes}
cni: {confPath: /run/node, iptablesRemoveAWSRules: false}
operator:
  replicas: 1
  image: {override: "localhost/cilium-operator-generic:local"}
hubble:
  relay:
    enabled: true
    image: {override: "localhost/hubble-relay:local"}
    tls: {server: {enabled: true, mtls: true}}
    gops: {enabled: false}
kubeProxyReplacement: false
socketLB: {enabled: false}
envoy: {enabled: false}
sysctlfix: {enabled: false}
bpf: {autoMount: {enabled: false}}
extraConfig: {disable-envoy-version-check: "true"}
securityContext:
  capabilities:
    ciliumAgent: [CHOWN, KILL, NET_ADMIN, NET_RAW, IPC_LOCK, SYS_ADMIN, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
# The agent mounts no cgroup over another file system.
cgroup: {autoMount: {enabled: false}, hostRoot: /cgroup}
extraVolumes:
- {name: no-cgroup, emptyDir: {}}
- {name: programs, hostPath: {path: /run/node/cilium, type: Directory}}
extraVolumeMounts:
- {name: no-cgroup, mountPath: /cgroup}
- {name: programs, mountPath: /programs, readOnly: true}
extraHostPathMounts:
- {name: bpf, hostPath: /run/node/bpf, mountPath: /var/lib/cilium/bpf, readOnly: false}
# Clang and iptables are those of the machine.
- {name: usr, hostPath: /usr, mountPath: /usr, readOnly: true}
- {name: alternatives, hostPath: /etc/alternatives, mountPath: /etc/alternatives, readOnly: true}
# Only these settings belong to the node's network namespace.
- {name: ipv4, hostPath: /proc/sys/net/ipv4, mountPath: /host/proc/sys/net/ipv4, readOnly: false}
- {name: ipv6, hostPath: /proc/sys/net/ipv6, mountPath: /host/proc/sys/net/ipv6, readOnly: false}
extraEnv: [{name: PATH, value: "/bin:/usr/sbin:/usr/bin"}]
