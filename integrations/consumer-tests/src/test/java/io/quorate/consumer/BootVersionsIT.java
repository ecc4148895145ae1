package io.quorate.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.client.QuorateClient;
import io.quorate.testkit.ClusterControl;
import io.quorate.testkit.QuorateCluster;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Builds and runs the example application with each supported Spring Boot version. Every version
 * imposes its own versions of SLF4J, OpenTelemetry and Micrometer.
 */
@QuorateCluster(nodes = 1, settings = "preset=ci")
class BootVersionsIT {
  private static final Path EXAMPLE = Path.of("../../examples/spring-boot");
  private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+) ");

  @TempDir private Path project;

  @ParameterizedTest
  @ValueSource(strings = {"3.5.16", "4.0.10", "4.1.0", "4.2.1"})
  @Timeout(600)
  void theExampleWritesAKeyAndReportsHealthAndMetrics(
      String version, ClusterControl cluster, QuorateClient client) throws Exception {
    build(version);
    assertPackagesThisBuildOf(QuorateClient.class);
    assertPackagesThisBuildOf(Class.forName("io.quorate.spring.boot.QuorateProperties"));
    Process application =
        Programs.start(
            project,
            Programs.java(),
            "-XX:TieredStopAtLevel=1",
            "-jar",
            "target/application.jar",
            "--server.port=0",
            "--quorate.endpoints=" + cluster.endpoints().getFirst());
    try (var http = HttpClient.newHttpClient()) {
      URI base = URI.create("http://127.0.0.1:" + awaitPort(application));
      assertThat(output()).contains("(v" + version + ")");
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(get(http, base.resolve("/actuator/health/quorate")))
                  .contains("\"UP\"", cluster.endpoints().getFirst()));

      var put =
          HttpRequest.newBuilder(base.resolve("/greetings/ada"))
              .header("Content-Type", "text/plain")
              .PUT(BodyPublishers.ofString(version));
      assertThat(http.send(put.build(), BodyHandlers.discarding()).statusCode()).isEqualTo(200);
      assertThat(client.kv().get("greeting/ada").valueString()).contains(version);
      assertThat(get(http, base.resolve("/greetings/ada"))).isEqualTo(version);
      assertThat(
              get(
                  http,
                  base.resolve(
                      "/actuator/metrics/quorate.client.requests?tag=operation:put&tag=error:none")))
          .contains("\"statistic\":\"COUNT\",\"value\":1.0");
    } finally {
      application.destroyForcibly().waitFor();
    }
  }

  private void build(String version) throws IOException, InterruptedException {
    try (var files = Files.walk(EXAMPLE.resolve("src"))) {
      for (Path file : files.toList()) Files.copy(file, project.resolve(EXAMPLE.relativize(file)));
    }
    // The first version in the file is that of the parent.
    String pom =
        Files.readString(EXAMPLE.resolve("pom.xml"))
            .replaceFirst("<version>[^<]*", "<version>" + version);
    Files.writeString(project.resolve("pom.xml"), pom);
    Programs.maven(project, "-Dmaven.test.skip=true", "package");
  }

  /** The local repository may also hold jars from earlier builds, even of the same version. */
  private void assertPackagesThisBuildOf(Class<?> type) throws IOException, URISyntaxException {
    Path jar = Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (var application = FileSystems.newFileSystem(project.resolve("target/application.jar"))) {
      Path packaged = application.getPath("BOOT-INF/lib", jar.getFileName().toString());
      assertThat(Files.mismatch(packaged, jar)).as("first difference from %s", jar).isEqualTo(-1);
    }
  }

  private String awaitPort(Process application) throws IOException {
    await().atMost(Duration.ofMinutes(2)).until(() -> !application.isAlive() || port().isPresent());
    assertThat(application.isAlive()).as(output()).isTrue();
    return port().orElseThrow();
  }

  private Optional<String> port() throws IOException {
    return PORT.matcher(output()).results().map(match -> match.group(1)).findFirst();
  }

  private String output() throws IOException {
    return Programs.output(project);
  }

  private static String get(HttpClient http, URI uri) throws IOException, InterruptedException {
    return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
  }
}
