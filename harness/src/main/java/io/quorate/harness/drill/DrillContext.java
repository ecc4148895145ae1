package io.quorate.harness.drill;

import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.Replication;
import io.quorate.harness.fault.Fault;
import io.quorate.harness.fault.IsolationFault;
import io.quorate.harness.fault.PrimaryKillFault;
import io.quorate.harness.local.LocalCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The cluster status and clients that a drill uses to choose its faults and their target nodes.
 *
 * @param host the local cluster, or empty if the nodes run on other machines
 * @param outputFiles the files that the drill writes
 */
public record DrillContext(
    ClusterStatus status,
    Admin admin,
    Replication replication,
    Optional<LocalCluster> host,
    List<Path> outputFiles,
    Supplier<QuorateClientBuilder> clients,
    Consumer<String> progress,
    Random random) {

  String leader() {
    return status.leader().orElse("");
  }

  /** Returns the members other than the leader, in random order. */
  List<String> followers() {
    var followers = new ArrayList<>(members(status));
    status.leader().ifPresent(followers::remove);
    Collections.shuffle(followers, random);
    return followers;
  }

  String anyFollower() {
    return followers().getFirst();
  }

  LocalCluster local() {
    return host.orElseThrow(() -> new IllegalStateException("this drill requires a local cluster"));
  }

  /**
   * Returns the reason why this cluster does not support promoting a replica manually, or empty if
   * it does. Manual promotion requires primary-replica mode without automatic failover.
   */
  Optional<String> promotionUnsupportedReason() {
    return hasPrimary(status)
        ? Optional.empty()
        : Optional.of("this cluster elects its leader; use `leader-kill` or `step-down` instead");
  }

  Fault leaderIsolation() {
    return new IsolationFault(leader(), hasPrimary(status), admin);
  }

  Fault primaryKill(int times) {
    return new PrimaryKillFault(
        leader(), times, promotionUnsupportedReason(), local(), replication);
  }

  static boolean hasPrimary(ClusterStatus status) {
    return status.mode() == ClusterStatus.Mode.PRIMARY_REPLICA && voters(status).size() == 1;
  }

  /**
   * Returns the sorted names of the voters. In primary-replica mode without automatic failover,
   * returns the sorted names of the primary and its replicas instead.
   */
  static List<String> members(ClusterStatus status) {
    return hasPrimary(status)
        ? status.nodes().stream().map(NodeStatus::name).sorted().toList()
        : voters(status);
  }

  private static List<String> voters(ClusterStatus status) {
    return status.nodes().stream()
        .filter(NodeStatus::voter)
        .map(NodeStatus::name)
        .sorted()
        .toList();
  }
}
