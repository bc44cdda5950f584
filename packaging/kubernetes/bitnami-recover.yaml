# Under Bitnami's charts, after a lost quorum: makes a new cluster of one pod's volume (docs/kubernetes.md#most-volumes-are-lost).
# Put in the name of that pod and of your image. It fails, and is started again, until that pod has stopped.
# If the pods have an archive or an encryption key, give this job the same variables and volumes.
apiVersion: batch/v1
kind: Job
metadata: {name: etcd-recover}
spec:
  backoffLimit: 2147483647
  template:
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: recover
          image: IMAGE
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command: [/usr/local/bin/etcdutl, recover, --yes, /bitnami/etcd/data]
          env: [{name: STATEFULSET_RECORD, value: none}]
          volumeMounts: [{name: data, mountPath: /bitnami/etcd}, {name: tmp, mountPath: /tmp}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-SURVIVOR}}
        - {name: tmp, emptyDir: {}}
