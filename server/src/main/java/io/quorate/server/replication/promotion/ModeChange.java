package io.quorate.server.replication.promotion;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.server.api.RequestException;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * A change of the replication mode. It is a promotion of the current leader into a new epoch that
 * records the mode, so it needs no protocol and no log entry of its own (design 038).
 *
 * @param mode async, semi-sync or sync
 * @param syncQuorum the replicas that mode sync waits for; 1 in the other modes
 */
record ModeChange(String mode, int syncQuorum) {
  private static final List<String> MODES = List.of("async", "semi-sync", "sync");

  /**
   * Checks the request against the members' answers and carries it out. Blocks.
   *
   * @param promotion promotes the node that its request names, into the given mode
   * @throws RequestException as {@link PromotionCoordinator#promote} does
   */
  static PromotionReply run(
      PromotionRequest request,
      MemberStates now,
      BiFunction<PromotionRequest, ModeChange, PromotionReply> promotion) {
    String leader = now.leader();
    ReplicaSet before = now.lastInModeOf(leader);
    ModeChange change = parse(request, before);
    checkLeader(now, before);
    checkVersions(now);
    if (change.isRecordedIn(now) && !now.isAnySealed()) {
      return PromotionReply.newBuilder()
          .setFrom(now.name(leader))
          .setTo(now.name(leader))
          .setDone(true)
          .setEpoch(now.group().epoch())
          .setMessage("The replication mode is already " + change.describe())
          .build();
    }
    change.checkReplicas(now);
    checkLoss(now, request.getAcceptLoss());
    PromotionReply reply =
        promotion.apply(
            PromotionRequest.newBuilder()
                .setNode(leader)
                .setAcceptLoss(request.getAcceptLoss())
                .setTimeoutMs(request.getTimeoutMs())
                .build(),
            change);
    return reply.toBuilder()
        .setMessage(
            "The replication mode is now %s, in epoch %d, and %s is the primary. The change took %d ms"
                .formatted(
                    change.describe(), reply.getEpoch(), reply.getTo(), reply.getUnavailableMs()))
        .build();
  }

  private static ModeChange parse(PromotionRequest request, ReplicaSet before) {
    String mode = request.getMode();
    int quorum = request.getSyncQuorum();
    if (!MODES.contains(mode)) {
      throw RequestException.invalid(
          "mode must be async, semi-sync or sync; found \"%s\"".formatted(mode));
    }
    if (quorum < 0 || quorum > 30) {
      throw RequestException.invalid("the sync quorum must be 1 to 30; found " + quorum);
    }
    if (!mode.equals("sync") && quorum > 1) {
      throw RequestException.invalid("a sync quorum applies only to mode sync, not to " + mode);
    }
    boolean keepsQuorum = quorum == 0 && mode.equals("sync") && before.mode().equals("sync");
    return new ModeChange(mode, keepsQuorum ? before.syncQuorum() : Math.max(1, quorum));
  }

  private static void checkLeader(MemberStates now, ReplicaSet before) {
    if (before.mode().equals("consensus")) {
      throw RequestException.refused(
          "this cluster runs in consensus mode, where every write waits for a majority; to switch"
              + " to primary-replica mode, run `quorate replication auto-failover off` first");
    }
    if (!now.byId().containsKey(now.leader())) {
      throw RequestException.refused(
          before.elected()
              ? "the mode cannot be changed without a leader; see `quorate status`"
              : "the mode cannot be changed while the primary %s is unreachable; restart it, or run `quorate replication promote --plan`"
                  .formatted(now.name(now.leader())));
    }
  }

  private static void checkVersions(MemberStates now) {
    Set<String> older = now.notUpgraded();
    if (!older.isEmpty()) {
      throw RequestException.refused(
          "the mode cannot be changed until all members are known to apply entry version %d, because an older version would use its configured mode; upgrade or start %s"
              .formatted(Entry.RECORDED_MODE, now.names(older)));
    }
  }

  /** Refuses a mode in which the cluster could not accept writes. */
  private void checkReplicas(MemberStates now) {
    boolean elected = now.last().elected();
    int required = elected && !mode.equals("sync") ? 0 : ReplicaSet.wanted(mode, syncQuorum, 1) - 1;
    long available =
        now.byId().values().stream()
            .filter(
                reply ->
                    now.best().getLastIndex() - reply.getLastIndex() <= PromotionCoordinator.LATE)
            .map(TakeOverReply::getNodeId)
            .filter(id -> !id.equals(now.leader()) && !now.witnesses().contains(id))
            .count();
    if (available < required) {
      throw RequestException.refused(
          "mode %s needs %d reachable, up-to-date %s with data, but the cluster has %d; see `quorate replication replicas`"
              .formatted(mode, required, required == 1 ? "replica" : "replicas", available));
    }
  }

  private static void checkLoss(MemberStates now, boolean accepted) {
    if (now.loss().isNone()) {
      return;
    }
    String silent = now.names(now.silent());
    if (now.last().elected()) {
      throw RequestException.refused(
          "the mode cannot be changed without a majority: %s cannot be reached".formatted(silent));
    }
    if (!accepted) {
      throw RequestException.refused(
          "%s cannot be reached and may have been promoted; writes accepted there would be lost. Make sure that it is stopped, then repeat with --accept-loss (accept_loss)"
              .formatted(silent));
    }
  }

  /** Returns whether the current epoch records this mode. */
  boolean isRecordedIn(MemberStates now) {
    ReplicaSet current = now.lastInModeOf(now.leader());
    return now.group().recordsMode()
        && current.mode().equals(mode)
        && (!mode.equals("sync") || current.syncQuorum() == syncQuorum);
  }

  private String describe() {
    return mode.equals("sync") ? "sync with a sync quorum of " + syncQuorum : mode;
  }
}
