package io.quorate.e2e.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateException;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.os.PortAllocator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RestoreMessagesIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster = clusters.create(singleNode());
  private final ClusterNode node = cluster.node(1);
  private final Path directory = cluster.directory();
  private final String repository = directory.resolve("backups").toString();
  private final String endpoints = "--endpoints=" + node.address();

  private static ClusterBuilder singleNode() {
    return Cluster.named("restore-messages")
        .inProcess()
        .nodes(1)
        .set("membership.bootstrap_delay", "0s");
  }

  @Test
  void unconfirmedRestoreExitsWith5AndRestorePrintsTheStartCommand() throws Exception {
    cluster.start("n1");
    var created = InProcessCli.run("backup", "create", repository, endpoints);
    assertEquals(ExitCode.OK, created.code(), created::toString);
    var rejected = InProcessCli.run("backup", "restore", repository, "--in-place", endpoints);
    node.terminate();
    var file = node.config();
    var setting = "node.data_dir=" + directory.resolve("restored");
    var restored =
        InProcessCli.run(
            "backup", "restore", repository, "--config", file.toString(), "--set", setting);
    var command = "quorate server --config %s --set %s`".formatted(file, setting);
    assertAll(
        () -> assertEquals(ExitCode.REFUSED, rejected.code(), rejected::toString),
        () -> assertTrue(restored.out().contains(command), restored::toString));
  }

  @Test
  void toleratesPreviousKeysAndExplainsKeyErrors() throws Exception {
    var former = "--key-file=" + Files.writeString(directory.resolve("former"), "a".repeat(64));
    var current = "--key-file=" + Files.writeString(directory.resolve("current"), "b".repeat(64));
    cluster.start("n1");
    InProcessCli.run("kv", "put", "k", "1", endpoints);
    var created = InProcessCli.run("backup", "create", repository, former, endpoints);
    var withoutKey = InProcessCli.run("backup", "create", repository, endpoints);
    InProcessCli.run("kv", "put", "k", "2", endpoints);
    InProcessCli.run("backup", "create", repository, current, "--change-key", endpoints);
    var restored =
        InProcessCli.run(
            "backup", "restore", repository, "--in-place", "--accept-loss", current, endpoints);
    var listed = InProcessCli.run("backup", "list", repository, current);
    assertAll(
        () -> assertTrue(created.out().contains("1 key and 0 documents"), created::toString),
        () -> assertTrue(withoutKey.err().contains("turns encryption off"), withoutKey::toString),
        () -> assertTrue(restored.err().contains("n1 has no backup.key_file"), restored::toString),
        () -> assertFalse(restored.err().contains("the backup: REFUSED"), restored::toString),
        () -> assertEquals(ExitCode.OK, listed.code(), listed::toString),
        () -> assertTrue(listed.out().strip().endsWith("  other key"), listed::toString),
        () ->
            assertEquals(ExitCode.UNHEALTHY, InProcessCli.run("backup", "list", repository).code()),
        () ->
            assertEquals(
                ExitCode.UNHEALTHY, InProcessCli.run("backup", "list", repository, former).code()));
  }

  @Test
  void replayCountsOnlyTheRecordsThatItWrote() throws Exception {
    cluster.start("n1");
    InProcessCli.run("kv", "put", "same", "1", endpoints);
    InProcessCli.run("backup", "create", repository, endpoints);
    InProcessCli.run("kv", "put", "same", "1", endpoints);
    InProcessCli.run("kv", "put", "lost", "1", endpoints);
    InProcessCli.run("backup", "restore", repository, "--in-place", "--accept-loss", endpoints);

    var first = InProcessCli.run("rollback", "replay", endpoints);
    assertEquals("Restored 1 key or document.", first.out().strip(), first::toString);
    var name = InProcessCli.run("rollback", "list", "-o=json", endpoints).json().findValue("name");
    var second = InProcessCli.run("rollback", "replay", name.asText(), "-o=json", endpoints).json();
    assertEquals(0, second.get("written").asInt(), second::toString);
  }

  @Test
  void upRefusesToRestoreAccessControlWithoutTls() throws Exception {
    var secured = clusters.start(singleNode().tls());
    LocalCommands.register(secured);
    LocalCommands.run(secured, "backup create " + repository).expect(ExitCode.OK);

    var data = directory.resolve("copy");
    try {
      var refused =
          InProcessCli.run(
              "up",
              "--nodes=1",
              "--base-port=" + PortAllocator.block(),
              "--restore",
              repository,
              "--data=" + data,
              "--timeout=1s");
      assertEquals(ExitCode.USAGE, refused.code(), refused::toString);
      assertTrue(refused.err().contains("add --tls"), refused::toString);
      assertTrue(ClusterFile.load(data).isEmpty());
    } finally {
      InProcessCli.run("down", "--data=" + data);
    }
  }

  @Test
  void theAdviceAfterAReinstallRestoresEveryArchivedWrite() throws Exception {
    startArchiving("original");
    awaitStatus("archive: recovery point");
    InProcessCli.run("kv", "put", "order/1", "paid", endpoints);
    node.terminate();
    startArchiving("reinstalled");
    assertEquals(ExitCode.OK, InProcessCli.run("kv", "put", "a", "1", endpoints).code());
    InProcessCli.run("kv", "put", "b", "2", endpoints);
    var created = InProcessCli.run("backup", "create", repository, endpoints);
    assertTrue(created.err().contains("backups of an unrelated cluster"), created::toString);
    node.terminate();

    var refused = restore("restored");
    assertEquals(ExitCode.REFUSED, refused.code(), refused::toString);
    var offer = Pattern.compile("(--[a-z-]*id) ([0-9a-f-]+)").matcher(refused.err());
    assertTrue(offer.find(), refused::toString);
    var option = offer.group(1) + "=" + offer.group(2);
    var restored = restore("restored", option, "--once=a");
    assertTrue(restored.out().contains("1 key and"), restored::toString);
    assertTrue(
        refused.err().matches("(?s).*Z to .*Z: 0 keys .* archived .*Z to .*Z: 2 keys .*"),
        refused::toString);
    var listed = InProcessCli.run("backup", "list", repository);
    assertTrue(listed.out().contains("  " + offer.group(2) + "  "), listed::toString);
    var log = InProcessCli.run("backup", "log", repository, option, "--key=order/1");
    assertTrue(log.err().contains(offer.group() + " --index"), log::toString);
    var base = listed.out().lines().toList().get(2).split(" ", 2)[0];
    var replayed = restore("unused", "--id=" + base, "--latest", "--dry-run");
    assertTrue(replayed.out().contains("1 key and"), replayed::toString);

    // A pod repeats the command at each start, even after it has lost its volume.
    assertEquals(ExitCode.OK, restore("restored", option, "--once=a").code());
    assertEquals(ExitCode.OK, restore("lost", option, "--once=a").code());
    assertFalse(Files.exists(directory.resolve("lost")));

    startArchiving("restored");
    awaitStatus("archive: recovery point");
  }

  @Test
  void aDetachedCopyServesWritesButReportsThatItDoesNotArchive() throws Exception {
    startArchiving("original");
    awaitStatus("archive: recovery point");
    node.terminate();
    assertEquals(ExitCode.OK, restore("copy", "--detached").code());
    startArchiving("copy");
    assertEquals(ExitCode.OK, InProcessCli.run("kv", "put", "a", "1", endpoints).code());
    awaitStatus("backup.shared_repository");
  }

  @Test
  void anInPlaceRestoreCountsTheWritesThatArriveWhileItCopiesTheBackup() throws Exception {
    cluster.start("n1");
    var client = node.client();
    var created = InProcessCli.run("backup", "create", repository, endpoints, "-o=json");
    var first = client.kv().put("k", "first").write().token();
    var restore =
        CompletableFuture.supplyAsync(() ->
            InProcessCli.run(
                "backup",
                "restore",
                repository,
                "--in-place",
                "--accept-loss",
                endpoints,
                "-o=json"));
    var lastLost = first.index();
    while (!restore.isDone()) {
      try {
        var token = client.kv().put("k", "later").write().token();
        if (token.term() == first.term()) lastLost = token.index();
      } catch (QuorateException switching) {
        break;
      }
    }
    var lost = lastLost - number(created, "index");
    var reported = number(restore.get(), "lost_entries");
    assertTrue(reported >= lost, "reported " + reported + ", but lost at least " + lost);
  }

  private static long number(Result result, String field) {
    var matcher = Pattern.compile("\"" + field + "\": ?([0-9]+)").matcher(result.out());
    assertTrue(matcher.find(), result::toString);
    return Long.parseLong(matcher.group(1));
  }

  private Result restore(String data, String... options) {
    var command =
        Stream.of(
            "backup",
            "restore",
            repository,
            "--config=" + node.config(),
            "--set=node.data_dir=" + directory.resolve(data));
    return InProcessCli.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private void awaitStatus(String text) {
    await().until(() -> InProcessCli.run("status", endpoints).toString(), it -> it.contains(text));
  }

  private void startArchiving(String data) {
    node.start(
        "node.data_dir=" + directory.resolve(data),
        "backup.repository=" + repository,
        "backup.archive=true",
        "backup.archive_interval=100ms");
    node.awaitReady();
  }
}
