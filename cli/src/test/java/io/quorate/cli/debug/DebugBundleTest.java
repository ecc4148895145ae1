package io.quorate.cli.debug;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.JsonDocument;
import io.quorate.harness.HarnessException;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Collects bundles from two server processes with TLS, access control and JSON logs, while the
 * cluster progressively fails. Every planted key, value and secret contains the word "canary".
 */
@Tag("integration")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DebugBundleTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> NODE_FILES =
      List.of(
          "status.json",
          "cluster.json",
          "elections.json",
          "config.json",
          "logs.jsonl",
          "metrics.txt",
          "threads.txt");

  @TempDir private static Path directory;
  private static LocalCluster cluster;
  private static Path adminToken;
  private static Path readerToken;

  @BeforeAll
  static void start() throws Exception {
    var settings =
        Map.of(
            "log.format", "json",
            "preset", "ci",
            "disk.ballast_bytes", "1MiB",
            "backup.ping_url", "https://user:canary@127.0.0.1:1/canary?token=canary",
            "replication.on_promotion", "echo canary-hook");
    var file = ClusterFile.of(directory, 2, 0, PortAllocator.block(), settings).withTls();
    cluster = LocalCluster.create(file, Map.of());
    cluster.up(TIMEOUT);
    adminToken = directory.resolve("admin.token");
    readerToken = directory.resolve("reader.token");
    run(ExitCode.OK, "auth token create admin --file " + adminToken);
    run(ExitCode.OK, "auth role create observer");
    run(ExitCode.OK, "auth role grant observer read --cluster");
    run(ExitCode.OK, "auth role grant observer read --prefix canary-prefix/");
    run(ExitCode.OK, "auth user create reader --role observer");
    run(ExitCode.OK, "auth token create reader --file " + readerToken);

    run(ExitCode.OK, "kv put canary-key canary-value");
    run(ExitCode.FAILED, "kv put canary-denied canary-value --token-file " + readerToken);
    run(ExitCode.OK, "collection create pages --text-field body");
    run(ExitCode.OK, "doc insert pages canary-id --metadata {\"body\":\"canary\",\"canary\":1}");
    run(ExitCode.OK, "doc search pages --text canary");
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.stop(cluster.nodes(), Duration.ZERO);
  }

  private static CliResult run(int code, String line) {
    var timeout = line.contains("--timeout") ? "" : " --timeout 20s";
    var result = CliResult.of((line + timeout + " --data " + directory).split(" ", -1));
    assertEquals(code, result.code(), result::toString);
    return result;
  }

  /** Writes a bundle, checks that it reveals nothing, and returns its files by name. */
  private static Map<String, String> bundle(String name, String options) throws IOException {
    var archive = directory.resolve(name + ".zip");
    run(ExitCode.OK, "debug bundle --file " + archive + options);
    assertEquals(
        PosixFilePermissions.fromString("rw-------"), Files.getPosixFilePermissions(archive));
    var files = new TreeMap<String, String>();
    try (var zip = new ZipInputStream(Files.newInputStream(archive))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        files.put(entry.getName().split("/", 2)[1], new String(zip.readAllBytes(), UTF_8));
      }
    }
    var secrets =
        List.of(
            "canary",
            "PRIVATE KEY",
            Files.readString(adminToken).strip(),
            Files.readString(readerToken).strip());
    files.forEach((file, text) ->
        secrets.forEach(secret -> assertFalse(text.contains(secret), file + " has " + secret)));
    return files;
  }

  private static String text(Map<String, String> files, String name) {
    return Objects.requireNonNull(
        files.get(name), () -> name + " is missing: " + files.get("manifest.json"));
  }

  private static LogFile log(String node) {
    return new LogFile(cluster.node(node).log());
  }

  @Test
  @Order(1)
  void collectsEverythingWithAToken() throws IOException {
    await()
        .atMost(TIMEOUT)
        .until(() -> log("n1").contains("canary") || log("n2").contains("canary"));
    var files = bundle("healthy", " --token-file " + adminToken);

    var manifest = text(files, "manifest.json");
    assertEquals(0, JsonDocument.of(manifest).size("failures"), manifest);
    assertEquals("true", JsonDocument.of(text(files, "status.json")).text("writable"));
    assertTrue(text(files, "elections.txt").contains("became leader"));
    for (var node : List.of("n1", "n2")) {
      assertTrue(text(files, "nodes/" + node + "/logs.jsonl").contains(node + " is up"));
      assertTrue(text(files, "nodes/" + node + "/config.json").contains("echo (hidden)"));
      assertTrue(text(files, "nodes/" + node + "/metrics.txt").contains("quorate_writable"));
      assertTrue(text(files, "nodes/" + node + "/threads.txt").contains("\"main\""));
    }
    run(ExitCode.REFUSED, "debug bundle --file " + directory.resolve("healthy.zip"));
  }

  @Test
  @Order(2)
  void listsWhatTheCallerMayNotRead() throws IOException {
    var address = cluster.node("n2").http();
    var files = bundle("reader", " --token-file " + readerToken + " --http-endpoints " + address);

    var manifest = JsonDocument.of(text(files, "manifest.json"));
    assertEquals(3, manifest.size("failures"));
    assertEquals("nodes/n2/config.json", manifest.text("failures.0.file"));
    assertTrue(manifest.text("failures.0.error").contains("status 403"));
    assertTrue(files.containsKey("nodes/n2/status.json"));
  }

  @Test
  @Order(3)
  void collectsFromTheSurvivorWithoutAQuorum() throws Exception {
    cluster.stop(List.of(cluster.node("n2")), Duration.ZERO);
    var files = bundle("broken", " --timeout 5s");

    var manifest = text(files, "manifest.json");
    assertTrue(manifest.contains("cannot connect to " + cluster.node("n2").http()), manifest);
    assertTrue(text(files, "status.txt").contains("unreachable"));
    // Without a quorum, the settings, log and threads require the node's own certificate.
    var printed = Pattern.compile("`quorate debug bundle( [^`]+)`").matcher(manifest);
    assertTrue(printed.find(), manifest);
    var complete = bundle("own", printed.group(1) + " --timeout 5s");
    NODE_FILES.forEach(file -> assertFalse(text(complete, "nodes/n1/" + file).isEmpty()));
  }

  @Test
  @Order(4)
  void everyLineOfTheLogIsJsonEvenAfterAStartupFailure() throws IOException {
    var node = cluster.node("n2");
    Files.writeString(node.config(), "\nunknown: 1\n", StandardOpenOption.APPEND);
    var failure = assertThrows(HarnessException.class, () -> cluster.startAndAwait(node, TIMEOUT));
    assertTrue(String.valueOf(failure.getMessage()).contains("unknown key"), failure::toString);

    for (var line : log("n1").lines()) {
      assertEquals("n1", JsonDocument.of(line).text("node"));
    }
    var events = log("n2").lines().stream().map(JsonDocument::of).toList();
    assertEquals("ERROR", events.getLast().text("level"));
    assertThrows(AssertionError.class, () -> log("n2").requireNoErrors("n2", List.of()));
  }

  @Test
  @Order(5)
  void leavesNoFileIfNothingResponds() throws Exception {
    cluster.stop(cluster.nodes(), Duration.ZERO);
    var archive = directory.resolve("dead.zip");
    var result = run(ExitCode.UNHEALTHY, "debug bundle --timeout 300ms --file " + archive);

    assertTrue(result.err().contains("cannot connect to"), result::toString);
    assertTrue(Files.notExists(archive));
  }
}
