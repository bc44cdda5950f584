# Where there is no bucket for an archive: a snapshot of the release etcd every six hours. It needs clients.backup.roles={root}.
# Those older than two weeks are deleted, but only after a new one has succeeded.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: etcd-backup, namespace: etcd}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: etcd-backup, namespace: etcd}
spec:
  schedule: "17 */6 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
          initContainers:
            - name: save
              image: localhost/etcd:VERSION
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              # The pod's name has the time of the run in it.
              env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
              command: [/usr/local/bin/etcdctl]
              args:
                - --endpoints=https://etcd.etcd.svc:2379
                - --cacert=/tls/ca.crt
                - --cert=/tls/tls.crt
                - --key=/tls/tls.key
                - snapshot
                - save
                - /backup/$(POD).db
              volumeMounts: [{name: backup, mountPath: /backup}, {name: tls, mountPath: /tls, readOnly: true}]
          containers:
            - name: delete-old
              image: busybox:stable
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              command: [find, /backup, -name, "*.db", -mtime, "+14", -delete]
              volumeMounts: [{name: backup, mountPath: /backup}]
          volumes:
            - {name: backup, persistentVolumeClaim: {claimName: etcd-backup}}
            - {name: tls, secret: {secretName: etcd-client-backup, defaultMode: 0440}}
