# promtool test rules quorate.rules.test.yaml
rule_files: [quorate.rules.yaml]
evaluation_interval: 5s
tests:
  - interval: 5s
    input_series:
      # Both the leader n1 and the replica n2 report n2's lag. n3 is partitioned.
      - series: 'quorate_replication_lag_seconds{cluster="c", node="n1", peer="n2"}'
        values: '0 0.9 2 12 0'
      - series: 'quorate_replication_lag_seconds{cluster="c", node="n2", peer="n2"}'
        values: '0 0.9 2 12 0'
      - series: 'quorate_replication_connected{cluster="c", node="n1", peer="n2"}'
        values: '1 1 1 1 1'
      - series: 'quorate_replication_connected{cluster="c", node="n1", peer="n3"}'
        values: '1 1 0 0 1'
      - series: 'quorate_writable{cluster="c", node="n1"}'
        values: '1 0 0 0 1'
      - series: 'quorate_writable{cluster="c", node="n2"}'
        values: '0 0 0 0 0'
    alert_rule_test:
      - eval_time: 5s
        alertname: QuorateReplicaLagging
      - eval_time: 10s
        alertname: QuorateReplicaLagging
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, peer: n2}
            exp_annotations:
              summary: n2 is 2s behind
              description: Run quorate replication replicas to see the lag and the estimated time to catch up.
      - eval_time: 10s
        alertname: QuorateReplicaFarBehind
      - eval_time: 15s
        alertname: QuorateReplicaFarBehind
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, peer: n2}
            exp_annotations:
              summary: n2 is 12s behind
              description: Clients do not read from a replica whose lag exceeds replication.max_lag.
      - eval_time: 20s
        alertname: QuorateReplicaLagging
      - eval_time: 10s
        alertname: QuorateReplicaDisconnected
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, peer: n3}
            exp_annotations:
              summary: n3 is disconnected
              description: The replica and the leader have had no contact for replication.replica_timeout.
      - eval_time: 15s
        alertname: QuorateNotWritable
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: c is not accepting writes
              description: Run quorate status to see the reason.
      - eval_time: 20s
        alertname: QuorateNotWritable
  - interval: 1m
    input_series:
      # n1 is a witness and has no backup information. A backup fails on n2 after 20 minutes.
      - series: 'quorate_backup_age_seconds{cluster="c", node="n1"}'
        values: 'Inf+0x50'
      - series: 'quorate_backup_age_seconds{cluster="c", node="n2"}'
        values: '0+60x50'
      - series: 'quorate_backup_interval_seconds{cluster="c", node="n2"}'
        values: '600+0x50'
      - series: 'quorate_backup_failures_total{cluster="c", node="n2"}'
        values: '0+0x15 1+0x35'
    alert_rule_test:
      - eval_time: 10m
        alertname: QuorateBackupOverdue
      - eval_time: 10m
        alertname: QuorateBackupFailing
      - eval_time: 20m
        alertname: QuorateBackupFailing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n2}
            exp_annotations:
              summary: A scheduled backup failed on n2
              description: See quorate status or the node's log for the error.
      - eval_time: 40m
        alertname: QuorateBackupOverdue
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: c has no recent backup
              description: quorate status shows the latest backup and any errors.
  - interval: 1m
    input_series:
      # n1 has just started and knows no recovery point. The repository fails after 10 minutes, which leads to a gap.
      - series: 'quorate_archive_recovery_point_age_seconds{cluster="c", node="n1"}'
        values: 'Inf+0x200'
      - series: 'quorate_archive_recovery_point_age_seconds{cluster="c", node="n2"}'
        values: '1+0x10 61+60x9 1+0x180'
      - series: 'quorate_archive_interval_seconds{cluster="c", node="n2"}'
        values: '1+0x200'
      - series: 'quorate_archive_gaps_total{cluster="c", node="n2"}'
        values: '0+0x20 1+0x180'
      # The only node of this cluster found a gap while it was starting.
      - series: 'quorate_archive_gaps_total{cluster="d", node="n1"}'
        values: '_x30 1+0x170'
    alert_rule_test:
      - eval_time: 10m
        alertname: QuorateRecoveryPointStale
      - eval_time: 10m
        alertname: QuorateArchiveGap
      - eval_time: 15m
        alertname: QuorateRecoveryPointStale
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: Recent writes of c cannot be restored from the archive
              description: quorate status shows the recovery point and why it is not advancing.
      - eval_time: 35m
        alertname: QuorateRecoveryPointStale
      - eval_time: 35m
        alertname: QuorateArchiveGap
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: The archive of c has a gap
              description: quorate backup list shows which times can be restored.
          - exp_labels: {severity: warning, cluster: d}
            exp_annotations:
              summary: The archive of d has a gap
              description: quorate backup list shows which times can be restored.
      - eval_time: 180m
        alertname: QuorateArchiveGap
  - interval: 1m
    input_series:
      # The certificate of n1 is valid for a year and has 20 days left. That of n2 is valid for a day and has 20 hours left.
      - series: 'quorate_tls_certificate_expiry_timestamp_seconds{cluster="c", node="n1", purpose="server"}'
        values: '1728000+0x20'
      - series: 'quorate_tls_certificate_lifetime_seconds{cluster="c", node="n1", purpose="server"}'
        values: '31536000+0x20'
      - series: 'quorate_tls_certificate_expiry_timestamp_seconds{cluster="c", node="n2", purpose="server"}'
        values: '72000+0x20'
      - series: 'quorate_tls_certificate_lifetime_seconds{cluster="c", node="n2", purpose="server"}'
        values: '86400+0x20'
      - series: 'quorate_tls_reload_failing{cluster="c", node="n1"}'
        values: '0+0x4 1+0x15'
    alert_rule_test:
      - eval_time: 10m
        alertname: QuorateCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1, purpose: server}
            exp_annotations:
              summary: The server certificate of n1 expires soon
              description: Replace the certificate. The node reloads it without a restart.
      - eval_time: 10m
        alertname: QuorateCertificateExpiryImminent
      - eval_time: 7m
        alertname: QuorateTlsReloadFailing
      - eval_time: 15m
        alertname: QuorateTlsReloadFailing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1}
            exp_annotations:
              summary: n1 has rejected its TLS files
              description: Run quorate status to see the reason. Do not restart the node until the files are fixed.
  - interval: 1m
    input_series:
      # m1 loses contact with the leader after 5 minutes. m2 needs a full sync every 5 minutes. f1 is a file-based replica.
      - series: 'quorate_mirror_staleness_seconds{cluster="c", node="m1"}'
        values: '0.1+0x4 60+60x55'
      - series: 'quorate_mirror_staleness_seconds{cluster="c", node="m2"}'
        values: '0.2+0x60'
      - series: 'quorate_mirror_full_syncs_total{cluster="c", node="m1"}'
        values: '1+0x60'
      - series: 'quorate_mirror_full_syncs_total{cluster="c", node="m2"}'
        values: '0+0.2x60'
      - series: 'quorate_mirror_full_syncs_total{cluster="c", node="f1"}'
        values: '0+1x60'
    alert_rule_test:
      - eval_time: 4m
        alertname: QuorateMirrorStale
      - eval_time: 7m
        alertname: QuorateMirrorStale
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: m1}
            exp_annotations:
              summary: Mirror m1 is stale
              description: Run quorate mirror list to see the reason and the lag at each hop.
      - eval_time: 30m
        alertname: QuorateMirrorResyncing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: m2}
            exp_annotations:
              summary: Mirror m2 keeps needing a full sync
              description: The mirror's log gives the reason for each full sync.
