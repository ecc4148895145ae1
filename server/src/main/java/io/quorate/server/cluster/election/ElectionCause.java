package io.quorate.server.cluster.election;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.server.cluster.failover.ProbeResult;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.raft.Membership;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The explanation of a leader change, derived from what the nodes observed.
 *
 * @param trigger the event that started the election: bootstrap, timeout, process_exit, transfer,
 *     step_down, drain, stop, data_mismatch, remove, demote, witness, disk_full, disk_stalled,
 *     unhealthy, elect, restart, lost_quorum, promotion or unknown
 * @param kind the category of the root cause: process_exit, connection_lost, pause, gc, disk_stall,
 *     no_progress, requested, bootstrap, restarted or unknown
 * @param cause a one-sentence explanation for operators
 */
record ElectionCause(String trigger, String kind, String cause) {

  /**
   * The facts that are available when an election is recorded.
   *
   * @param winner the peer ID of the new leader
   * @param first whether this is the group's first recorded election
   * @param former the previous leader and its term
   * @param announced the previous leader's announcement that it was giving up leadership, if any
   * @param silenceMs the time from the last contact with the previous leader until this node became
   *     a candidate, or -1 if it was not measured
   * @param report the voters' observations of the previous leader
   * @param ownStall this node's diagnosis of why it lost leadership, if it was the previous leader
   *     itself
   */
  record Context(
      String winner,
      boolean first,
      LeaderTerm former,
      Optional<LeadershipIntent> announced,
      long silenceMs,
      LeaderFailureReport report,
      Optional<Stall> ownStall,
      Membership membership) {}

  /**
   * Returns the cause of the leader change that started an epoch. The cause is a restore from a
   * backup, a change of the replication mode, or the promotion of a replica.
   *
   * @param history the history of that epoch, or null if it is not available
   */
  static ElectionCause newEpoch(long epoch, @Nullable EpochHistory history) {
    String suffix = ", starting epoch " + epoch;
    if (history != null && history.restored()) {
      return new ElectionCause("restore", "requested", "restored from a backup" + suffix);
    }
    if (history != null && !history.previousSets().isEmpty()) {
      String mode = describeMode(history.initialSet());
      if (!mode.equals(describeMode(history.previousSets().getLast()))) {
        return new ElectionCause("mode_change", "requested", "mode changed to " + mode + suffix);
      }
    }
    return new ElectionCause("promotion", "requested", "promoted to primary" + suffix);
  }

  private static String describeMode(ReplicaSet set) {
    return set.mode()
        + (set.mode().equals("sync") ? " (quorum " + set.syncQuorum() + ")" : "")
        + (set.elected() && !set.mode().equals("consensus") ? " with automatic failover" : "");
  }

  static ElectionCause of(Context context) {
    if (context.announced().isPresent()) {
      return announced(context.announced().get(), context.winner(), context.membership());
    }
    if (context.former().leader().isEmpty()) {
      return context.first()
          ? new ElectionCause("bootstrap", "bootstrap", "the cluster was bootstrapped")
          : new ElectionCause(
              "restart", "restarted", "the new leader had not seen any leader since it restarted");
    }
    String name = context.membership().nameOf(context.former().leader());
    return context.former().leader().equals(context.winner())
        ? reelected(name, context)
        : leaderFailed(name, context);
  }

  private static ElectionCause reelected(String name, Context context) {
    return new ElectionCause(
        "lost_quorum",
        context.ownStall().map(Stall::kind).orElse("unknown"),
        name
            + " "
            + context
                .ownStall()
                .map(Stall::cause)
                .orElse("lost contact with a majority of the voters")
            + ", lost leadership, and was re-elected");
  }

  private static ElectionCause leaderFailed(String name, Context context) {
    ProbeResult verdict = context.report().verdict();
    String reportedBy =
        "%d of %d voters reported"
            .formatted(context.report().count(verdict), context.membership().voters().size());
    String heartbeatGap =
        context.silenceMs() < 0
            ? ""
            : "no heartbeat from %s for %d ms; ".formatted(name, context.silenceMs());
    String trigger = context.silenceMs() < 0 ? "unknown" : "timeout";
    return switch (verdict) {
      case EXITED ->
          new ElectionCause(
              "process_exit",
              "process_exit",
              "the process of %s exited: %s that its connections closed and new ones were refused"
                  .formatted(name, reportedBy));
      case UNRESPONSIVE ->
          new ElectionCause(
              trigger,
              "pause",
              heartbeatGap
                  + reportedBy
                  + " that it accepts connections but does not respond, so its process is paused or"
                  + " hung");
      case UNREACHABLE ->
          new ElectionCause(
              trigger,
              "connection_lost",
              heartbeatGap
                  + reportedBy
                  + " that it is unreachable, so its host or the network is down");
      case ALIVE ->
          new ElectionCause(
              trigger, "unknown", heartbeatGap + reportedBy + " that its process still responds");
      case UNKNOWN ->
          new ElectionCause(
              trigger,
              "unknown",
              context.silenceMs() < 0
                  ? "no voter observed why " + name + " lost leadership"
                  : "no heartbeat from %s for %d ms".formatted(name, context.silenceMs()));
    };
  }

  private static ElectionCause announced(
      LeadershipIntent intent, String winner, Membership membership) {
    String formerName = membership.nameOf(intent.getNodeId());
    String requestedBy =
        intent.getRequestedBy().isEmpty() ? "" : ", requested by " + intent.getRequestedBy();
    String trigger = intent.getTrigger();
    String cause =
        switch (trigger) {
          case "transfer" ->
              formerName
                  + " transferred leadership to "
                  + membership.nameOf(intent.getTarget())
                  + requestedBy;
          case "step_down" -> formerName + " stepped down" + requestedBy;
          case "elect" ->
              "%s was isolated from its peers for %d ms to cause an election%s"
                  .formatted(formerName, intent.getIsolationMs(), requestedBy);
          case "drain" -> formerName + " is being drained" + requestedBy;
          case "stop" -> formerName + " was stopped";
          case "remove" -> formerName + " is being removed" + requestedBy;
          case "demote" -> formerName + " is being demoted to learner" + requestedBy;
          case "data_mismatch" ->
              "the data on " + formerName + " differs from the data on a majority of the nodes";
          case "witness" ->
              formerName
                  + " is a witness; it was elected because it had the most recent log, and"
                  + " transferred leadership to a member with data";
          case "disk_full" -> "the disk of " + formerName + " is full";
          case "disk_stalled" -> "the disk of " + formerName + " stalled: " + intent.getReason();
          case "unhealthy" -> formerName + " could not serve: " + intent.getReason();
          default -> formerName + " gave up leadership (" + trigger + ")" + requestedBy;
        };
    String reelectedSuffix = intent.getNodeId().equals(winner) ? ", but was then re-elected" : "";
    String kind =
        switch (trigger) {
          case "disk_stalled" -> "disk_stall";
          case "unhealthy" -> "no_progress";
          default -> "requested";
        };
    return new ElectionCause(trigger, kind, cause + reelectedSuffix);
  }
}
