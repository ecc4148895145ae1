package io.quorate.server.cluster.admin;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.server.security.Authorizer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs a request locally if this node is the leader, and forwards it to the leader otherwise. All
 * methods may block.
 */
final class LeaderForwarder {
  /**
   * How long a request waits for a leader. This is enough for an election and the new leader's
   * first commit; without a quorum, waiting longer would not help.
   */
  private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofSeconds(2);

  private final Replicator replicator;
  private final Authorizer authorizer;

  LeaderForwarder(Replicator replicator, Authorizer authorizer) {
    this.authorizer = authorizer;
    this.replicator = replicator;
  }

  /**
   * Runs the request on the leader and returns the result.
   *
   * @param command the CLI command that repeats the request; see {@link Authorizer#confirm}
   * @param localCall runs the request on this node
   * @param remoteCall sends the request, marked as forwarded, to the given address
   */
  <R> R onLeader(
      RequestContext call,
      String command,
      Supplier<R> localCall,
      Function<String, CompletableFuture<R>> remoteCall) {
    BlockingWaits.until(
        () -> replicator.leadership().ready() || hasRemoteLeader(), capDeadline(call.deadline()));
    if (replicator.leadership().ready()) {
      // Unlike an elected leader, an appointed primary can make changes without a majority.
      if (replicator.commitPolicy().hasPrimary()) {
        authorizer.confirm(call.caller(), command);
      }
      return localCall.get();
    }
    if (call.caller().isNode()) {
      MembershipChanger.requireLeader(replicator);
    }
    String address = leaderAddress();
    try {
      return forwardTo(address, call.deadline(), remoteCall);
    } catch (RequestException e) {
      var error = e.error();
      boolean unsent =
          // An error without a node name was raised locally, not returned by the leader.
          error.getNode().isEmpty()
              && error.getCode() == ErrorCode.UNAVAILABLE
              && error.getOutcome() == Outcome.NOT_APPLIED;
      throw unsent
          ? RequestException.unavailable(
              "the %s at %s is unreachable; nothing was changed"
                  .formatted(
                      replicator.commitPolicy().hasPrimary() ? "primary" : "leader", address))
          : e;
    }
  }

  <R> R forwardTo(
      String address, Deadline deadline, Function<String, CompletableFuture<R>> remoteCall) {
    return BlockingWaits.result(
        remoteCall.apply(address), deadline, Outcome.UNKNOWN, "the request to " + address);
  }

  /** Returns the leader's gRPC address, or throws {@code UNAVAILABLE} if no leader is known. */
  String leaderAddress() {
    String address = replicator.leaderAddress();
    if (address.isEmpty()) {
      throw RequestException.unavailable(
          replicator
              .unconfirmedReason()
              .orElse(
                  replicator.commitPolicy().hasPrimary()
                      ? "there is no primary; nothing was changed"
                      : "no leader is known; a majority of the voters must be running and able to"
                          + " reach each other"));
    }
    return address;
  }

  private boolean hasRemoteLeader() {
    Leadership leadership = replicator.leadership();
    return !leadership.isLeader()
        && !leadership.leader().isEmpty()
        && !leadership.leader().equals(replicator.self());
  }

  private static Deadline capDeadline(Deadline deadline) {
    return deadline.remaining().compareTo(LEADER_WAIT_TIMEOUT) < 0
        ? deadline
        : Deadline.after(LEADER_WAIT_TIMEOUT);
  }
}
