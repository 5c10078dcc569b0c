apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
clientConnection: {kubeconfig: ../pki/kube-proxy.kubeconfig}
clusterCIDR: "$PODS"
oomScoreAdj: 0
# The size of the table is a setting of the whole machine.
conntrack: {maxPerCore: 0}
nftables: {minSyncPeriod: 100ms}
