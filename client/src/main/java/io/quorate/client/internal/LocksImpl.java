package io.quorate.client.internal;

import io.quorate.client.DistributedLock;
import io.quorate.client.LockHolder;
import io.quorate.client.Locks;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Implements {@link Locks}. Thread-safe. */
record LocksImpl(LockCalls calls) implements Locks {
  @Override
  public Locks withTtl(Duration ttl) {
    return new LocksImpl(calls.withTtl(ttl));
  }

  @Override
  public Locks withGracePeriod(Duration gracePeriod) {
    return new LocksImpl(calls.withGracePeriod(gracePeriod));
  }

  @Override
  public DistributedLock acquire(String name) {
    return tryAcquire(name, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  @Override
  public Optional<DistributedLock> tryAcquire(String name, Duration wait) {
    return calls.acquire(name, "", wait).map(DistributedLock.class::cast);
  }

  @Override
  public Optional<LockHolder> holder(String name) {
    return calls.holder(name);
  }
}
