package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.EpochChangedException;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.WriteLostException;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * After the cluster has gone on to another epoch, or to another leader after a tentative put, calls
 * wait until it is known that this client's last acknowledged write is still there. If it is not,
 * one of them fails with {@link WriteLostException}, and has no effect. Only touched by the loop.
 */
final class LostWriteCheck {
  private static final ByteString ANY_KEY = ByteString.copyFromUtf8("?");
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final CallDispatcher calls;
  private final SessionToken token;
  private final ClusterIdentity group;
  private final List<Call> held = new ArrayList<>();

  /** The highest that a node has told. */
  private long term;

  /** What this client had seen when it last lost its connection to a leader. */
  private @Nullable ConsistencyToken leaderLostAt;

  LostWriteCheck(CallDispatcher calls, SessionToken token, ClusterIdentity group) {
    this.calls = calls;
    this.token = token;
    this.group = group;
  }

  void told(long ofTerm) {
    term = Math.max(term, ofTerm);
  }

  /** The next call may reach another leader before any node has told of one. */
  void leaderLost() {
    leaderLostAt = token.get();
  }

  /** Whether the call waits: it is attempted again, or ended, when more is known. */
  boolean holds(Call call) {
    var write = token.doubted(group.epoch());
    return holds(call, write == null ? doubtedTentative() : write);
  }

  /** The same for a read that is answered: perhaps under a leader that lacks a tentative put. */
  boolean holdsAnswered(Call read) {
    return holds(read, doubtedTentative());
  }

  private @Nullable ConsistencyToken doubtedTentative() {
    var write = token.firstTentative();
    var seen = write == null ? null : token.get();
    if (write == null || seen == null) {
      return null;
    }
    var lostAt = leaderLostAt;
    return write.term() < Math.max(term, seen.term())
            || write.epoch() < group.epoch()
            || (lostAt != null && lostAt.max(write).equals(lostAt))
        ? write
        : null;
  }

  private boolean holds(Call call, @Nullable ConsistencyToken write) {
    if (write == null || !isMeant(call)) {
      return false;
    }
    if (call.history().isEmpty()) {
      call.note("waits to know whether this client's last write is still there");
    }
    held.add(call);
    if (held.size() == 1) {
      look(write);
    }
    return true;
  }

  /**
   * Not one that has been sent already. Reads that may be stale promise nothing, and the keeper of
   * a lease would keep it to itself.
   */
  private static boolean isMeant(Call call) {
    if (call.request instanceof Request.Write write) {
      var operation = write.operation();
      return write.inSession()
          && !call.mayHaveBeenSent()
          && !operation.hasLeaseGrant()
          && !operation.hasLeaseKeepAlive()
          && !operation.hasLeaseRevoke();
    }
    if (!(call.request instanceof Request.Read read)) {
      return false;
    }
    return switch (read.request().getOptions().getConsistency()) {
      case LINEARIZABLE, LEASE, SESSION -> true;
      default -> false;
    };
  }

  private void look(ConsistencyToken write) {
    var options =
        ReadOptions.newBuilder()
            .setConsistency(Consistency.AT_LEAST)
            .setToken(Encode.token(write))
            .build();
    var read =
        ReadRequest.newBuilder().setGet(Get.newBuilder().setKey(ANY_KEY)).setOptions(options);
    var unused =
        calls
            .submit(
                new Request.Read(read.build(), ReadPreference.PRIMARY_PREFERRED),
                new CallScope(PATIENCE_NANOS))
            .whenComplete((answer, failure) -> found(write, answer, failure));
  }

  private void found(
      ConsistencyToken write, @Nullable Response answer, @Nullable Throwable failure) {
    var waiting = List.copyOf(held);
    held.clear();
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    if (cause instanceof WriteLostException lost) {
      var untold = waiting.stream().filter(call -> !call.done).findFirst();
      if (untold.isEmpty()) {
        return; // the next call has it looked for again, and is told
      }
      token.forget(write, group.epoch());
      calls.sessions().forget();
      calls.fail(untold.get(), lost);
    } else if (cause != null && isFinal(cause) && token.isTentative(write)) {
      // Nothing is proved: the next call has it looked for again.
      waiting.forEach(call -> calls.fail(call, ClientContext.rethrown(cause)));
      return;
    } else if (answer == null ? isFinal(cause) : answer.link().epoch() >= group.epoch()) {
      token.settle(write);
    } else { // a node that has not followed yet may have it all the same
      waiting.forEach(calls::attemptSoon);
      return;
    }
    waiting.forEach(calls::attempt);
  }

  /** The calls will meet the same. */
  private static boolean isFinal(@Nullable Throwable cause) {
    return !(cause instanceof EpochChangedException)
        && !(cause instanceof QuorateException known && known.retryable());
  }
}
