# Flags that the chart depends on. It rejects them under `flags`, and as ETCD_ variables under `extraEnv`.
# "flags" and "allowed" are regular expressions for whole names and values. "mode" limits a row to one tls.mode.
- flags: client-cert-auth
  allowed: &isOn (?i)true|t|1
  because: authentication would be off, and the clients' Secrets empty. For a client with every right, set clients.NAME.roles={root}
- flags: peer-client-cert-auth
  allowed: *isOn
  because: only members may use the peer port. For certificates of your own, set tls.mode
- flags: (peer-)?(cert|key|trusted-ca|ca)-file|peer-client-(cert|key)-file
  mode: managed
  because: the members make their own certificates. For others, set tls.mode
- flags: (peer-)?(cert|key|trusted-ca)-file
  allowed: .+
  because: mutual TLS needs that file
- flags: ca-dir|managed-dir
  because: tls.mode says where the certificates come from. Set that
- flags: peer-cert-allowed-hostname
  allowed: .+
  because: clients of the same CA could use the peer port
- flags: peer-cert-allowed-(cn|hostname)|client-cert-allowed-hostname
  mode: managed
  because: the members would reject certificates that they have issued. To limit who connects, set clients or networkPolicy.clientsFrom
- flags: other-names
  because: the certificates would lose the names of the Service. Set tls.otherNames
- flags: enable-v2
  allowed: &isOff (?i)false|f|0
  because: every client could read and write the v2 keys. Without the flag, they are open to clients.NAME.roles={root}
- flags: config-file
  because: the server would ignore all of the chart's flags. Put the file's settings under flags
- flags: statefulset|auto-promote-learners|strict-reconfig-check
  allowed: *isOn
  because: the pods could not join and leave safely by themselves
- flags: name|initial-cluster|initial-advertise-peer-urls|discovery(-srv|-endpoints|-token)?|proxy
  because: the pods find each other by their names in the StatefulSet. For their number, set replicas
- flags: (experimental-)?max-learners
  allowed: '[1-9][0-9]*'
  because: pods join as learners
- flags: force-new-cluster
  allowed: *isOff
  because: each pod would become a cluster of its own. After a lost quorum, set recover
- flags: data-dir
  allowed: /var/lib/etcd/data/?
  because: the pods would start without their data. For another volume, set storage.className
- flags: wal-dir
  because: the pods would start without their log, and restore and recover would not find it. For a faster disk, set storage.className
- flags: listen-client-urls
  allowed: (https://[^,]+,)*https://(0\.0\.0\.0|\[::\]):2379(,https://[^,]+)*
  because: clients are known by their certificates, at port 2379. To get one, set clients.NAME.prefixes
- flags: listen-client-http-urls|advertise-client-urls
  allowed: https://[^,]+(,https://[^,]+)*
  because: clients are known by their certificates, so they need https
- flags: listen-peer-urls
  allowed: https://(0\.0\.0\.0|\[::\]):2380
  because: the pods dial each other at port 2380, with TLS
- flags: listen-metrics-urls
  allowed: (.+,)?http://(0\.0\.0\.0|\[::\]):2381(,.+)?
  because: the probes need http://0.0.0.0:2381. To limit who connects, set networkPolicy.metricsFrom
