package io.quorate.spring.boot;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter.MeterProvider;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.quorate.client.ErrorCode;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.RequestListener.CompletedRequest;
import org.springframework.core.Ordered;

/**
 * Records the duration and the retries of the client's requests. Registries are bound later, so
 * that the client does not depend on them and an application's meters can depend on the client.
 */
final class ClientMetrics implements MeterBinder, QuorateClientCustomizer, Ordered {
  private final CompositeMeterRegistry registries = new CompositeMeterRegistry();
  private final MeterProvider<Timer> requests =
      Timer.builder("quorate.client.requests")
          .description("The duration of reads and writes, including retries")
          .withRegistry(registries);
  private final MeterProvider<Counter> retries =
      Counter.builder("quorate.client.retries")
          .description("The attempts that followed the first attempt of a request")
          .withRegistry(registries);

  @Override
  public void bindTo(MeterRegistry registry) {
    registries.add(registry);
  }

  @Override
  public void customize(QuorateClientBuilder builder) {
    builder.requestListener(this::record);
  }

  /** Runs before the application's customizers, so that they can replace the listener. */
  @Override
  public int getOrder() {
    return 0;
  }

  private void record(CompletedRequest request) {
    String error = request.error().map(ErrorCode::name).orElse("none");
    requests.withTags("operation", request.operation(), "error", error).record(request.duration());
    retries
        .withTag("operation", request.operation())
        .increment(Math.max(0, request.attempts() - 1));
  }
}
