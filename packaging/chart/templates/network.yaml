{{- $name := include "etcd.name" . -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "etcd.metadata" (list . "") | nindent 2 }}
spec:
  selector: {app: {{ $name }}}
  ports: [{name: client, port: 2379}]
---
# Names for the members. They need each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "etcd.metadata" (list . "-peers") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports: [{name: peer, port: 2380}, {name: client, port: 2379}, {name: metrics, port: 2381}]
{{- if .Values.networkPolicy.enabled }}
{{- $members := dict "podSelector" (dict "matchLabels" (dict "app" $name)) }}
{{- $test := dict "podSelector" (dict "matchLabels" (dict "app" (printf "%s-test" $name))) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etcd.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {app: {{ $name }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2380}]
      from: [{{ toJson $members }}]
    - ports: [{port: 2379}]
      {{- with .Values.networkPolicy.clientsFrom }}
      from: {{ concat . (list $members $test) | toJson }}
      {{- end }}
    - ports: [{port: 2381}]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
