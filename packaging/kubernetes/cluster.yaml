# Three members with mutual TLS in the namespace etcd. docs/kubernetes.md says how to make its secrets first.
apiVersion: v1
kind: Service
metadata: {name: etcd, namespace: etcd, labels: {app: etcd}}
spec:
  selector: {app: etcd}
  ports: [{name: client, port: 2379}]
---
# Names for the members. They need each other before they are ready.
apiVersion: v1
kind: Service
metadata: {name: etcd-peers, namespace: etcd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports: [{name: peer, port: 2380}, {name: client, port: 2379}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd, namespace: etcd}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: etcd}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd, namespace: etcd}
spec:
  serviceName: etcd-peers
  replicas: 3
  # A new cluster serves when two members are up: the first must not wait alone.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd}}
  template:
    metadata:
      labels: {app: etcd}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "2381"}
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: etcd}}}
      containers:
        - name: etcd
          image: localhost/etcd:VERSION
          # ETCD_ARCHIVE_URL, and the AWS_* variables that reach its bucket. Without this secret nothing is archived.
          envFrom: [{secretRef: {name: etcd-archive, optional: true}}]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          command: [/usr/local/bin/etcd]
          args:
            - --name=$(POD)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(POD).etcd-peers.etcd.svc:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(POD).etcd-peers.etcd.svc:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --initial-cluster=etcd-0=https://etcd-0.etcd-peers.etcd.svc:2380,etcd-1=https://etcd-1.etcd-peers.etcd.svc:2380,etcd-2=https://etcd-2.etcd-peers.etcd.svc:2380
            - --initial-cluster-state=new
            - --initial-cluster-token=etcd
            - --cert-file=/tls/server.pem
            - --key-file=/tls/server-key.pem
            - --trusted-ca-file=/tls/ca.pem
            - --client-cert-auth=true
            - --peer-cert-file=/tls/peer.pem
            - --peer-key-file=/tls/peer-key.pem
            - --peer-trusted-ca-file=/tls/peer-ca.pem
            - --peer-client-cert-auth=true
            # A pod's address changes faster than DNS. The certificate's issuer is still checked.
            - --peer-skip-client-san-verification=true
            - --auto-compaction-retention=1h
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}, {name: metrics, containerPort: 2381}]
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 5, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 15, failureThreshold: 8}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 10}
          # The member plans its memory from this limit; docs/sizing.md says how much it needs.
          resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 512Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}, {name: tls, mountPath: /tls, readOnly: true}]
      volumes: [{name: tls, secret: {secretName: etcd-tls, defaultMode: 0440}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
