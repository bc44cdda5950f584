# promtool test rules alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: one of three members is down
    interval: 1m
    input_series:
      - series: 'up{job="etcd", instance="a"}'
        values: 1x10
      - series: 'up{job="etcd", instance="b"}'
        values: 1x10
      - series: 'up{job="etcd", instance="c"}'
        values: 1x4 0x5
    alert_rule_test:
      - {alertname: EtcdMemberDown, eval_time: 4m}
      - alertname: EtcdMemberDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: c}
            exp_annotations: {summary: etcd member c does not respond}
      - {alertname: EtcdNoQuorum, eval_time: 9m}

  - name: a user nears its share, and only one scrape has its name
    interval: 1m
    input_series:
      - series: 'etcd_server_share_ratio{job="etcd", instance="a", resource="database", holder="billing"}'
        values: 0.9x5
      - series: 'etcd_server_share_fullest_ratio{job="etcd", instance="a", resource="database"}'
        values: 0.9x5
      - series: 'etcd_server_share_fullest_ratio{job="etcd", instance="b", resource="database"}'
        values: 0.9x5
    alert_rule_test:
      - alertname: EtcdShareNearlyUsed
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, resource: database, holder: billing}
            exp_annotations: {summary: billing holds 90% of its limit (database) on a; run etcdctl doctor}
          - exp_labels: {severity: warning, job: etcd, instance: b, resource: database}
            exp_annotations: {summary: a client holds 90% of its limit (database) on b; run etcdctl doctor}

  - name: two of three members are down
    interval: 1m
    input_series:
      - series: 'up{job="etcd", instance="a"}'
        values: 1x10
      - series: 'up{job="etcd", instance="b"}'
        values: 0x10
      - series: 'up{job="etcd", instance="c"}'
        values: 0x10
    alert_rule_test:
      - alertname: EtcdNoQuorum
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations: {summary: 'cluster etcd has lost its majority and rejects writes: 1 members are left'}

  - name: the state grows until writes are rejected, while another use is busy but rejects nothing
    interval: 1m
    input_series:
      - series: etcd_server_memory_bytes{instance="a", use="state"}
        values: 80x9 90x9 100x4 50x15
      - series: etcd_server_memory_bytes{instance="a", use="work"}
        values: 100x40
      - series: etcd_server_memory_limit_bytes{instance="a", use="state"}
        values: 100x40
      - series: etcd_server_memory_limit_bytes{instance="a", use="work"}
        values: 100x40
      - series: etcd_server_memory_rejections_total{instance="a", use="state"}
        values: 0x19 7x20
      - series: etcd_server_memory_rejections_total{instance="a", use="work"}
        values: 3x40
    alert_rule_test:
      - {alertname: EtcdMemoryNearLimit, eval_time: 9m}
      - alertname: EtcdMemoryNearLimit
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, use: state}
            exp_annotations: {summary: 'keys, leases and users take 90% of their memory on a; at 100 % it rejects writes'}
      - {alertname: EtcdMemoryRejections, eval_time: 19m}
      - alertname: EtcdMemoryRejections
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, use: state}
            exp_annotations: {summary: 'etcd member a rejects requests or disconnects clients: its memory for "state" is full'}
      - {alertname: EtcdMemoryNearLimit, eval_time: 30m}
      - {alertname: EtcdMemoryRejections, eval_time: 30m}

  - name: quota, certificate, backup
    interval: 1m
    input_series:
      - series: etcd_mvcc_db_total_size_in_bytes{instance="a"}
        values: 90x1700
      - series: etcd_server_quota_backend_bytes{instance="a"}
        values: 100x1700
      - series: etcd_expiry_timestamp_seconds{instance="a", what="vault-token"}
        values: 864000x1700
      - series: kube_cronjob_status_last_successful_time{cronjob="etcd-backup"}
        values: 0x1700
    alert_rule_test:
      - alertname: EtcdDatabaseNearQuota
        eval_time: 24h
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: 'the database of a fills 90% of its quota; at 100 % etcd rejects writes'}
      - alertname: EtcdExpiresSoon
        eval_time: 24h
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, what: vault-token}
            exp_annotations: {summary: 'the vault-token of etcd member a expires in 9.0 days; run `etcdctl doctor`'}
      - {alertname: EtcdBackupMissing, eval_time: 25h}
      - alertname: EtcdBackupMissing
        eval_time: 27h
        exp_alerts:
          - exp_labels: {severity: warning, cronjob: etcd-backup}
            exp_annotations: {summary: the last backup of etcd is 1d 3h 0m 0s old}

  - name: the archive fails on one member, then on both, and goes on after a gap
    interval: 1m
    input_series:
      - {series: 'etcd_archive_failing_jobs{job="etcd", instance="a"}', values: 1x40 0x100}
      - {series: 'etcd_archive_failing_jobs{job="etcd", instance="b"}', values: 0 1 0x140}
      - {series: 'etcd_archive_lag_seconds{job="etcd", instance="a"}', values: 0+60x40 0x100}
      - {series: 'etcd_archive_lag_seconds{job="etcd", instance="b"}', values: 1x19 0+60x20 0x100}
      - {series: 'etcd_archive_gaps{job="etcd", instance="a"}', values: 0x70 1x70}
      - {series: 'etcd_archive_newest_recoverable_timestamp_seconds{job="etcd", instance="a"}', values: 1x140}
      # A member that starts knows no gaps until it has read the archive.
      - {series: 'etcd_archive_gaps{job="old", instance="c"}', values: 0 1x140}
      - {series: 'etcd_archive_newest_recoverable_timestamp_seconds{job="old", instance="c"}', values: 0 1x140}
    alert_rule_test:
      - alertname: EtcdArchiveFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations: {summary: 'the archive fails on etcd member a; `etcdctl archive status` has the cause and the fix'}
      - {alertname: EtcdArchiveLags, eval_time: 25m}
      - alertname: EtcdArchiveLags
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations: {summary: the writes of the last 15m 0s to etcd cannot be restored from its archive}
      - {alertname: EtcdArchiveGap, eval_time: 60m}
      - alertname: EtcdArchiveGap
        eval_time: 75m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd}
            exp_annotations: {summary: 'the archive of etcd has a new gap, whose moments cannot be restored'}
      - {alertname: EtcdArchiveGap, eval_time: 135m}

  - name: a damaged database is repaired after five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_disk_database_damaged{job="etcd", instance="a"}', values: 0x4 1x4 0x10}
      - {series: 'etcd_disk_recent_repairs{job="etcd", instance="a"}', values: 0x9 1x10}
    alert_rule_test:
      - {alertname: EtcdDatabaseDamaged, eval_time: 5m}
      - alertname: EtcdDatabaseDamaged
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations: {summary: 'the database of etcd member a is damaged and is not being repaired; its log has the cause and the fix'}
      - {alertname: EtcdDatabaseRepaired, eval_time: 7m}
      - alertname: EtcdDatabaseRepaired
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations: {summary: 'etcd member a has repaired its database; check its disk and memory'}

  - name: one member's key check fails for a while, and another's rewrite never ends
    interval: 1m
    input_series:
      - {series: 'etcd_encryption_failing{job="etcd", instance="a"}', values: 0x4 1x15 0x60}
      - {series: 'etcd_encryption_failing{job="etcd", instance="b"}', values: 0x80}
      - {series: 'etcd_encryption_plain_files{job="etcd", instance="b"}', values: 0x80}
      - {series: 'etcd_encryption_old_key_files{job="etcd", instance="b"}', values: 2x80}
    alert_rule_test:
      - {alertname: EtcdEncryptionFailing, eval_time: 8m}
      - alertname: EtcdEncryptionFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations: {summary: 'encryption fails or is stuck on etcd member a; `etcdctl encryption status` has the cause and the fix'}
      - {alertname: EtcdEncryptionFailing, eval_time: 50m}
      - alertname: EtcdEncryptionFailing
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: b}
            exp_annotations: {summary: 'encryption fails or is stuck on etcd member b; `etcdctl encryption status` has the cause and the fix'}

  - name: a fork is reported at once, and ends with a fence
    interval: 1m
    input_series:
      - {series: 'etcd_health_check{job="etcd", instance="a", check="archive-fork"}', values: 2 3 0}
      - {series: 'etcd_health_check{job="etcd", instance="a", check="archive-fence"}', values: 0 0 3}
    alert_rule_test:
      - {alertname: EtcdArchiveForked, eval_time: 0m}
      - alertname: EtcdArchiveForked
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations: {summary: 'etcd and another cluster both run from one archive; `etcdctl archive status` has the fix'}
      - {alertname: EtcdArchiveForked, eval_time: 2m}
      - {alertname: EtcdFenced, eval_time: 1m}
      - alertname: EtcdFenced
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations: {summary: 'etcd takes no writes, because a restored cluster has replaced it; `etcdctl doctor` has the fix'}

  - name: a proof fails, and none passes afterwards
    interval: 1m
    input_series:
      - {series: 'etcd_archive_last_proof_failed{job="etcd", instance="a"}', values: 0x4 1x30}
      - {series: 'etcd_archive_proof_overdue{job="etcd", instance="a"}', values: 0x9 1x25}
    alert_rule_test:
      - {alertname: EtcdArchiveProofFailed, eval_time: 4m}
      - alertname: EtcdArchiveProofFailed
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations: {summary: a trial restore from the archive of etcd did not give the data of the cluster}
      - {alertname: EtcdArchiveProofOverdue, eval_time: 15m}
      - alertname: EtcdArchiveProofOverdue
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd}
            exp_annotations: {summary: no trial restore from the archive of etcd has passed for more than two intervals}

  - interval: 1m
    input_series:
      - {series: 'etcd_audit_failing{job="etcd", instance="a"}', values: 0x5 1x5 0x60}
      - {series: 'etcd_audit_lost_lines_total{job="etcd", instance="b"}', values: 0x20 7x50}
    alert_rule_test:
      - {alertname: EtcdAuditLogIncomplete, eval_time: 4m}
      - alertname: EtcdAuditLogIncomplete
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations: {summary: 'etcd member a cannot write its audit log, or has lost lines'}
      - alertname: EtcdAuditLogIncomplete
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: b}
            exp_annotations: {summary: 'etcd member b cannot write its audit log, or has lost lines'}
      - {alertname: EtcdAuditLogIncomplete, eval_time: 60m}

  - name: short-lived certificates do not cause an alert while they are renewed
    interval: 1m
    input_series:
      - {series: 'etcd_tls_certificate_not_after_seconds{job="etcd", instance="a", subject="CN=a"}', values: 120+60x30}
      - {series: 'etcd_pki_renewal_failing{job="etcd", instance="a"}', values: 0x9 1x20}
      - {series: 'etcd_pki_overdue_clients{job="etcd", instance="a"}', values: 0x9 2x20}
    alert_rule_test:
      - {alertname: EtcdExpiresSoon, eval_time: 9m}
      - {alertname: EtcdCertificateRenewalFailing, eval_time: 14m}
      - alertname: EtcdCertificateRenewalFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a}
            exp_annotations: {summary: etcd member a cannot renew its certificates; its log has the cause and the fix}
      - alertname: EtcdClientCertificateOverdue
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a}
            exp_annotations: {summary: 'a client of etcd member a has not renewed its certificate; `etcdctl doctor` names it'}

  - name: the members' own health checks find problems
    interval: 1m
    input_series:
      - series: 'etcd_health_problem_info{job="etcd", instance="a", check="encryption-key", level="error", summary="could not start again"}'
        values: 1x20
      - series: 'etcd_health_problem_info{job="etcd", instance="b", check="encryption-key", level="unknown", summary="cannot tell"}'
        values: 1x20
      - series: 'etcd_health_problem_info{instance="b", check="expiry", level="warning", summary="has a Vault token that expires on 2030-01-01"}'
        values: 1x20
      - series: 'etcd_health_problem_info{job="etcd", instance="c", check="quorum", level="error", summary="has no leader"}'
        values: 1x20
    alert_rule_test:
      - alertname: EtcdUnhealthy
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd, instance: a, check: encryption-key, level: error, summary: could not start again}
            exp_annotations: {summary: etcd member a could not start again}
      - {alertname: EtcdAtRisk, eval_time: 6m}
      - alertname: EtcdAtRisk
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: b, check: encryption-key, level: unknown, summary: cannot tell}
            exp_annotations: {summary: etcd member b cannot tell}

  - name: a slow member raises one alert, with the figure
    interval: 1m
    input_series:
      - series: 'etcd_health_problem_info{job="etcd", instance="a", check="disk-delay", level="warning", summary="has a slow disk"}'
        values: 1x20
      - series: 'etcd_health_problem_delay_seconds{job="etcd", instance="a", summary="has a slow disk"}'
        values: 0.2x20
    alert_rule_test:
      - alertname: EtcdSlowMember
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: etcd, instance: a, summary: has a slow disk}
            exp_annotations: {summary: 'etcd member a has a slow disk: a delay of 200ms'}
      - {alertname: EtcdAtRisk, eval_time: 16m}
