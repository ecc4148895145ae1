package io.quorate.server.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Times one kind of request, with a separate timer for each outcome. The outcome is {@code ok} or
 * the error code in lowercase.
 */
final class OutcomeTimers {
  private final MeterRegistry registry;
  private final String name;
  private final String description;
  private final Tags tags;
  private final Map<String, Timer> timers = new ConcurrentHashMap<>();

  OutcomeTimers(MeterRegistry registry, String name, String description, Tags tags) {
    this.registry = registry;
    this.name = name;
    this.description = description;
    this.tags = tags;
    timers.put("ok", timer("ok"));
  }

  <R> CompletableFuture<R> time(Supplier<CompletableFuture<R>> call) {
    long start = System.nanoTime();
    CompletableFuture<R> result;
    try {
      result = call.get();
    } catch (RuntimeException e) {
      result = CompletableFuture.failedFuture(e);
    }
    return time(start, result);
  }

  /**
   * Records the latency of a request when its future completes. {@code start} is the value of
   * {@link System#nanoTime} at the start of the request.
   */
  <R> CompletableFuture<R> time(long start, CompletableFuture<R> result) {
    return time(start, result, reply -> ErrorCode.ERROR_CODE_UNSPECIFIED);
  }

  /**
   * Records the latency of a request whose future can complete normally with a reply that contains
   * an error.
   *
   * @param rejectionCode returns the error code in a reply, or {@code ERROR_CODE_UNSPECIFIED} if
   *     the request succeeded
   */
  <R> CompletableFuture<R> time(
      long start, CompletableFuture<R> result, Function<R, ErrorCode> rejectionCode) {
    return result.whenComplete((reply, failure) ->
        timers
            .computeIfAbsent(
                failure == null ? name(rejectionCode.apply(reply)) : outcome(failure), this::timer)
            .record(System.nanoTime() - start, TimeUnit.NANOSECONDS));
  }

  private Timer timer(String outcome) {
    return Timer.builder(name)
        .description(description)
        .tags(tags.and("outcome", outcome))
        .serviceLevelObjectives(
            Duration.ofNanos(100_000),
            Duration.ofNanos(250_000),
            Duration.ofNanos(500_000),
            Duration.ofMillis(1),
            Duration.ofMillis(2),
            Duration.ofMillis(5),
            Duration.ofMillis(10),
            Duration.ofMillis(25),
            Duration.ofMillis(50),
            Duration.ofMillis(100),
            Duration.ofMillis(250),
            Duration.ofSeconds(1),
            Duration.ofSeconds(5))
        .register(registry);
  }

  static String name(ErrorCode code) {
    return code == ErrorCode.ERROR_CODE_UNSPECIFIED ? "ok" : code.name().toLowerCase(Locale.ROOT);
  }

  private static String outcome(Throwable failure) {
    return switch (ExceptionCauses.of(failure)) {
      case RequestException request -> name(request.error().getCode());
      default -> "internal";
    };
  }
}
