{{- if .Values.recover }}
{{- $name := include "etcd.name" . }}
{{- if not (regexMatch (printf "^%s-[0-9]$" $name) .Values.recover) }}
{{- fail (printf "recover must name a pod, such as %s-2" $name) }}
{{- end -}}
# It fails, and is started again, until the member that has the volume has stopped.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "etcd.metadata" (list . "-recover") | nindent 2 }}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      {{- include "etcd.pod" . | nindent 6 }}
      containers:
        - name: recover
          {{- include "etcd.container" . | nindent 10 }}
          command: [/usr/local/bin/etcdutl, recover, --yes, /var/lib/etcd/data]
          env:
            - {name: ETCD_STATEFULSET, value: "true"}
            {{- include "etcd.dataEnv" . | nindent 12 }}
          volumeMounts:
            {{- include "etcd.dataMounts" . | nindent 12 }}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ .Values.recover }}}}
        {{- include "etcd.dataVolumes" . | nindent 8 }}
{{- end }}
