package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.ErrorCode;
import io.quorate.client.Lease;
import io.quorate.client.NotFoundException;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.retry.Backoff;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Every acquisition has a lease of its own, which is revoked afterward. A request whose outcome is
 * unknown can reach the cluster much later, for example from a node that was paused. With a reused
 * lease, it could take or release the lock without the client's knowledge. With a revoked lease, it has
 * no effect.
 */

/** Waits for one lock on the calling thread, by repeating the idempotent request for it. */
final class LockAcquisition {
  private static final Logger log = LoggerFactory.getLogger(LockAcquisition.class);
  private static final Backoff BACKOFF = new Backoff(10, 500);

  /** How long one request waits. This limits how long a frozen node can delay the next waiter. */
  private static final long REQUEST_WAIT_MS = 3_000;

  /** How late the reply to a waiting request may be. It doubles with each failure in a row. */
  private static final Duration FIRST_REPLY_TIMEOUT = Duration.ofSeconds(3);

  private final LockCalls calls;
  private final String name;
  private final ByteString value;
  private final long waitNanos;
  private final long startNanos = System.nanoTime();

  /** Renews the current lease. Null if there is none, or if a held lock has taken it over. */
  private @Nullable LeaseRenewer renewer;

  LockAcquisition(LockCalls calls, String name, String value, Duration wait) {
    this.calls = calls;
    this.name = name;
    this.value = ByteString.copyFromUtf8(value);
    this.waitNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(wait));
  }

  /** Returns whether repeating a request about a lock may succeed. */
  static boolean isTransient(QuorateException failure) {
    return switch (failure.code()) {
      case INVALID_ARGUMENT,
          TOO_LARGE,
          UNAUTHENTICATED,
          PERMISSION_DENIED,
          WRONG_CLUSTER,
          REFUSED ->
          false;
      default -> true;
    };
  }

  Optional<HeldLock> run() {
    renewer = calls.keepAlive(calls.leases().grant(calls.ttl()));
    try {
      return retry();
    } catch (QuorateException e) {
      throw abandonLease() || e.outcome() != Outcome.NOT_APPLIED ? e : withUnknownOutcome(e);
    } finally {
      abandonLease();
    }
  }

  /** An earlier request may have queued the lease, which then keeps its place until it expires. */
  private QuorateException withUnknownOutcome(QuorateException failure) {
    return ErrorMapper.exception(
        new Results.ErrorDetails(
            failure.code(),
            Outcome.UNKNOWN,
            failure.details().message()
                + "; this call may hold or await lock "
                + name
                + " until its lease expires",
            failure.retryable(),
            failure.retryAfter(),
            failure.node(),
            failure.attempts(),
            Optional.empty(),
            failure));
  }

  private Optional<HeldLock> retry() {
    var failures = 0;
    while (true) {
      try {
        var lease = liveLease();
        var reply = request(lease.lease().id(), failures);
        failures = 0;
        if (reply.getAcquired() && !lease.lease().remaining().isZero()) {
          renewer = null;
          calls.context().token.observe(ProtoDecoder.token(reply.getToken()));
          return Optional.of(
              HeldLock.start(calls, name, reply.getHolder().getCreateRevision(), lease));
        }
        if (reply.getAcquired() ? isOverdue() : elapsedNanos() >= waitNanos) {
          return Optional.empty();
        }
      } catch (QuorateException e) {
        checkRetryable(e);
        if (e instanceof NotFoundException) {
          log.info("the lease of a waiter for lock {} has ended; rejoining the queue", name);
          forgetLease();
        } else if (failures == 10) {
          log.warn("still trying to acquire lock {}: {}", name, e.getMessage());
        }
        LockSupport.parkNanos(BACKOFF.delay(failures++));
      }
    }
  }

  private void checkRetryable(QuorateException failure) {
    if (Thread.currentThread().isInterrupted()) {
      throw ErrorMapper.notApplied(
          ErrorCode.CANCELLED, "interrupted while waiting for lock " + name);
    }
    if (isOverdue() || !isTransient(failure) || calls.context().calls.isClosed()) {
      throw failure;
    }
  }

  /** Returns the renewer of a lease that is alive, keeping the current lease if possible. */
  private LeaseRenewer liveLease() {
    var current = renewer;
    if (current != null && !current.lease().remaining().isZero()) {
      return current;
    }
    // Cluster time does not advance during an outage, so the lease and its place often still exist.
    Lease lease;
    if (current == null) {
      lease = calls.leases().grant(calls.ttl());
    } else {
      current.close();
      lease = calls.leases().keepAlive(current.lease().id());
    }
    var started = calls.keepAlive(lease);
    renewer = started;
    return started;
  }

  private AcquireLockReply request(long leaseId, int failures) {
    var remainingNanos = waitNanos - elapsedNanos();
    var waitMs =
        remainingNanos <= 0
            ? 0
            : Math.min(REQUEST_WAIT_MS, TimeUnit.NANOSECONDS.toMillis(remainingNanos) + 1);
    var request =
        AcquireLockRequest.newBuilder()
            .setName(name)
            .setLeaseId(leaseId)
            .setValue(value)
            .setWaitMs((int) waitMs)
            .build();
    var timeout = calls.options().timeout();
    var limit = FIRST_REPLY_TIMEOUT.multipliedBy(1L << Math.min(failures, 8));
    if (waitMs > 0 && limit.compareTo(timeout) < 0) {
      timeout = limit;
    }
    return calls.unary().send(LockGrpc.getAcquireMethod(), request, timeout.plusMillis(waitMs));
  }

  /** Revokes the current lease, if any. Returns false if it is left to expire instead. */
  private boolean abandonLease() {
    var current = renewer;
    renewer = null;
    try {
      if (current != null) {
        current.revokeNow();
      }
      return true;
    } catch (QuorateException e) {
      log.debug("failed to leave the queue of lock {}; its lease will expire", name, e);
      return false;
    }
  }

  private void forgetLease() {
    if (renewer != null) {
      renewer.close();
      renewer = null;
    }
  }

  /** Returns whether the time for retries is over. Even a short wait gets the client's timeout. */
  private boolean isOverdue() {
    return elapsedNanos() >= Math.max(waitNanos, calls.options().timeout().toNanos());
  }

  private long elapsedNanos() {
    return System.nanoTime() - startNanos;
  }
}
