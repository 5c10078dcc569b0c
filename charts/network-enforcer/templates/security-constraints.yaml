{{- /* On OpenShift, each pod that runs on all nodes gets a constraint that admits what it uses. */}}
{{- if include "netenf.hasSecurityConstraints" . }}
{{- range $component, $file := dict "node-agent" "node-agent" "istio-fluent-bit" "fluent-bit" }}
{{- $daemonSet := include (printf "%s/%s/daemonset.yaml" $.Template.BasePath $file) $ | splitList "\n---\n" | last | fromYaml }}
{{- with (($daemonSet.spec).template).spec }}
{{- $container := (first .containers).securityContext }}
{{- $volumes := list "projected" }}
{{- range .volumes }}{{ $volumes = omit . "name" | keys | concat $volumes | uniq }}{{ end }}
---
apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
{{ include "netenf.clusterMetadata" (list $ $component) }}
users: [{{ printf "system:serviceaccount:%s:%s" $.Release.Namespace .serviceAccountName | quote }}]
allowHostDirVolumePlugin: {{ has "hostPath" $volumes }}
allowHostIPC: false
allowHostNetwork: {{ .hostNetwork | default false }}
allowHostPID: {{ .hostPID | default false }}
allowHostPorts: false
allowPrivilegedContainer: {{ $container.privileged | default false }}
allowPrivilegeEscalation: {{ $container.allowPrivilegeEscalation | default false }}
allowedCapabilities: {{ ($container.capabilities).add | default list | toJson }}
defaultAddCapabilities: []
requiredDropCapabilities: {{ ($container.capabilities).drop | default list | toJson }}
readOnlyRootFilesystem: {{ $container.readOnlyRootFilesystem | default false }}
priority: 0
runAsUser: {type: RunAsAny}
fsGroup: {type: RunAsAny}
supplementalGroups: {type: RunAsAny}
# The usual type of containers may not read the files and processes of the node.
seLinuxContext: {type: MustRunAs, seLinuxOptions: {type: spc_t}}
seccompProfiles: [runtime/default]
volumes: {{ toJson $volumes }}
{{- end }}
{{- end }}
{{- end }}
