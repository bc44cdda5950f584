{{- if eq .Values.tls.mode "certManager" }}
{{- if not .Values.tls.issuerRef.name }}{{ fail "tls.mode=certManager needs tls.issuerRef.name" }}{{ end }}
{{- $pods := printf "*.%s" (include "etcd.peersDomain" .) }}
{{- $hosts := list $pods }}
{{- $addresses := list }}
{{- range include "etcd.otherNames" (list . .Release.Namespace) | splitList "," }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $hosts = append $hosts . }}{{ end }}
{{- end }}
{{- /* A common name is a user, so the members' certificates have none. */}}
{{- $both := list "digital signature" "server auth" "client auth" }}
{{- $caller := list "digital signature" "client auth" }}
{{- $specs := dict "server" (dict "dnsNames" $hosts "ipAddresses" $addresses "usages" $both) }}
{{- $_ := set $specs "peer" (dict "dnsNames" (list $pods) "usages" $both) }}
{{- $_ := set $specs "root" (dict "commonName" "root" "usages" $caller) }}
{{- range include "etcd.clients" . | fromJson | keys }}
{{- $_ := set $specs (printf "client-%s" .) (dict "commonName" . "usages" $caller) }}
{{- end }}
{{- range $suffix, $spec := $specs }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "etcd.metadata" (list $ (printf "-%s" $suffix)) | nindent 2 }}
spec:
  secretName: {{ include "etcd.name" $ }}-{{ $suffix }}
  issuerRef: {{ toJson $.Values.tls.issuerRef }}
  duration: {{ $.Values.tls.lifetime }}
  privateKey: {algorithm: ECDSA, encoding: PKCS8}
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
