# Alerts for etcd clusters: add this file to rule_files in prometheus.yml. Members are all targets of one job whose name contains "etcd".
# docs/operate/troubleshooting.md says what to do about each. `promtool test rules alerts.test.yml` tests them.
groups:
  - name: etcd
    rules:
      - alert: EtcdMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} does not respond'

      - alert: EtcdNoQuorum
        expr: sum by (job) (up{job=~".*etcd.*"}) < floor(count by (job) (up{job=~".*etcd.*"}) / 2) + 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'cluster {{ $labels.job }} has lost its majority and rejects writes: {{ $value }} members are left'

      - alert: EtcdNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'etcd member {{ $labels.instance }} has no leader'

      - alert: EtcdManyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} saw {{ $value | printf "%.0f" }} leaders in 15 minutes: the disk or the network is slow'

      - alert: EtcdPeerUnreachable
        expr: sum by (job, instance, To) (rate(etcd_network_peer_sent_failures_total[2m])) > 0.01
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} cannot reach member {{ $labels.To }}'

      - alert: EtcdProposalsFail
        expr: rate(etcd_server_proposals_failed_total[15m]) > 0.01
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} loses {{ $value | printf "%.2f" }} writes a second'

      - alert: EtcdSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'a sync of the log takes {{ $value | printf "%.2f" }} s on {{ $labels.instance }}; above 1 s the cluster loses its leader'

      # The quota is for the space in use; members of etcd in Go, which do not have the metric of the last line, count the whole file.
      - alert: EtcdDatabaseNearQuota
        expr: >-
          etcd_mvcc_db_total_size_in_use_in_bytes / etcd_server_quota_backend_bytes > 0.8
          or (etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8) unless on(instance, job) etcd_disk_backend_near_quota
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'the database of {{ $labels.instance }} fills {{ $value | humanizePercentage }} of its quota; at 100 % etcd rejects writes'

      - alert: EtcdQuotaWillBeReached
        expr: predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[4h], 4 * 3600) > etcd_server_quota_backend_bytes and etcd_mvcc_db_total_size_in_use_in_bytes / etcd_server_quota_backend_bytes > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'the database of {{ $labels.instance }} will reach its quota within four hours'

      - alert: EtcdDatabaseFragmented
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / etcd_mvcc_db_total_size_in_bytes < 0.5 and etcd_mvcc_db_total_size_in_bytes > 100 * 1024 * 1024
        for: 1h
        labels: {severity: info}
        annotations:
          summary: 'more than half of the database of {{ $labels.instance }} is free space, which "etcdctl defrag" gives back'

      - alert: EtcdAlarm
        expr: etcd_debugging_server_alarms > 0
        labels: {severity: critical}
        annotations:
          summary: 'the cluster of {{ $labels.instance }} has the alarm {{ $labels.alarm_type }} and rejects writes'

      - alert: EtcdFewFileDescriptors
        expr: process_open_fds{job=~".*etcd.*"} / process_max_fds > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} has few file descriptors left: each client connection needs one'

      # Go's etcd has none of the metrics of the next three alerts.
      - alert: EtcdMemoryNearLimit
        expr: etcd_server_memory_bytes{use="state"} / etcd_server_memory_limit_bytes{use="state"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'keys, leases and users take {{ $value | humanizePercentage }} of their memory on {{ $labels.instance }}; at 100 % it rejects writes'

      # The holder is a user, or the prefix of a quota. Only a scrape as root or as a monitor has its name.
      - alert: EtcdShareNearlyUsed
        expr: >-
          etcd_server_share_ratio >= 0.8
          or (etcd_server_share_fullest_ratio >= 0.8 unless on (job, instance, resource) etcd_server_share_ratio)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.holder "a client" }} holds {{ $value | humanizePercentage }} of its limit ({{ $labels.resource }}) on {{ $labels.instance }}; run etcdctl doctor'

      - alert: EtcdMemoryRejections
        expr: increase(etcd_server_memory_rejections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} rejects requests or disconnects clients: its memory for "{{ $labels.use }}" is full'

      # Certificates, CAs, Vault's token and more. What renews itself in time has no series.
      - alert: EtcdExpiresSoon
        expr: (etcd_expiry_timestamp_seconds - time()) / 86400 < 21
        labels: {severity: warning}
        annotations:
          summary: 'the {{ $labels.what }} of etcd member {{ $labels.instance }} expires in {{ $value | printf "%.1f" }} days; run `etcdctl doctor`'

      - alert: EtcdCertificateRenewalFailing
        expr: etcd_pki_renewal_failing > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'etcd member {{ $labels.instance }} cannot renew its certificates; its log has the cause and the fix'

      - alert: EtcdClientCertificateOverdue
        expr: etcd_pki_overdue_clients > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'a client of etcd member {{ $labels.instance }} has not renewed its certificate; `etcdctl doctor` names it'

      - alert: EtcdDatabaseDamaged
        expr: etcd_disk_database_damaged > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'the database of etcd member {{ $labels.instance }} is damaged and is not being repaired; its log has the cause and the fix'

      - alert: EtcdDatabaseRepaired
        expr: etcd_disk_recent_repairs > 0
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} has repaired its database; check its disk and memory'

      # Only members with --encryption-key have these metrics. A member whose key's source fails would not start again.
      - alert: EtcdEncryptionFailing
        expr: etcd_encryption_failing > 0 or min_over_time((etcd_encryption_plain_files + etcd_encryption_old_key_files)[1h:1m]) > 0 and etcd_encryption_failing offset 1h
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'encryption fails or is stuck on etcd member {{ $labels.instance }}; `etcdctl encryption status` has the cause and the fix'

      # Only members with --archive-url have these metrics.
      - alert: EtcdArchiveFailing
        expr: etcd_archive_failing_jobs > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'the archive fails on etcd member {{ $labels.instance }}; `etcdctl archive status` has the cause and the fix'

      # Nothing is lost while one member keeps up. The first base of a large database takes minutes.
      - alert: EtcdArchiveLags
        expr: min by (job) (etcd_archive_lag_seconds) >= 60
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'the writes of the last {{ $value | humanizeDuration }} to {{ $labels.job }} cannot be restored from its archive'

      # At once: every write to the wrong cluster has to be merged by hand.
      - alert: EtcdArchiveForked
        expr: max by (job) (etcd_health_check{check="archive-fork"}) == 3
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} and another cluster both run from one archive; `etcdctl archive status` has the fix'

      - alert: EtcdFenced
        expr: max by (job) (etcd_health_check{check="archive-fence"}) == 3
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} takes no writes, because a restored cluster has replaced it; `etcdctl doctor` has the fix'

      - alert: EtcdArchiveGap
        expr: max by (job) (etcd_archive_gaps - etcd_archive_gaps offset 1h and etcd_archive_newest_recoverable_timestamp_seconds offset 1h > 0) > 0
        labels: {severity: warning}
        annotations:
          summary: 'the archive of {{ $labels.job }} has a new gap, whose moments cannot be restored'

      - alert: EtcdArchiveProofFailed
        expr: max by (job) (etcd_archive_last_proof_failed) > 0
        labels: {severity: critical}
        annotations:
          summary: 'a trial restore from the archive of {{ $labels.job }} did not give the data of the cluster'

      - alert: EtcdArchiveProofOverdue
        expr: min by (job) (etcd_archive_proof_overdue) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'no trial restore from the archive of {{ $labels.job }} has passed for more than two intervals'

      # Only members with --audit-log-path have these metrics. What a crash lost is there from the first scrape, so it is no increase.
      - alert: EtcdAuditLogIncomplete
        expr: >-
          etcd_audit_failing > 0
          or increase(etcd_audit_lost_lines_total[15m]) > 0
          or (etcd_audit_lost_lines_total > 0 unless etcd_audit_lost_lines_total offset 15m > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'etcd member {{ $labels.instance }} cannot write its audit log, or has lost lines'

      # Clients do not notice one slow member, but the cluster then has no spare.
      - alert: EtcdSlowMember
        expr: etcd_health_problem_delay_seconds
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} {{ $labels.summary }}: a delay of {{ $value | humanizeDuration }}'

      # Whatever a member's own checks find, except what the rules above cover for Go's members too.
      - alert: EtcdUnhealthy
        expr: etcd_health_problem_info{level="error", check!~"quorum|alarms|disk|memory"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'etcd member {{ $labels.instance }} {{ $labels.summary }}'

      - alert: EtcdAtRisk
        expr: >-
          etcd_health_problem_info{level!="error", check!~"quorum|alarms|disk|memory|shares", summary!~"has an? .* that expire. on [0-9-]+"}
          unless on (job, instance, summary) etcd_health_problem_delay_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'etcd member {{ $labels.instance }} {{ $labels.summary }}'

      # Needs node_exporter on the members' machines.
      - alert: EtcdDiskFull
        expr: node_filesystem_avail_bytes{mountpoint=~"/|/var.*|.*etcd.*"} / node_filesystem_size_bytes < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.mountpoint }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} left'

      # Needs kube-state-metrics, and the CronJob of packaging/kubernetes.
      - alert: EtcdBackupMissing
        expr: time() - kube_cronjob_status_last_successful_time{cronjob=~"etcd-backup.*"} > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: 'the last backup of etcd is {{ $value | humanizeDuration }} old'
