package io.quorate.client.internal;

import io.quorate.client.ErrorCode;
import io.quorate.client.Lease;
import io.quorate.client.LeaseKeepAlive;
import io.quorate.client.NotFoundException;
import io.quorate.client.Outcome;
import io.quorate.client.WriteConcern;
import java.time.Duration;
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
 */
final class LeaseRenewer implements LeaseKeepAlive {
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  private final ClientContext context;
  private final LeaseCalls leases;
  private final CallOptions callOptions;
  private final CallOptions revokeOptions;

  /** Completes {@link #ended}, and therefore runs the actions that depend on it. */
  private final Executor callbacks;

  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Lease lease;

  /** Why the last renewal failed, as a suffix for an error message. Empty if it succeeded. */
  private String lastError = "";

  private volatile @Nullable Future<?> renewal;
  private volatile @Nullable Future<?> expiryCheck;

  LeaseRenewer(
      ClientContext context,
      LeaseCalls leases,
      CallOptions callOptions,
      WriteConcern renewalConcern,
      Lease lease,
      Executor callbacks) {
    this.context = context;
    this.callbacks = callbacks;
    this.leases = leases;
    this.lease = lease;
    this.revokeOptions = callOptions;
    // Cap the renewal timeout so that there is time for another attempt before the lease expires.
    var third = lease.ttl().dividedBy(3);
    var capped = callOptions.timeout().compareTo(third) > 0 ? callOptions.with(third) : callOptions;
    this.callOptions = capped.with(renewalConcern);
  }

  void start() {
    context.renewers.add(this);
    var unused =
        ended.whenComplete(
            (ignored, failure) -> {
              context.renewers.remove(this);
              cancel(renewal);
              cancel(expiryCheck);
            });
    if (!context.loop.tryExecute(this::begin)) {
      close();
    }
  }

  private void begin() {
    renew();
    // The lease's remaining time may be unknown until its first renewal. In that case, check for
    // expiry after the call timeout.
    scheduleExpiryCheck(
        lease.remaining().isZero() ? callOptions.timeout().toNanos() : remainingNanos());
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
    var message =
        "lease %d was not renewed in time and may have expired%s".formatted(lease.id(), lastError);
    var failure = ErrorMapper.exception(ErrorCode.TIMEOUT, Outcome.UNKNOWN, message);
    callbacks.execute(() -> ended.completeExceptionally(failure));
  }

  /**
   * Returns the lease's remaining time in nanoseconds, less 1% to allow for clock drift between
   * machines.
   */
  private long remainingNanos() {
    var current = lease;
    var safe = current.remaining().toNanos() / 100 * 99;
    return Math.max(0, safe - (System.nanoTime() - current.asOfNanos()));
  }

  /**
   * Renews the lease at once, unless a renewal is in progress. Called on the event loop when the
   * epoch changes, because a restore or a forced promotion may have discarded the lease.
   */
  void renewNow() {
    var scheduled = renewal;
    if (scheduled != null && scheduled.cancel(false)) {
      scheduleRenewal(Duration.ZERO);
    }
  }

  private void renew() {
    if (ended.isDone()) {
      return;
    }
    var unused =
        leases
            .keepAlive(callOptions, lease.id(), new CallScope(callOptions.timeout().toNanos()))
            .whenComplete(this::onRenewal);
  }

  private void onRenewal(@Nullable Lease renewedLease, @Nullable Throwable failure) {
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    lastError = cause == null ? "" : ": " + cause.getMessage();
    if (context.calls.isClosed()) {
      callbacks.execute(this::close);
    } else if (cause instanceof NotFoundException notFound) {
      callbacks.execute(() -> ended.completeExceptionally(notFound));
    } else if (renewedLease != null) {
      lease = renewedLease;
      scheduleRenewal(renewedLease.ttl().dividedBy(3));
    } else {
      scheduleRenewal(RETRY_DELAY);
    }
  }

  private void scheduleRenewal(Duration delay) {
    if (!ended.isDone()) {
      renewal = context.loop.schedule(this::renew, TimeUnit.MILLISECONDS.toNanos(delay.toMillis()));
    }
  }

  @Override
  public Lease lease() {
    var current = lease;
    var remainingNanos = ended.isCompletedExceptionally() ? 0 : remainingNanos();
    return new Lease(
        current.id(), current.ttl(), Duration.ofNanos(remainingNanos), System.nanoTime());
  }

  @Override
  public CompletableFuture<Void> completion() {
    return ended.copy();
  }

  @Override
  public void closeAndRevoke() {
    close();
    try {
      var unused = new LeasesImpl(context, leases, revokeOptions).revoke(lease.id());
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
