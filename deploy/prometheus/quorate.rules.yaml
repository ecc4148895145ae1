# Prometheus alert rules. Add this file to rule_files in prometheus.yml.
# The rules expect the members in the job "quorate", and any mirrors in "quorate-mirrors".
# Each runbook_url is relative to the root of Quorate's sources. See docs/guides/monitoring.md#runbook-links.
groups:
  - name: quorate-availability
    rules:
      - alert: QuorateNodeDown
        expr: up{job=~"quorate|quorate-mirrors"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The node at {{ $labels.instance }} is down"
          description: "Prometheus cannot scrape it. Check its process, its network and its certificate."
          runbook_url: docs/runbooks/nodes.md#node-down
      - alert: QuorateAllNodesDown
        # The second term fires if the job has no targets, for example because it has another name.
        expr: max by (job, cluster) (up{job="quorate"}) == 0 or absent(up{job="quorate"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'All nodes of {{ or $labels.cluster "Quorate" }} are down'
          description: "Prometheus cannot scrape any member, so the other alerts cannot fire."
          runbook_url: docs/runbooks/outages.md#all-nodes-down
      - alert: QuorateNodeNotReady
        # Without a leader, no node is ready. A stale mirror has its own alert.
        expr: |
          (quorate_ready == 0 unless on (cluster, node) quorate_mirror_staleness_seconds)
          and on (cluster) quorate_raft_leader_ready == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is running but not ready"
          description: "Run quorate status to see the reason."
          runbook_url: docs/runbooks/nodes.md#node-is-not-ready
      - alert: QuorateNodeStalled
        expr: max by (cluster, node) (quorate_health_fault{kind=~"stuck|blocked|disk|append|commit|apply"}) == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is running but makes no progress"
          description: "Run quorate status to see the reason."
          runbook_url: docs/runbooks/nodes.md#node-is-not-ready
      - alert: QuorateLinkDown
        # A member that is down has its own alert.
        expr: |
          max by (cluster, node) (quorate_health_fault{kind=~"peer_link|raft_link"}) == 1
          unless on (cluster) up{job="quorate"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} cannot reach another member"
          description: "Run quorate status to see the link."
          runbook_url: docs/runbooks/nodes.md#faulty-link
      - alert: QuorateNoLeader
        # Every node reports quorate_build_info, even if it cannot open its data. Mirrors are excluded.
        expr: |
          group by (cluster) (quorate_build_info unless on (cluster, node) quorate_mirror_serving)
          unless on (cluster) quorate_raft_has_leader == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no leader"
          description: "Writes and linearizable reads fail. Run quorate status to see which nodes are missing."
          runbook_url: docs/runbooks/outages.md#no-leader
      - alert: QuorateNotWritable
        expr: max by (cluster) (quorate_writable) == 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} is not accepting writes"
          description: "Run quorate status to see the reason."
          runbook_url: docs/runbooks/outages.md#writes-are-unavailable
      - alert: QuorateNoFailureTolerance
        # A cluster with an appointed primary or fewer than three voters never tolerates a failure.
        expr: max by (cluster) (quorate_failure_tolerance) == 0 and max by (cluster) (quorate_raft_voters) >= 3
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} cannot tolerate another failure"
          description: "Bring the missing voters back, and do not stop another node."
          runbook_url: docs/runbooks/warnings.md#no-failure-tolerance
      - alert: QuorateFrequentLeaderChanges
        # A rolling restart of five nodes can cause five leader changes.
        expr: max by (cluster) (increase(quorate_raft_leader_changes_total[15m])) >= 6
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.cluster }} keeps changing"
          description: "Run quorate leader history to see the cause of each change."
          runbook_url: docs/runbooks/warnings.md#frequent-leader-changes

  - name: quorate-replication
    rules:
      - alert: QuorateReplicaLagging
        # The replica alerts use only the leader's reports, because a replica cannot tell whether
        # it is cut off or is the only node left.
        expr: max by (cluster, peer) (quorate_replication_lag_seconds and on (cluster, node) quorate_raft_leader_ready == 1) > 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind"
          description: "Run quorate replication status to see the lag and the estimated time to catch up."
          runbook_url: docs/runbooks/warnings.md#replica-is-lagging
      - alert: QuorateReplicaFarBehind
        expr: max by (cluster, peer) (quorate_replication_lag_seconds and on (cluster, node) quorate_raft_leader_ready == 1) > 10
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind"
          description: "Clients do not read from a replica whose lag exceeds replication.max_lag."
          runbook_url: docs/runbooks/warnings.md#replica-is-lagging
      - alert: QuorateReplicaDisconnected
        expr: min by (cluster, peer) (quorate_replication_connected and on (cluster, node) quorate_raft_leader_ready == 1) == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} is disconnected"
          description: "Its connection to the leader is broken, or it has not responded for replication.replica_timeout."
          runbook_url: docs/runbooks/warnings.md#replica-is-disconnected
      - alert: QuorateUnreplicatedWrites
        # -1 means that the duration is unknown, for example after the leader has restarted.
        expr: max by (cluster) (quorate_unreplicated_seconds) > 10 or max by (cluster) (quorate_unreplicated_seconds == -1)
        labels: {severity: warning}
        annotations:
          summary: "Acknowledged writes may be stored on only one data node"
          description: "Bring a replica back online. Run quorate replication status to see their states."
          runbook_url: docs/runbooks/warnings.md#writes-are-not-replicated
      - alert: QuorateDataDivergent
        expr: max by (cluster, node) (quorate_data_divergent) > 0
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.node }} differs from that of other nodes"
          description: "Run quorate status to see when it diverged and how to repair it."
          runbook_url: docs/runbooks/nodes.md#inconsistent-data
      - alert: QuorateConfigurationMismatch
        expr: max by (cluster, peer) (quorate_raft_configuration_mismatch) > 0
        labels: {severity: critical}
        annotations:
          summary: "The Raft configuration of {{ $labels.peer }} differs from the leader's"
          description: "Do not stop other nodes. Run quorate status to see how to repair it."
          runbook_url: docs/runbooks/nodes.md#raft-configuration-mismatch
      - alert: QuorateSelfCheckFailed
        # The second term catches a failure before the node's first scrape.
        expr: |
          sum by (cluster, node) (increase(quorate_raft_self_check_failures_total[1h])) > 0
          or sum by (cluster, node) (quorate_raft_self_check_failures_total unless quorate_raft_self_check_failures_total offset 1h) > 0
        labels: {severity: critical}
        annotations:
          summary: "The Raft self-check failed on {{ $labels.node }}"
          description: "The node's log gives the reason. Run quorate debug bundle before you restart the node."
          runbook_url: docs/runbooks/nodes.md#failed-self-check
      - alert: QuorateMirrorStale
        # The staleness is measured from the leader, and is +Inf until a leader has confirmed the data.
        expr: max by (cluster, node) (quorate_mirror_staleness_seconds) > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.node }} is stale"
          description: "Run quorate status to see the reason and the lag at each hop."
          runbook_url: docs/runbooks/warnings.md#stale-mirror
      - alert: QuorateMirrorResyncing
        # A file-based replica has no staleness metric, and replaces its data at every reload.
        expr: max by (cluster, node) (increase(quorate_mirror_full_syncs_total[1h]) and quorate_mirror_staleness_seconds) > 3
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.node }} keeps needing a full sync"
          description: "The mirror's log gives the reason for each full sync."
          runbook_url: docs/runbooks/warnings.md#stale-mirror

  - name: quorate-storage
    rules:
      - alert: QuorateDiskSpaceLow
        # The second term warns in time on a small disk.
        expr: |
          quorate_disk_available_bytes < 0.1 * quorate_disk_capacity_bytes
          or quorate_disk_available_bytes < 4 * quorate_disk_min_free_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has {{ $value | humanize1024 }}B of disk space left"
          description: "Enlarge the disk or delete data before the disk is full."
          runbook_url: docs/runbooks/warnings.md#disk-space-is-low
      - alert: QuorateDiskFull
        expr: quorate_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} is full"
          description: "Free space or enlarge the disk. Do not delete files in the data directory."
          runbook_url: docs/runbooks/outages.md#disk-full
      - alert: QuorateBackupOverdue
        # Only nodes with backup.repository report these metrics. The age is +Inf until a backup is known.
        expr: min by (cluster) (quorate_backup_age_seconds) > 1.5 * max by (cluster) (quorate_backup_interval_seconds)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no recent backup"
          description: "quorate status shows the latest backup and any errors."
          runbook_url: docs/runbooks/backups.md#backups-are-overdue-or-failing
      - alert: QuorateBackupFailing
        # A node retries a failed backup at least once an hour.
        expr: sum by (cluster, node) (increase(quorate_backup_failures_total[2h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A scheduled backup failed on {{ $labels.node }}"
          description: "See quorate status or the node's log for the error."
          runbook_url: docs/runbooks/backups.md#backups-are-overdue-or-failing
      - alert: QuorateBackupRefused
        expr: max by (cluster) (quorate_backup_refused) == 1
        labels: {severity: critical}
        annotations:
          summary: "The backup repository of {{ $labels.cluster }} belongs to another cluster"
          description: "Nothing is backed up or archived. The cluster may have been reinstalled without its data."
          runbook_url: docs/runbooks/backups.md#repository-belongs-to-another-cluster
      - alert: QuorateRecoveryPointStale
        # Only nodes with backup.archive report these metrics. The age is +Inf until a recovery point is known.
        expr: min by (cluster) (quorate_archive_recovery_point_age_seconds) > 60 + 2 * max by (cluster) (quorate_archive_interval_seconds)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Recent writes of {{ $labels.cluster }} cannot be restored from the archive"
          description: "quorate status shows the recovery point and why it is not advancing."
          runbook_url: docs/runbooks/backups.md#archive-is-behind
      - alert: QuorateArchiveGap
        # The second term catches a gap that a node found before its first scrape.
        expr: |
          sum by (cluster) (increase(quorate_archive_gaps_total[2h])) > 0
          or sum by (cluster) (quorate_archive_gaps_total unless quorate_archive_gaps_total offset 2h) > 0
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.cluster }} has a gap"
          description: "quorate backup list shows which times can be restored."
          runbook_url: docs/runbooks/backups.md#archive-is-behind

  - name: quorate-search
    rules:
      - alert: QuorateSearchRecallLow
        # With 20 samples, a single search cannot lower the mean by more than 0.05.
        expr: min by (cluster, node, collection) (quorate_search_recall and quorate_search_recall_samples >= 20) < 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Searches of {{ $labels.collection }} on {{ $labels.node }} find only {{ $value | humanizePercentage }} of the nearest documents"
          description: "Run quorate collection recall to see how many candidates the collection needs."
          runbook_url: docs/runbooks/search.md#low-recall

  - name: quorate-certificates
    rules:
      - alert: QuorateCertificateExpiring
        # Fires during the last 30 days, or during the last third of a shorter lifetime.
        expr: quorate_tls_certificate_expiry_timestamp_seconds - time() < clamp_max(quorate_tls_certificate_lifetime_seconds / 3, 30 * 86400)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.purpose }} certificate of {{ $labels.node }} expires soon"
          description: "Replace the certificate. The node reloads it without a restart."
          runbook_url: docs/runbooks/warnings.md#certificate-is-expiring
      - alert: QuorateCertificateExpiryImminent
        # Fires during the last 7 days, or during the last tenth of a shorter lifetime.
        expr: quorate_tls_certificate_expiry_timestamp_seconds - time() < clamp_max(quorate_tls_certificate_lifetime_seconds / 10, 7 * 86400)
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.purpose }} certificate of {{ $labels.node }} is about to expire or has expired"
          description: "Replace the certificate now. Clients and other nodes reject an expired certificate."
          runbook_url: docs/runbooks/warnings.md#certificate-is-expiring
      - alert: QuorateTlsReloadFailing
        # A reload fails briefly while only one file of a pair has been replaced.
        expr: max by (cluster, node) (quorate_tls_reload_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has rejected its TLS files"
          description: "Run quorate status to see the reason. Do not restart the node until the files are fixed."
          runbook_url: docs/runbooks/warnings.md#tls-files-were-rejected
