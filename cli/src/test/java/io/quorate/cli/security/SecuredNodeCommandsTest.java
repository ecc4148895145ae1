package io.quorate.cli.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.JsonDocument;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import io.quorate.tls.BearerToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands against an in-process node that is configured as by {@code quorate up --tls}. */
class SecuredNodeCommandsTest {
  @TempDir private static Path directory;
  private static Node node;
  private static String endpoint;
  private static CertificateDirectory tls;

  @BeforeAll
  static void start() throws Exception {
    var settings =
        Map.of(
            "disk.ballast_bytes", "1MiB",
            "election.warm_up", "false",
            "backup.repository", directory.resolve("archive").toString(),
            "backup.archive", "true",
            "backup.archive_interval", "200ms");
    var file = ClusterFile.of(directory, 1, 0, PortAllocator.block(), settings).withTls();
    var local = LocalCluster.create(file, Map.of()).nodes().getFirst();
    endpoint = local.grpc();
    tls = file.certificates();
    node = new Node(NodeConfig.load(local.config(), Map.of(), Map.of()));
    node.start();
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> run("kv put ready yes --data " + directory).code() == ExitCode.OK);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static CliResult run(String line) {
    return CliResult.of((line + " --timeout 20s").split(" ", -1));
  }

  private static CliResult expect(int code, CliResult result) {
    assertEquals(code, result.code(), result::toString);
    return result;
  }

  private static CliResult local(int code, String line) {
    return expect(code, run(line + " --data " + directory));
  }

  private static JsonDocument json(String line) {
    return JsonDocument.of(local(ExitCode.OK, line + " -o json").out());
  }

  @Test
  void aTokenAllowsWhatItsRoleGrantsUntilItIsRevoked() throws IOException {
    var file = directory.resolve("orders.token");
    local(ExitCode.OK, "role create app");
    local(ExitCode.OK, "role grant app read,write --prefix app/ --collection docs*");
    local(ExitCode.OK, "user create orders --role app");
    var id = json("token create orders --ttl 30d --file " + file).text("id");
    assertEquals(PosixFilePermissions.fromString("rw-------"), Files.getPosixFilePermissions(file));
    local(ExitCode.REFUSED, "token create orders --file " + file);

    var asOrders = " --token-file " + file;
    var caller = json("auth whoami" + asOrders);
    assertEquals("orders", caller.text("name"));
    assertEquals(4, caller.size("grants"));
    local(ExitCode.OK, "kv put app/a 1" + asOrders);
    var denied = local(ExitCode.FAILED, "kv put other 1 -o json" + asOrders);
    assertEquals("PERMISSION_DENIED", JsonDocument.of(denied.err()).text("code"));
    local(ExitCode.OK, "role revoke app write --prefix app/");
    local(ExitCode.FAILED, "kv put app/a 2" + asOrders);
    local(ExitCode.OK, "kv get app/a" + asOrders);
    assertTrue(local(ExitCode.OK, "role list").out().contains("prefix \"app/\""));

    assertEquals(id, json("token list --user orders").text("tokens.0.id"));
    var secret = Files.readString(file).strip();
    assertFalse(local(ExitCode.OK, "token revoke " + secret).out().contains(secret));
    var revoked = local(ExitCode.FAILED, "kv get app/a -o json" + asOrders);
    assertEquals("UNAUTHENTICATED", JsonDocument.of(revoked.err()).text("code"));
  }

  @Test
  void printsOnlyTheTokenOnStdoutAndKeepsUnspecifiedLimits() {
    local(ExitCode.OK, "user create batch");
    var token = local(ExitCode.OK, "token create batch --ttl never").out().strip();
    assertTrue(BearerToken.parse(token).isPresent());
    assertFalse(json("token list --user batch").text("tokens.0").contains("expires"));
    local(ExitCode.OK, "user limit batch --max-streams 7");
    json("user limit batch --requests-per-second 9").get("index");
    assertTrue(json("user list").text("users").contains("requests_per_second=9, max_streams=7"));
    local(ExitCode.OK, "user delete batch");

    var file = directory.resolve("batch.token");
    local(ExitCode.FAILED, "token create batch --file " + file);
    assertTrue(Files.notExists(file));
  }

  @Test
  void takesCredentialsFromOptionsVariablesAndTheShell() {
    var options =
        "--endpoints https://%s --cacert %s --tls-cert %s --tls-key %s"
            .formatted(endpoint, tls.ca(), tls.certificate("admin"), tls.key("admin"));
    expect(ExitCode.OK, run(options + " auth status"));
    var variables =
        Map.of(
            "QUORATE_ENDPOINTS", endpoint,
            "QUORATE_CACERT", tls.ca().toString(),
            "QUORATE_CLIENT_CERT", tls.certificate("admin").toString(),
            "QUORATE_CLIENT_KEY", tls.key("admin").toString());
    expect(ExitCode.OK, CliResult.of(variables, new byte[0], "kv", "get", "ready"));
    var script = "kv get ready\nuser list\n".getBytes(UTF_8);
    expect(ExitCode.OK, CliResult.of(Map.of(), script, ("shell " + options).split(" ", -1)));
  }

  @Test
  void anExplicitCaTurnsOffTheLocalAdministratorCertificate() {
    var result = local(ExitCode.FAILED, "kv get ready -o json --cacert " + tls.ca());
    assertEquals("UNAUTHENTICATED", JsonDocument.of(result.err()).text("code"));
  }

  @Test
  void localCertificatesAreNotUsedForOtherEndpoints() {
    try (var plaintext = new FakeCluster()) {
      local(ExitCode.OK, "kv put a 1 --endpoints " + plaintext.endpoints());
    }
  }

  @Test
  void neverFallsBackToPlaintext() {
    try (var plaintext = new FakeCluster()) {
      for (var option : new String[] {"--tls", "--endpoints=https://" + plaintext.address(0)}) {
        var result = expect(ExitCode.FAILED, plaintext.run(option, "kv", "put", "a", "1"));
        assertTrue(result.err().contains("does not use TLS"), result::toString);
      }
    }
  }

  @Test
  void accessControlCannotBeDisabledWhileItIsRequired() {
    assertTrue(local(ExitCode.REFUSED, "auth disable").err().contains("auth.required"));
  }

  @Test
  void anAdministratorCanOnlyBeRemovedByAnotherOne() {
    local(ExitCode.OK, "user create deputy --role admin");
    for (var line : new String[] {"user delete admin", "user revoke admin admin"}) {
      assertTrue(local(ExitCode.REFUSED, line).err().contains("your own admin permission"));
    }
    local(ExitCode.OK, "user delete deputy");
  }

  @Test
  void deletionsExplainTheirConsequences() {
    local(ExitCode.OK, "role create temporary");
    var created = local(ExitCode.OK, "user create intern --role temporary");
    assertTrue(created.out().contains("deleted user"), created::toString);
    assertTrue(local(ExitCode.OK, "role delete temporary").out().contains("users: intern."));
    assertTrue(local(ExitCode.OK, "user delete intern").out().contains("would work again"));
  }

  @Test
  void aPrefixIsNotAPattern() {
    local(ExitCode.OK, "role create stars");
    var rejected = local(ExitCode.USAGE, "role grant stars read --prefix a/*");
    assertTrue(rejected.err().contains("use --prefix 'a/'"), rejected::toString);
    local(ExitCode.OK, "role grant stars read --key-hex --prefix 612f2a");
    local(ExitCode.OK, "role revoke stars read --prefix a/*");
  }

  @Test
  void aDeniedBackupNamesTheAdminPermission() {
    var file = directory.resolve("guest.token");
    local(ExitCode.OK, "user create guest");
    local(ExitCode.OK, "token create guest --ttl 1h --file " + file);
    var backup = "backup create %s --token-file %s".formatted(directory.resolve("backups"), file);
    var denied = local(ExitCode.FAILED, backup);
    assertTrue(denied.err().contains("guest does not have the admin permission"), denied::toString);
  }

  @Test
  void aRestoreInPlaceReturnsToThePolicyOfItsPointInTime() {
    local(ExitCode.OK, "user create before");
    var index = node.status().getAppliedIndex();
    local(ExitCode.OK, "user delete before");
    local(ExitCode.OK, "user create after");
    var restore =
        "backup restore %s --in-place --index %d --accept-loss --data %s"
            .formatted(directory.resolve("archive"), index, directory);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> run(restore), result -> result.code() == ExitCode.OK);

    local(ExitCode.OK, "token create before");
    local(ExitCode.FAILED, "token create after");
    assertEquals("true", json("auth status").text("enabled"));
  }

  @Test
  void rejectsInvalidOptionsWithoutRepeatingSecrets() {
    var secret = BearerToken.generate().secretText();
    for (var option : new String[] {"--token-file ", "--token "}) {
      assertFalse(local(ExitCode.USAGE, "kv get a " + option + secret).err().contains(secret));
    }
    local(ExitCode.USAGE, "kv get a --tls-cert " + tls.certificate("admin"));
    local(ExitCode.USAGE, "kv get a --cacert " + directory.resolve("missing.pem"));
    local(ExitCode.USAGE, "role grant app read");
    local(ExitCode.USAGE, "role grant app write --cluster");
    local(ExitCode.USAGE, "token create admin --ttl soon");
    expect(ExitCode.USAGE, run("server --tls"));
  }
}
