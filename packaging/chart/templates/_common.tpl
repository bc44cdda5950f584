{{/* Of the StatefulSet. The server finds its Secrets and its ConfigMap by this name. The alerts need "etcd" in it. */}}
{{- define "etcd.name" -}}
{{- $name := contains "etcd" .Release.Name | ternary .Release.Name (printf "%s-etcd" .Release.Name) }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) }}
{{- fail (printf "%s cannot name a StatefulSet: choose a release name of up to 47 letters, digits and dashes that begins with a letter" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{- define "etcd.labels" -}}
app: {{ include "etcd.name" . }}
app.kubernetes.io/name: etcd
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* list ROOT SUFFIX */}}
{{- define "etcd.metadata" -}}
{{- $root := first . -}}
name: {{ include "etcd.name" $root }}{{ last . }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "etcd.labels" $root | nindent 2 }}
{{- end }}

{{- define "etcd.service" -}}
{{ include "etcd.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "etcd.peersDomain" -}}
{{ include "etcd.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The names by which clients may call the cluster, with commas. */}}
{{- define "etcd.otherNames" -}}
{{- $root := first . }}
{{- $name := include "etcd.name" $root }}
{{- $short := printf "%s.%s" $name (last .) }}
{{- $own := list $name $short (printf "%s.svc" $short) (printf "%s.svc.%s" $short $root.Values.clusterDomain) }}
{{- concat $own $root.Values.tls.otherNames | join "," }}
{{- end }}

{{/* Those of the values, and that of helm test. */}}
{{- define "etcd.clients" -}}
{{- if hasKey .Values.clients "root" }}{{ fail "a client cannot be called root: write clients.admin.roles={root}" }}{{ end }}
{{- merge (dict "helm-test" (dict "prefixes" (list "/helm-test/"))) .Values.clients | toJson }}
{{- end }}

{{/* list NAME VALUE. YAML's numbers arrive as floats, which would be printed as 8e+09. */}}
{{- define "etcd.flag" -}}
{{- $value := last . }}
{{- printf "--%s=%v" (first .) (kindIs "float64" $value | ternary (int64 $value) $value) | quote }}
{{- end }}

{{/* What every pod of the chart has. */}}
{{- define "etcd.pod" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- $passed := pick .Values "priorityClassName" "nodeSelector" "tolerations" | merge (dict "imagePullSecrets" .Values.image.pullSecrets) }}
{{- range $key, $value := $passed }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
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
