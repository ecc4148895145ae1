package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.client.Bytes;
import io.quorate.harness.os.Shell;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the backup commands against two real S3 servers. They run as processes, because the AWS SDK
 * reads the environment.
 */
class S3BackupIT {
  private static Cluster cluster;

  @TempDir Path temp;

  /**
   * Starts the cluster and writes enough incompressible data that backing up one SST file requires
   * an S3 multipart upload.
   */
  @BeforeAll
  static void start() {
    cluster =
        Cluster.named("s3-backup")
            .inProcess()
            .nodes(1)
            // Flush all values into one file.
            .set("state.flush_bytes", "32MiB")
            .set("state.memtable", "64MiB")
            // The change log would otherwise double the size of the backup.
            .set("change_log.bytes", "1MiB")
            .start();
    var kv = cluster.client().kv().withTimeout(Cluster.TIMEOUT);
    var random = TestSeed.random("s3-backup");
    for (var i = 0; i < 9; i++) {
      var value = new byte[1 << 20];
      random.nextBytes(value);
      kv.put(Bytes.utf8("large/" + i), Bytes.of(value));
    }
  }

  @AfterAll
  static void stop() {
    ClusterBuilder.discard(cluster);
  }

  @Test
  @Tag(Tier.STORAGE)
  void backsUpVerifiesPrunesAndRestoresOnGarage() throws IOException {
    try (var server = S3Server.garage(temp.resolve("garage"))) {
      roundTrip(quorate(server.environment()), "s3://backups/team #1");
      assertEquals(0, list(quorate(server.environment()), "s3://backups/team #2").size());
      var noRegion = with(server.environment(), "AWS_DEFAULT_REGION", "");
      assertFails(quorate(noRegion), "set AWS_REGION");
    }
  }

  @Test
  void backsUpVerifiesPrunesAndRestoresOnMinioWithAPrivateCa() throws IOException {
    Path certificates = Files.createDirectory(temp.resolve("certificates"));
    Shell.run(
        "sh",
        "-c",
        "cd '%s' && openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=minio -addext subjectAltName=IP:127.0.0.1 -keyout private.key -out public.crt"
            .formatted(certificates));
    try (var server = S3Server.minio(temp.resolve("minio"), certificates)) {
      var ca = certificates.resolve("public.crt").toString();
      roundTrip(quorate(with(server.environment(), "AWS_CA_BUNDLE", ca)), "s3://backups/a+b=c");
      assertFails(quorate(server.environment()), "set AWS_CA_BUNDLE");
    }
    try (var files = Files.walk(temp.resolve("minio"))) {
      assertTrue(files.anyMatch(file -> file.endsWith("part.2")), "no upload had several parts");
    }
  }

  @Test
  @Tag(Tier.STORAGE)
  void usesInstanceAndWebIdentityRoles() throws IOException {
    var roles = roleService();
    try (var server = S3Server.garage(temp.resolve("garage"))) {
      var address = "http://127.0.0.1:" + roles.getAddress().getPort();
      var noKeys = Map.of("AWS_ENDPOINT_URL_S3", server.endpoint(), "AWS_REGION", S3Server.REGION);
      var instance = new HashMap<>(noKeys);
      instance.put("AWS_EC2_METADATA_DISABLED", "false");
      instance.put("AWS_EC2_METADATA_SERVICE_ENDPOINT", address);
      create(quorate(instance), "s3://backups/roles");
      var webIdentity = new HashMap<>(noKeys);
      webIdentity.put("AWS_ENDPOINT_URL_STS", address);
      webIdentity.put("AWS_ROLE_ARN", "arn:aws:iam::000000000000:role/backup");
      webIdentity.put(
          "AWS_WEB_IDENTITY_TOKEN_FILE", Files.writeString(temp.resolve("jwt"), "test").toString());
      assertEquals(1, list(quorate(webIdentity), "s3://backups/roles").size());
      assertFails(quorate(noKeys), "no AWS credentials were found");
    } finally {
      roles.stop(0);
    }
  }

  private void roundTrip(CliRunner quorate, String repository) {
    create(quorate, repository);
    cluster.client().kv().put("key", repository);
    var latest = create(quorate, repository);
    quorate.run("backup", "prune", repository, "--keep", "1").expect(0);
    assertEquals(1, list(quorate, repository).size());
    quorate.run("backup", "verify", repository).expect(0);
    var restored =
        quorate.run(
            "backup",
            "restore",
            repository,
            "--config=" + cluster.node(1).config(),
            "--set=node.data_dir=" + temp.resolve("restored"),
            "-o=json");
    assertEquals(latest.get("digest"), restored.expect(0).json().get("digest"));
  }

  private static JsonNode create(CliRunner quorate, String repository) {
    var endpoints = "--endpoints=" + cluster.node(1).address();
    return quorate
        .run("backup", "create", repository, endpoints, "--timeout=60s", "-o=json")
        .expect(0)
        .json();
  }

  private static JsonNode list(CliRunner quorate, String repository) {
    return quorate.run("backup", "list", repository, "-o=json").expect(0).json();
  }

  private static void assertFails(CliRunner quorate, String advice) {
    var result = quorate.run("backup", "list", "s3://backups").expect(1);
    assertTrue(result.err().contains(advice), result::toString);
  }

  /**
   * Returns a runner for {@code quorate} commands that ignore this machine's AWS profile and
   * instance role.
   */
  private CliRunner quorate(Map<String, String> variables) {
    var all = new HashMap<>(variables);
    all.putIfAbsent("AWS_EC2_METADATA_DISABLED", "true");
    all.put("AWS_CONFIG_FILE", temp.resolve("absent").toString());
    all.put("AWS_SHARED_CREDENTIALS_FILE", temp.resolve("absent").toString());
    return new CliRunner(temp, all);
  }

  private static Map<String, String> with(Map<String, String> base, String name, String value) {
    var all = new HashMap<>(base);
    all.put(name, value);
    return all;
  }

  /** Stands in for the EC2 instance metadata service and for STS. */
  private static HttpServer roleService() throws IOException {
    var expiry = Instant.now().plus(Duration.ofHours(1));
    var responses =
        Map.of(
            "/latest/api/token",
            "token",
            "/latest/meta-data/iam/security-credentials/",
            "backup",
            "/latest/meta-data/iam/security-credentials/backup",
            """
            {"AccessKeyId": "%s", "SecretAccessKey": "%s", "Expiration": "%s"}
            """
                .formatted(S3Server.ACCESS_KEY, S3Server.SECRET_KEY, expiry),
            "/",
            """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult>
            <Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>%s</SecretAccessKey>
            <SessionToken>token</SessionToken><Expiration>%s</Expiration></Credentials>
            </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
            """
                .formatted(S3Server.ACCESS_KEY, S3Server.SECRET_KEY, expiry));
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    responses.forEach((path, response) ->
        server.createContext(
            path,
            exchange -> {
              try (exchange) {
                byte[] body = response.getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(200, body.length);
                exchange.getResponseBody().write(body);
              }
            }));
    server.start();
    return server;
  }
}
