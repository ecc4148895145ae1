package io.quorate.client.internal;

import io.quorate.client.ErrorCode;
import io.quorate.client.Lease;
import io.quorate.client.LeaseKeepAlive;
import io.quorate.client.NotFoundException;
import io.quorate.client.Outcome;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Renews one lease periodically on the event loop. If renewals keep failing, the renewer uses the
 * local monotonic clock to report the lease as expired. It does so before the cluster expires the
 * lease, because the client counts the TTL from when it sent a renewal, whereas the cluster counts
 * from when the renewal arrived.
 *
 * <p>A renewal is sent every third of the TTL, even if earlier ones are still in progress, and each
 * reply counts. The lease therefore survives a steady delay of almost two thirds of its TTL.
 *
 * <p>The lease of a lock is treated as if its TTL were shorter by the grace period.
 */
final class LeaseRenewer implements LeaseKeepAlive {
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  /** The time after which a renewal of a lease with a longer TTL is replaced by a new one. */
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(1);

  /** How long renewals may still complete after the renewer has ended. */
  private static final Duration CANCEL_DELAY = Duration.ofSeconds(1);

  private final ClientContext context;
  private final LeaseCalls leases;
  private final CallOptions callOptions;
  private final CallOptions revokeOptions;
  private final boolean needsMajority;
  private final Duration gracePeriod;

  /** Completes {@link #ended}, and therefore runs the actions that depend on it. */
  private final Executor callbacks;

  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Lease lease;
  private long lastRenewedNanos = System.nanoTime();

  /** Why the last renewal failed, as a suffix for an error message. Empty if it succeeded. */
  private String lastError = "";

  private final ArrayDeque<CallScope> inProgress = new ArrayDeque<>(1);
  private volatile @Nullable Future<?> renewal;
  private volatile @Nullable Future<?> expiryCheck;

  LeaseRenewer(
      ClientContext context,
      LeaseCalls leases,
      CallOptions callOptions,
      WriteConcern renewalConcern,
      Lease lease,
      Duration gracePeriod,
      Executor callbacks) {
    this.gracePeriod = gracePeriod;
    this.context = context;
    this.callbacks = callbacks;
    this.leases = leases;
    this.lease = lease;
    this.revokeOptions = callOptions;
    this.needsMajority = renewalConcern.equals(WriteConcern.MAJORITY);
    this.callOptions = callOptions.with(renewalConcern);
  }

  void start() {
    context.renewers.add(this);
    var unused =
        ended.whenComplete((ignored, failure) -> {
          context.renewers.remove(this);
          cancel(renewal);
          cancel(expiryCheck);
          var unusedStop = context.loop.tryExecute(this::cancelRenewals);
        });
    if (!context.loop.tryExecute(this::begin)) {
      close();
    }
  }

  private void cancelRenewals() {
    for (var scope : inProgress) {
      var unused = context.loop.schedule(() -> context.calls.cancel(scope), CANCEL_DELAY.toNanos());
    }
  }

  private void begin() {
    renew();
    // The lease's remaining time may be unknown until its first renewal. In that case, check for
    // expiry after the call timeout.
    scheduleExpiryCheck(
        lease.remaining().isZero()
            ? Math.min(callOptions.timeout().toNanos(), lease.ttl().toNanos())
            : remainingNanos());
  }

  private void scheduleExpiryCheck(long nanos) {
    if (!ended.isDone()) {
      expiryCheck = context.loop.schedule(this::checkExpiry, nanos);
    }
  }

  private void checkExpiry() {
    var remainingNanos = remainingNanos();
    if (remainingNanos > 0) {
      scheduleExpiryCheck(remainingNanos);
      return;
    }
    var call = inProgress.isEmpty() ? null : inProgress.getFirst().current();
    if (call != null && needsMajority && !call.pendingAttempts.isEmpty()) {
      // The leader may be healthy and waiting for its replicas, whatever those have replied.
      var down = context.calls.members().downReasons();
      lastError =
          ": a majority of the members has not confirmed the renewal"
              + (down.isEmpty() ? "" : " (" + String.join("; ", down) + ")");
    } else if (call != null) {
      var attempts =
          call.history().isEmpty() ? context.calls.members().downReasons() : call.history();
      lastError = attempts.isEmpty() ? lastError : ": " + attempts.get(attempts.size() - 1);
    }
    var fate = gracePeriod.isZero() ? "may have expired" : "may expire";
    var message =
        "lease %d was not renewed in time and %s%s".formatted(lease.id(), fate, lastError);
    var failure = ErrorMapper.exception(ErrorCode.TIMEOUT, Outcome.UNKNOWN, message);
    callbacks.execute(() -> ended.completeExceptionally(failure));
  }

  /**
   * Returns the lease's remaining time in nanoseconds, less the grace period, and less 1% to allow
   * for clock drift between machines.
   */
  private long remainingNanos() {
    var current = lease;
    var safe = current.remaining().toNanos() / 100 * 99 - gracePeriod.toNanos();
    return Math.max(0, safe - (System.nanoTime() - current.asOfNanos()));
  }

  /**
   * Renews the lease at once. Called on the event loop when the epoch changes, because a restore or
   * a forced promotion may have discarded the lease.
   */
  void renewNow() {
    scheduleRenewal(Duration.ZERO);
  }

  private void renew() {
    if (ended.isDone()) {
      return;
    }
    scheduleRenewal(lease.ttl().minus(gracePeriod).dividedBy(3));
    var scope = new CallScope(Math.min(lease.ttl().toNanos(), MAX_TIMEOUT.toNanos()));
    inProgress.add(scope);
    var unused =
        leases
            .keepAlive(callOptions, lease.id(), scope)
            .whenComplete((renewed, failure) -> {
              inProgress.remove(scope);
              onRenewal(renewed, failure);
            });
  }

  private void onRenewal(@Nullable Lease renewedLease, @Nullable Throwable failure) {
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    lastError = cause == null ? "" : ": " + cause.getMessage();
    if (context.calls.isClosed()) {
      callbacks.execute(this::close);
    } else if (cause instanceof NotFoundException notFound) {
      callbacks.execute(() -> ended.completeExceptionally(notFound));
    } else if (renewedLease != null) {
      onRenewed(renewedLease);
    } else if (inProgress.isEmpty()) {
      scheduleRenewal(RETRY_DELAY);
    }
  }

  private void onRenewed(Lease renewed) {
    if (!renewed.ttl().equals(lease.ttl())) {
      // The application may have described the lease with another TTL than it has.
      scheduleRenewal(renewed.ttl().minus(gracePeriod).dividedBy(3));
    }
    // Replies can arrive in any order.
    if (renewed.asOfNanos() - lastRenewedNanos >= 0) {
      lastRenewedNanos = renewed.asOfNanos();
      lease = renewed;
    }
  }

  private void scheduleRenewal(Duration delay) {
    cancel(renewal);
    if (!ended.isDone()) {
      renewal = context.loop.schedule(this::renew, TimeUnit.MILLISECONDS.toNanos(delay.toMillis()));
    }
  }

  @Override
  public Lease lease() {
    var current = lease;
    var remainingNanos = ended.isCompletedExceptionally() ? 0 : remainingNanos();
    return new Results.Lease(
        current.id(), current.ttl(), Duration.ofNanos(remainingNanos), System.nanoTime());
  }

  @Override
  public CompletableFuture<Void> completion() {
    return ended.copy();
  }

  @Override
  public void closeAndRevoke() {
    context.calls.awaitEarlierWrites();
    revokeNow();
  }

  /** Stops the renewals and revokes the lease, which must not protect any write in progress. */
  void revokeNow() {
    close();
    try {
      var unused =
          context.blockUninterruptibly(
              revokeOptions.timeout(),
              scope -> {
                scope.mayOvertake = true;
                return leases.revoke(revokeOptions, lease.id(), scope);
              });
    } catch (NotFoundException e) {
      // The lease has already expired or been revoked, so there is nothing left to revoke.
    }
  }

  @Override
  public void close() {
    ended.complete(null);
  }

  private static void cancel(@Nullable Future<?> task) {
    if (task != null) {
      task.cancel(false);
    }
  }
}
