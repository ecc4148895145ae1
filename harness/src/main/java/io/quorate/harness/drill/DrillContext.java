package io.quorate.harness.drill;

import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.Replication;
import io.quorate.harness.fault.Fault;
import io.quorate.harness.fault.PrimaryKill;
import io.quorate.harness.local.LocalCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * What a drill finds, from which its faults are chosen.
 *
 * @param host the processes, where they are on this machine
 * @param ours files that the drill writes
 */
public record DrillContext(
    ClusterStatus status,
    Admin admin,
    Replication replication,
    Optional<LocalCluster> host,
    List<Path> ours,
    Random random) {

  String leader() {
    return status.leader();
  }

  /** Members that do not lead, in random order. */
  List<String> followers() {
    var followers = new ArrayList<>(members(status));
    followers.remove(status.leader());
    Collections.shuffle(followers, random);
    return followers;
  }

  String anyFollower() {
    return followers().getFirst();
  }

  LocalCluster local() {
    return host.orElseThrow(() -> new IllegalStateException("refused before"));
  }

  /** Why no replica can be promoted; empty = there is one primary, which nobody elects. */
  Optional<String> electsItsLeader() {
    return hasPrimary(status)
        ? Optional.empty()
        : Optional.of(
            "the members of this cluster elect their leader; `leader-kill` and `step-down` are for"
                + " that");
  }

  Fault primaryDeath(int times) {
    return new PrimaryKill(leader(), times, electsItsLeader(), local(), replication);
  }

  static boolean hasPrimary(ClusterStatus status) {
    return status.mode().startsWith("primary-replica") && voters(status).size() == 1;
  }

  /** Whoever has a vote, or with one primary also its replicas. In the order of their names. */
  static List<String> members(ClusterStatus status) {
    return hasPrimary(status)
        ? status.nodes().stream().map(NodeStatus::id).sorted().toList()
        : voters(status);
  }

  private static List<String> voters(ClusterStatus status) {
    return status.nodes().stream().filter(NodeStatus::voter).map(NodeStatus::id).sorted().toList();
  }
}
