package io.quorate.cli.cluster;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.harness.text.Table;
import io.quorate.text.Terms;
import java.util.Comparator;
import java.util.List;

/**
 * Formats the cluster status as text: a health summary, followed by the nodes as a tree with the
 * leader at its root.
 *
 * <pre>
 * cluster quorate   consensus, term 3, leader n1, commit 1042
 * writable, 1 more voter may fail
 *
 * NODE   ROLE      STATE    ADDRESS         TERM  APPLIED  DURABLE  LAG        VERSION
 * n1     leader    running  127.0.0.1:7400  3     1042     1040     -          0.1.0
 * ├─ n2  follower  running  127.0.0.1:7410  3     1042     1038     0          0.1.0
 * └─ n4  learner   syncing  127.0.0.1:7430  3     900      880      142, 38ms  0.1.0
 * </pre>
 */
final class StatusTable {
  private StatusTable() {}

  static String of(ClusterStatus status) {
    return "cluster %s   %s, %s, %s %s, commit %d%n%s%n%n%s%s"
        .formatted(
            status.cluster(),
            mode(status),
            Terms.format(status.term()),
            status.mode().equals("consensus") ? "leader" : "primary",
            Names.orNone(status.leader()),
            status.commitIndex(),
            health(status),
            nodes(status),
            reasons(status));
  }

  private static String mode(ClusterStatus status) {
    return status
        .replication()
        .map(
            replication ->
                "primary-replica "
                    + replication.mode()
                    + (replication.autoFailover() ? ", automatic failover" : ""))
        .orElse(status.mode());
  }

  private static String health(ClusterStatus status) {
    if (!status.writable()) return "NOT WRITABLE: " + status.reason();
    var manualFailover = status.replication().filter(replication -> !replication.autoFailover());
    if (manualFailover.isPresent()) return writeQuorum(manualFailover.get());
    return tolerance(status) + syncQuorum(status) + successor(status);
  }

  private static String syncQuorum(ClusterStatus status) {
    return status
        .replication()
        .filter(replication -> replication.mode().equals("sync"))
        .map(replication -> "; every write on %d members".formatted(replication.members()))
        .orElse("");
  }

  private static String successor(ClusterStatus status) {
    return status.successors().isEmpty()
        ? ""
        : "; preferred successor: " + status.successors().getFirst();
  }

  private static String tolerance(ClusterStatus status) {
    return switch (status.failureTolerance()) {
      case 0 ->
          status.nodes().stream().filter(NodeStatus::voter).count() < 3
              ? "writable, but failover requires three voters"
              : "writable, but no further voter may fail";
      case 1 -> "writable, 1 more voter may fail";
      default -> "writable, %d more voters may fail".formatted(status.failureTolerance());
    };
  }

  private static String writeQuorum(ClusterStatus.Replication replication) {
    return replication.members() == 1
        ? "writable, on the primary alone"
            + (replication.wanted() > 1
                ? "; once the replicas have caught up, each write waits for %d members"
                    .formatted(replication.wanted())
                : "; unreplicated writes are lost if the primary fails")
        : "writable, every write on %d members".formatted(replication.members());
  }

  private static Table nodes(ClusterStatus status) {
    var table =
        new Table(
            "NODE", "ROLE", "STATE", "ADDRESS", "TERM", "APPLIED", "DURABLE", "LAG", "VERSION");
    var sorted = sorted(status);
    var hasLeader = !status.leader().isEmpty();
    for (var node : sorted) {
      var isLeader = node.id().equals(status.leader());
      var branch = node.equals(sorted.getLast()) ? "└─ " : "├─ ";
      table.row(
          hasLeader && !isLeader ? branch + node.id() : node.id(),
          Names.role(status, node),
          node.reachable() ? node.state() : "unreachable",
          node.address(),
          Terms.formatCell(node.term()),
          node.appliedIndex(),
          node.durableIndex(),
          isLeader ? "-" : lag(node),
          node.version());
    }
    return table;
  }

  // Sorts the leader first, then the other voters, then the non-voters.
  private static List<NodeStatus> sorted(ClusterStatus status) {
    return status.nodes().stream()
        .sorted(
            Comparator.comparing((NodeStatus node) -> !node.id().equals(status.leader()))
                .thenComparing(node -> !node.voter())
                .thenComparing(NodeStatus::id))
        .toList();
  }

  private static String lag(NodeStatus node) {
    if (!node.reachable() || node.lagEntries() < 0) return "?";
    return node.lagEntries() + (node.lagMs() > 0 ? ", " + node.lagMs() + "ms" : "");
  }

  private static String atRisk(String leader, ClusterStatus.AtRisk risk) {
    if (risk.operations() == 0) { // no replica has reported its progress to this leader
      return "at risk: no other node has confirmed that it stores the latest writes of %s%n"
          .formatted(leader);
    }
    return "at risk: only %s has the last %,d acknowledged writes on disk (%,d bytes%s)%n"
        .formatted(
            leader,
            risk.operations(),
            risk.bytes(),
            risk.ageMs() < 0 ? "" : ", for up to " + risk.ageMs() + " ms");
  }

  private static String backup(ClusterStatus.Backup backup) {
    return backup
        .age()
        .map(
            age ->
                "latest backup: %s in %s, %dh%02dm old"
                    .formatted(
                        backup.latestId(), backup.repository(), age.toHours(), age.toMinutesPart()))
        .orElse("latest backup: none found yet in " + backup.repository());
  }

  private static String reasons(ClusterStatus status) {
    var text = new StringBuilder();
    status.atRisk().ifPresent(risk -> text.append(atRisk(status.leader(), risk)));
    status.backup().ifPresent(backup -> text.append(backup(backup)).append('\n'));
    status.warnings().forEach(warning -> text.append(warning).append('\n'));
    for (var node : status.nodes()) {
      if (!node.reason().isEmpty())
        text.append(node.id()).append(": ").append(node.reason()).append('\n');
    }
    return text.isEmpty() ? "" : "\n" + text;
  }
}
