{{/*
The name of the StatefulSet. The server finds its Secrets and its ConfigMap by this name.
It ignores a subchart's alias, because an installed release would lose its volumes with its name.
*/}}
{{- define "etcd.name" -}}
{{- $base := .Values.nameOverride | default "etcd" }}
{{- $usual := contains $base .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $base) }}
{{- $name := .Values.fullnameOverride | default $usual }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" $name) }}
{{- fail (printf "%s cannot name a StatefulSet: set fullnameOverride to at most 52 of a-z, 0-9 and -, beginning with a letter" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{/* Fails if two aliases have one name. All subcharts share .Release, so each notes its name there. */}}
{{- define "etcd.checkNameIsFree" -}}
{{- $name := include "etcd.name" . }}
{{- $note := printf "etcd/%s" $name }}
{{- with get .Release $note }}
{{- fail (printf "the subcharts %s and %s are both named %s: set nameOverride for the one that you are adding" . $.Chart.Name $name) }}
{{- end }}
{{- $_ := set .Release $note .Chart.Name }}
{{- end }}

{{/* list ROOT LABELS. The chart's own labels win, because selectors use them. */}}
{{- define "etcd.labels" -}}
{{- $root := first . }}
{{- $own := dict "app" (include "etcd.name" $root) "app.kubernetes.io/instance" $root.Release.Name }}
{{- $_ := set $own "app.kubernetes.io/name" ($root.Values.nameOverride | default "etcd") }}
{{- merge $own (last . | default dict) ($root.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* list ROOT SUFFIX [FIELDS]. The fields "name", "namespace", "labels" and "annotations" win over those that every object has. */}}
{{- define "etcd.metadata" -}}
{{- $root := first . }}
{{- $own := index (append . dict) 2 -}}
name: {{ $own.name | default (print (include "etcd.name" $root) (index . 1)) | toYaml }}
namespace: {{ $own.namespace | default $root.Release.Namespace | quote }}
labels:
  {{- merge dict ($own.labels | default dict) (include "etcd.labels" (list $root dict) | fromYaml) | toYaml | nindent 2 }}
{{- with merge dict ($own.annotations | default dict) ($root.Values.commonAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "etcd.serviceAccount" -}}
{{ (.Values.serviceAccount).name | default (include "etcd.name" .) | toYaml }}
{{- end }}

{{/* The fields that all Services share. */}}
{{- define "etcd.ipFamilies" -}}
{{- range $key, $value := pick (.Values.service | default dict) "ipFamilyPolicy" "ipFamilies" }}
{{- if $value }}
  {{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Stored by sharp.4: values without "service", which --reuse-values keeps through every upgrade. */}}
{{- define "etcd.port" -}}
{{ (.Values.service).port | default 2379 }}
{{- end }}

{{- define "etcd.service" -}}
{{ include "etcd.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/*
list ROOT NAMESPACE. The domain of the pods' host names.
The resolver gives up if a host name and the pod's first search domain are too long together, so such a name must be complete.
*/}}
{{- define "etcd.peersDomain" -}}
{{- $root := first . }}
{{- $name := include "etcd.name" $root }}
{{- $searched := printf "%[1]s-0.%[1]s-peers.%[2]s.svc.%[2]s.svc.%[3]s" $name $root.Release.Namespace $root.Values.clusterDomain }}
{{- $name }}-peers.{{ last . }}.svc{{ if gt (len $searched) 253 }}.{{ $root.Values.clusterDomain }}{{ end }}
{{- end }}

{{/* The names by which clients may call the cluster, with commas. */}}
{{- define "etcd.otherNames" -}}
{{- $root := first . }}
{{- $name := include "etcd.name" $root }}
{{- $short := printf "%s.%s" $name (last .) }}
{{- $own := list $name $short (printf "%s.svc" $short) (printf "%s.svc.%s" $short $root.Values.clusterDomain) }}
{{- concat $own $root.Values.tls.otherNames | join "," }}
{{- end }}
