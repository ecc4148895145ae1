package io.quorate.server.shipping;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.TailReadIndexRequest;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;

/**
 * The read index requests of one mirror that have not been answered. A read index is released only
 * after the entry at that index has been sent, and only if that entry is the one that the leader
 * confirmed. A mirror that has processed the reply has therefore applied the index on the leader's
 * history. One thread adds requests, and another takes replies.
 */
final class PendingReadIndexes {
  static final int MAX_PENDING = 1024;

  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(1);
  private static final Set<Consistency> LEVELS =
      EnumSet.of(
          Consistency.LINEARIZABLE, Consistency.LEASE, Consistency.BOUNDED, Consistency.EVENTUAL);

  private record Pending(long id, Deadline deadline, CompletableFuture<TailReadIndexReply> reply) {}

  private final Upstream upstream;
  private final Runnable onResolved;
  private final Queue<Pending> pending = new LinkedBlockingQueue<>(MAX_PENDING);

  PendingReadIndexes(Upstream upstream, Runnable onResolved) {
    this.upstream = upstream;
    this.onResolved = onResolved;
  }

  /** Starts to obtain a read index. Returns false if too many requests are pending. */
  boolean add(TailReadIndexRequest request) {
    Deadline deadline =
        Deadline.ofRequest(request.getTimeoutMs()).orEarlier(Deadline.after(MAX_TIMEOUT));
    CompletableFuture<TailReadIndexReply> reply =
        CompletableFuture.completedFuture(request.getConsistency())
            .thenCompose(level -> {
              if (!LEVELS.contains(level)) {
                throw RequestException.invalid("no read index is needed for " + level);
              }
              return upstream.readIndex(level, deadline);
            });
    boolean added = pending.offer(new Pending(request.getId(), deadline, reply));
    NodeThreads.whenDone(reply, (_, _) -> onResolved.run());
    return added;
  }

  /** Returns whether a read index has been obtained but not sent yet. */
  boolean isWaitingForEntries() {
    return pending.stream().anyMatch(it -> it.reply().isDone());
  }

  /**
   * Removes and returns the replies that may be sent now.
   *
   * @param verified whether the mirror has been sent a digest, with which it verifies its history
   */
  List<TailReadIndexReply> takeReplies(LogCursor cursor, boolean verified)
      throws ShippingException {
    var replies = new ArrayList<TailReadIndexReply>();
    for (var requests = pending.iterator(); requests.hasNext(); ) {
      Pending request = requests.next();
      Optional<TailReadIndexReply> reply = reply(request, cursor, verified);
      if (reply.isPresent()) {
        requests.remove();
        replies.add(reply.get().toBuilder().setId(request.id()).build());
      }
    }
    return replies;
  }

  private static Optional<TailReadIndexReply> reply(
      Pending request, LogCursor cursor, boolean verified) throws ShippingException {
    Future.State state = request.reply().state();
    if (state == Future.State.FAILED) {
      return error(
          switch (ExceptionCauses.of(request.reply().exceptionNow())) {
            case RequestException e -> e;
            case TimeoutException _ -> timeout("no leader confirmed a read index in time");
            case Throwable e -> RequestException.unavailable("no read index is available: " + e);
          });
    }
    if (state == Future.State.SUCCESS && verified) {
      TailReadIndexReply reply = request.reply().resultNow();
      TermIndex sent = cursor.position();
      if (reply.hasError()) {
        return Optional.of(reply);
      }
      if (sent.index() >= reply.getIndex() || sent.term() > reply.getTerm()) {
        var confirmed = new TermIndex(reply.getTerm(), reply.getIndex());
        return cursor.hasRead(confirmed)
            ? Optional.of(reply)
            : error(
                RequestException.unavailable(
                    "the read index %s is not part of the upstream's history"
                        .formatted(confirmed)));
      }
    }
    if (!request.deadline().isPast()) {
      return Optional.empty();
    }
    return error(
        timeout(
            state == Future.State.SUCCESS
                ? "the mirror did not receive the entries up to the read index in time"
                : "no leader confirmed a read index in time"));
  }

  private static RequestException timeout(String message) {
    return RequestException.timeout(Outcome.NOT_APPLIED, message);
  }

  private static Optional<TailReadIndexReply> error(RequestException cause) {
    return Optional.of(TailReadIndexReply.newBuilder().setError(cause.error()).build());
  }
}
