package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.Main;
import io.quorate.cli.StandardOutput;
import io.quorate.cli.Terminal;
import io.quorate.client.Bytes;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImportExportTest {
  private final FakeCluster cluster = new FakeCluster();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    cluster.close();
  }

  private CliResult runOk(String... args) {
    var result = cluster.run(args);
    assertEquals(ExitCode.OK, result.code(), result::toString);
    return result;
  }

  @Test
  void anExportStopsWhenStdoutCannotBeWritten() {
    for (var i = 0; i < 10; i++) runOk("kv", "put", "key" + i, "v".repeat(70_000));
    var writes = new AtomicInteger();
    var full =
        new OutputStream() {
          @Override
          public void write(int next) throws IOException {
            writes.incrementAndGet();
            throw new IOException("No space left on device");
          }
        };
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            System.in,
            new StandardOutput(full),
            new PrintStream(err, true, UTF_8),
            Map.of("QUORATE_ENDPOINTS", cluster.endpoints()),
            false);

    assertEquals(ExitCode.FAILED, Main.run(terminal, "kv", "export"));

    assertEquals(
        "quorate: cannot write to stdout: No space left on device", err.toString(UTF_8).strip());
    assertTrue(writes.get() <= 2, writes + " writes");
  }

  private Path write(String name, LineFormat format, int pairs) throws IOException {
    var random = new Random(5);
    var lines = new ArrayList<String>();
    for (var i = 0; i < pairs; i++) {
      var value = new byte[random.nextInt(50)];
      random.nextBytes(value);
      lines.add(
          format.write(Bytes.utf8("key\t%05d".formatted(i)), Bytes.of(value), Optional.empty()));
    }
    return Files.write(directory.resolve(name), lines);
  }

  @ParameterizedTest
  @ValueSource(strings = {"pairs.tsv", "pairs.jsonl"})
  void importAndExportRoundTrip(String name) throws Exception {
    var file = write(name, LineFormat.of(name, null, false), 1_000);
    var result = runOk("kv", "import", file.toString(), "-o", "json");
    assertTrue(result.out().startsWith("{\"keys\":1000,"), result::toString);
    assertFalse(Files.exists(directory.resolve(name + ".progress")));
    var copy = directory.resolve("copy-" + name);
    runOk("kv", "export", copy.toString());
    assertEquals(Files.readAllLines(file), Files.readAllLines(copy));
    assertEquals(ExitCode.OK, cluster.run("kv", "verify", file.toString()).code());
  }

  @ParameterizedTest
  @ValueSource(strings = {"tsv", "jsonl"})
  void exportAndImportPreserveTimesToLive(String format) {
    runOk("kv", "put", "lasting", "v");
    runOk("kv", "put", "session", "v", "--ttl", "1m");
    var exported = runOk("kv", "export", "--format", format).out().getBytes(StandardCharsets.UTF_8);
    try (var other = new FakeCluster()) {
      var result = other.run(exported, "kv", "import", "--format", format, "-");
      assertEquals(ExitCode.OK, result.code(), result::toString);
      var copy = other.run("kv", "export", "--format", "tsv").out();
      assertTrue(copy.matches("lasting\tv\nsession\tv\tttl_ms=(59\\d{3}|60000)\n"), copy);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pairs.tsv", "pairs.jsonl"})
  void gzipRoundTrip(String name) throws Exception {
    var file = write(name, LineFormat.of(name, null, false), 10);
    runOk("kv", "import", file.toString());
    var compressed = directory.resolve(name + ".gz");
    runOk("kv", "export", compressed.toString());
    try (var in = new GZIPInputStream(Files.newInputStream(compressed))) {
      assertEquals(Files.readString(file), new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
    var result = runOk("kv", "import", compressed.toString());
    assertTrue(result.out().contains("10 keys"), result::toString);
    runOk("kv", "verify", compressed.toString());
  }

  @Test
  void aFailedExportKeepsThePreviousFile() throws Exception {
    var file = Files.writeString(directory.resolve("out.tsv"), "earlier");
    var error = Error.newBuilder().setCode(ErrorCode.PAGE_EXPIRED).setOutcome(Outcome.NOT_APPLIED);
    cluster.failWith(_ -> Optional.of(error.build()));
    for (var target : List.of(file, directory.resolve("new.tsv"))) {
      assertNotEquals(ExitCode.OK, cluster.run("kv", "export", target.toString()).code());
    }
    assertEquals("earlier", Files.readString(file));
    try (var files = Files.list(directory)) {
      assertEquals(List.of(file), files.toList());
    }
  }

  @Test
  void exportKeepsLinksAndPermissions() throws Exception {
    runOk("kv", "put", "k", "v");
    var file = Files.writeString(directory.resolve("file"), "earlier");
    var permissions = PosixFilePermissions.fromString("rw-rw----");
    Files.setPosixFilePermissions(file, permissions);
    var link = Files.createSymbolicLink(directory.resolve("link.tsv"), Path.of("file"));
    runOk("kv", "export", link.toString());
    assertTrue(Files.isSymbolicLink(link));
    assertEquals("k\tv\n", Files.readString(file));
    assertEquals(permissions, Files.getPosixFilePermissions(file));
  }

  @Test
  @Timeout(60)
  void exportWritesIntoAFifo() throws Exception {
    runOk("kv", "put", "k", "v");
    var fifo = directory.resolve("fifo.tsv").toString();
    assertEquals(0, new ProcessBuilder("mkfifo", fifo).start().waitFor());
    var reader = new ProcessBuilder("cat", fifo).start();
    try {
      runOk("kv", "export", fifo);
      assertFalse(Files.isRegularFile(Path.of(fifo)));
      assertEquals("k\tv", reader.inputReader(StandardCharsets.UTF_8).readLine());
    } finally {
      reader.destroy();
    }
  }

  @Test
  void exportSkipsKeysThatHaveALease() {
    runOk("lease", "grant", "1m", "--lease-id", "7");
    runOk("kv", "put", "app/job/.lock", "v", "--lease-id", "7");
    runOk("kv", "put", "app/name", "v");
    var export = runOk("kv", "export", "--format", "tsv");
    assertEquals("app/name\tv\n", export.out());
    assertTrue(export.err().contains("exported 1 key; skipped 1 key with a lease"), export::err);
  }

  @Test
  void exportCanBePipedIntoAnotherCluster() throws Exception {
    var file = write("a.jsonl", LineFormat.JSONL, 20);
    runOk("kv", "import", file.toString());
    var exported = runOk("kv", "export", "--prefix", "key").out();
    assertEquals(String.join("\n", Files.readAllLines(file)) + "\n", exported);
    try (var other = new FakeCluster()) {
      var result =
          other.run(
              exported.getBytes(java.nio.charset.StandardCharsets.UTF_8),
              "kv",
              "import",
              "--format",
              "jsonl",
              "-");
      assertEquals(ExitCode.OK, result.code(), result::toString);
      assertEquals(exported, other.run("kv", "export").out());
    }
  }

  @Test
  void importStopsAtAMalformedLineAndKeepsEarlierLines() throws Exception {
    var file =
        Files.write(directory.resolve("bad.tsv"), List.of("a\t1", "b\t2", "", "no tab", "c\t3"));
    var result = cluster.run("kv", "import", file.toString());
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains("bad.tsv:4: "), result::toString);
    assertEquals("a\t1\nb\t2\n", runOk("kv", "scan").out());
  }

  @Test
  void importResumesAfterTheFileIsRepaired() throws Exception {
    var file = Files.write(directory.resolve("bad.tsv"), List.of("a\t1", "b\t2", "no tab"));
    assertEquals(ExitCode.USAGE, cluster.run("kv", "import", file.toString()).code());
    Files.write(file, List.of("a\t1", "b\t2", "c\t3"));
    var result = runOk("kv", "import", file.toString(), "-o", "json");
    assertTrue(result.out().startsWith("{\"keys\":1,\"resumed_after\":2,"), result::toString);
    assertEquals("version 1", version("a"));
  }

  private String version(String key) {
    var out = runOk("kv", "get", key, "-o", "json").out();
    return "version " + out.replaceAll(".*\"version\":(\\d+).*\n", "$1");
  }

  @Test
  void rejectsResumingIfImportedLinesChanged() throws Exception {
    var file = Files.write(directory.resolve("bad.tsv"), List.of("a\t1", "b\t2", "no tab"));
    cluster.run("kv", "import", file.toString());
    Files.write(file, List.of("a\t9", "b\t2", "c\t3"));
    var result = cluster.run("kv", "import", file.toString());
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains("--restart"), result::toString);
    runOk("kv", "import", file.toString(), "--restart");
    assertEquals("9\n", runOk("kv", "get", "a").out());
  }

  @Test
  void acceptsTentativeResponsesOnlyWithConcernPrimary() throws Exception {
    var file = write("a.tsv", LineFormat.TSV, 3).toString();
    var accepting = new AtomicInteger();
    cluster.failWith(request -> {
      if (request.getWrite().getAcceptTentative()) accepting.incrementAndGet();
      return Optional.empty();
    });
    runOk("kv", "import", file);
    runOk("kv", "import", file, "--concern", "default");
    assertEquals(0, accepting.get());
    runOk("kv", "import", file, "--concern", "primary");
    assertTrue(accepting.get() >= 3);
  }

  @Test
  void theLastLineOfAKeyWinsEvenIfAnEarlierOneIsRetried() throws Exception {
    var file = Files.writeString(directory.resolve("twice.tsv"), "a\told\nb\t1\na\tnew\n");
    var attempts = new AtomicInteger();
    cluster.failWith(request ->
        request.getWrite().getOperation().getPut().getValue().toStringUtf8().equals("old")
                && attempts.incrementAndGet() <= 3
            ? Optional.of(
                Error.newBuilder()
                    .setCode(ErrorCode.OVERLOADED)
                    .setOutcome(Outcome.NOT_APPLIED)
                    .build())
            : Optional.empty());
    runOk("kv", "import", file.toString());
    assertEquals("new", runOk("kv", "get", "a").out().strip());
  }

  @Test
  void reportsAFailedPutAndResumesFromIt() throws Exception {
    var file = write("many.tsv", LineFormat.TSV, 500);
    // A small put that is slow is also sent to another node, and its outcome would be unknown.
    var lines = new ArrayList<>(Files.readAllLines(file));
    lines.set(400, lines.get(400) + "v".repeat(20_000));
    Files.write(file, lines);
    cluster.failWith(request ->
        request.getWrite().getOperation().getPut().getKey().toStringUtf8().equals("key\t00400")
            ? Optional.of(
                Error.newBuilder()
                    .setCode(ErrorCode.TOO_LARGE)
                    .setOutcome(Outcome.NOT_APPLIED)
                    .setMessage("the value is too large")
                    .build())
            : Optional.empty());
    var result = cluster.run("kv", "import", file.toString());
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains("many.tsv:401: the value is too large"), result::toString);
    cluster.failWith(request -> Optional.empty());
    var again = runOk("kv", "import", file.toString(), "-o", "json");
    assertTrue(again.out().startsWith("{\"keys\":100,\"resumed_after\":400,"), again::toString);
    assertEquals(500, runOk("kv", "scan").out().lines().count());
  }

  @Test
  void verifyDetectsDifferentAndMissingValues() throws Exception {
    var file = Files.write(directory.resolve("a.tsv"), List.of("a\t1", "b\t2", "c\t3"));
    runOk("kv", "import", file.toString());
    runOk("kv", "verify", file.toString());
    cluster.corrupt("n2", "b", "wrong");
    var result = cluster.run("kv", "verify", file.toString());
    assertEquals(ExitCode.FAILED, result.code(), result::toString);
    assertTrue(result.err().contains("n2: has a different value for key b"), result::toString);
    runOk("kv", "delete", "c");
    var missing = cluster.run("kv", "verify", file.toString(), "-o", "json");
    assertEquals(ExitCode.FAILED, missing.code());
    assertTrue(
        missing.out().contains("\"node\":\"n3\",\"matched\":2,\"missing\":1,\"different\":0"),
        missing::toString);
  }

  @Test
  void verifyRetriesWhileANodeIsUnavailable() throws Exception {
    var file = Files.write(directory.resolve("a.tsv"), List.of("a\t1", "b\t2", "c\t3"));
    runOk("kv", "import", file.toString());
    var failures = new AtomicInteger(5);
    cluster.failWith(request ->
        request.hasRead() && failures.getAndDecrement() > 0
            ? Optional.of(starting())
            : Optional.empty());
    runOk("kv", "verify", file.toString());
    assertTrue(failures.get() < 0, "no read failed, so none was retried");
    cluster.failWith(request -> request.hasRead() ? Optional.of(starting()) : Optional.empty());
    var result = cluster.run("kv", "verify", file.toString(), "--timeout", "300ms");
    assertEquals(ExitCode.UNHEALTHY, result.code(), result::toString);
    assertTrue(result.err().contains("this node is starting"), result::toString);
  }

  private static Error starting() {
    return Error.newBuilder()
        .setCode(ErrorCode.UNAVAILABLE)
        .setOutcome(Outcome.NOT_APPLIED)
        .setMessage("this node is starting")
        .build();
  }

  @Test
  void readsClassFilesFromTheRunningJdk() throws Exception {
    try (var cursor = new JdkClassFileSource("jdk/").open()) {
      var first = cursor.next().orElseThrow();
      assertTrue(first.key().utf8().startsWith("jdk/"), first::toString);
      assertTrue(first.key().utf8().endsWith(".class"), first::toString);
      var bytes = first.value().toByteArray();
      assertEquals(0xCA, bytes[0] & 0xFF);
      assertEquals(0xFE, bytes[1] & 0xFF);
    }
  }

  @Test
  void interruptedImportExitsWith3OnlyIfNothingWasWritten() {
    var lines = "a\t1\nb\t2\n".getBytes(StandardCharsets.UTF_8);
    for (var rejected : new String[] {"[ab]", "a", "b"}) {
      cluster.failWith(request ->
          request.getWrite().getOperation().getPut().getKey().toStringUtf8().matches(rejected)
              ? Optional.of(starting())
              : Optional.empty());
      var result = cluster.run(lines, "kv", "import", "-", "--timeout", "500ms");
      var expected = rejected.equals("[ab]") ? ExitCode.UNHEALTHY : ExitCode.UNKNOWN;
      assertEquals(expected, result.code(), result::toString);
    }
  }
}
