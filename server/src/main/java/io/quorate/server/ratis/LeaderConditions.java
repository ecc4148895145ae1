package io.quorate.server.ratis;

import io.quorate.text.TermFormat;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The facts that decide whether the leader of a term may accept writes. It is not enough that Ratis
 * considers the leader ready: the node must also be healthy, store data, and have the support of
 * enough members. {@link LeaderReadiness} collects the facts.
 *
 * @param eligible whether the current epoch allows this node to be the leader
 * @param failed whether writing the log or applying an entry has failed
 * @param isolated whether this node has lost contact with a majority in this term
 * @param fenceReason why this node must not lead, or null if it may
 * @param readyTerm the last term in which Ratis notified this node that it was ready to lead
 * @param confirmed false while a restarted primary waits for replicas to confirm its role
 * @param unconfirmedReason the replicas that it waits for, as a message, or null if none are known
 * @param startingEpoch whether the first entry of a promoted primary has yet to take effect
 */
record LeaderConditions(
    long term,
    boolean eligible,
    boolean failed,
    boolean isolated,
    @Nullable String fenceReason,
    boolean readyInRatis,
    long readyTerm,
    boolean confirmed,
    @Nullable String unconfirmedReason,
    boolean startingEpoch,
    boolean keepsData) {

  /** Returns whether this node is allowed and healthy enough to act as the leader. */
  boolean mayLead() {
    return eligible && !failed && !isolated && fenceReason == null;
  }

  boolean isReady() {
    return mayLead()
        && readyInRatis
        && readyTerm == term
        && confirmed
        && !startingEpoch
        && keepsData;
  }

  /** Returns whether a leader that is not ready can be expected to become ready shortly. */
  boolean expectsToBeReady() {
    return mayLead() && keepsData && unconfirmedReason == null;
  }

  String notReadyReason(Supplier<String> unresponsiveVoters) {
    if (!keepsData) {
      return "this node is a witness and has the newest log; it will transfer leadership as soon as"
          + " a member with data has caught up";
    }
    if (startingEpoch) {
      return "this node has just become the primary and is waiting for enough members to follow it";
    }
    if (fenceReason != null) {
      return "this node cannot lead: " + fenceReason;
    }
    if (unconfirmedReason != null) {
      return unconfirmedReason;
    }
    return isolated
        ? "this leader has lost contact with a majority of the voters: no response from "
            + unresponsiveVoters.get()
        : "elected in " + TermFormat.format(term) + " and not ready yet";
  }
}
