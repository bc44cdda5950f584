# docs/deploy/kubernetes.md and docs/deploy/kubernetes-clients.md explain these.

# An odd number. 0 stops the cluster and keeps its members.
replicas: 3

# Objects are named RELEASE-etcd. These replace "etcd", or the whole name. Never change them later: the volumes go with the name.
nameOverride: ""
fullnameOverride: ""

image:
  # Replaces the registry in the repository. global.imageRegistry does so only if the repository has none, or localhost.
  registry: ""
  repository: localhost/etcd
  # By default the chart's own version.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  # imagePullSecrets and global.imagePullSecrets are added to these.
  pullSecrets: []

# By name. Each gets a user, and the Secret RELEASE-client-NAME with tls.crt, tls.key and ca.crt:
#   shop: {prefixes: [/shop/]}
#   report: {prefixes: [/shop/], readOnly: true}
#   cache: {prefixes: [/cache/], quota: 100MB, quotaKeys: 50000}
#   admin: {roles: [root]}
#   oncall: {roles: ["etcd:monitor"]}
#   drill: {prefixes: [/shop/], namespace: shop, secretName: etcd-drill}
#   gateway: {prefixes: [/apisix], namespace: apisix, passwordSecret: etcd-login, passwordKey: password}
clients: {}

# Lets clients with a password connect without TLS, at the Service RELEASE-http. Passwords and data then cross the network unencrypted.
plainHttp: false

# The Service for clients. It also takes nodePort, clusterIP, externalTrafficPolicy and loadBalancer{Class,IP,SourceRanges}.
service:
  # By default ClusterIP.
  type: ""
  port: 2379
  labels: {}
  annotations: {}
  # These two apply to all Services of the chart.
  ipFamilyPolicy: ""
  ipFamilies: []

serviceAccount:
  # false uses an existing account. The chart lets it read the cluster's CAs, so no other pod should have it.
  create: true
  # By default the name of the StatefulSet.
  name: ""
  # serviceAccountAnnotations are added to these.
  annotations: {}

tls:
  # managed: the members have their own CAs. certManager: tls.issuerRef signs. secrets: you create the Secrets.
  mode: managed
  issuerRef: {}
  # With managed and certManager.
  lifetime: 2160h
  # Further host names and addresses at which clients reach the cluster.
  otherNames: []

archive:
  # s3://bucket/prefix, azblob://container/prefix or gs://bucket/prefix switches the continuous backup on.
  url: ""
  # A Secret with the store's variables, such as AWS_*, unless the service account gives access.
  secret: ""

encryption:
  # A Secret whose key "key" has 64 hexadecimal digits switches encryption at rest on. Keep a copy outside Kubernetes.
  secret: ""
  # true stores the private keys on the volumes encrypted under that key. Only false stores sealed keys in plain text again.
  sealKeys: null

audit:
  # Writes the audit log to the pod's standard output.
  enabled: false

restore:
  # An archive's URL, or a snapshot file in one of extraVolumes. It is used only if no pod has data.
  from: ""
  # A time in RFC 3339. By default the newest moment.
  at: ""
  # A revision in place of that time, and the timeline if several have that moment. 0 for none.
  rev: 0
  timeline: 0
  # If that moment is not in the newest timeline of archive.url: the number of the newest one, whose writes are then discarded.
  discard: 0
  # true makes a copy, which does not fence the cluster of the backup. It needs an archive.url of its own, or none.
  copy: false

# After most volumes are lost: the pod whose volume becomes a new cluster, such as etcd-2. All pods are stopped while it is set.
recover: ""
# Flags that its `etcdutl recover` asks for, such as --ignore-archive. Delete the job before you change them.
recoverFlags: []

# Makes pods on copied or moved volumes, as in a copied namespace, a cluster of their own. It changes nothing in the original.
separateCopy: false

storage:
  # The write-ahead log alone takes about 450Mi. For a later change, see "Enlarge the volumes".
  size: 10Gi
  # By default the cluster's. "" or "-" means none.
  className: null

# A member plans its memory from the limit (docs/deploy/sizing.md).
resources:
  requests: {cpu: 100m, memory: 512Mi}
  limits: {memory: 512Mi}

# How long a pod goes on serving after it is deleted. Clients move away meanwhile, and a member that is scaled away is removed.
drainSeconds: 10

spread:
  # false only prefers it, so that a cluster with fewer nodes than replicas works.
  requireSeparateNodes: false

networkPolicy:
  enabled: true
  # Entries of a NetworkPolicy's "from". Empty admits everybody to that port.
  clientsFrom: []
  metricsFrom: []

# These need the Prometheus operator.
monitoring:
  serviceMonitor: false
  rules: false
  labels: {}

# Further flags of the server (docs/reference/flags.md), by name and with their values as text. null removes one.
# The chart rejects values with which its TLS, authentication, ports, volumes or membership cannot work.
flags:
  auto-compaction-retention: 1h

clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}
serviceAccountAnnotations: {}
podAnnotations: {}
podLabels: {}
# "" removes a field.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  # Otherwise each start of a pod would open the keys in its volume to the group.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# Overrides single fields of a context that has no privileges and a read-only root.
containerSecurityContext: {}
# Its podAntiAffinity replaces the chart's preference for separate nodes.
affinity: {}
# These replace the chart's preference for separate zones.
topologySpreadConstraints: []
priorityClassName: ""
nodeSelector: {}
tolerations: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
