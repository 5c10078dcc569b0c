apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: ../pki/cluster-authority.crt}}
tlsCertFile: ../pki/$NODE.crt
tlsPrivateKeyFile: ../pki/$NODE.key
clusterDomain: cluster.local
clusterDNS: [$DNS]
resolvConf: /dev/null
volumePluginDir: /var/lib/kubelet/volume-plugins
failSwapOn: false
oomScoreAdj: 0
# The disk is that of the machine, and a deleted image cannot be pulled again.
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
