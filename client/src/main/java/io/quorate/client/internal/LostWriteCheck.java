package io.quorate.client.internal;

import io.quorate.client.ConsistencyToken;
import io.quorate.client.EpochChangedException;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Outcome;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.RolledBackException;
import io.quorate.client.UnauthenticatedException;
import io.quorate.client.WriteLostException;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.MultiGet;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects acknowledged writes that were lost in a failover. A write can be lost when a new primary
 * is promoted, or when the leader changes after acknowledging an uncommitted put. After either
 * event, this class holds back new calls until it has verified that the client's last acknowledged
 * write still exists. If the write is gone, one of the waiting calls fails with {@link
 * WriteLostException} and has no effect.
 *
 * <p>After a promotion or a restore, the latest state that the client has read is verified in the
 * same way. If only that state is gone, the call fails with {@link RolledBackException}.
 *
 * <p>Confined to the event loop.
 */
final class LostWriteCheck {
  private static final long CHECK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final CallDispatcher calls;
  private final SessionTokenTracker token;
  private final ClusterIdentityInterceptor identity;
  private final List<Call> held = new ArrayList<>();

  /** The highest Raft term that any node has reported. */
  private long term;

  /**
   * The highest log position that the client had seen when it last lost its connection to the
   * leader.
   */
  private @Nullable ConsistencyToken leaderLostAt;

  LostWriteCheck(
      CallDispatcher calls, SessionTokenTracker token, ClusterIdentityInterceptor identity) {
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
   * Holds back the call if the client must first verify that its last write survived a failover.
   * The call is retried or failed when the verification completes.
   *
   * @return whether the call was held back
   */
  boolean holdIfUnverified(Call call) {
    var position = token.unverifiedWrite(identity.epoch());
    if (position == null) {
      position = unverifiedTentative();
    }
    return holdIfUnverified(
        call, position == null ? token.unverifiedRead(identity.epoch()) : position);
  }

  /**
   * Like {@link #holdIfUnverified(Call)}, but for a read whose response has already arrived. The
   * response may come from a new leader that is missing a put, if the old leader acknowledged the
   * put before committing it. It may also come from a later epoch than the client knew of when it
   * sent the read.
   */
  boolean holdReadIfUnverified(Call read, ReadReply reply) {
    var earlier = token.unverifiedRead(identity.epoch());
    var isLater = earlier != null && SessionTokenTracker.position(reply).epoch() > earlier.epoch();
    return isLater ? holdIfUnverified(read) : holdIfUnverified(read, unverifiedTentative());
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
      call.addHistory(
          "waiting to verify that this client's writes and reads survived the failover");
    }
    held.add(call);
    if (held.size() == 1) {
      verify(write);
    }
    return true;
  }

  /**
   * Returns whether a call must wait until the client has verified that its last write survived a
   * failover. Writes that may already have been sent do not wait, and neither do reads that allow
   * stale data. Lease operations and background writes are also exempt, because they could receive
   * the lost-write error and the application would never see it.
   */
  private static boolean isSubjectToCheck(Call call) {
    if (call.request instanceof Request.Write write) {

      return write.inSession()
          && !write.background()
          && !call.mayHaveBeenSent()
          && OperationInfo.of(write.operation()).scope() != OperationInfo.Scope.LEASE;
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
    // The read names no key, so it needs no permission.
    var read =
        ReadRequest.newBuilder().setMultiGet(MultiGet.getDefaultInstance()).setOptions(options);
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
      var firstPending =
          waiting.stream().filter(call -> !call.done && !call.scope.isCancelled()).findFirst();
      if (firstPending.isEmpty()) {
        // The write was lost, but no call is waiting to receive the error. The next call will
        // repeat the verification and report the loss.
        return;
      }
      var error = token.isWrite(write) ? lost : rolledBack(write);
      token.forget(write, identity.epoch());
      calls.sessions().forget();
      calls.fail(firstPending.get(), error);
    } else if (cause != null
        && isPermanent(cause)
        && (token.isTentative(write) || isDenial(cause))) {
      // It is still unknown whether the last write survived the failover. Fail the waiting calls;
      // the next call will repeat the verification.
      waiting.forEach(call -> calls.fail(call, ClientContext.withCallerStack(cause)));
      return;
    } else if (response == null
        ? isPermanent(cause)
        : response.connection().epoch() >= identity.epoch()) {
      token.markVerified(write);
    } else {
      // A transient error or a response from an outdated node does not show whether the last write
      // survived the failover. Retry the waiting calls, which repeats the verification.
      waiting.forEach(calls::attemptSoon);
      return;
    }
    waiting.forEach(calls::attempt);
  }

  private static RolledBackException rolledBack(ConsistencyToken read) {
    return new RolledBackException(
        ErrorDetails.of(
            ErrorCode.ROLLED_BACK,
            Outcome.NOT_APPLIED,
            "this client has read state (epoch %d, index %d) that a restore or a forced promotion has rolled back; discard the results of earlier reads, and repeat the call"
                .formatted(read.epoch(), read.index())));
  }

  private static boolean isDenial(Throwable cause) {
    return cause instanceof UnauthenticatedException || cause instanceof PermissionDeniedException;
  }

  /**
   * Returns whether the error is permanent, meaning that the calls waiting for the lost-write check
   * would fail with the same error.
   */
  private static boolean isPermanent(@Nullable Throwable cause) {
    return !(cause instanceof EpochChangedException)
        && !(cause instanceof QuorateException exception && exception.retryable());
  }
}
