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
