# Values of flags with which a release cannot work. The chart rejects them under `flags`, and under `extraEnv` where they count.
# A value that is merely unwise does not belong here, because releases that have it must still upgrade.
# "flags" and "allowed" are regular expressions for whole names and values. "mode" limits a row to one tls.mode.
- flags: client-cert-auth
  allowed: &isOn (?i)true|t|1
  because: authentication would be off, and the clients' Secrets empty. For a client with every right, set clients.NAME.roles={root}
- flags: (peer-)?(cert|key|trusted-ca)-file
  allowed: .+
  because: mutual TLS needs that file. For certificates of your own, set tls.mode
- flags: ca-dir|managed-dir
  mode: managed
  allowed: /var/lib/etcd/.+
  because: the members keep their CAs in the volume. For certificates of your own, set tls.mode
- flags: config-file
  because: the server would ignore all of the chart's flags. Put the file's settings under flags
- flags: statefulset
  allowed: *isOn
  because: the pods could not join and leave by themselves
- flags: (experimental-)?max-learners
  allowed: '[1-9][0-9]*'
  because: pods join as learners
- flags: force-new-cluster
  allowed: (?i)false|f|0
  because: each pod would become a cluster of its own. After a lost quorum, set recover
- flags: listen-client-urls
  allowed: (.+,)?https://[^,]+:2379(,.+)?
  because: clients are known by their certificates, at port 2379. For a password, set clients.NAME.passwordSecret or plainHttp
- flags: statefulset-password-urls
  because: the Services would lack those ports. Set clients.NAME.passwordSecret or plainHttp
- flags: listen-peer-urls
  allowed: (.+,)?https://[^,]+:2380(,.+)?
  because: the pods dial each other at port 2380, with TLS
- flags: listen-metrics-urls
  allowed: (.+,)?http://(0\.0\.0\.0|\[::\]|\[?\$\(\w+\)\]?):2381(,.+)?
  because: the probes need http://0.0.0.0:2381. To limit who connects, set networkPolicy.metricsFrom
