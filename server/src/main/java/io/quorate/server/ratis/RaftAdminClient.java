package io.quorate.server.ratis;

import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.server.RaftServer;

/** Submits membership changes and leadership transfers to the local {@code RaftServer}. */
final class RaftAdminClient {
  private static final int TRANSFER_ATTEMPTS = 3;

  private final RaftServer server;
  private final RaftAdminRequestFactory requests;
  private final RaftExceptionTranslator failures;
  private final LongSupplier term;
  private final Executor completions;

  private volatile Runnable beforeTransfer = () -> {};
  private volatile Runnable afterTransfer = () -> {};

  @GuardedBy("this")
  private int transfers;

  /**
   * Creates the client.
   *
   * @param completions the executor that completes the returned futures. Ratis completes its own
   *     under the member's lock, where a callback must not block.
   */
  RaftAdminClient(
      RaftServer server,
      RaftAdminRequestFactory requests,
      RaftExceptionTranslator failures,
      LongSupplier term,
      Executor completions) {
    this.server = server;
    this.requests = requests;
    this.failures = failures;
    this.term = term;
    this.completions = completions;
  }

  void aroundTransfer(Runnable before, Runnable after) {
    beforeTransfer = before;
    afterTransfer = after;
  }

  CompletableFuture<Void> setConfiguration(
      Membership current, Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    return result(
        () -> server.setConfigurationAsync(requests.setConfiguration(current, voters, learners)),
        failures::ofMembershipChange);
  }

  CompletableFuture<Void> transferLeadership(String target, Duration timeout) {
    Deadline deadline = Deadline.after(timeout);
    beginTransfer();
    return transfer(target, deadline, TRANSFER_ATTEMPTS)
        .whenComplete((done, failure) -> endTransfer());
  }

  /**
   * Repeats a transfer that times out early, unless there has been an election. Ratis 3.3.1 does
   * not cancel the timer of a completed transfer, which then aborts this node's next one.
   */
  private CompletableFuture<Void> transfer(String target, Deadline deadline, int attempts) {
    long startTerm = term.getAsLong();
    // Ratis would replace a timeout of zero with its default.
    Duration timeout = Comparators.max(Duration.ofMillis(1), deadline.remaining());
    return result(
            () -> server.transferLeadershipAsync(requests.transferLeadership(target, timeout)),
            failures::ofAdmin)
        .exceptionallyCompose(failure -> {
          CompletableFuture<Void> failed = CompletableFuture.failedFuture(failure);
          boolean timedOut =
              ExceptionCauses.of(failure) instanceof RequestException e
                  && e.error().getCode() == ErrorCode.TIMEOUT;
          // The first attempt may have taken effect, so a rejection must not replace its error.
          return timedOut && attempts > 1 && !deadline.isPast() && term.getAsLong() == startTerm
              ? transfer(target, deadline, attempts - 1).exceptionallyCompose(_ -> failed)
              : failed;
        });
  }

  private synchronized void beginTransfer() {
    if (transfers++ == 0) {
      beforeTransfer.run();
    }
  }

  /** Ratis rejects a concurrent transfer at once, which must not count as the end of the first. */
  private synchronized void endTransfer() {
    if (--transfers == 0) {
      afterTransfer.run();
    }
  }

  private interface Call {
    CompletableFuture<RaftClientReply> start() throws IOException;
  }

  private CompletableFuture<Void> result(
      Call call, Function<Throwable, RequestException> translator) {
    try {
      return call.start()
          .handleAsync(
              (reply, failure) -> {
                Throwable cause = failure != null ? failure : reply.getException();
                if (cause != null) {
                  throw translator.apply(cause);
                }
                return null;
              },
              completions);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(translator.apply(e));
    }
  }
}
