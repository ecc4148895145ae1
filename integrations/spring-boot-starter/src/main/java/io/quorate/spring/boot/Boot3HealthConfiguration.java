package io.quorate.spring.boot;

import io.quorate.client.QuorateClient;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Provides the health indicator on Spring Boot 3. Version 4 moved the health API. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
final class Boot3HealthConfiguration {
  @Bean
  @ConditionalOnEnabledHealthIndicator("quorate")
  @ConditionalOnMissingBean(name = "quorateHealthIndicator")
  HealthIndicator quorateHealthIndicator(QuorateClient client, QuorateProperties properties) {
    return () -> {
      ClusterHealth health = ClusterHealth.check(client, properties.health().timeout());
      return Health.status(health.status()).withDetails(health.details()).build();
    };
  }
}
