package io.quorate.server.replication.promotion;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.server.api.RequestException;
import java.util.List;
import java.util.function.Function;

/**
 * A change of the replication mode. The change is implemented by promoting the current leader
 * again, which starts a new epoch that records the new mode. It therefore needs no protocol or log
 * entry type of its own (docs/development/design/primary-replica.md).
 *
 * @param mode async, semi-sync or sync
 * @param syncQuorum the number of replicas that sync mode waits for; 1 in the other modes
 */
record ReplicationModeChange(String mode, int syncQuorum) {
  private static final List<String> MODES = List.of("async", "semi-sync", "sync");

  /**
   * Validates the request against the members' states and changes the mode. Blocks until the change
   * is complete.
   *
   * @param promotion a function that promotes the current leader, using the given mode
   * @throws RequestException under the same conditions as {@link PromotionCoordinator#promote}
   */
  static PromotionReply run(
      SetReplicationModeRequest request,
      MemberStates states,
      Function<ReplicationModeChange, PromotionReply> promotion) {
    String leader = states.leader();
    ReplicaSet before = states.latestInSyncSet();
    ReplicationModeChange change = parse(request, before);
    checkLeader(states, before);
    if (change.isRecordedIn(states) && !states.isAnySealed()) {
      return PromotionReply.newBuilder()
          .setFrom(states.name(leader))
          .setTo(states.name(leader))
          .setDone(true)
          .setEpoch(states.group().epoch())
          .setMessage("The replication mode is already " + change.describe())
          .build();
    }
    change.checkReplicas(states);
    checkLoss(states, request.getAcceptLoss());
    PromotionReply reply = promotion.apply(change);
    return reply.toBuilder()
        .setMessage(
            "The replication mode is now %s, in epoch %d, and %s is the primary. The change took %d ms"
                .formatted(
                    change.describe(), reply.getEpoch(), reply.getTo(), reply.getUnavailableMs()))
        .build();
  }

  private static ReplicationModeChange parse(SetReplicationModeRequest request, ReplicaSet before) {
    String mode = request.getMode();
    int quorum = RequestException.checkCount("sync_quorum", request.getSyncQuorum(), 0, 30);
    if (!MODES.contains(mode)) {
      throw RequestException.invalid(
          "mode must be async, semi-sync or sync; found \"%s\"".formatted(mode));
    }
    if (!mode.equals("sync") && quorum > 1) {
      throw RequestException.invalid("a sync quorum applies only to mode sync, not to " + mode);
    }
    boolean keepsQuorum = quorum == 0 && mode.equals("sync") && before.mode().equals("sync");
    return new ReplicationModeChange(mode, keepsQuorum ? before.syncQuorum() : Math.max(1, quorum));
  }

  private static void checkLeader(MemberStates states, ReplicaSet before) {
    if (states.isConsensus()) {
      PromotionPlanner.checkMayLeaveConsensus(states);
      throw RequestException.refused(
          "this cluster runs in consensus mode, where every write waits for a majority; to switch"
              + " to primary-replica mode, run `quorate replication auto-failover off` first");
    }
    if (!states.byId().containsKey(states.leader())) {
      throw RequestException.refused(
          before.elected()
              ? "the mode cannot be changed without a leader; see `quorate status`"
              : "the mode cannot be changed while the primary %s is unreachable; restart it, or run `quorate failover --dry-run`"
                  .formatted(states.name(states.leader())));
    }
  }

  /**
   * Rejects the new replication mode if the cluster has too few up-to-date replicas to accept
   * writes in that mode.
   */
  private void checkReplicas(MemberStates states) {
    boolean elected = states.latestInSyncSet().elected();
    int required =
        elected && !mode.equals("sync") ? 0 : ReplicaSet.desiredQuorum(mode, syncQuorum, 1) - 1;
    long available =
        states.byId().values().stream()
            .filter(reply ->
                states.best().getLastIndex() - reply.getLastIndex() <= PromotionPlanner.MAX_LAG)
            .map(PromotionStepReply::getNodeId)
            .filter(id -> !id.equals(states.leader()) && !states.witnesses().contains(id))
            .count();
    if (available < required) {
      throw RequestException.refused(
          "mode %s needs %d reachable, up-to-date %s with data, but the cluster has %d; see `quorate replication status`"
              .formatted(mode, required, required == 1 ? "replica" : "replicas", available));
    }
  }

  private static void checkLoss(MemberStates states, boolean accepted) {
    if (states.loss().isNone()) {
      return;
    }
    String unresponsive = states.names(states.unresponsive());
    if (states.latestInSyncSet().elected()) {
      throw RequestException.refused(
          "the mode cannot be changed without a majority: %s cannot be reached"
              .formatted(unresponsive));
    }
    if (!accepted) {
      throw RequestException.refused(
          "%s cannot be reached and may have been promoted; writes accepted there would be lost. Make sure that it is stopped, then repeat with --accept-loss (accept_loss)"
              .formatted(unresponsive));
    }
  }

  /** Returns whether this replication mode is already persisted as the cluster's current mode. */
  boolean isRecordedIn(MemberStates states) {
    ReplicaSet current = states.latestInSyncSet();
    return states.group().recordsMode()
        && current.mode().equals(mode)
        && (!mode.equals("sync") || current.syncQuorum() == syncQuorum);
  }

  private String describe() {
    return mode.equals("sync") ? "sync with a sync quorum of " + syncQuorum : mode;
  }
}
