{{/* What every pod of the chart has. */}}
{{- define "etcd.pod" -}}
enableServiceLinks: false
{{- /* An empty text removes a field. Helm 4 ignores a null in the values.yaml of a parent chart. */}}
{{- $security := dict }}
{{- range $key, $value := .Values.podSecurityContext }}{{ if toString $value }}{{ $_ := set $security $key $value }}{{ end }}{{ end }}
securityContext:
  {{- toYaml $security | nindent 2 }}
{{- $pullSecrets := list }}
{{- range list .Values.image.pullSecrets .Values.imagePullSecrets (.Values.global).imagePullSecrets }}
{{- range kindIs "slice" . | ternary . (list .) | compact }}
{{- $pullSecrets = append $pullSecrets (kindIs "string" . | ternary (dict "name" .) .) }}
{{- end }}
{{- end }}
{{- $passed := pick .Values "priorityClassName" "nodeSelector" "tolerations" | merge (dict "imagePullSecrets" (uniq $pullSecrets)) }}
{{- range $key, $value := $passed }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* For the pods that are not members. Rules about other pods could keep them from ever running. */}}
{{- define "etcd.nodeAffinity" -}}
affinity: {{ pick (.Values.affinity | default dict) "nodeAffinity" | toJson }}
{{- end }}

{{/* A repository that names its own registry ignores the global one. "localhost" only stands in for a registry. */}}
{{- define "etcd.image" -}}
{{- $image := .Values.image }}
{{- $host := regexFind "^(localhost|[^/]*[.:][^/]*)/" $image.repository }}
{{- $global := has $host (list "" "localhost/") | ternary (.Values.global).imageRegistry "" }}
{{- with $image.registry | default $global | default $host }}{{ trimSuffix "/" . }}/{{ end }}
{{- trimPrefix $host $image.repository }}:{{ $image.tag | default .Chart.AppVersion }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end }}

{{- define "etcd.container" -}}
image: {{ include "etcd.image" . | toYaml }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- $strict := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{ mergeOverwrite $strict (.Values.containerSecurityContext | default dict) | toJson }}
# The pod's status then says why it has exited.
terminationMessagePolicy: FallbackToLogsOnError
resources:
  {{- toYaml .Values.resources | nindent 2 }}
{{- end }}

{{/* For the containers that read the data. */}}
{{- define "etcd.dataEnv" -}}
- {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
{{- if .Values.encryption.secret }}
- {name: ETCD_ENCRYPTION_KEY, value: "file:/etc/etcd/encryption/key"}
{{- end }}
{{- range .Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "etcd.dataMounts" -}}
- {name: data, mountPath: /var/lib/etcd}
- {name: tmp, mountPath: /tmp}
{{- if .Values.encryption.secret }}
- {name: encryption, mountPath: /etc/etcd/encryption, readOnly: true}
{{- end }}
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "etcd.dataVolumes" -}}
- {name: tmp, emptyDir: {}}
{{- with .Values.encryption.secret }}
- {name: encryption, secret: {secretName: {{ quote . }}, defaultMode: 288}}
{{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}
