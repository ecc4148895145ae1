package io.quorate.cli.cluster;

import io.quorate.client.ClusterStatus;
import io.quorate.client.MirrorStatus;
import io.quorate.client.NodeStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Arranges nodes as a tree: the other members below the leader, and each mirror below its upstream.
 * A mirror whose upstream is not listed starts a tree of its own.
 */
final class TopologyTree {
  /** One line of the tree. Its label is the node's name, preceded by the branches. */
  sealed interface Row {}

  record MemberRow(String label, NodeStatus node) implements Row {}

  record MirrorRow(String label, MirrorStatus mirror) implements Row {}

  /** The text before a node's name, and the text that its descendants inherit. */
  private record Indent(String own, String inherited) {
    static final Indent ROOT = new Indent("", "");

    Indent child(boolean last) {
      return new Indent(inherited + (last ? "└─ " : "├─ "), inherited + (last ? "   " : "│  "));
    }
  }

  private final List<Row> rows = new ArrayList<>();
  private final List<MirrorStatus> unplaced;

  private TopologyTree(List<MirrorStatus> mirrors) {
    unplaced = new ArrayList<>(mirrors);
    unplaced.sort(Comparator.comparing(MirrorStatus::name));
  }

  /** Returns a row for each member and mirror, from top to bottom. */
  static List<Row> of(ClusterStatus status) {
    var tree = new TopologyTree(status.mirrors());
    var members =
        status.nodes().stream()
            .sorted(
                Comparator.comparing((NodeStatus node) -> !status.isLeader(node.name()))
                    .thenComparing(node -> !node.voter())
                    .thenComparing(NodeStatus::name))
            .toList();
    if (!members.isEmpty() && status.isLeader(members.getFirst().name())) {
      tree.add(members.getFirst(), members.subList(1, members.size()), Indent.ROOT);
    } else {
      members.forEach(member -> tree.add(member, List.of(), Indent.ROOT));
    }
    while (!tree.unplaced.isEmpty()) tree.add(tree.takeRoot(), Indent.ROOT);
    return tree.rows;
  }

  /** Returns the mirrors in the order of the tree, in which an upstream precedes its mirrors. */
  static List<MirrorStatus> mirrors(ClusterStatus status) {
    return of(status).stream()
        .filter(MirrorRow.class::isInstance)
        .map(row -> ((MirrorRow) row).mirror())
        .toList();
  }

  private void add(NodeStatus member, List<NodeStatus> replicas, Indent indent) {
    rows.add(new MemberRow(indent.own() + member.name(), member));
    var mirrors = takeDownstream(member.id());
    for (var i = 0; i < replicas.size(); i++) {
      add(replicas.get(i), List.of(), indent.child(i == replicas.size() - 1 && mirrors.isEmpty()));
    }
    addAll(mirrors, indent);
  }

  private void add(MirrorStatus mirror, Indent indent) {
    rows.add(new MirrorRow(indent.own() + mirror.name(), mirror));
    addAll(takeDownstream(mirror.id()), indent);
  }

  private void addAll(List<MirrorStatus> mirrors, Indent parent) {
    for (var i = 0; i < mirrors.size(); i++) {
      add(mirrors.get(i), parent.child(i == mirrors.size() - 1));
    }
  }

  private List<MirrorStatus> takeDownstream(String upstreamId) {
    var downstream = unplaced.stream().filter(mirror -> follows(mirror, upstreamId)).toList();
    unplaced.removeAll(downstream);
    return downstream;
  }

  /** Takes a mirror without a listed upstream, or any mirror if outdated reports form a loop. */
  private MirrorStatus takeRoot() {
    var root =
        unplaced.stream()
            .filter(mirror -> unplaced.stream().noneMatch(other -> follows(mirror, other.id())))
            .findFirst()
            .orElse(unplaced.getFirst());
    unplaced.remove(root);
    return root;
  }

  private static boolean follows(MirrorStatus mirror, String upstreamId) {
    return mirror.upstream().filter(upstream -> upstream.id().equals(upstreamId)).isPresent();
  }
}
