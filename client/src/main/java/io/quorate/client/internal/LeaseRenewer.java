package io.quorate.client.internal;

import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Lease;
import io.quorate.client.LeaseKeepAlive;
import io.quorate.client.NotFoundException;
import io.quorate.client.Outcome;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Renews one lease from the loop. When renewals fail, this machine's monotonic clock ends the
 * lease: the cluster counts from the arrival of a renewal, which is later than its sending.
 */
final class LeaseRenewer implements LeaseKeepAlive {
  private static final Duration AFTER_FAILURE = Duration.ofMillis(200);

  private final ClientContext core;
  private final LeaseCalls leases;
  private final CallOptions view;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Lease lease;
  private volatile @Nullable Future<?> renewal;
  private volatile @Nullable Future<?> end;

  LeaseRenewer(ClientContext core, LeaseCalls leases, CallOptions view, Lease lease) {
    this.core = core;
    this.leases = leases;
    this.lease = lease;
    // One renewal must not take so long that there is no time for another, nor wait for a member
    // that is away: the lease has been renewed without it.
    var third = lease.ttl().dividedBy(3);
    var patient = view.timeout().compareTo(third) > 0 ? view.with(third) : view;
    this.view = patient.with(WriteConcern.DEFAULT);
  }

  void start() {
    core.keepers.add(this);
    var unused =
        ended.whenComplete(
            (nothing, failure) -> {
              core.keepers.remove(this);
              cancel(renewal);
              cancel(end);
            });
    if (!core.loop.later(this::begin)) {
      close();
    }
  }

  private void begin() {
    renew();
    // What remains of a lease may be unknown until its first renewal.
    endAfter(lease.remaining().isZero() ? view.timeout().toNanos() : left());
  }

  private void endAfter(long nanos) {
    if (!ended.isDone()) {
      end = core.loop.schedule(this::endInTime, nanos);
    }
  }

  private void endInTime() {
    var left = left();
    if (left > 0) {
      endAfter(left);
      return;
    }
    var message = "lease %d was not renewed in time and may have ended".formatted(lease.id());
    var failure = ErrorDetails.of(ErrorCode.TIMEOUT, Outcome.UNKNOWN, message);
    core.loop.callBack(() -> ended.completeExceptionally(Failures.exception(failure)));
  }

  /** In nanoseconds. A hundredth is left out: no two machines' clocks run equally fast. */
  private long left() {
    var known = lease;
    var safe = known.remaining().toNanos() / 100 * 99;
    return Math.max(0, safe - (System.nanoTime() - known.asOfNanos()));
  }

  private void renew() {
    if (ended.isDone()) {
      return;
    }
    var unused =
        leases
            .keepAlive(view, lease.id(), new CallScope(view.timeout().toNanos()))
            .whenComplete(this::renewed);
  }

  private void renewed(@Nullable Lease now, @Nullable Throwable failure) {
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    if (core.calls.isClosed()) {
      core.loop.callBack(this::close);
    } else if (cause instanceof NotFoundException gone) {
      core.loop.callBack(() -> ended.completeExceptionally(gone));
    } else if (now != null) {
      lease = now;
      again(now.ttl().dividedBy(3));
    } else {
      again(AFTER_FAILURE);
    }
  }

  private void again(Duration delay) {
    if (!ended.isDone()) {
      renewal = core.loop.schedule(this::renew, TimeUnit.MILLISECONDS.toNanos(delay.toMillis()));
    }
  }

  @Override
  public Lease lease() {
    var known = lease;
    var left = ended.isCompletedExceptionally() ? 0 : left();
    return new Lease(known.id(), known.ttl(), Duration.ofNanos(left), System.nanoTime());
  }

  @Override
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  @Override
  public void close() {
    ended.complete(null);
  }

  private static void cancel(@Nullable Future<?> waiting) {
    if (waiting != null) {
      waiting.cancel(false);
    }
  }
}
