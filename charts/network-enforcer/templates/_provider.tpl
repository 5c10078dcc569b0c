{{/* The provider's name, and why it was chosen if the values leave that open. Takes $; use it with fromYaml. */}}
{{- define "netenf.provider" -}}
{{- $ztunnel := .Values.istio.ztunnelNamespace }}
{{- if ne .Values.controller.provider.name "auto" -}}
name: {{ .Values.controller.provider.name }}
{{- else if not (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail "the provider auto needs access to the cluster: name a provider in controller.provider.name, or use --dry-run=server" }}
{{- else if $relay := include "netenf.relay" . | fromYaml -}}
name: cilium
reason: the cluster has the Service {{ $relay.namespace }}/hubble-relay
relay: {{ toJson $relay }}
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

{{/* The row of files/platforms.yaml for the cluster's Hubble Relay. Takes $; use it with fromYaml. */}}
{{- define "netenf.relay" -}}
{{- $found := dict }}
{{- range (.Files.Get "files/platforms.yaml" | fromYaml).relays }}
  {{- if and (lookup "v1" "Service" .namespace "hubble-relay") (or (not .daemonSet) (lookup "apps/v1" "DaemonSet" "kube-system" .daemonSet)) }}
    {{- $found = . }}{{ break }}
  {{- end }}
{{- end }}
{{- /* Earlier versions chose istio in this case, and an upgrade must not change the backend. */}}
{{- $choosesIstio := and (eq .Values.controller.provider.name "auto") (lookup "apps/v1" "DaemonSet" .Values.istio.ztunnelNamespace "ztunnel") }}
{{- if not (or $found $choosesIstio (lookup "v1" "Service" "calico-system" "goldmane")) }}
  {{- /* Cilium's chart in another namespace. Any tenant could create such a Service, but not this binding. */}}
  {{- range $account := (lookup "rbac.authorization.k8s.io/v1" "ClusterRoleBinding" "" "cilium").subjects }}
    {{- with dig "spec" "ports" list (lookup "v1" "Service" ($account.namespace | default "kube-system") "hubble-relay") }}
      {{- $endpoint := printf "hubble-relay.%s.svc:%v" $account.namespace (first .).port }}
      {{- $found = dict "namespace" $account.namespace "endpoint" $endpoint "values" (dict "tls.serverName" "ui.hubble-relay.cilium.io") }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toYaml $found }}
{{- end }}

{{/* Why node agents would see nothing, and the fix; empty if they see the traffic. Takes $. */}}
{{- define "netenf.hiddenFromNodeAgents" -}}
{{- $daemonSets := list }}
{{- range (lookup "apps/v1" "DaemonSet" "" "").items }}{{ $daemonSets = append $daemonSets .metadata.name }}{{ end }}
{{- range (.Files.Get "files/platforms.yaml" | fromYaml).hiddenFromNodeAgents }}
  {{- $fits := true }}
  {{- range .daemonSets }}{{ $fits = and $fits (has . $daemonSets) }}{{ end }}
  {{- range $key, $value := .nodeLabels }}
    {{- range (lookup "v1" "Node" "" "").items }}
      {{- $fits = and $fits (eq (dig "metadata" "labels" $key "" .) $value) }}
    {{- else }}
      {{- $fits = false }}
    {{- end }}
  {{- end }}
  {{- if $fits }}node agents do not see the traffic of {{ .name }}: {{ .fix }}{{ break }}{{ end }}
{{- end }}
{{- end }}
