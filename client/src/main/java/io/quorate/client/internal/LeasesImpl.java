package io.quorate.client.internal;

import io.quorate.client.AsyncLeases;
import io.quorate.client.Lease;
import io.quorate.client.LeaseInfo;
import io.quorate.client.LeaseKeepAlive;
import io.quorate.client.Leases;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Implements the blocking lease API on top of {@link LeaseCalls}. Thread-safe. */
record LeasesImpl(ClientContext context, LeaseCalls leases, CallOptions callOptions)
    implements Leases {

  @Override
  public Leases withTimeout(Duration timeout) {
    return new LeasesImpl(context, leases, callOptions.with(timeout));
  }

  @Override
  public AsyncLeases async() {
    return new AsyncLeasesImpl(context, leases, callOptions);
  }

  private <T> T run(Function<CallScope, CompletableFuture<T>> body) {
    return context.block(callOptions.timeout(), ClientContext.URGENT, body);
  }

  @Override
  public Lease grant(Duration ttl) {
    return grant(0, ttl);
  }

  @Override
  public Lease grant(long leaseId, Duration ttl) {
    var ttlMs = Ranges.leaseTtlMs(ttl);
    return run(scope -> leases.grant(callOptions, leaseId, ttlMs, scope));
  }

  @Override
  public Lease keepAlive(long leaseId) {
    return run(scope -> leases.keepAlive(callOptions, leaseId, scope));
  }

  @Override
  public long revoke(long leaseId) {
    return context.blockUninterruptibly(
        callOptions.timeout(), scope -> leases.revoke(callOptions, leaseId, scope));
  }

  @Override
  public List<LeaseInfo> list() {
    return run(scope -> leases.list(callOptions, scope));
  }

  @Override
  public Optional<LeaseInfo> get(long leaseId) {
    return run(scope -> leases.get(callOptions, leaseId, scope));
  }

  @Override
  public LeaseKeepAlive autoKeepAlive(Lease lease) {
    // Use the default write concern, because a stronger one could make the renewal wait for an
    // unavailable member.
    var renewer =
        new LeaseRenewer(
            context,
            leases,
            callOptions,
            WriteConcern.DEFAULT,
            lease,
            Duration.ZERO,
            context.loop::runCallback);
    renewer.start();
    return renewer;
  }
}
