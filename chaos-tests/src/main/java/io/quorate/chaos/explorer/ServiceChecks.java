package io.quorate.chaos.explorer;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.scenario.ScenarioLog;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides what a cluster must provide under the current faults, and checks its availability and
 * truthfulness. Not thread-safe.
 */
final class ServiceChecks implements AutoCloseable {
  private final ScenarioLog journal;
  private final AvailabilityCheck availability;
  private final TruthfulnessCheck truthfulness;

  ServiceChecks(Cluster cluster, Set<ClusterNode> witnesses, ScenarioLog journal) {
    this.journal = journal;
    this.availability = new AvailabilityCheck(cluster);
    this.truthfulness = new TruthfulnessCheck(cluster, witnesses);
  }

  /**
   * Runs both checks, whose bound starts now.
   *
   * @param running the running nodes, except mirrors
   * @param impaired the nodes with a fault; all others must be connected to each other
   * @param late whether to let the whole bound pass, and then check again
   */
  void run(List<ClusterNode> running, Set<ClusterNode> impaired, Duration bound, boolean late) {
    var deadline = Deadline.after(bound);
    var healthy = running.stream().filter(node -> !impaired.contains(node)).toList();
    var mustServe = canElectAndCommit(healthy);
    journal.line("  %s are healthy, and %s serve", healthy, mustServe ? "must" : "need not");
    if (mustServe) {
      availability.await(deadline);
      journal.line("  available");
    }
    while (late && !deadline.isPast()) Await.pause();
    truthfulness.await(running, impaired, deadline);
    journal.line("  truthful");
    if (mustServe && late) availability.await(Deadline.after(bound));
  }

  /**
   * Returns whether the nodes elect their leader, and are a quorum in every configuration that one
   * of them has.
   */
  private static boolean canElectAndCommit(List<ClusterNode> healthy) {
    var members = new ArrayList<NodeStatus>();
    for (var node : healthy) {
      try {
        node.direct().channel().resetConnectBackoff();
        var status = node.direct().status(AvailabilityCheck.REQUEST_TIMEOUT);
        if (status.getRaftConfiguration().getVoterIdsCount() > 0) members.add(status);
      } catch (StatusRuntimeException e) {
        // The node is still starting.
      }
    }
    var ids = members.stream().map(NodeStatus::getNodeId).collect(Collectors.toSet());
    return !members.isEmpty() && members.stream().allMatch(member -> isQuorum(ids, member));
  }

  private static boolean isQuorum(Set<String> ids, NodeStatus view) {
    var voters = view.getRaftConfiguration().getVoterIdsList();
    var previous = view.getRaftConfiguration().getPreviousVoterIdsList();
    // An appointed primary is the only voter. The mode sync can wait for every member.
    return voters.size() > 1
        && isMajority(ids, voters)
        && (previous.isEmpty() || isMajority(ids, previous))
        && (!view.getReplication().getMode().equals("sync") || ids.containsAll(voters));
  }

  private static boolean isMajority(Set<String> ids, List<String> voters) {
    return voters.stream().filter(ids::contains).count() > voters.size() / 2;
  }

  @Override
  public void close() {
    availability.close();
    truthfulness.close();
  }
}
