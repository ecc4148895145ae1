package io.quorate.server.cluster.status;

import io.quorate.proto.v1.MemberIssue;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Predicts whether the cluster stays available if a node is stopped, and lists the consequences.
 * The result is a pure function of a {@link ClusterStatusSnapshot}.
 */
final class OkToStopCheck {
  /**
   * The lag, in entries, above which a voter must catch up before it can acknowledge new writes.
   */
  private static final long MAX_LAG_ENTRIES = 1000;

  private OkToStopCheck() {}

  static OkToStopReply evaluate(ClusterStatusSnapshot view, PeerAddress node) {
    Membership membership = view.membership();
    Set<String> before = view.respondingVoters();
    Set<String> after = new HashSet<>(before);
    after.remove(node.id());
    OkToStopReply.Builder reply = OkToStopReply.newBuilder();
    boolean voter = membership.allVoters().anyMatch(node.id()::equals);
    boolean responding = view.statuses().containsKey(node.id());
    if (!responding) {
      reply.addConsequences(
          node.name()
              + " is already unreachable, so stopping it does not affect the other members");
    } else if (view.leader().filter(leader -> leader.getNodeId().equals(node.id())).isPresent()) {
      reply.addConsequences(
          node.name()
              + " is the leader: a graceful stop transfers leadership first, and writes pause"
              + " briefly");
      view.leader()
          .filter(NodeStatus::hasUnreplicated)
          .map(OkToStopCheck::describeUnreplicated)
          .ifPresent(reply::addConsequences);
    }
    if (!membership.isMajority(after)) {
      return reply
          .setOk(false)
          .setReason(describeLostMajority(membership, node, before, after, voter))
          .build();
    }
    MemberFaults faults = view.voterFaults().only(id -> !id.equals(node.id()));
    Map<String, String> impaired = new TreeMap<>();
    for (String id : after) {
      faults.problem(id).or(() -> view.readProblem(id)).ifPresent(it -> impaired.put(id, it));
    }
    after.removeAll(impaired.keySet());
    reply.setFailureToleranceAfter(Math.max(0, view.tolerance(after)));
    if (responding && !membership.isMajority(after)) {
      var first = impaired.entrySet().iterator().next();
      String reason =
          "without %s, the majority would depend on %s: %s"
              .formatted(node.name(), membership.nameOf(first.getKey()), first.getValue());
      return reply.setOk(false).setReason(reason).build();
    }
    Optional<String> writeQuorumProblem = view.writeQuorumProblemWithout(node);
    if (responding && writeQuorumProblem.isPresent()) {
      return reply.setOk(false).setReason(writeQuorumProblem.get()).build();
    }
    // The checks above assume that the remaining members agree about the voters.
    for (MemberIssue mismatch : view.configurationMismatches()) {
      if (!mismatch.getPeerId().equals(node.id())) {
        return reply.setOk(false).setReason(mismatch.getReason()).build();
      }
    }
    if (responding) {
      reply.addConsequences(
          "writes with write concern ALL cannot be acknowledged while it is stopped");
      if (voter) {
        reply.addConsequences(
            reply.getFailureToleranceAfter() == 0
                ? "the cluster cannot tolerate another voter failure while it is stopped"
                : "the cluster can tolerate the failure of "
                    + reply.getFailureToleranceAfter()
                    + " more of its voters while it is stopped");
      } else {
        reply.addConsequences(node.name() + " does not vote, so it is not needed for a majority");
      }
    }
    if (voter) {
      lagWarning(view, after).ifPresent(reply::addConsequences);
    }
    return reply
        .setOk(true)
        .setReason("the remaining reachable voters form a majority: " + names(membership, after))
        .build();
  }

  private static String describeUnreplicated(NodeStatus leader) {
    if (leader.getUnreplicated().getOperations() == 0) {
      return "no other node has confirmed that it stores the latest writes of " + leader.getId();
    }
    return "only %s has the last %d acknowledged writes (%d bytes of log): they are unavailable while it is stopped, and lost if its disk fails"
        .formatted(
            leader.getId(),
            leader.getUnreplicated().getOperations(),
            leader.getUnreplicated().getBytes());
  }

  private static String describeLostMajority(
      Membership membership,
      PeerAddress node,
      Set<String> before,
      Set<String> after,
      boolean voter) {
    if (!membership.isMajority(before)) {
      return "the cluster has already lost its majority; reachable voters: "
          + names(membership, before);
    }
    return after.isEmpty()
        ? node.name() + " is the only reachable voter; reads and writes would stop"
        : "stopping "
            + node.name()
            + " would leave no majority: only "
            + after.size()
            + " of "
            + membership.allVoters().count()
            + " voters ("
            + names(membership, after)
            + ") would remain, so reads and writes would stop"
            + (voter ? "" : " (it does not vote)");
  }

  private static Optional<String> lagWarning(ClusterStatusSnapshot view, Set<String> after) {
    long commitIndex = view.leader().map(NodeStatus::getCommitIndex).orElse(0L);
    Set<String> current = new HashSet<>(after);
    current.removeIf(id -> commitIndex - view.appliedIndex(id) > MAX_LAG_ENTRIES);
    return view.membership().isMajority(current)
        ? Optional.empty()
        : Optional.of(
            "the remaining majority depends on a lagging voter, so writes would block until it"
                + " catches up; up-to-date voters: "
                + names(view.membership(), current));
  }

  private static String names(Membership membership, Set<String> ids) {
    return ids.isEmpty()
        ? "none"
        : ids.stream().map(membership::nameOf).sorted().collect(Collectors.joining(", "));
  }
}
