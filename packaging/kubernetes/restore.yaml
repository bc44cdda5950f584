# Restores the members of cluster.yaml from the archive, while the StatefulSet is scaled to 0. docs/kubernetes.md has the steps.
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: Pod
    metadata: {name: restore-etcd-0, namespace: etcd, labels: {app: etcd-restore, member: etcd-0}}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: &user {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers: &containers
        - name: restore
          image: localhost/etcd:VERSION
          envFrom: [{secretRef: {name: etcd-archive}}]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: "metadata.labels['member']"}}}]
          command: [/usr/local/bin/etcdutl]
          args:
            - restore
            - $(ETCD_ARCHIVE_URL)
            # For another moment than the newest, add --rev=N or --at=2026-12-26T14:05:00Z. "10m ago" would differ between the pods.
            - --name=$(POD)
            - --data-dir=/var/lib/etcd/data
            - --initial-cluster=etcd-0=https://etcd-0.etcd-peers.etcd.svc:2380,etcd-1=https://etcd-1.etcd-peers.etcd.svc:2380,etcd-2=https://etcd-2.etcd-peers.etcd.svc:2380
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data-etcd-0}}]
  - apiVersion: v1
    kind: Pod
    metadata: {name: restore-etcd-1, namespace: etcd, labels: {app: etcd-restore, member: etcd-1}}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: *user
      containers: *containers
      volumes: [{name: data, persistentVolumeClaim: {claimName: data-etcd-1}}]
  - apiVersion: v1
    kind: Pod
    metadata: {name: restore-etcd-2, namespace: etcd, labels: {app: etcd-restore, member: etcd-2}}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: *user
      containers: *containers
      volumes: [{name: data, persistentVolumeClaim: {claimName: data-etcd-2}}]
