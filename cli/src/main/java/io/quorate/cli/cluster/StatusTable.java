package io.quorate.cli.cluster;

import com.google.common.base.Joiner;
import io.quorate.client.ArchiveStatus;
import io.quorate.client.ClusterStatus;
import io.quorate.client.MirrorStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.ReplicationLag;
import io.quorate.client.ReplicationMode;
import io.quorate.harness.text.Table;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Formats the cluster status as text: a health summary, followed by the nodes as a tree with the
 * leader at its root. The lag of each node is relative to its parent in the tree.
 *
 * <pre>
 * cluster quorate   consensus, term 3, leader n1, commit 1042
 * writable, 1 more voter may fail
 *
 * NODE   ROLE      STATE    ADDRESS         TERM  APPLIED  LAG        DATA     VERSION
 * n1     leader    running  127.0.0.1:7400  3     1042     -          1.5 MiB  1.0.0
 * ├─ n2  follower  running  127.0.0.1:7410  3     1042     0          1.5 MiB  1.0.0
 * └─ n4  learner   syncing  127.0.0.1:7430  3     900      142, 38ms  1.2 MiB  1.0.0
 * </pre>
 */
public final class StatusTable {
  private static final List<String> COLUMNS =
      List.of(
          "NODE ROLE STATE ADDRESS REGION TERM APPLIED LAG STALENESS DATA VERSION".split(" ", -1));

  private StatusTable() {}

  public static String of(ClusterStatus status) {
    return "cluster %s   %s%n%s%n%n%s%s"
        .formatted(
            status.cluster(), leadership(status), health(status), nodes(status), reasons(status));
  }

  private static String leadership(ClusterStatus status) {
    if (status.nodes().isEmpty()) return "no member reached; this is the view of a mirror";
    return "%s, %s, %s %s, commit %d"
        .formatted(
            mode(status),
            TermFormat.format(status.term()),
            status.mode() == ClusterStatus.Mode.CONSENSUS ? "leader" : "primary",
            status.leader().orElse("none"),
            status.commitIndex());
  }

  private static String mode(ClusterStatus status) {
    return status
        .writeQuorum()
        .map(quorum ->
            "primary-replica "
                + quorum.mode()
                + (quorum.autoFailover() ? ", automatic failover" : ""))
        .orElse(status.mode().toString());
  }

  private static String health(ClusterStatus status) {
    if (!status.writable()) return "NOT WRITABLE: " + status.health().reason().orElse("");
    var manualFailover = status.writeQuorum().filter(quorum -> !quorum.autoFailover());
    if (manualFailover.isPresent()) return writeQuorum(manualFailover.get());
    return tolerance(status) + syncQuorum(status) + successor(status);
  }

  private static String syncQuorum(ClusterStatus status) {
    return status
        .writeQuorum()
        .filter(quorum -> quorum.mode() == ReplicationMode.SYNC)
        .map(quorum -> "; each write waits for %d members".formatted(quorum.members()))
        .orElse("");
  }

  private static String successor(ClusterStatus status) {
    return status.successors().isEmpty()
        ? ""
        : "; preferred successor: " + status.successors().getFirst();
  }

  private static String tolerance(ClusterStatus status) {
    return switch (status.health().failureTolerance()) {
      case 0 ->
          status.nodes().stream().filter(NodeStatus::voter).count() < 3
              ? "writable, but failover requires three voters"
              : "writable, but no further voter may fail";
      case 1 -> "writable, 1 more voter may fail";
      default -> "writable, %d more voters may fail".formatted(status.health().failureTolerance());
    };
  }

  private static String writeQuorum(ClusterStatus.WriteQuorum quorum) {
    return quorum.members() == 1
        ? "writable, on the primary alone"
            + (quorum.desiredMembers() > 1
                ? "; once the replicas have caught up, each write waits for %d members"
                    .formatted(quorum.desiredMembers())
                : "; unreplicated writes are lost if the primary fails")
        : "writable, each write waits for %d members".formatted(quorum.members());
  }

  private static Table nodes(ClusterStatus status) {
    var hidden = new ArrayList<String>();
    if (status.nodes().stream().allMatch(node -> node.region().isEmpty())
        && status.mirrors().stream().allMatch(mirror -> mirror.region().isEmpty())) {
      hidden.add("REGION");
    }
    if (status.mirrors().isEmpty()) hidden.add("STALENESS");
    var table = new Table(visible(COLUMNS, hidden));
    for (var row : TopologyTree.of(status)) {
      var cells =
          switch (row) {
            case TopologyTree.MemberRow(var label, var node) -> cells(label, node, status);
            case TopologyTree.MirrorRow(var label, var mirror) -> cells(label, mirror);
          };
      table.row((Object[]) visible(cells, hidden));
    }
    return table;
  }

  private static String[] visible(List<?> cells, List<String> hiddenColumns) {
    return IntStream.range(0, COLUMNS.size())
        .filter(column -> !hiddenColumns.contains(COLUMNS.get(column)))
        .mapToObj(column -> String.valueOf(cells.get(column)))
        .toArray(String[]::new);
  }

  private static List<Object> cells(String label, NodeStatus node, ClusterStatus status) {
    var reachable = node.reachable();
    // An unreachable node has the figures that it last reported, if there are any.
    var known = reachable || node.version().isPresent();
    return List.of(
        label,
        reachable || node.role() == NodeStatus.Role.WITNESS
            ? NodeFormatter.role(status, node)
            : "-",
        reachable ? node.state() : NodeStatus.State.UNREACHABLE,
        node.address(),
        node.region().orElse("-"),
        known ? TermFormat.formatCell(node.raft().term()) : "-",
        known ? node.raft().appliedIndex() : "-",
        reachable && !status.isLeader(node.name()) ? lag(node.progress().lag()) : "-",
        "-",
        known ? size(node.storage().bytes()) : "-",
        node.version().orElse("-"));
  }

  private static List<Object> cells(String label, MirrorStatus mirror) {
    return List.of(
        label,
        NodeStatus.Role.MIRROR,
        mirror.state(),
        mirror.address(),
        mirror.region().orElse("-"),
        TermFormat.formatCell(mirror.position().term()),
        mirror.position().index(),
        MirrorFormatter.lag(mirror),
        MirrorFormatter.staleness(mirror),
        "-",
        mirror.version().orElse("-"));
  }

  static String lag(ReplicationLag lag) {
    if (lag.entries().isEmpty()) return "?";
    return lag.entries().getAsLong()
        + lag.time()
            .filter(Duration::isPositive)
            .map(time -> ", " + time.toMillis() + "ms")
            .orElse("");
  }

  private static String size(OptionalLong bytes) {
    if (bytes.isEmpty()) return "-";
    var mebibytes = bytes.getAsLong() / 1048576.0;
    return mebibytes < 1024
        ? String.format(Locale.ROOT, "%.1f MiB", mebibytes)
        : String.format(Locale.ROOT, "%.1f GiB", mebibytes / 1024);
  }

  private static String unreplicated(String leader, ClusterStatus.Unreplicated risk) {
    // A count of 0 means that no replica has reported its progress to this leader.
    if (risk.operations() == 0) {
      return "at risk: no other node has confirmed that it stores the latest writes of %s%n"
          .formatted(leader);
    }
    return "at risk: only %s has the last %,d acknowledged writes on disk (%,d bytes%s)%n"
        .formatted(
            leader,
            risk.operations(),
            risk.bytes(),
            risk.age().map(age -> ", for up to " + age.toMillis() + " ms").orElse(""));
  }

  private static String backup(ClusterStatus.Backup backup) {
    return backup
        .age()
        .map(age ->
            "latest backup: %s in %s, %dh%02dm old"
                .formatted(
                    backup.latestId().orElse(""),
                    backup.repository(),
                    age.toHours(),
                    age.toMinutesPart()))
        .orElse("latest backup: none found yet in " + backup.repository());
  }

  /** Returns the voters' election timeouts as a line, which names the nodes only if they differ. */
  private static String electionTimeouts(ClusterStatus status) {
    if (!LeaderChangeCommand.electsLeader(status)) return "";
    var timeouts = new LinkedHashMap<String, String>();
    for (var node : status.nodes()) {
      node.raft()
          .electionTimeout()
          .filter(_ -> node.voter())
          .ifPresent(timeout -> timeouts.put(node.name(), describe(timeout)));
    }
    var distinct = Set.copyOf(timeouts.values());
    if (distinct.isEmpty()) return "";
    return "election timeout: %s\n"
        .formatted(
            distinct.size() == 1
                ? distinct.iterator().next()
                : Joiner.on(", ").withKeyValueSeparator(" ").join(timeouts));
  }

  private static String describe(NodeStatus.ElectionTimeout timeout) {
    return "%d-%d ms (%s)"
        .formatted(
            timeout.min().toMillis(), timeout.max().toMillis(), timeout.reason().replace('_', ' '));
  }

  private static String reasons(ClusterStatus status) {
    // An isolation comes first, because it explains many of the other lines.
    var text = new StringBuilder(nodeReasons(status, true));
    text.append(NodeFormatter.standbys(status)).append(electionTimeouts(status));
    status
        .health()
        .unreplicated()
        .ifPresent(risk -> text.append(unreplicated(status.leader().orElse("the leader"), risk)));
    SecuritySummary.of(status.nodes()).ifPresent(line -> text.append(line).append('\n'));
    status.backup().ifPresent(backup -> text.append(backup(backup)).append('\n'));
    status.archive().map(StatusTable::archive).ifPresent(text::append);
    status.health().warnings().forEach(warning -> text.append(warning).append('\n'));
    text.append(nodeReasons(status, false));
    text.append(MirrorFormatter.notes(status.mirrors(), status.health().warnings()));
    return text.isEmpty() ? "" : "\n" + text;
  }

  private static String nodeReasons(ClusterStatus status, boolean isolated) {
    return status.nodes().stream()
        .filter(node -> (node.state() == NodeStatus.State.ISOLATED) == isolated)
        .flatMap(node -> node.reason().map(reason -> node.name() + ": " + reason + "\n").stream())
        .collect(Collectors.joining());
  }

  /** Returns complete lines. A current error is not among them, because it is a warning. */
  private static String archive(ArchiveStatus archive) {
    String point =
        archive
            .recoveryPoint()
            .map(it ->
                String.format(
                    Locale.ROOT,
                    "recovery point %s (%.1f s ago, index %d)",
                    it.time().truncatedTo(ChronoUnit.SECONDS),
                    it.age().toMillis() / 1e3,
                    it.index()))
            .orElse("no recovery point is known yet");
    return "archive: %s in %s\n".formatted(point, archive.repository())
        + archive.lastGap().map(gap -> "latest gap in the archive: " + gap + "\n").orElse("");
  }
}
