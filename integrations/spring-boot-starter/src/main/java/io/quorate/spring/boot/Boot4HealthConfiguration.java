package io.quorate.spring.boot;

import io.quorate.client.QuorateClient;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Provides the health indicator on Spring Boot 4. Version 4 moved the health API. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
final class Boot4HealthConfiguration {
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
