{{/* The clients of the values and that of helm test, as JSON. Only a client in another namespace has the field "namespace". */}}
{{- define "etcd.clients" -}}
{{- if hasKey (.Values.clients | default dict) "root" }}
{{- fail "a client cannot be called root: write clients.admin.roles={root}" }}
{{- end }}
{{- $clients := merge (dict "helm-test" (dict "prefixes" (list "/helm-test/"))) (deepCopy (.Values.clients | default dict)) }}
{{- range $clients }}
{{- if eq (.namespace | default $.Release.Namespace) $.Release.Namespace }}{{ $_ := unset . "namespace" }}{{ end }}
{{- end }}
{{- toJson $clients }}
{{- end }}

{{/* list ROOT NAME CLIENT. The name of the Secret with a client's certificate. */}}
{{- define "etcd.clientSecret" -}}
{{ (last .).secretName | default (printf "%s-client-%s" (include "etcd.name" (first .)) (index . 1)) }}
{{- end }}

{{/* Fails if a client's certificate would go into a Secret that has another use. */}}
{{- define "etcd.checkClientSecrets" -}}
{{- $clients := include "etcd.clients" . | fromJson }}
{{- $taken := list (print "/" .Values.archive.secret) (print "/" .Values.encryption.secret) }}
{{- range list "cluster" "server" "peer" "root" }}{{ $taken = append $taken (printf "/%s-%s" (include "etcd.name" $) .) }}{{ end }}
{{- range $name, $client := $clients }}
{{- range list $client.passwordSecret (include "etcd.clientSecret" (list $ $name $client)) | compact }}
{{- $taken = append $taken (printf "%s/%s" ($client.namespace | default "") .) }}
{{- end }}
{{- end }}
{{- range $name, $client := $clients }}
{{- with $client.secretName }}
{{- if gt (sub (len $taken) (len (without $taken (printf "%s/%s" ($client.namespace | default "") .)))) 1 }}
{{- fail (printf "clients.%s.secretName names a Secret that has another use: choose another name" $name) }}
{{- end }}
{{- end }}
{{- end }}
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
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ include "etcd.clientSecret" . | toYaml }}], verbs: [get, watch, patch]}
{{- end }}
{{- with (last .).passwordSecret }}
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ quote . }}], verbs: [get, watch]}
{{- end }}
{{- end }}
