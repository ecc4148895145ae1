package io.quorate.client.internal;

import io.quorate.client.Elections;
import io.quorate.client.Leadership;
import io.quorate.client.LockHolder;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Implements {@link Elections}. Thread-safe. */
record ElectionsImpl(LockCalls calls) implements Elections {
  @Override
  public Elections withTtl(Duration ttl) {
    return new ElectionsImpl(calls.withTtl(ttl));
  }

  @Override
  public Elections withGracePeriod(Duration gracePeriod) {
    return new ElectionsImpl(calls.withGracePeriod(gracePeriod));
  }

  @Override
  public Leadership campaign(String name, String value) {
    return tryCampaign(name, value, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  @Override
  public Optional<Leadership> tryCampaign(String name, String value, Duration wait) {
    return calls.acquire(name, value, wait).map(Leadership.class::cast);
  }

  @Override
  public Optional<LockHolder> leader(String name) {
    return calls.holder(name);
  }

  @Override
  public Observation observe(String name, Consumer<Optional<LockHolder>> listener) {
    var last = new AtomicReference<Optional<LockHolder>>();
    var watch =
        calls.watch(
            name,
            (leader, cause) -> {
              // A restarted watch reports the current leader again.
              if (!leader.equals(last.getAndSet(leader))) {
                listener.accept(leader);
              }
            });
    watch.startAndAwait();
    return watch;
  }
}
