# For the move from Bitnami's chart to ours: saves a snapshot in a volume of its own (docs/deploy/bitnami.md#move-to-our-chart).
# Put in the name of their Service, which their Secret has too, and of our etcd image. The volume must have room for the database.
# Without authentication, remove "env". If their clients use TLS, mount those files, and add ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: etcd-move}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: etcd-move}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: save
          image: IMAGE
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command: [/usr/local/bin/etcdctl, "--endpoints=SOURCE:2379", snapshot, save, /move/snapshot.db]
          env:
            - {name: ETCDCTL_USER, value: root}
            - {name: ETCDCTL_PASSWORD, valueFrom: {secretKeyRef: {name: SOURCE, key: etcd-root-password}}}
          volumeMounts: [{name: move, mountPath: /move}]
      volumes: [{name: move, persistentVolumeClaim: {claimName: etcd-move}}]
