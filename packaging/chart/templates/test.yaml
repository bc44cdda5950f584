{{- $name := include "etcd.name" . -}}
# Writes a key through the Service, as a client does.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  namespace: {{ quote .Release.Namespace }}
  labels: {app: {{ $name }}-test}
  annotations: {helm.sh/hook: test, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "etcd.pod" . | nindent 2 }}
  containers:
    - name: put
      {{- include "etcd.container" . | nindent 6 }}
      command: [/usr/local/bin/etcdctl]
      args:
        - --endpoints=https://{{ include "etcd.service" . }}:2379
        - --cacert=/tls/ca.crt
        - --cert=/tls/tls.crt
        - --key=/tls/tls.key
        - put
        - /helm-test/revision
        - {{ quote .Release.Revision }}
      volumeMounts: [{name: tls, mountPath: /tls, readOnly: true}]
  volumes:
    - name: tls
      secret:
        secretName: {{ $name }}-client-helm-test
        defaultMode: 288
        # With these, the pod waits until the Secret is filled.
        items: [{key: ca.crt, path: ca.crt}, {key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
