package io.quorate.server.cluster.admin;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.Reconfiguration;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Runs a call where the leader is: here, or there. Blocks. */
final class LeaderForwarder {
  /**
   * An election or a new leader's first entry takes less; without a majority there is no use in
   * waiting longer.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final Replicator replicator;

  LeaderForwarder(Replicator replicator) {
    this.replicator = replicator;
  }

  /**
   * @param there sends the call, marked as forwarded, to an address
   */
  <R> R onLeader(
      RequestContext call, Supplier<R> here, Function<String, CompletableFuture<R>> there) {
    Waits.until(
        () -> replicator.leadership().ready() || isLedElsewhere(), shorter(call.deadline()));
    if (replicator.leadership().ready()) {
      return here.get();
    }
    if (call.caller().isNode()) {
      Reconfiguration.requireLeader(replicator);
    }
    String address = leaderAddress();
    try {
      return to(address, call.deadline(), there);
    } catch (RequestException e) {
      var error = e.error();
      boolean unsent =
          error.getNode().isEmpty() // errors from another node carry its name
              && error.getCode() == ErrorCode.UNAVAILABLE
              && error.getOutcome() == Outcome.NOT_APPLIED;
      throw unsent
          ? RequestException.unavailable(
              "the %s at %s is unreachable; nothing was changed"
                  .formatted(replicator.hasPrimary() ? "primary" : "leader", address))
          : e;
    }
  }

  <R> R to(String address, Deadline deadline, Function<String, CompletableFuture<R>> there) {
    return Waits.result(there.apply(address), deadline, Outcome.UNKNOWN, "the call to " + address);
  }

  /** Throws UNAVAILABLE when no leader is known. */
  String leaderAddress() {
    String address = replicator.leaderAddress();
    if (address.isEmpty()) {
      throw RequestException.unavailable(
          replicator
              .unconfirmedBecause()
              .orElse(
                  replicator.hasPrimary()
                      ? "there is no primary; nothing was changed"
                      : "no leader is known at this moment: more than half of the voters must run"
                          + " and reach each other"));
    }
    return address;
  }

  private boolean isLedElsewhere() {
    Leadership leadership = replicator.leadership();
    return !leadership.leads()
        && !leadership.leader().isEmpty()
        && !leadership.leader().equals(replicator.self());
  }

  private static Deadline shorter(Deadline deadline) {
    return deadline.remaining().compareTo(PATIENCE) < 0 ? deadline : Deadline.after(PATIENCE);
  }
}
