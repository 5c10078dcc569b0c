# What the chart and `kubectl netenf` know about platforms. In each list, the first row that fits counts.

# The places of the Service hubble-relay. With TLS, its namespace has the Secret hubble-relay-client-certs.
# daemonSet: the row fits only if kube-system has it. values: what TLS needs below controller.provider.
relays:
# AKS with Advanced Container Networking Services
- namespace: kube-system
  daemonSet: azure-cns
  values: {tls.serverName: instance.hubble-relay.cilium.io}
# Cilium's own chart
- namespace: kube-system
  values: {tls.serverName: ui.hubble-relay.cilium.io}
# GKE Dataplane V2
- namespace: gke-managed-dpv2-observability
  values:
    endpoint: hubble-relay.gke-managed-dpv2-observability.svc:443
    tls.serverName: relay.gke-managed-dpv2-observability.svc.cluster.local

# The clusters whose traffic the node agents do not see.
# daemonSets: the cluster has all of them. nodeLabels: all nodes have them.
# fix: a plugin that finds no source prints it up to the semicolon.
hiddenFromNodeAgents:
- name: GKE Dataplane V2
  daemonSets: [anetd]
  fix: turn on Hubble Relay with gcloud container clusters update CLUSTER --enable-dataplane-v2-flow-observability
- name: AKS with Cilium
  daemonSets: [cilium, azure-cns]
  fix: turn on Hubble Relay with az aks update --resource-group GROUP --name CLUSTER --enable-acns
- name: Cilium
  daemonSets: [cilium]
  fix: turn on Hubble Relay with hubble.relay.enabled=true in Cilium's chart; if several namespaces have one, set the provider cilium and its endpoint
- name: EKS Fargate
  nodeLabels: {eks.amazonaws.com/compute-type: fargate}
  fix: run the workloads on a node group
