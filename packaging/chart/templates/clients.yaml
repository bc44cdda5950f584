{{- include "etcd.checkClientSecrets" . }}
{{- $clients := include "etcd.clients" . | fromJson -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcd.metadata" (list . "-clients") | nindent 2 }}
data:
  {{- range $client, $rights := $clients }}
  {{- if not (or $rights.prefixes $rights.roles) }}{{ fail (printf "clients.%s needs prefixes or roles" $client) }}{{ end }}
  {{- if and $rights.readOnly $rights.roles }}{{ fail (printf "clients.%s: readOnly does not limit roles; use one of the two" $client) }}{{ end }}
  {{- if and (or $rights.quota $rights.quotaKeys) (or $rights.readOnly (not $rights.prefixes)) }}
  {{- fail (printf "clients.%s: a quota needs prefixes that the client may write" $client) }}
  {{- end }}
  {{- if and $rights.passwordKey (not $rights.passwordSecret) }}{{ fail (printf "clients.%s needs passwordSecret" $client) }}{{ end }}
  {{- if eq ($rights.passwordSecret | default "") (include "etcd.clientSecret" (list $ $client $rights)) }}
  {{- fail (printf "clients.%s.passwordSecret names the Secret of its certificate: choose another name" $client) }}
  {{- end }}
  {{ quote $client }}: {{ toJson $rights | quote }}
  {{- end }}
{{- if eq .Values.tls.mode "managed" }}
{{- range $client, $rights := $clients }}
---
# The leader fills it, and renews the certificate.
apiVersion: v1
kind: Secret
metadata:
  {{- $place := dict "name" (include "etcd.clientSecret" (list $ $client $rights)) "namespace" $rights.namespace }}
  {{- include "etcd.metadata" (list $ "" $place) | nindent 2 }}
{{- end }}
{{- end }}
