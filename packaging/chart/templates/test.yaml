{{- $name := include "etcd.name" . -}}
# Writes a key through the Service, as a client does.
apiVersion: v1
kind: Pod
metadata:
  {{- /* The pod stays after the test, because `helm test --logs` reads it then. */}}
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
  {{- include "etcd.metadata" (list . "-test" (dict "labels" (dict "app" (printf "%s-test" $name)) "annotations" $hook)) | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "etcd.pod" . | nindent 2 }}
  {{- include "etcd.nodeAffinity" . | nindent 2 }}
  containers:
    - name: put
      {{- include "etcd.container" . | nindent 6 }}
      command: [/usr/local/bin/etcdctl]
      args:
        - --endpoints=https://{{ include "etcd.service" . }}:{{ include "etcd.port" . }}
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
