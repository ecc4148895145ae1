package io.quorate.spring.boot;

import io.opentelemetry.api.OpenTelemetry;
import io.quorate.client.Consistency;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.ReadPreference;
import io.quorate.client.TlsOptions;
import io.quorate.client.WriteConcern;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.context.properties.source.MutuallyExclusiveConfigurationPropertiesException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/**
 * Creates a {@link QuorateClient} bean unless the application has one. The client connects on first
 * use, so the application starts even if the cluster is unavailable.
 */
@AutoConfiguration
@EnableConfigurationProperties(QuorateProperties.class)
@Import({
  Boot3HealthConfiguration.class,
  Boot4HealthConfiguration.class,
  MetricsConfiguration.class
})
public final class QuorateAutoConfiguration {
  QuorateAutoConfiguration(QuorateProperties properties) {
    // Check the range now, and not in the first health check.
    apply("health.timeout", properties.health().timeout(), QuorateClient.builder()::timeout);
  }

  @Bean
  @ConditionalOnMissingBean
  QuorateClient quorateClient(
      QuorateProperties properties,
      Environment environment,
      ObjectProvider<SslBundles> bundles,
      ObjectProvider<OpenTelemetry> openTelemetry,
      ObjectProvider<QuorateClientCustomizer> customizers) {
    QuorateClientBuilder builder = QuorateClient.builder();
    apply("endpoints", properties.endpoints(), builder::endpoints);
    apply("timeout", properties.timeout(), builder::timeout);
    String name = properties.clientName();
    apply(
        "client-name",
        name != null ? name : environment.getProperty("spring.application.name"),
        builder::clientName);
    apply(
        "consistency",
        properties.consistency(),
        text -> builder.consistency(Consistency.parse(text)));
    apply(
        "read-preference",
        properties.readPreference(),
        text -> builder.readPreference(ReadPreference.parse(text)));
    apply(
        "write-concern",
        properties.writeConcern(),
        text -> builder.writeConcern(WriteConcern.parse(text)));
    apply("region", properties.region(), builder::region);
    MutuallyExclusiveConfigurationPropertiesException.throwIfMultipleNonNullValuesIn(values -> {
      values.put("quorate.token", properties.token());
      values.put("quorate.token-file", properties.tokenFile());
    });
    // The token bypasses apply(), whose error would contain it.
    Optional.ofNullable(properties.token()).ifPresent(builder::token);
    apply("token-file", properties.tokenFile(), file -> builder.tokenFile(Path.of(file)));
    tls(properties.ssl(), bundles).ifPresent(builder::tls);
    openTelemetry.ifUnique(builder::openTelemetry);
    customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
    return builder.build();
  }

  /** Applies a property if it is set, and names it in the error if its value is invalid. */
  private static <T> void apply(String name, @Nullable T value, Consumer<T> setter) {
    try {
      if (value != null) {
        setter.accept(value);
      }
    } catch (IllegalArgumentException e) {
      throw new InvalidConfigurationPropertyValueException(
          "quorate." + name, value, e.getMessage());
    }
  }

  private static Optional<TlsOptions> tls(
      QuorateProperties.Ssl ssl, ObjectProvider<SslBundles> bundles) {
    String name = ssl.bundle();
    if (!Optional.ofNullable(ssl.enabled()).orElse(name != null)) {
      return Optional.empty();
    }
    TlsOptions tls = TlsOptions.systemRoots();
    if (name != null) {
      SslBundle bundle = bundles.getObject().getBundle(name);
      tls = tls.withTrustManagers(bundle.getManagers().getTrustManagers());
      if (bundle.getStores().getKeyStore() != null) {
        tls = tls.withKeyManagers(bundle.getManagers().getKeyManagers());
      }
    }
    return Optional.of(tls);
  }
}
