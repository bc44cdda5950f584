{{/* The clients of the values and that of helm test, as JSON. Only a client in another namespace has the field "namespace". */}}
{{- define "etcd.clients" -}}
{{- if hasKey .Values.clients "root" }}{{ fail "a client cannot be called root: write clients.admin.roles={root}" }}{{ end }}
{{- $clients := merge (dict "helm-test" (dict "prefixes" (list "/helm-test/"))) (deepCopy .Values.clients) }}
{{- range $clients }}
{{- if eq (.namespace | default $.Release.Namespace) $.Release.Namespace }}{{ $_ := unset . "namespace" }}{{ end }}
{{- end }}
{{- toJson $clients }}
{{- end }}

{{/* The open ports for clients with a password, by scheme, as YAML. */}}
{{- define "etcd.passwordPorts" -}}
{{- $ports := dict }}
{{- range .Values.clients }}{{ if .passwordSecret }}{{ $_ := set $ports "https" 2382 }}{{ end }}{{ end }}
{{- if .Values.plainHttp }}{{ $_ := set $ports "http" 2383 }}{{ end }}
{{- toYaml $ports }}
{{- end }}

{{/* list ROOT NAME CLIENT. The rules of a Role with which the members read a client's password and fill its Secret. */}}
{{- define "etcd.clientRules" -}}
{{- $root := first . }}
{{- if eq $root.Values.tls.mode "managed" }}
{{- $secret := printf "%s-client-%s" (include "etcd.name" $root) (index . 1) }}
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ $secret }}], verbs: [get, watch, patch]}
{{- end }}
{{- with (last .).passwordSecret }}
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ quote . }}], verbs: [get, watch]}
{{- end }}
{{- end }}
