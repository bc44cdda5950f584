{{/* list NAME VALUE. YAML's numbers arrive as floats, which would be printed as 8e+09. */}}
{{- define "etcd.flag" -}}
{{- $value := last . }}
{{- printf "--%s=%v" (first .) (kindIs "float64" $value | ternary (int64 $value) $value) | quote }}
{{- end }}

{{/* Fails for a flag or a variable that would undo what the chart sets up. */}}
{{- define "etcd.checkFlags" -}}
{{- $given := list }}
{{- range $flag, $value := .Values.flags }}
{{- if not (kindIs "invalid" $value) }}
{{- $given = append $given (dict "flag" $flag "value" (toString $value) "place" (printf "flags.%s" $flag)) }}
{{- end }}
{{- end }}
{{- range .Values.extraEnv }}
{{- /* The chart's own flags override the other variables. */}}
{{- if and .value (has .name (list "ETCD_CONFIG_FILE" "ETCD_FORCE_NEW_CLUSTER" "ETCD_WAL_DIR")) }}
{{- $flag := trimPrefix "ETCD_" .name | lower | replace "_" "-" }}
{{- $given = append $given (dict "flag" $flag "value" (toString .value) "place" (printf "%s from extraEnv" .name)) }}
{{- end }}
{{- end }}

{{- $rules := .Files.Get "files/reserved-flags.yaml" | fromYamlArray }}
{{- if not .Values.extraVolumeMounts }}
{{- $outside := "only /var/lib/etcd is in the volume, so the pods would start without their data. For another volume, set storage.className" }}
{{- $rules = append $rules (dict "flags" "data-dir" "allowed" "/var/lib/etcd(/.*)?" "because" $outside) }}
{{- $rules = append $rules (dict "flags" "wal-dir" "allowed" "|/var/lib/etcd(/.*)?" "because" $outside) }}
{{- end }}
{{- with .Values.archive.url }}
{{- $rules = append $rules (dict "flags" "archive-url" "allowed" ".+" "because" "it would undo archive.url") }}
{{- end }}
{{- with .Values.restore.from }}
{{- $rules = append $rules (dict "flags" "statefulset-restore-from" "allowed" ".+" "because" "it would undo restore.from") }}
{{- end }}
{{- if .Values.audit.enabled }}
{{- $rules = append $rules (dict "flags" "audit-log-path" "allowed" ".+" "because" "it would undo audit.enabled") }}
{{- end }}
{{- if .Values.encryption.secret }}
{{- $rules = append $rules (dict "flags" "encryption-key" "allowed" ".+" "because" "it would undo encryption.secret") }}
{{- end }}
{{- if kindIs "bool" .Values.encryption.sealKeys }}
{{- $rules = append $rules (dict "flags" "seal-keys" "because" "encryption.sealKeys sets it") }}
{{- end }}

{{- range $rule := $rules }}
{{- range $given }}
{{- $applies := and (regexMatch (printf "^(%s)$" $rule.flags) .flag) (eq ($rule.mode | default $.Values.tls.mode) $.Values.tls.mode) }}
{{- if and $applies (not (and $rule.allowed (regexMatch (printf "^(%s)$" $rule.allowed) .value))) }}
{{- fail (printf "remove %s: %s" .place $rule.because) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
