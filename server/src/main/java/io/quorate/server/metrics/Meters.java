package io.quorate.server.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import java.util.Collection;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/** Registers meters that read their values during a scrape. Thread-safe. */
final class Meters {
  private final MeterRegistry registry;

  /**
   * Strong references to the objects that the meters read. Micrometer holds only weak references to
   * them.
   */
  private final Collection<Object> sources = new ConcurrentLinkedQueue<>();

  private final Collection<Runnable> refreshers = new ConcurrentLinkedQueue<>();

  Meters(MeterRegistry registry) {
    this.registry = registry;
  }

  void gauge(String name, String description, DoubleSupplier value, String... tags) {
    Gauge.builder(name, retain(value), DoubleSupplier::getAsDouble)
        .description(description)
        .tags(tags)
        .register(registry);
  }

  /** Registers a gauge that is 1 while the condition holds, and otherwise 0. */
  void flag(String name, String description, BooleanSupplier condition, String... tags) {
    gauge(name, description, () -> condition.getAsBoolean() ? 1 : 0, tags);
  }

  void counter(String name, String description, LongSupplier value, String... tags) {
    FunctionCounter.builder(name, retain(value), it -> (double) it.getAsLong())
        .description(description)
        .tags(tags)
        .register(registry);
  }

  /** Registers a gauge with a changing set of series; see {@link #beforeScrape}. */
  MultiGauge multiGauge(String name, String description) {
    return MultiGauge.builder(name).description(description).register(registry);
  }

  private <T> T retain(T source) {
    sources.add(source);
    return source;
  }

  /** Adds a task that updates gauges whose set of series changes, such as one series per peer. */
  void beforeScrape(Runnable refresher) {
    refreshers.add(refresher);
  }

  void refresh() {
    refreshers.forEach(Runnable::run);
  }
}
