# Prometheus alert rules. Add this file to rule_files in prometheus.yml.
# A replica's lag is reported by both the leader and the replica. Either report triggers an alert.
groups:
  - name: quorate
    rules:
      - alert: QuorateReplicaLagging
        expr: max by (cluster, peer) (quorate_replication_lag_seconds) > 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind"
          description: "Run quorate replication replicas to see the lag and the estimated time to catch up."
      - alert: QuorateReplicaFarBehind
        expr: max by (cluster, peer) (quorate_replication_lag_seconds) > 10
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind"
          description: "Clients do not read from a replica whose lag exceeds replication.max_lag."
      - alert: QuorateReplicaDisconnected
        expr: min by (cluster, peer) (quorate_replication_connected) == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} is disconnected"
          description: "The replica and the leader have had no contact for replication.replica_timeout."
      - alert: QuorateMirrorStale
        # The staleness is measured from the leader, and is +Inf until a leader has confirmed the data.
        expr: max by (cluster, node) (quorate_mirror_staleness_seconds) > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.node }} is stale"
          description: "Run quorate mirror list to see the reason and the lag at each hop."
      - alert: QuorateMirrorResyncing
        # A file-based replica has no staleness metric, and replaces its data at every reload.
        expr: max by (cluster, node) (increase(quorate_mirror_full_syncs_total[1h]) and quorate_mirror_staleness_seconds) > 3
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.node }} keeps needing a full sync"
          description: "The mirror's log gives the reason for each full sync."
      - alert: QuorateDataDivergent
        expr: max by (cluster, node) (quorate_data_divergent) > 0
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.node }} differs from that of other nodes"
          description: "Run quorate status to see when it diverged and how to repair it. See docs/guides/consistency-checks.md."
      - alert: QuorateUnreplicatedWrites
        # -1 means that the duration is unknown, for example after the leader has restarted.
        expr: max by (cluster) (quorate_unreplicated_seconds) > 10 or max by (cluster) (quorate_unreplicated_seconds == -1)
        labels: {severity: warning}
        annotations:
          summary: "Acknowledged writes are stored on only one disk"
          description: "Bring a replica back online. Run quorate replication replicas to see their states."
      - alert: QuorateNotWritable
        expr: max by (cluster) (quorate_writable) == 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} is not accepting writes"
          description: "Run quorate status to see the reason."
      - alert: QuorateBackupOverdue
        # Only nodes with backup.repository report these metrics. The age is +Inf until a backup is known.
        expr: min by (cluster) (quorate_backup_age_seconds) > 1.5 * max by (cluster) (quorate_backup_interval_seconds)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no recent backup"
          description: "quorate status shows the latest backup and any errors."
      - alert: QuorateBackupFailing
        # A node retries a failed backup at least once an hour.
        expr: sum by (cluster, node) (increase(quorate_backup_failures_total[2h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A scheduled backup failed on {{ $labels.node }}"
          description: "See quorate status or the node's log for the error."
      - alert: QuorateRecoveryPointStale
        # Only nodes with backup.archive report these metrics. The age is +Inf until a recovery point is known.
        expr: min by (cluster) (quorate_archive_recovery_point_age_seconds) > 60 + 2 * max by (cluster) (quorate_archive_interval_seconds)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Recent writes of {{ $labels.cluster }} cannot be restored from the archive"
          description: "quorate status shows the recovery point and why it is not advancing."
      - alert: QuorateArchiveGap
        # The second term catches a gap that a node found before its first scrape.
        expr: |
          sum by (cluster) (increase(quorate_archive_gaps_total[2h])) > 0
          or sum by (cluster) (quorate_archive_gaps_total unless quorate_archive_gaps_total offset 2h) > 0
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.cluster }} has a gap"
          description: "quorate backup list shows which times can be restored."
      - alert: QuorateCertificateExpiring
        # Fires during the last 30 days, or during the last third of a shorter lifetime.
        expr: quorate_tls_certificate_expiry_timestamp_seconds - time() < clamp_max(quorate_tls_certificate_lifetime_seconds / 3, 30 * 86400)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.purpose }} certificate of {{ $labels.node }} expires soon"
          description: "Replace the certificate. The node reloads it without a restart."
      - alert: QuorateCertificateExpiryImminent
        # Fires during the last 7 days, or during the last tenth of a shorter lifetime.
        expr: quorate_tls_certificate_expiry_timestamp_seconds - time() < clamp_max(quorate_tls_certificate_lifetime_seconds / 10, 7 * 86400)
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.purpose }} certificate of {{ $labels.node }} is about to expire or has expired"
          description: "Replace the certificate now. Clients and other nodes reject an expired certificate."
      - alert: QuorateTlsReloadFailing
        # A reload fails briefly while only one file of a pair has been replaced.
        expr: max by (cluster, node) (quorate_tls_reload_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has rejected its TLS files"
          description: "Run quorate status to see the reason. Do not restart the node until the files are fixed."
