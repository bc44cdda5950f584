{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "etcd.metadata" (list . "" (pick .Values.monitoring "labels")) | nindent 2 }}
spec:
  selector:
    matchLabels: {app: {{ include "etcd.name" . }}}
  # Only the headless service has this port, and it also lists members that are not ready.
  endpoints:
    - port: metrics
      {{- if not (contains "etcd" (include "etcd.name" .)) }}
      # The alerts find the members by "etcd" in the name of their job.
      relabelings: [{action: replace, targetLabel: job, replacement: {{ include "etcd.name" . }}-etcd}]
      {{- end }}
{{- end }}
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "etcd.metadata" (list . "" (pick .Values.monitoring "labels")) | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
