{{- if .Values.recover }}
{{- $name := include "etcd.name" . }}
{{- $peers := include "etcd.peersDomain" (list . .Release.Namespace) }}
{{- if not (regexMatch (printf "^%s-[0-9]$" $name) .Values.recover) }}
{{- fail (printf "recover must name a pod, such as %s-2" $name) }}
{{- end -}}
# It waits until the member that has the volume has stopped. It runs once, so that a failure shows in its status and its log stays.
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A job cannot be changed, so each pod's has a name of its own. */}}
  {{- include "etcd.metadata" (list . (printf "%s-recover" (trimPrefix $name .Values.recover))) | nindent 2 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      # Without "app", the Services do not take it for a member.
      labels: {{ omit (include "etcd.labels" (list . .Values.podLabels) | fromYaml) "app" | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      restartPolicy: Never
      # The bucket or the key may be granted to this account.
      serviceAccountName: {{ include "etcd.serviceAccount" . | toYaml }}
      automountServiceAccountToken: false
      {{- include "etcd.pod" . | nindent 6 }}
      {{- include "etcd.nodeAffinity" . | nindent 6 }}
      containers:
        - name: recover
          {{- include "etcd.container" . | nindent 10 }}
          command: [/usr/local/bin/etcdutl, recover, --yes, --wait]
          # The data of a member that was scaled away does not say who it is.
          args:
            - --data-dir=/var/lib/etcd/data
            - --name={{ .Values.recover }}
            - --initial-advertise-peer-urls=https://{{ .Values.recover }}.{{ $peers }}:2380
            {{- $shared := pick .Values.flags "archive-url" "encryption-key" "wal-dir" }}
            {{- range $flag, $value := merge $shared (dict "archive-url" .Values.archive.url) }}
            {{- if $value }}
            - {{ include "etcd.flag" (list $flag $value) }}
            {{- end }}
            {{- end }}
            {{- range .Values.recoverFlags }}
            - {{ quote . }}
            {{- end }}
          {{- with .Values.archive.secret }}
          envFrom: [{secretRef: {name: {{ quote . }}}}]
          {{- end }}
          env:
            - {name: STATEFULSET_RECORD, value: "{{ .Release.Namespace }}/{{ $name }}-cluster"}
            {{- include "etcd.dataEnv" . | nindent 12 }}
          volumeMounts:
            {{- include "etcd.dataMounts" . | nindent 12 }}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ .Values.recover }}}}
        {{- include "etcd.dataVolumes" . | nindent 8 }}
{{- end }}
