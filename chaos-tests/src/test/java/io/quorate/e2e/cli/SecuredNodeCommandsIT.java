package io.quorate.e2e.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Main;
import io.quorate.cli.Terminal;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.tls.BearerToken;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs commands against a node that requires TLS and enforces access control. */
class SecuredNodeCommandsIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("secured-commands")
              .inProcess()
              .nodes(1)
              .tls()
              .set("backup.archive", "true")
              .set("backup.archive_interval", "200ms")
              .beforeStart(it -> {
                it.set("backup.repository", it.directory().resolve("archive").toString());
                LocalCommands.register(it);
              }));

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster = SHARED.get();
  private final Path directory = cluster.directory();
  private final CertificateDirectory tls = cluster.security().certificates();

  private Result local(int code, String line) {
    return LocalCommands.run(cluster, line).expect(code);
  }

  private JsonNode json(String line) {
    return local(ExitCode.OK, line + " -o json").json();
  }

  private static String errorCode(Result result) throws IOException {
    return new ObjectMapper().readTree(result.err()).get("code").asText();
  }

  private String startPlaintextNode() {
    return clusters.start(Cluster.named("plaintext").inProcess().nodes(1)).node(1).address();
  }

  @Test
  void aTokenAllowsWhatItsRoleGrantsUntilItIsRevoked() throws IOException {
    var file = directory.resolve("orders.token");
    local(ExitCode.OK, "auth role create app");
    local(ExitCode.OK, "auth role grant app read,write --prefix app/ --collection docs*");
    local(ExitCode.OK, "auth user create orders --role app");
    var id = json("auth token create orders --ttl 30d --file " + file).get("id").asText();
    assertEquals(PosixFilePermissions.fromString("rw-------"), Files.getPosixFilePermissions(file));
    local(ExitCode.REFUSED, "auth token create orders --file " + file);

    var asOrders = " --token-file " + file;
    var caller = json("auth whoami" + asOrders);
    assertEquals("orders", caller.get("name").asText());
    assertEquals(4, caller.get("grants").size());
    local(ExitCode.OK, "kv put app/a 1" + asOrders);
    var denied = local(ExitCode.FAILED, "kv put other 1 -o json" + asOrders);
    assertEquals("PERMISSION_DENIED", errorCode(denied));
    local(ExitCode.OK, "auth role revoke app write --prefix app/");
    local(ExitCode.FAILED, "kv put app/a 2" + asOrders);
    local(ExitCode.OK, "kv get app/a" + asOrders);
    assertTrue(local(ExitCode.OK, "auth role list").out().contains("prefix \"app/\""));

    assertEquals(id, json("auth token list --user orders").at("/tokens/0/id").asText());
    var secret = Files.readString(file).strip();
    assertFalse(local(ExitCode.OK, "auth token revoke " + secret).out().contains(secret));
    var revoked = local(ExitCode.FAILED, "kv get app/a -o json" + asOrders);
    assertEquals("UNAUTHENTICATED", errorCode(revoked));
  }

  @Test
  void printsOnlyTheTokenOnStdoutAndKeepsUnspecifiedLimits() {
    local(ExitCode.OK, "auth user create batch");
    var token = local(ExitCode.OK, "auth token create batch --ttl never").out().strip();
    assertTrue(BearerToken.parse(token).isPresent());
    assertFalse(
        json("auth token list --user batch")
            .requiredAt("/tokens/0")
            .toString()
            .contains("expires"));
    local(ExitCode.OK, "auth user limit batch --max-streams 7");
    assertTrue(json("auth user limit batch --requests-per-second 9").has("index"));
    var users = json("auth user list").get("users").toString();
    assertTrue(users.contains("\"requests_per_second\":9,\"max_streams\":7"), users);
    local(ExitCode.OK, "auth user delete batch");

    var file = directory.resolve("batch.token");
    local(ExitCode.FAILED, "auth token create batch --file " + file);
    assertTrue(Files.notExists(file));
  }

  @Test
  void revokesATokenThatCannotBeWritten() throws IOException {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    var full = Files.createDirectory(directory.resolve("full"));
    var create = "auth token create unlucky --file " + full.resolve("token");
    local(ExitCode.OK, "auth user create unlucky");
    try (var disk = TmpfsDisk.mount(full, 1)) {
      disk.fill();
      var failure = local(ExitCode.FAILED, create);
      assertEquals(0, json("auth token list --user unlucky").get("tokens").size());
      assertTrue(failure.err().contains("No space left"), failure::toString);
      disk.free();
      local(ExitCode.OK, create);
    }
  }

  @Test
  void revokesATokenThatCannotBePrinted() throws IOException {
    local(ExitCode.OK, "auth user create unseen");
    try (var full = new PrintStream("/dev/full", UTF_8)) {
      var terminal = new Terminal(System.in, full, System.err, Map.of(), false);
      var create = "auth token create unseen -o json --timeout 20s --data " + directory;
      assertEquals(ExitCode.FAILED, Main.run(terminal, create.split(" ", -1)));
    }
    assertEquals(0, json("auth token list --user unseen").get("tokens").size());
  }

  @Test
  void takesCredentialsFromOptionsVariablesAndTheShell() {
    local(ExitCode.OK, "kv put ready yes");
    var endpoint = cluster.node(1).address();
    var options =
        "--endpoints https://%s --cacert %s --tls-cert %s --tls-key %s"
            .formatted(endpoint, tls.ca(), tls.certificate("admin"), tls.key("admin"));
    InProcessCli.run((options + " auth status --timeout 20s").split(" ", -1)).expect(ExitCode.OK);
    var variables =
        Map.of(
            "QUORATE_ENDPOINTS", endpoint,
            "QUORATE_CACERT", tls.ca().toString(),
            "QUORATE_CLIENT_CERT", tls.certificate("admin").toString(),
            "QUORATE_CLIENT_KEY", tls.key("admin").toString());
    InProcessCli.run(variables, "", "kv", "get", "ready").expect(ExitCode.OK);
    var script = "kv get ready\nauth user list\n";
    InProcessCli.run(Map.of(), script, ("shell " + options).split(" ", -1)).expect(ExitCode.OK);
  }

  @Test
  void anExplicitCaTurnsOffTheLocalAdministratorCertificate() throws IOException {
    var result = local(ExitCode.FAILED, "kv get ready -o json --cacert " + tls.ca());
    assertEquals("UNAUTHENTICATED", errorCode(result));
  }

  @Test
  void localCertificatesAreNotUsedForOtherEndpoints() {
    local(ExitCode.OK, "kv put a 1 --endpoints " + startPlaintextNode());
  }

  @Test
  void neverFallsBackToPlaintext() {
    var address = startPlaintextNode();
    for (var option : new String[] {"--tls", "--endpoints=https://" + address}) {
      var result =
          InProcessCli.run(Map.of("QUORATE_ENDPOINTS", address), "", option, "kv", "put", "a", "1");
      assertTrue(
          result.expect(ExitCode.FAILED).err().contains("does not use TLS"), result::toString);
    }
  }

  @Test
  void accessControlCannotBeDisabledWhileItIsRequired() {
    assertTrue(local(ExitCode.REFUSED, "auth disable").err().contains("auth.required"));
  }

  @Test
  void anAdministratorCanOnlyBeRemovedByAnotherOne() {
    local(ExitCode.OK, "auth user create deputy --role admin");
    for (var line : new String[] {"auth user delete admin", "auth user revoke admin admin"}) {
      assertTrue(local(ExitCode.REFUSED, line).err().contains("your own admin permission"));
    }
    local(ExitCode.OK, "auth user delete deputy");
  }

  @Test
  void deletionsExplainTheirConsequences() {
    local(ExitCode.OK, "auth role create temporary");
    var created = local(ExitCode.OK, "auth user create intern --role temporary");
    assertTrue(created.out().contains("deleted user"), created::toString);
    assertTrue(local(ExitCode.OK, "auth role delete temporary").out().contains("users: intern."));
    assertTrue(local(ExitCode.OK, "auth user delete intern").out().contains("would work again"));
  }

  @Test
  void aPrefixIsNotAPattern() {
    local(ExitCode.OK, "auth role create stars");
    var rejected = local(ExitCode.USAGE, "auth role grant stars read --prefix a/*");
    assertTrue(rejected.err().contains("use --prefix 'a/'"), rejected::toString);
    local(ExitCode.OK, "auth role grant stars read --key-hex --prefix 612f2a");
    local(ExitCode.OK, "auth role revoke stars read --prefix a/*");
  }

  @Test
  void aDeniedBackupNamesTheAdminPermission() {
    var file = directory.resolve("guest.token");
    local(ExitCode.OK, "auth user create guest");
    local(ExitCode.OK, "auth token create guest --ttl 1h --file " + file);
    var backup = "backup create %s --token-file %s".formatted(directory.resolve("backups"), file);
    var denied = local(ExitCode.FAILED, backup);
    assertTrue(denied.err().contains("guest does not have the admin permission"), denied::toString);
  }

  @Test
  void aRestoreInPlaceReturnsToThePolicyOfItsPointInTime() {
    local(ExitCode.OK, "auth user create before");
    var index = cluster.node(1).server().status().getAppliedIndex();
    local(ExitCode.OK, "auth user delete before");
    local(ExitCode.OK, "auth user create after");
    var restore =
        "backup restore %s --in-place --index %d --accept-loss"
            .formatted(directory.resolve("archive"), index);
    await().until(() -> LocalCommands.run(cluster, restore), it -> it.code() == ExitCode.OK);

    local(ExitCode.OK, "auth token create before");
    local(ExitCode.FAILED, "auth token create after");
    assertEquals("true", json("auth status").get("enabled").asText());
  }

  @Test
  void rejectsInvalidOptionsWithoutRepeatingSecrets() {
    var secret = BearerToken.generate().secretText();
    for (var option : new String[] {"--token-file ", "--token "}) {
      assertFalse(local(ExitCode.USAGE, "kv get a " + option + secret).err().contains(secret));
    }
    local(ExitCode.USAGE, "kv get a --tls-cert " + tls.certificate("admin"));
    local(ExitCode.USAGE, "kv get a --cacert " + directory.resolve("missing.pem"));
    local(ExitCode.USAGE, "auth role grant app read");
    local(ExitCode.USAGE, "auth role grant app write --cluster");
    local(ExitCode.USAGE, "auth token create admin --ttl soon");
    InProcessCli.run("server", "--tls", "--timeout", "20s").expect(ExitCode.USAGE);
  }
}
