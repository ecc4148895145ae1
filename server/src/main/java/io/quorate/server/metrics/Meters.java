package io.quorate.server.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Collection;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/** Registers meters that read their values during a scrape. Thread-safe. */
final class Meters {
  final MeterRegistry registry;

  /**
   * Strong references to the objects that the meters read. Micrometer holds only weak references to
   * them.
   */
  private final Collection<Object> sources = new ConcurrentLinkedQueue<>();

  private final Collection<Runnable> refreshers = new ConcurrentLinkedQueue<>();

  Meters(MeterRegistry registry) {
    this.registry = registry;
  }

  <T> void gauge(String name, String description, T source, ToDoubleFunction<T> value) {
    Gauge.builder(name, retain(source), value).description(description).register(registry);
  }

  void gauge(String name, String description, DoubleSupplier value) {
    gauge(name, description, value, DoubleSupplier::getAsDouble);
  }

  void counter(String name, String description, LongSupplier value) {
    FunctionCounter.builder(name, retain(value), it -> (double) it.getAsLong())
        .description(description)
        .register(registry);
  }

  <T> T retain(T source) {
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
