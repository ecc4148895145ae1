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
 * Detects acknowledged writes that were lost in a failover. After an epoch change, or after a
 * leader change that follows a tentative put (one acknowledged before commit), new calls are held
 * until the client has verified that its last acknowledged write still exists. If the write is
 * gone, one of the waiting calls fails with {@link WriteLostException} and has no effect. Confined
 * to the event loop.
 */
final class LostWriteCheck {
  private static final ByteString PROBE_KEY = ByteString.copyFromUtf8("?");
  private static final long CHECK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final CallDispatcher calls;
  private final SessionToken token;
  private final ClusterIdentity identity;
  private final List<Call> held = new ArrayList<>();

  /** The highest term that any node has reported. */
  private long term;

  /**
   * The highest log position that the client had seen when it last lost its connection to the
   * leader.
   */
  private @Nullable ConsistencyToken leaderLostAt;

  LostWriteCheck(CallDispatcher calls, SessionToken token, ClusterIdentity identity) {
    this.calls = calls;
    this.token = token;
    this.identity = identity;
  }

  void onTerm(long reportedTerm) {
    term = Math.max(term, reportedTerm);
  }

  /**
   * Records that the connection to the leader was lost. The next call may reach a new leader before
   * any node has reported the change.
   */
  void onLeaderLost() {
    leaderLostAt = token.get();
  }

  /**
   * Holds the call if an earlier write must be verified first, and returns whether it did. A held
   * call is retried or failed when the check completes.
   */
  boolean holdIfUnverified(Call call) {
    var write = token.unverifiedWrite(identity.epoch());
    return holdIfUnverified(call, write == null ? unverifiedTentative() : write);
  }

  /**
   * Like {@link #holdIfUnverified(Call)}, but for a read whose response has already arrived. The
   * response may come from a new leader that lacks a put that was acknowledged before commit.
   */
  boolean holdReadIfUnverified(Call read) {
    return holdIfUnverified(read, unverifiedTentative());
  }

  private @Nullable ConsistencyToken unverifiedTentative() {
    var write = token.firstTentative();
    var seen = write == null ? null : token.get();
    if (write == null || seen == null) {
      return null;
    }
    var lostAt = leaderLostAt;
    return write.term() < Math.max(term, seen.term())
            || write.epoch() < identity.epoch()
            || (lostAt != null && lostAt.max(write).equals(lostAt))
        ? write
        : null;
  }

  private boolean holdIfUnverified(Call call, @Nullable ConsistencyToken write) {
    if (write == null || !isSubjectToCheck(call)) {
      return false;
    }
    if (call.history().isEmpty()) {
      call.addHistory("waiting to verify that this client's last write survived the failover");
    }
    held.add(call);
    if (held.size() == 1) {
      verify(write);
    }
    return true;
  }

  /**
   * Returns whether a call must wait for the lost-write check. Writes that may already have been
   * sent are exempt, as are reads that allow stale data. So are lease operations, because a
   * background lease renewer would hide the error from the application.
   */
  private static boolean isSubjectToCheck(Call call) {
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

  private void verify(ConsistencyToken write) {
    var options =
        ReadOptions.newBuilder()
            .setConsistency(Consistency.AT_LEAST)
            .setToken(ProtoEncoder.token(write))
            .build();
    var read =
        ReadRequest.newBuilder().setGet(Get.newBuilder().setKey(PROBE_KEY)).setOptions(options);
    var unused =
        calls
            .submit(
                new Request.Read(read.build(), ReadPreference.PRIMARY_PREFERRED),
                new CallScope(CHECK_TIMEOUT_NANOS))
            .whenComplete((response, failure) -> onVerified(write, response, failure));
  }

  private void onVerified(
      ConsistencyToken write, @Nullable Response response, @Nullable Throwable failure) {
    var waiting = List.copyOf(held);
    held.clear();
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    if (cause instanceof WriteLostException lost) {
      var firstPending = waiting.stream().filter(call -> !call.done).findFirst();
      if (firstPending.isEmpty()) {
        // No call is waiting to receive the error. The next call runs the check again and reports
        // the lost write.
        return;
      }
      token.forget(write, identity.epoch());
      calls.sessions().forget();
      calls.fail(firstPending.get(), lost);
    } else if (cause != null && isPermanent(cause) && token.isTentative(write)) {
      // The check could not determine whether the write survived, so the next call runs it again.
      waiting.forEach(call -> calls.fail(call, ClientContext.withCallerStack(cause)));
      return;
    } else if (response == null
        ? isPermanent(cause)
        : response.connection().epoch() >= identity.epoch()) {
      token.markVerified(write);
    } else {
      // A transient error or a response from an older epoch does not show whether the write
      // survived, so check again.
      waiting.forEach(calls::attemptSoon);
      return;
    }
    waiting.forEach(calls::attempt);
  }

  /** Returns whether the error is permanent, so that the held calls would fail in the same way. */
  private static boolean isPermanent(@Nullable Throwable cause) {
    return !(cause instanceof EpochChangedException)
        && !(cause instanceof QuorateException exception && exception.retryable());
  }
}
