# Values with which our chart starts from the snapshot of bitnami-snapshot.yaml. Only one node can mount its volume, hence one replica.
replicas: 1
restore: {from: /move/snapshot.db}
extraVolumes: [{name: move, persistentVolumeClaim: {claimName: etcd-move}}]
extraVolumeMounts: [{name: move, mountPath: /move, readOnly: true}]
