package io.quorate.spring.boot;

import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Records the client's metrics if the application uses Micrometer. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(MeterBinder.class)
final class MetricsConfiguration {
  @Bean
  ClientMetrics quorateClientMetrics() {
    return new ClientMetrics();
  }
}
