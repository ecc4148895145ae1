package io.quorate.server.replication.promotion;

import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores a running cluster from a backup that its members have already copied, by starting a new
 * epoch from that backup.
 *
 * <p>Each member switches atomically. Before the switch it has its old log. Afterward it has the
 * complete backup, plus a log entry that is newer than every old log. Even if nodes crash during
 * the restore, the next promotion that reaches a majority therefore finds either all previously
 * acknowledged writes or the backup.
 */
final class InPlaceRestoreCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(InPlaceRestoreCoordinator.class);

  /**
   * How long the members may take to complete a restore. Each member must save the writes that the
   * restore discards and open its copy of the backup.
   */
  private static final Duration RESTORE_TIMEOUT = Duration.ofMinutes(5);

  /**
   * How long to wait for a leader before the restore is rejected. An election normally finishes
   * sooner.
   */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(10);

  private final PromotionRpcClient rpc;
  private final Consumer<Promotion> resume;

  /**
   * Creates a coordinator.
   *
   * @param resume a callback that returns the members to service with their existing data if the
   *     restore is aborted after their logs were frozen
   */
  InPlaceRestoreCoordinator(PromotionRpcClient rpc, Consumer<Promotion> resume) {
    this.rpc = rpc;
    this.resume = resume;
  }

  /**
   * Restores the cluster from the backup, or only reports the effect if the request is a dry run. A
   * restore discards all writes that were made after the backup.
   */
  PromotionReply run(RestoreClusterRequest request) {
    TermIndex backupEnd = new TermIndex(request.getTerm(), request.getIndex());
    MemberStates states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
    Deadline deadline = Deadline.after(ELECTION_TIMEOUT);
    while (!states.acceptsWrites(states.leader()) && !deadline.isPast()) {
      PromotionRpcClient.pause(20);
      states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
    }
    String leader = states.leader();
    if (!states.acceptsWrites(leader)) {
      throw RequestException.unavailable("the cluster has no leader at the moment; try again");
    }
    states.checkConflicts();
    Ballot ballot = EpochPlanner.nextBallot(states);
    PromotionReply.Builder reply =
        reply(states, EpochPlanner.fromBackup(states, ballot, leader, backupEnd), leader);
    String lost =
        "%,d log entries will be lost, and so will any that are written before the restore"
            .formatted(reply.getLostEntries());
    if (request.getDryRun()) {
      return reply.setEpoch(states.group().epoch()).setMessage(lost).build();
    }
    if (!request.getAcceptLoss()) {
      throw RequestException.refused(
          lost + ". To accept the loss, repeat with --accept-loss (accept_loss)");
    }
    states.checkBackupCopied(backupEnd);
    long startNanos = System.nanoTime();
    MemberStates sealed = rpc.seal(states, ballot, leader, true);
    try {
      sealed.checkBackupCopied(backupEnd);
    } catch (RequestException rejection) {
      try {
        // The restore has been aborted, so promote the leader again to make the members resume
        // accepting log entries.
        resume.accept(Promotion.of(leader));
      } catch (RequestException resumeFailure) {
        // Only log the failure, because the members retry on their own once a quorum is reachable.
        LOG.info(
            "the cluster has no leader until more members respond: {}",
            resumeFailure.error().getMessage());
        if (!sealed.byId().isEmpty()) {
          throw PromotionErrorBuilder.of(rpc, "", 0, "", rejection);
        }
      }
      throw rejection;
    }
    GroupSpec next = EpochPlanner.fromBackup(sealed, ballot, leader, backupEnd);
    Set<String> copied = sealed.membersWithBackup(backupEnd);
    LOG.info(
        "restoring {} to log index {} in epoch {}",
        sealed.names(copied),
        backupEnd.index(),
        next.epoch());
    MemberStates after;
    try {
      // Send the request to switch to the backup to all members concurrently, because any of them
      // can become the leader. A member that lacks the backup copies it from another member.
      rpc.awaitServing(
          next,
          sealed,
          Deadline.after(RESTORE_TIMEOUT),
          next.peers().stream()
              .filter(peer -> copied.contains(peer.id()))
              .map(member -> rpc.enter(member, next))
              .toList(),
          /* needsFirstPrimary= */ false);
      after = rpc.queryStates(PromotionRpcClient.ENTER_TIMEOUT);
    } catch (RequestException e) {
      throw unknownOutcome();
    }
    EpochHistory history = after.group().history();
    if (!after.acceptsWrites(after.leader()) || history == null || !history.includes(ballot.id())) {
      throw unknownOutcome();
    }
    // Clients kept writing until the logs were sealed, so only those show what was lost.
    return PromotionExecutor.done(
        reply(sealed, next, leader), after, Duration.ofNanos(System.nanoTime() - startNanos), true);
  }

  /** Describes the part of the members' logs that the next epoch discards. */
  private static PromotionReply.Builder reply(MemberStates states, GroupSpec next, String leader) {
    long keptIndex =
        Objects.requireNonNull(next.history())
            .forkPoint(GroupSpec.of(states.best().getGroup()))
            .orElseThrow()
            .index();
    return PromotionReply.newBuilder()
        .setFrom(states.name(leader))
        .setKeptIndex(keptIndex)
        .setLostEntries(Math.max(0, states.best().getLastIndex() - keptIndex))
        .setDataLossPossible(true);
  }

  private static RequestException unknownOutcome() {
    return RequestException.of(
        ErrorCode.UNAVAILABLE,
        Outcome.UNKNOWN,
        "the outcome of the restore is unknown: the cluster may continue from the backup or with"
            + " its previous data; check `quorate status`");
  }
}
