package io.quorate.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.client.ClientSettings;
import io.quorate.client.Consistency;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.WriteConcern;
import io.quorate.testkit.ClusterControl;
import io.quorate.testkit.QuorateCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class QuorateAutoConfigurationTest {
  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(QuorateAutoConfiguration.class, SslAutoConfiguration.class));

  @Test
  void appliesThePropertiesBeforeTheCustomizers() {
    var settings = new AtomicReference<ClientSettings>();
    runner
        .withPropertyValues(
            "spring.application.name=shop",
            "quorate.endpoints=a:1,b:2",
            "quorate.timeout=3s",
            "quorate.consistency=eventual",
            "quorate.read-preference=nearest",
            "quorate.write-concern=all",
            "quorate.region=eu")
        .withBean(QuorateClientCustomizer.class, () -> builder -> settings.set(builder.settings()))
        .run(context -> assertThat(context).hasSingleBean(QuorateClient.class));
    assertThat(settings.get())
        .returns(List.of("a:1", "b:2"), ClientSettings::endpoints)
        .returns(Duration.ofSeconds(3), ClientSettings::timeout)
        .returns("shop", ClientSettings::clientName)
        .returns(Consistency.EVENTUAL, ClientSettings::consistency)
        .returns(ReadPreference.NEAREST, ClientSettings::readPreference)
        .returns(WriteConcern.ALL, ClientSettings::writeConcern)
        .returns("eu", ClientSettings::region);
  }

  @Test
  void namesAnInvalidPropertyButNeverPrintsAToken() {
    runner
        .withPropertyValues("quorate.consistency=strongish")
        .run(context ->
            assertThat(context).getFailure().hasMessageContaining("quorate.consistency"));
    for (var name : List.of("quorate.timeout", "quorate.health.timeout")) {
      for (var value : List.of("-1s", "0s", "1ns", "25d", Long.MAX_VALUE + "s")) {
        runner
            .withPropertyValues(name + "=" + value)
            .run(context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining(name)
                    .hasStackTraceContaining("must be from 1ms to 24d"));
      }
    }
    runner
        .withPropertyValues("quorate.token=hunter2")
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasMessageContaining("token")
                .hasMessageNotContaining("hunter2"));
  }

  @Test
  void keepsTheApplicationsOwnClient() {
    runner
        .withBean("own", QuorateClient.class, () -> QuorateClient.connect("a:1"))
        .run(context ->
            assertThat(context).getBeanNames(QuorateClient.class).containsExactly("own"));
  }

  @Test
  void startsWithoutTheActuatorAndMicrometer() {
    runner
        .withClassLoader(
            new FilteredClassLoader(
                "io.micrometer",
                "org.springframework.boot.actuate",
                "org.springframework.boot.health"))
        .run(context ->
            assertThat(context)
                .hasSingleBean(QuorateClient.class)
                .doesNotHaveBean("quorateHealthIndicator")
                .doesNotHaveBean("quorateClientMetrics"));
  }

  @Test
  void theHealthIndicatorCanBeDisabled() {
    runner
        .withPropertyValues("management.health.quorate.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean("quorateHealthIndicator"));
  }

  @Test
  void reportsAnUnreachableClusterInHealthAndMetrics() {
    runner
        .withPropertyValues(
            "quorate.endpoints=127.0.0.1:1",
            "quorate.timeout=100ms",
            "quorate.health.timeout=100ms")
        .run(context -> {
          var registry = new SimpleMeterRegistry();
          context.getBean(ClientMetrics.class).bindTo(registry);
          assertThat(context.getBean(HealthIndicator.class).health().getStatus())
              .isEqualTo(Status.DOWN);
          assertThatThrownBy(() -> context.getBean(QuorateClient.class).kv().put("key", "value"))
              .isInstanceOf(QuorateException.class);
          await()
              .ignoreExceptions()
              .untilAsserted(() ->
                  assertThat(
                          registry
                              .get("quorate.client.requests")
                              .tag("operation", "put")
                              .timer()
                              .getId()
                              .getTag("error"))
                      .isNotEqualTo("none"));
        });
  }

  @Nested
  @Tag("integration")
  @QuorateCluster(nodes = 1, tls = true, settings = "preset=ci")
  class WithTls {
    private final ClusterControl cluster;
    private final QuorateClient admin;
    private final ApplicationContextRunner secured;

    WithTls(ClusterControl cluster, QuorateClient admin) {
      this.cluster = cluster;
      this.admin = admin;
      this.secured =
          runner.withPropertyValues(
              "quorate.endpoints=" + cluster.endpoints().getFirst(),
              "quorate.health.timeout=30s",
              "quorate.ssl.bundle=db",
              "spring.ssl.bundle.pem.db.truststore.certificate=file:"
                  + cluster.certificateDirectory().resolve("ca.pem"));
    }

    @Test
    void authenticatesWithTheCertificateOfABundle() {
      admin.admin().auth().createUser("certified", List.of());
      var files = cluster.tlsOptions("certified");
      assertHealthyAs(
          "certified",
          secured.withPropertyValues(
              "spring.ssl.bundle.pem.db.keystore.certificate=file:"
                  + files.certificateFile().orElseThrow(),
              "spring.ssl.bundle.pem.db.keystore.private-key=file:"
                  + files.keyFile().orElseThrow()));
    }

    @Test
    void authenticatesWithTheCertificateOfANode() {
      var files = cluster.nodeTlsOptions("n1");
      assertHealthyAs(
          "n1",
          secured.withPropertyValues(
              "spring.ssl.bundle.pem.db.keystore.certificate=file:"
                  + files.certificateFile().orElseThrow(),
              "spring.ssl.bundle.pem.db.keystore.private-key=file:"
                  + files.keyFile().orElseThrow()));
    }

    @Test
    void authenticatesWithAToken() {
      admin.admin().auth().createUser("bearer", List.of());
      var token = admin.admin().auth().createToken("bearer", "test");
      assertHealthyAs("bearer", secured.withPropertyValues("quorate.token=" + token.secret()));
    }

    /** The user has no role, because the health check must not need one. */
    private void assertHealthyAs(String user, ApplicationContextRunner application) {
      application.run(context -> {
        assertThat(context.getBean(HealthIndicator.class).health().getStatus())
            .isEqualTo(Status.UP);
        assertThat(context.getBean(QuorateClient.class).admin().auth().whoAmI().toString())
            .contains(user);
      });
    }
  }
}
