{{/* The provider's name, and why it was chosen if the values leave that open. Takes $; use it with fromYaml. */}}
{{- define "netenf.provider" -}}
{{- $ztunnel := .Values.istio.ztunnelNamespace }}
{{- if ne .Values.controller.provider.name "auto" -}}
name: {{ .Values.controller.provider.name }}
{{- else if not (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail "the provider auto needs access to the cluster: name a provider in controller.provider.name, or use --dry-run=server" }}
{{- else if lookup "v1" "Service" "kube-system" "hubble-relay" -}}
name: cilium
reason: the cluster has the Service kube-system/hubble-relay
{{- else if lookup "v1" "Service" "calico-system" "goldmane" -}}
name: calico
reason: the cluster has the Service calico-system/goldmane, and no Hubble Relay
{{- else if lookup "apps/v1" "DaemonSet" $ztunnel "ztunnel" -}}
name: istio
reason: the cluster has the DaemonSet {{ $ztunnel }}/ztunnel, and neither Hubble Relay nor Goldmane
{{- else -}}
name: node
reason: the cluster has no Hubble Relay, Goldmane or ztunnel
{{- end }}
{{- end }}
