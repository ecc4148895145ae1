package io.quorate.client.internal;

import io.quorate.client.Consistency;
import io.quorate.client.Kv;
import io.quorate.client.Lease;
import io.quorate.client.Leases;
import io.quorate.client.LockHolder;
import io.quorate.client.ReadPreference;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings and the calls that locks and elections share. Thread-safe.
 *
 * @param ttl the time to live of the leases
 * @param gracePeriod null for the default, which depends on the time to live
 */
record LockCalls(
    ClientContext context,
    KvCalls kvCalls,
    CallOptions options,
    Duration ttl,
    @Nullable Duration gracePeriod) {
  private static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

  LockCalls {
    Ranges.leaseTtlMs(ttl);
    if (gracePeriod != null) {
      Ranges.between("gracePeriod", gracePeriod, Duration.ZERO, ttl.dividedBy(2));
    }
  }

  /** Creates an instance that keeps only the timeout of the client's default options. */
  static LockCalls of(ClientContext context, KvCalls kvCalls, CallOptions defaults) {
    var options =
        defaults
            .with(WriteConcern.DEFAULT)
            .with(Consistency.LINEARIZABLE)
            .with(ReadPreference.PRIMARY_PREFERRED);
    return new LockCalls(context, kvCalls, options, DEFAULT_TTL, null);
  }

  static String holderKey(String name) {
    return name + "/.lock";
  }

  LockCalls withTtl(Duration other) {
    return new LockCalls(context, kvCalls, options, other, gracePeriod);
  }

  LockCalls withGracePeriod(Duration other) {
    return new LockCalls(context, kvCalls, options, ttl, Objects.requireNonNull(other));
  }

  Kv kv() {
    return new KvImpl(context, kvCalls, options);
  }

  Leases leases() {
    return new LeasesImpl(context, new LeaseCalls(kvCalls), options);
  }

  UnaryRpcClient unary() {
    return new UnaryRpcClient(context);
  }

  /**
   * Starts renewing a lease. The renewals ask for a majority, because a replaced primary does not
   * know that its successor has granted a lock to this lease.
   */
  LeaseRenewer keepAlive(Lease lease) {
    var grace = gracePeriod == null ? ttl.dividedBy(5) : gracePeriod;
    // The loss of a lock must not wait for the callback executor, which the application can block.
    var renewer =
        new LeaseRenewer(
            context,
            new LeaseCalls(kvCalls),
            options,
            WriteConcern.MAJORITY,
            lease,
            grace,
            Runnable::run);
    renewer.start();
    return renewer;
  }

  Optional<HeldLock> acquire(String name, String value, Duration wait) {
    return new LockAcquisition(this, name, value, wait).run();
  }

  Optional<LockHolder> holder(String name) {
    return kv().get(holderKey(name)).kv().flatMap(HolderWatch::holder);
  }

  HolderWatch watch(String name, HolderWatch.Listener listener) {
    return new HolderWatch(context, kv().watch(holderKey(name)), listener);
  }
}
