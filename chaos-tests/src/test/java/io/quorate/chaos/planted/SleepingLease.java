package io.quorate.chaos.planted;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Implements a faulty leader lease. After a majority has confirmed its leadership for one read, the
 * leader serves reads locally for 1.5 s, which is less than an election takes. The bug is that the
 * lease is measured in timer ticks, which stop while the process is paused.
 */
final class SleepingLease implements ReadApi {
  private static final int TICK_MS = 100;
  private static final int LEASE_TICKS = 15;
  private static final int RENEW_AT_TICKS_LEFT = 8;

  private final ReadApi delegate;
  private final AtomicInteger ticksLeft = new AtomicInteger();

  SleepingLease(ReadApi delegate) {
    this.delegate = delegate;
    var timer =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("ticks").factory());
    var _ =
        timer.scheduleWithFixedDelay(
            () -> ticksLeft.updateAndGet(left -> Math.max(0, left - 1)),
            TICK_MS,
            TICK_MS,
            TimeUnit.MILLISECONDS);
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    var linearizable = request.getOptions().getConsistency() == Consistency.LINEARIZABLE;
    var left = ticksLeft.get();
    if (linearizable && left > 0) {
      if (left <= RENEW_AT_TICKS_LEFT) {
        var _ = renew(request, context);
      }
      return delegate.read(ReadBugInjector.weakened(request), context);
    }
    return linearizable ? renew(request, context) : delegate.read(request, context);
  }

  private CompletableFuture<ReadReply> renew(ReadRequest request, RequestContext context) {
    return delegate
        .read(request, context)
        .thenApply(confirmed -> {
          if (confirmed.getHeader().getRole().equals("leader")) {
            ticksLeft.set(LEASE_TICKS);
          }
          return confirmed;
        });
  }
}
