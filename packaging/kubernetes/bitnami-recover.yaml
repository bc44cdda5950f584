# Under Bitnami's charts, after a lost quorum: makes a new cluster of one pod's volume (docs/deploy/bitnami.md#most-volumes-are-lost).
# Put in the name of that pod and of your image. It waits until that pod has stopped, and runs once.
# If the pods have an archive or an encryption key, give this job the same variables and volumes.
apiVersion: batch/v1
kind: Job
metadata: {name: etcd-recover}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: recover
          image: IMAGE
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command: [/usr/local/bin/etcdutl, recover, --yes, --wait, /bitnami/etcd/data]
          env: [{name: STATEFULSET_RECORD, value: none}]
          volumeMounts: [{name: data, mountPath: /bitnami/etcd}, {name: tmp, mountPath: /tmp}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-SURVIVOR}}
        - {name: tmp, emptyDir: {}}
