# Run with: promtool test rules quorate.rules.test.yaml
# A case without exp_alerts asserts that the alert is not firing. Every alert needs a case in which
# it fires, and a later one in which it has cleared; AlertRulesTest checks that.
rule_files: [quorate.rules.yaml]
evaluation_interval: 1m
tests:
  - name: one node fails, then all of them, and then they return
    interval: 1m
    input_series:
      - series: 'up{job="quorate", cluster="c", instance="a:7402"}'
        values: '1 1 0 0 0 0 0 0 1 1'
      - series: 'up{job="quorate", cluster="c", instance="b:7402"}'
        values: '1 1 1 1 1 0 0 0 1 1'
      - series: 'up{job="quorate-mirrors", cluster="c", instance="m:7402"}'
        values: '1x9'
    alert_rule_test:
      - {eval_time: 2m, alertname: QuorateNodeDown}
      - eval_time: 4m
        alertname: QuorateNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: quorate, cluster: c, instance: "a:7402"}
            exp_annotations:
              summary: The node at a:7402 is down
              description: Prometheus cannot scrape it. Check its process, its network and its certificate.
              runbook_url: docs/runbooks/nodes.md#node-down
      - {eval_time: 4m, alertname: QuorateAllNodesDown}
      - eval_time: 7m
        alertname: QuorateAllNodesDown
        exp_alerts:
          - exp_labels: {severity: critical, job: quorate, cluster: c}
            exp_annotations:
              summary: All nodes of c are down
              description: Prometheus cannot scrape any member, so the other alerts cannot fire.
              runbook_url: docs/runbooks/outages.md#all-nodes-down
      - {eval_time: 9m, alertname: QuorateNodeDown}
      - {eval_time: 9m, alertname: QuorateAllNodesDown}

  - name: the job has no targets for three minutes, and a mirror fails later
    interval: 1m
    input_series:
      - series: 'up{job="quorate", cluster="c", instance="a:7402"}'
        values: '_x3 1x6'
      - series: 'up{job="quorate-mirrors", cluster="c", instance="m:7402"}'
        values: '1x3 0x2 1x2'
    alert_rule_test:
      - eval_time: 2m
        alertname: QuorateAllNodesDown
        exp_alerts:
          - exp_labels: {severity: critical, job: quorate}
            exp_annotations:
              summary: All nodes of Quorate are down
              description: Prometheus cannot scrape any member, so the other alerts cannot fire.
              runbook_url: docs/runbooks/outages.md#all-nodes-down
      - {eval_time: 6m, alertname: QuorateAllNodesDown}
      - eval_time: 6m
        alertname: QuorateNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: quorate-mirrors, cluster: c, instance: "m:7402"}
            exp_annotations:
              summary: The node at m:7402 is down
              description: Prometheus cannot scrape it. Check its process, its network and its certificate.
              runbook_url: docs/runbooks/nodes.md#node-down

  - name: n2 halts while n1 leads; the mirror m1 is stale, and cluster d has no leader
    interval: 1m
    input_series:
      - series: 'quorate_raft_leader_ready{cluster="c", node="n1"}'
        values: '1x12'
      - series: 'quorate_ready{cluster="c", node="n2"}'
        values: '1 0x8 1x2'
      - series: 'quorate_ready{cluster="c", node="m1"}'
        values: '0x12'
      - series: 'quorate_mirror_staleness_seconds{cluster="c", node="m1"}'
        values: '60x12'
      - series: 'quorate_ready{cluster="d", node="n1"}'
        values: '0x12'
    alert_rule_test:
      - {eval_time: 3m, alertname: QuorateNodeNotReady}
      - eval_time: 8m
        alertname: QuorateNodeNotReady
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n2}
            exp_annotations:
              summary: n2 is running but not ready
              description: Run quorate status to see the reason.
              runbook_url: docs/runbooks/nodes.md#node-is-not-ready
      - {eval_time: 11m, alertname: QuorateNodeNotReady}

  - name: n1 has a slow disk; n2 cannot reach n3, which is down at first
    interval: 1m
    input_series:
      - series: 'quorate_health_fault{cluster="c", node="n1", kind="disk"}'
        values: '0 1 1 0x4'
      - series: 'quorate_health_fault{cluster="c", node="n2", kind="peer_link"}'
        values: '1x5 0'
      - series: 'up{job="quorate", cluster="c", instance="n3:7402"}'
        values: '0 0 0 1x3'
    alert_rule_test:
      - eval_time: 2m
        alertname: QuorateNodeStalled
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1}
            exp_annotations:
              summary: n1 is running but makes no progress
              description: Run quorate status to see the reason.
              runbook_url: docs/runbooks/nodes.md#node-is-not-ready
      - {eval_time: 4m, alertname: QuorateNodeStalled}
      - {eval_time: 2m, alertname: QuorateLinkDown}
      - eval_time: 5m
        alertname: QuorateLinkDown
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n2}
            exp_annotations:
              summary: n2 cannot reach another member
              description: Run quorate status to see the link.
              runbook_url: docs/runbooks/nodes.md#faulty-link
      - {eval_time: 6m, alertname: QuorateLinkDown}

  - name: n1 survives n2 and n3, and is not blamed; only a mirror of cluster d is scraped
    interval: 1m
    input_series:
      - series: 'quorate_build_info{cluster="c", node="n1"}'
        values: '1x6'
      - series: 'quorate_raft_has_leader{cluster="c", node="n1"}'
        values: '1 1 0 0 0 1 1'
      - series: 'quorate_raft_leader_ready{cluster="c", node="n1"}'
        values: '0x6'
      - series: 'quorate_writable{cluster="c", node="n1"}'
        values: '0x6'
      - series: 'quorate_writable{cluster="c", node="n2"}'
        values: '1 1 stale _ _ 1 1'
      - series: 'quorate_replication_lag_seconds{cluster="c", node="n1", peer="n1"}'
        values: '0 0 20 80 140 0 0'
      - series: 'quorate_replication_connected{cluster="c", node="n1", peer="n1"}'
        values: '1 1 0 0 0 1 1'
      - series: 'quorate_build_info{cluster="d", node="m1"}'
        values: '1x6'
      - series: 'quorate_mirror_serving{cluster="d", node="m1"}'
        values: '1x6'
    alert_rule_test:
      - {eval_time: 1m, alertname: QuorateNoLeader}
      - eval_time: 4m
        alertname: QuorateNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: c has no leader
              description: Writes and linearizable reads fail. Run quorate status to see which nodes are missing.
              runbook_url: docs/runbooks/outages.md#no-leader
      - eval_time: 4m
        alertname: QuorateNotWritable
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: c is not accepting writes
              description: Run quorate status to see the reason.
              runbook_url: docs/runbooks/outages.md#writes-are-unavailable
      - {eval_time: 4m, alertname: QuorateReplicaLagging}
      - {eval_time: 4m, alertname: QuorateReplicaFarBehind}
      - {eval_time: 4m, alertname: QuorateReplicaDisconnected}
      - {eval_time: 6m, alertname: QuorateNoLeader}
      - {eval_time: 6m, alertname: QuorateNotWritable}

  - name: one of three voters is down; cluster d has an appointed primary
    interval: 1m
    input_series:
      - series: 'quorate_failure_tolerance{cluster="c", node="n1"}'
        values: '1 0x8 1x2'
      - series: 'quorate_failure_tolerance{cluster="c", node="n2"}'
        values: '0x12'
      - series: 'quorate_raft_voters{cluster="c", node="n1"}'
        values: '3x12'
      - series: 'quorate_failure_tolerance{cluster="d", node="n1"}'
        values: '0x12'
      - series: 'quorate_raft_voters{cluster="d", node="n1"}'
        values: '1x12'
    alert_rule_test:
      - {eval_time: 3m, alertname: QuorateNoFailureTolerance}
      - eval_time: 8m
        alertname: QuorateNoFailureTolerance
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: c cannot tolerate another failure
              description: Bring the missing voters back, and do not stop another node.
              runbook_url: docs/runbooks/warnings.md#no-failure-tolerance
      - {eval_time: 11m, alertname: QuorateNoFailureTolerance}

  - name: the leader changes once a minute for eight minutes
    interval: 1m
    input_series:
      - series: 'quorate_raft_leader_changes_total{cluster="c", node="n1"}'
        values: '0x15 1+1x7 8x20'
    alert_rule_test:
      - {eval_time: 20m, alertname: QuorateFrequentLeaderChanges}
      - eval_time: 23m
        alertname: QuorateFrequentLeaderChanges
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: The leader of c keeps changing
              description: Run quorate leader history to see the cause of each change.
              runbook_url: docs/runbooks/warnings.md#frequent-leader-changes
      - {eval_time: 40m, alertname: QuorateFrequentLeaderChanges}

  - name: n2 falls behind the leader n1, and n3 is partitioned
    interval: 1m
    input_series:
      - series: 'quorate_raft_leader_ready{cluster="c", node="n1"}'
        values: '1x4'
      - series: 'quorate_replication_lag_seconds{cluster="c", node="n1", peer="n2"}'
        values: '0 0.9 2 12 0'
      - series: 'quorate_replication_lag_seconds{cluster="c", node="n2", peer="n2"}'
        values: '0 0.9 2 12 0'
      - series: 'quorate_replication_connected{cluster="c", node="n1", peer="n2"}'
        values: '1x4'
      - series: 'quorate_replication_connected{cluster="c", node="n1", peer="n3"}'
        values: '1 1 0 0 1'
    alert_rule_test:
      - {eval_time: 1m, alertname: QuorateReplicaLagging}
      - eval_time: 2m
        alertname: QuorateReplicaLagging
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, peer: n2}
            exp_annotations:
              summary: n2 is 2s behind
              description: Run quorate replication status to see the lag and the estimated time to catch up.
              runbook_url: docs/runbooks/warnings.md#replica-is-lagging
      - {eval_time: 2m, alertname: QuorateReplicaFarBehind}
      - eval_time: 2m
        alertname: QuorateReplicaDisconnected
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, peer: n3}
            exp_annotations:
              summary: n3 is disconnected
              description: Its connection to the leader is broken, or it has not responded for replication.replica_timeout.
              runbook_url: docs/runbooks/warnings.md#replica-is-disconnected
      - eval_time: 3m
        alertname: QuorateReplicaFarBehind
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, peer: n2}
            exp_annotations:
              summary: n2 is 12s behind
              description: Clients do not read from a replica whose lag exceeds replication.max_lag.
              runbook_url: docs/runbooks/warnings.md#replica-is-lagging
      - {eval_time: 4m, alertname: QuorateReplicaLagging}
      - {eval_time: 4m, alertname: QuorateReplicaFarBehind}
      - {eval_time: 4m, alertname: QuorateReplicaDisconnected}

  - name: writes stay on one disk, first for a known and then for an unknown time
    interval: 1m
    input_series:
      - series: 'quorate_unreplicated_seconds{cluster="c", node="n1"}'
        values: '0 5 65 -1 0'
      - series: 'quorate_unreplicated_seconds{cluster="c", node="n2"}'
        values: '0x4'
    alert_rule_test:
      - {eval_time: 1m, alertname: QuorateUnreplicatedWrites}
      - eval_time: 2m
        alertname: QuorateUnreplicatedWrites
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: Acknowledged writes may be stored on only one data node
              description: Bring a replica back online. Run quorate replication status to see their states.
              runbook_url: docs/runbooks/warnings.md#writes-are-not-replicated
      - eval_time: 3m
        alertname: QuorateUnreplicatedWrites
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: Acknowledged writes may be stored on only one data node
              description: Bring a replica back online. Run quorate replication status to see their states.
              runbook_url: docs/runbooks/warnings.md#writes-are-not-replicated
      - {eval_time: 4m, alertname: QuorateUnreplicatedWrites}

  - name: the data of n2 diverges and is replaced
    interval: 1m
    input_series:
      - series: 'quorate_data_divergent{cluster="c", node="n1"}'
        values: '0x2'
      - series: 'quorate_data_divergent{cluster="c", node="n2"}'
        values: '0 1 0'
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateDataDivergent
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, node: n2}
            exp_annotations:
              summary: The data of n2 differs from that of other nodes
              description: Run quorate status to see when it diverged and how to repair it.
              runbook_url: docs/runbooks/nodes.md#inconsistent-data
      - {eval_time: 2m, alertname: QuorateDataDivergent}

  - name: the Raft configuration of n2 differs until it is resynced
    interval: 1m
    input_series:
      - series: 'quorate_raft_configuration_mismatch{cluster="c", node="n1", peer="n2"}'
        values: '0 1 0'
      - series: 'quorate_raft_configuration_mismatch{cluster="c", node="n1", peer="n3"}'
        values: '0x2'
      - series: 'quorate_raft_configuration_mismatch{cluster="c", node="n3", peer="n2"}'
        values: '0x2'
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateConfigurationMismatch
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, peer: n2}
            exp_annotations:
              summary: The Raft configuration of n2 differs from the leader's
              description: Do not stop other nodes. Run quorate status to see how to repair it.
              runbook_url: docs/runbooks/nodes.md#raft-configuration-mismatch
      - {eval_time: 2m, alertname: QuorateConfigurationMismatch}

  - name: the self-check fails on n1 before its first scrape, and later on n2
    interval: 1m
    input_series:
      - series: 'quorate_raft_self_check_failures_total{cluster="c", node="n1"}'
        values: '1x140'
      - series: 'quorate_raft_self_check_failures_total{cluster="c", node="n2"}'
        values: '0x69 1x70'
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateSelfCheckFailed
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, node: n1}
            exp_annotations:
              summary: The Raft self-check failed on n1
              description: The node's log gives the reason. Run quorate debug bundle before you restart the node.
              runbook_url: docs/runbooks/nodes.md#failed-self-check
      - eval_time: 70m
        alertname: QuorateSelfCheckFailed
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, node: n2}
            exp_annotations:
              summary: The Raft self-check failed on n2
              description: The node's log gives the reason. Run quorate debug bundle before you restart the node.
              runbook_url: docs/runbooks/nodes.md#failed-self-check
      - {eval_time: 135m, alertname: QuorateSelfCheckFailed}

  - name: m1 loses contact, m2 needs a full sync every 5 minutes, and f1 is a file-based replica
    interval: 1m
    input_series:
      - series: 'quorate_mirror_staleness_seconds{cluster="c", node="m1"}'
        values: '0.1x4 60+60x4 0.1x90'
      - series: 'quorate_mirror_staleness_seconds{cluster="c", node="m2"}'
        values: '0.2x100'
      - series: 'quorate_mirror_full_syncs_total{cluster="c", node="m1"}'
        values: '1x100'
      - series: 'quorate_mirror_full_syncs_total{cluster="c", node="m2"}'
        values: '0+0.2x30 6x70'
      - series: 'quorate_mirror_full_syncs_total{cluster="c", node="f1"}'
        values: '0+1x100'
    alert_rule_test:
      - {eval_time: 4m, alertname: QuorateMirrorStale}
      - eval_time: 7m
        alertname: QuorateMirrorStale
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: m1}
            exp_annotations:
              summary: Mirror m1 is stale
              description: Run quorate status to see the reason and the lag at each hop.
              runbook_url: docs/runbooks/warnings.md#stale-mirror
      - {eval_time: 11m, alertname: QuorateMirrorStale}
      - eval_time: 30m
        alertname: QuorateMirrorResyncing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: m2}
            exp_annotations:
              summary: Mirror m2 keeps needing a full sync
              description: The mirror's log gives the reason for each full sync.
              runbook_url: docs/runbooks/warnings.md#stale-mirror
      - {eval_time: 95m, alertname: QuorateMirrorResyncing}

  - name: a disk of 100 GiB fills up and is cleared
    interval: 1m
    input_series:
      - series: 'quorate_disk_capacity_bytes{cluster="c", node="n1"}'
        values: '107374182400x12'
      - series: 'quorate_disk_min_free_bytes{cluster="c", node="n1"}'
        values: '268435456x12'
      - series: 'quorate_disk_available_bytes{cluster="c", node="n1"}'
        values: '21474836480 5368709120x7 1048576 21474836480x2'
      - series: 'quorate_disk_full{cluster="c", node="n1"}'
        values: '0x8 1 0x2'
    alert_rule_test:
      - {eval_time: 3m, alertname: QuorateDiskSpaceLow}
      - eval_time: 8m
        alertname: QuorateDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1}
            exp_annotations:
              summary: n1 has 5GiB of disk space left
              description: Enlarge the disk or delete data before the disk is full.
              runbook_url: docs/runbooks/warnings.md#disk-space-is-low
      - {eval_time: 8m, alertname: QuorateDiskFull}
      - eval_time: 9m
        alertname: QuorateDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, node: n1}
            exp_annotations:
              summary: The disk of n1 is full
              description: Free space or enlarge the disk. Do not delete files in the data directory.
              runbook_url: docs/runbooks/outages.md#disk-full
      - {eval_time: 11m, alertname: QuorateDiskSpaceLow}
      - {eval_time: 11m, alertname: QuorateDiskFull}

  - name: a disk of 2 GiB is a quarter empty, which is close to the minimum
    interval: 1m
    input_series:
      - series: 'quorate_disk_capacity_bytes{cluster="c", node="n1"}'
        values: '2147483648x6'
      - series: 'quorate_disk_min_free_bytes{cluster="c", node="n1"}'
        values: '268435456x6'
      - series: 'quorate_disk_available_bytes{cluster="c", node="n1"}'
        values: '536870912x6'
    alert_rule_test:
      - eval_time: 6m
        alertname: QuorateDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1}
            exp_annotations:
              summary: n1 has 512MiB of disk space left
              description: Enlarge the disk or delete data before the disk is full.
              runbook_url: docs/runbooks/warnings.md#disk-space-is-low

  - name: backups fail on n2 for a while; n1 is a witness and knows no backup
    interval: 1m
    input_series:
      - series: 'quorate_backup_age_seconds{cluster="c", node="n1"}'
        values: 'Inf+0x150'
      - series: 'quorate_backup_age_seconds{cluster="c", node="n2"}'
        values: '0+60x45 300x105'
      - series: 'quorate_backup_interval_seconds{cluster="c", node="n2"}'
        values: '600x150'
      - series: 'quorate_backup_failures_total{cluster="c", node="n2"}'
        values: '0x15 1x135'
    alert_rule_test:
      - {eval_time: 10m, alertname: QuorateBackupOverdue}
      - {eval_time: 10m, alertname: QuorateBackupFailing}
      - eval_time: 20m
        alertname: QuorateBackupFailing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n2}
            exp_annotations:
              summary: A scheduled backup failed on n2
              description: See quorate status or the node's log for the error.
              runbook_url: docs/runbooks/backups.md#backups-are-overdue-or-failing
      - eval_time: 40m
        alertname: QuorateBackupOverdue
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: c has no recent backup
              description: quorate status shows the latest backup and any errors.
              runbook_url: docs/runbooks/backups.md#backups-are-overdue-or-failing
      - {eval_time: 50m, alertname: QuorateBackupOverdue}
      - {eval_time: 140m, alertname: QuorateBackupFailing}

  - name: c is reinstalled on the repository of its predecessor, and then gets its own
    interval: 1m
    input_series:
      - series: 'quorate_backup_refused{cluster="c", node="n1"}'
        values: '1x5 0x5'
    alert_rule_test:
      - eval_time: 2m
        alertname: QuorateBackupRefused
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: The backup repository of c belongs to another cluster
              description: Nothing is backed up or archived. The cluster may have been reinstalled without its data.
              runbook_url: docs/runbooks/backups.md#repository-belongs-to-another-cluster
      - {eval_time: 8m, alertname: QuorateBackupRefused}

  - name: the repository of c fails and leaves a gap; cluster d finds a gap before its first scrape
    interval: 1m
    input_series:
      - series: 'quorate_archive_recovery_point_age_seconds{cluster="c", node="n1"}'
        values: 'Inf+0x200'
      - series: 'quorate_archive_recovery_point_age_seconds{cluster="c", node="n2"}'
        values: '1x10 61+60x9 1x180'
      - series: 'quorate_archive_interval_seconds{cluster="c", node="n2"}'
        values: '1x200'
      - series: 'quorate_archive_gaps_total{cluster="c", node="n2"}'
        values: '0x20 1x180'
      - series: 'quorate_archive_gaps_total{cluster="d", node="n1"}'
        values: '_x30 1x170'
    alert_rule_test:
      - {eval_time: 10m, alertname: QuorateRecoveryPointStale}
      - {eval_time: 10m, alertname: QuorateArchiveGap}
      - eval_time: 15m
        alertname: QuorateRecoveryPointStale
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: Recent writes of c cannot be restored from the archive
              description: quorate status shows the recovery point and why it is not advancing.
              runbook_url: docs/runbooks/backups.md#archive-is-behind
      - {eval_time: 35m, alertname: QuorateRecoveryPointStale}
      - eval_time: 35m
        alertname: QuorateArchiveGap
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: The archive of c has a gap
              description: quorate backup list shows which times can be restored.
              runbook_url: docs/runbooks/backups.md#archive-is-behind
          - exp_labels: {severity: warning, cluster: d}
            exp_annotations:
              summary: The archive of d has a gap
              description: quorate backup list shows which times can be restored.
              runbook_url: docs/runbooks/backups.md#archive-is-behind
      - {eval_time: 180m, alertname: QuorateArchiveGap}

  - name: n1 has 20 days of a year left, then 2 days, and is renewed; n2 has 20 hours of a day left
    interval: 1m
    input_series:
      - series: 'quorate_tls_certificate_expiry_timestamp_seconds{cluster="c", node="n1", purpose="server"}'
        values: '1728000x10 172800x4 31536000x4'
      - series: 'quorate_tls_certificate_lifetime_seconds{cluster="c", node="n1", purpose="server"}'
        values: '31536000x20'
      - series: 'quorate_tls_certificate_expiry_timestamp_seconds{cluster="c", node="n2", purpose="server"}'
        values: '72000x20'
      - series: 'quorate_tls_certificate_lifetime_seconds{cluster="c", node="n2", purpose="server"}'
        values: '86400x20'
    alert_rule_test:
      - eval_time: 10m
        alertname: QuorateCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1, purpose: server}
            exp_annotations:
              summary: The server certificate of n1 expires soon
              description: Replace the certificate. The node reloads it without a restart.
              runbook_url: docs/runbooks/warnings.md#certificate-is-expiring
      - {eval_time: 10m, alertname: QuorateCertificateExpiryImminent}
      - eval_time: 12m
        alertname: QuorateCertificateExpiryImminent
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, node: n1, purpose: server}
            exp_annotations:
              summary: The server certificate of n1 is about to expire or has expired
              description: Replace the certificate now. Clients and other nodes reject an expired certificate.
              runbook_url: docs/runbooks/warnings.md#certificate-is-expiring
      - {eval_time: 18m, alertname: QuorateCertificateExpiring}
      - {eval_time: 18m, alertname: QuorateCertificateExpiryImminent}

  - name: n1 rejects its TLS files until they are fixed
    interval: 1m
    input_series:
      - series: 'quorate_tls_reload_failing{cluster="c", node="n1"}'
        values: '0x4 1x11 0x3'
    alert_rule_test:
      - {eval_time: 7m, alertname: QuorateTlsReloadFailing}
      - eval_time: 15m
        alertname: QuorateTlsReloadFailing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1}
            exp_annotations:
              summary: n1 has rejected its TLS files
              description: Run quorate status to see the reason. Do not restart the node until the files are fixed.
              runbook_url: docs/runbooks/warnings.md#tls-files-were-rejected
      - {eval_time: 18m, alertname: QuorateTlsReloadFailing}

  - name: books has low recall until it is fixed; rare has too few samples, and good is good enough
    interval: 1m
    input_series:
      - series: 'quorate_search_recall{cluster="c", node="n1", collection="books"}'
        values: '0.6x20 0.99x5'
      - series: 'quorate_search_recall_samples{cluster="c", node="n1", collection="books"}'
        values: '20x26'
      - series: 'quorate_search_recall{cluster="c", node="n1", collection="rare"}'
        values: '0.5x26'
      - series: 'quorate_search_recall_samples{cluster="c", node="n1", collection="rare"}'
        values: '2x26'
      - series: 'quorate_search_recall{cluster="c", node="n1", collection="good"}'
        values: '0.95x26'
      - series: 'quorate_search_recall_samples{cluster="c", node="n1", collection="good"}'
        values: '200x26'
    alert_rule_test:
      - {eval_time: 14m, alertname: QuorateSearchRecallLow}
      - eval_time: 16m
        alertname: QuorateSearchRecallLow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, node: n1, collection: books}
            exp_annotations:
              summary: Searches of books on n1 find only 60% of the nearest documents
              description: Run quorate collection recall to see how many candidates the collection needs.
              runbook_url: docs/runbooks/search.md#low-recall
      - {eval_time: 23m, alertname: QuorateSearchRecallLow}
