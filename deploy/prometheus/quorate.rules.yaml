# Alerts for Prometheus: name this file in rule_files of prometheus.yml.
# The leader tells the lag of each replica, and each replica its own: one of them is enough.
groups:
  - name: quorate
    rules:
      - alert: QuorateReplicaLagging
        expr: max by (cluster, peer) (quorate_replication_lag_seconds) > 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind"
          description: "quorate replication replicas says how much it lacks and when it will have caught up."
      - alert: QuorateReplicaFarBehind
        expr: max by (cluster, peer) (quorate_replication_lag_seconds) > 10
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind"
          description: "Beyond replication.max_lag clients read elsewhere."
      - alert: QuorateReplicaDisconnected
        expr: min by (cluster, peer) (quorate_replication_connected) == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} is disconnected"
          description: "It and the leader have not heard of each other for replication.replica_timeout."
      - alert: QuorateDataDiffers
        expr: max by (cluster, node) (quorate_data_differs) > 0
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.node }} differs from that of others"
          description: "quorate status says since when and what to do: docs/equal-copies.md."
      - alert: QuorateWritesAtRisk
        # -1 = for longer than the leader knows, as after its restart.
        expr: max by (cluster) (quorate_at_risk_seconds) > 10 or max by (cluster) (quorate_at_risk_seconds == -1)
        labels: {severity: warning}
        annotations:
          summary: "Acknowledged writes are on one disk only"
          description: "Bring a replica back: quorate replication replicas."
      - alert: QuorateNotWritable
        expr: max by (cluster) (quorate_writable) == 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} takes no writes"
          description: "quorate status says why."
      - alert: QuorateBackupOverdue
        # Only nodes with backup.to report these metrics. The age is +Inf until a backup is known.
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
