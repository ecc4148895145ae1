package io.quorate.server.replication.promotion;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;

/**
 * Builds the error for a promotion that failed after members had stopped accepting log entries for
 * it. The error describes the state that the cluster was left in.
 */
final class PromotionErrorBuilder {
  private PromotionErrorBuilder() {}

  /**
   * Queries the members and returns the error to report. Blocks.
   *
   * @param requestedPrimary the name of the requested primary, or an empty string if there is none
   * @param startedEpoch the last epoch that a member was asked to start, or 0 if there is none
   * @param consequences sentences to append about any data loss or lowered write quorum in the new
   *     epoch
   */
  static RequestException of(
      PromotionRpcClient rpc,
      String requestedPrimary,
      long startedEpoch,
      String consequences,
      RequestException cause) {
    String reason = cause.error().getMessage();
    if (Thread.currentThread().isInterrupted()) {
      return unknown("the promotion did not complete: " + reason);
    }
    MemberStates states;
    try {
      states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
    } catch (RequestException e) {
      return unknown("the promotion did not complete: " + reason);
    }
    if (!states.acceptsWrites(states.leader())) {
      return unknown(
          "the promotion did not complete, and no reachable member is accepting writes: "
              + reason
              + states.describeFaultyFirstPrimary("")
              + recoveryAdvice(states));
    }
    String leader = states.name(states.leader());
    if (states.group().epoch() < startedEpoch) {
      return unknown(
          "the promotion did not complete: %s. %s is accepting writes, and the unreachable member that was asked to start epoch %d may be too; stop one of them"
              .formatted(reason, leader, startedEpoch));
    }
    if (requestedPrimary.isEmpty()
        || requestedPrimary.equals(leader)
        || states.latestInSyncSet().elected()) {
      return unknown(
          "the promotion did not complete: %s. %s is now the leader%s"
              .formatted(reason, leader, consequences));
    }
    return RequestException.of(
        ErrorCode.ABANDONED,
        Outcome.NOT_APPLIED,
        "%s was not promoted: %s. %s is now the primary, in epoch %d%s"
            .formatted(requestedPrimary, reason, leader, states.group().epoch(), consequences));
  }

  /**
   * Returns advice for the operator on members whose logs a failed promotion has left frozen. The
   * advice is appended to the error message, and is empty if there are no such members.
   */
  static String recoveryAdvice(MemberStates states) {
    if (!states.isAnySealed() || states.acceptsWrites(states.leader())) {
      return "";
    }
    if (states.loss().isNone()) {
      return ". The members should resume automatically within a few seconds; if they do not, check"
          + " their logs";
    }
    return ". The members will resume automatically once %s can be reached. Otherwise, stop the unreachable members permanently and run `quorate %s --accept-loss`"
        .formatted(
            states.names(states.unresponsive()),
            states.usesElections() ? "recover quorum" : "failover --to " + states.best().getName());
  }

  private static RequestException unknown(String message) {
    return RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, message);
  }
}
