package io.quorate.server.replication.promotion;

import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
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
 * Has a running cluster go on from a backup that its members have copied.
 *
 * <p>Until a member enters the new epoch it has its old log, and afterwards all of the backup, and
 * an entry that outranks old logs. So whoever dies, and whenever: as long as a majority answers,
 * the next take-over finds either all that was acknowledged before, or the backup.
 */
final class InPlaceRestoreCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(InPlaceRestoreCoordinator.class);

  /** Members write down all that is lost, and open the copy. */
  private static final Duration GO_BACK = Duration.ofMinutes(5);

  /** Somebody leads by then, as a rule. */
  private static final Duration ELECTION = Duration.ofSeconds(10);

  private final PromotionRpc steps;
  private final Consumer<PromotionRequest> again;

  /**
   * @param again has the members go on as before, when they were sealed for nothing
   */
  InPlaceRestoreCoordinator(PromotionRpc steps, Consumer<PromotionRequest> again) {
    this.steps = steps;
    this.again = again;
  }

  /** What was written after the backup is given up by all. */
  PromotionReply run(PromotionRequest request) {
    TermIndex begins = new TermIndex(request.getBackupTerm(), request.getBackupIndex());
    MemberStates now = steps.look(PromotionRpc.BUSY);
    Deadline patience = Deadline.after(ELECTION);
    while (!now.serves(now.leader()) && !patience.isPast()) {
      PromotionRpc.pause(20);
      now = steps.look(PromotionRpc.BUSY);
    }
    String leader = now.leader();
    if (!now.serves(leader)) {
      throw RequestException.unavailable("nobody leads at this moment: try again");
    }
    now.checkConflicts();
    Ballot ballot = EpochPlanner.ballot(now);
    long kept =
        Objects.requireNonNull(EpochPlanner.onBackup(now, ballot, leader, begins).lineage())
            .split(GroupSpec.of(now.best().getGroup()))
            .orElseThrow()
            .index();
    PromotionReply.Builder reply =
        PromotionReply.newBuilder().setFrom(now.name(leader)).setKeptIndex(kept);
    String lost = "%,d entries of the log are lost".formatted(now.best().getLastIndex() - kept);
    if (request.getPlan()) {
      return reply.setEpoch(now.group().epoch()).setMessage(lost).build();
    }
    if (!request.getAcceptLoss()) {
      throw RequestException.refused(lost + ". Accept that with --accept-loss (accept_loss)");
    }
    now.checkCopied(begins);
    long began = System.nanoTime();
    MemberStates sealed = steps.seal(now, ballot, leader, true);
    try {
      sealed.checkCopied(begins);
    } catch (RequestException refusal) {
      try {
        again.accept(PromotionRequest.newBuilder().setNode(leader).build()); // as it was before
      } catch (RequestException later) { // they do it themselves once enough of them are there
        LOG.info("nobody leads until more members answer: {}", later.error().getMessage());
        if (!sealed.byId().isEmpty()) {
          throw PromotionFailure.of(steps, "", 0, "", refusal);
        }
      }
      throw refusal;
    }
    GroupSpec next = EpochPlanner.onBackup(sealed, ballot, leader, begins);
    Set<String> copied = sealed.copied(begins);
    LOG.info(
        "{} go back to entry {} in epoch {}", sealed.names(copied), begins.index(), next.epoch());
    MemberStates after;
    try {
      // All at once: any of them will do. Who has no copy needs one of theirs.
      steps.awaitServing(
          next,
          sealed,
          Deadline.after(GO_BACK),
          next.peers().stream()
              .filter(peer -> copied.contains(peer.id()))
              .map(member -> steps.enter(member, next))
              .toList(),
          /* needsFounder= */ false);
      after = steps.look(PromotionRpc.ENTER);
    } catch (RequestException trouble) {
      throw undecided();
    }
    EpochHistory lineage = after.group().lineage();
    if (!after.serves(after.leader()) || lineage == null || !lineage.includes(ballot.id())) {
      throw undecided();
    }
    return PromotionCoordinator.done(
        reply, after, Duration.ofNanos(System.nanoTime() - began), true);
  }

  private static RequestException undecided() {
    return RequestException.of(
        ErrorCode.UNAVAILABLE,
        Outcome.UNKNOWN,
        "the cluster may go on from the backup, or with all that it had: see quorate status");
  }
}
