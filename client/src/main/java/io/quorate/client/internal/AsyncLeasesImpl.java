package io.quorate.client.internal;

import io.quorate.client.AsyncLeases;
import io.quorate.client.Lease;
import io.quorate.client.LeaseInfo;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Implements the asynchronous lease API on top of {@link LeaseCalls}. Thread-safe. */
record AsyncLeasesImpl(ClientContext context, LeaseCalls leases, CallOptions callOptions)
    implements AsyncLeases {

  @Override
  public AsyncLeases withTimeout(Duration timeout) {
    return new AsyncLeasesImpl(context, leases, callOptions.with(timeout));
  }

  private <T> CompletableFuture<T> run(Function<CallScope, CompletableFuture<T>> body) {
    return context.async(callOptions.timeout(), ClientContext.URGENT, body);
  }

  @Override
  public CompletableFuture<Lease> grant(Duration ttl) {
    return grant(0, ttl);
  }

  @Override
  public CompletableFuture<Lease> grant(long leaseId, Duration ttl) {
    var ttlMs = Ranges.leaseTtlMs(ttl);
    return run(scope -> leases.grant(callOptions, leaseId, ttlMs, scope));
  }

  @Override
  public CompletableFuture<Lease> keepAlive(long leaseId) {
    return run(scope -> leases.keepAlive(callOptions, leaseId, scope));
  }

  @Override
  public CompletableFuture<Long> revoke(long leaseId) {
    return run(scope -> leases.revoke(callOptions, leaseId, scope));
  }

  @Override
  public CompletableFuture<List<LeaseInfo>> list() {
    return run(scope -> leases.list(callOptions, scope));
  }

  @Override
  public CompletableFuture<Optional<LeaseInfo>> get(long leaseId) {
    return run(scope -> leases.get(callOptions, leaseId, scope));
  }
}
