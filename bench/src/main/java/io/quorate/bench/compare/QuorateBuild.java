package io.quorate.bench.compare;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkedStore;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.os.PortAllocator;
import io.quorate.json.Json;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One of the two Quorate builds being compared: three nodes and a client, all run from that build's
 * own jars. This class relies only on the stable, scriptable parts of the CLI and makes no
 * assumptions about the wire protocol.
 */
final class QuorateBuild implements BenchmarkedStore {
  private static final int NODES = 3;

  private static final int TAIL = 20;

  /** A node as reported in the JSON output of {@code quorate up}. */
  private record Node(String name, String address, long pid, Path log) {
    static Node of(Map<?, ?> json) {
      return new Node(
          String.valueOf(json.get("id")),
          String.valueOf(json.get("grpc")),
          Long.parseLong(String.valueOf(json.get("pid"))),
          Path.of(String.valueOf(json.get("log"))));
    }
  }

  private final String name;
  private final Path jar;
  private final boolean secured;
  private List<Node> nodes = List.of();

  /**
   * The cluster's directory. The field is set before the cluster starts, so that any nodes that a
   * failed {@code quorate up} leaves running can still be stopped.
   */
  private volatile @Nullable Path directory;

  private volatile @Nullable LoadGeneratorProcess generator;

  /**
   * Creates a build whose cluster is not running yet.
   *
   * @param secured whether the cluster uses TLS and access control
   */
  QuorateBuild(String name, Path jar, boolean secured) {
    this.secured = secured;
    this.name = name;
    this.jar = jar;
  }

  @Override
  public String name() {
    return name;
  }

  /** Returns whether the nodes start with an AOT cache that was built from the current jars. */
  boolean hasCache() throws IOException {
    var cache = jar.resolveSibling("quorate.aot");
    if (!Files.exists(cache) || isNewer(jar, cache) || !Files.isDirectory(libraries())) {
      return false;
    }
    try (var library = Files.newDirectoryStream(libraries(), "quorate-*.jar")) {
      for (var file : library) {
        if (isNewer(file, cache)) return false;
      }
    }
    return true;
  }

  private Path libraries() {
    return jar.resolveSibling("lib");
  }

  private static boolean isNewer(Path file, Path other) throws IOException {
    return Files.getLastModifiedTime(file).compareTo(Files.getLastModifiedTime(other)) > 0;
  }

  @Override
  public void start(Path path) throws IOException, InterruptedException {
    directory = path;
    var port = Integer.toString(PortAllocator.blocks(NODES));
    var command =
        new ArrayList<>(
            List.of("up", "--data", path + "", "--nodes", NODES + "", "--base-port", port));
    if (secured) command.add("--tls");
    var up = quorate(command.toArray(String[]::new));
    if (Json.parse(up) instanceof Map<?, ?> json && json.get("nodes") instanceof List<?> all) {
      nodes = all.stream().map(node -> Node.of((Map<?, ?>) node)).toList();
    }
    generator =
        new LoadGeneratorProcess(
            libraries(),
            nodes.stream().map(Node::address).toList(),
            secured ? createUser(path) : "");
  }

  /**
   * Creates a user that may access only the benchmark's keys, so that every operation is checked
   * against a grant. Returns the connection string options that authenticate as this user.
   */
  private String createUser(Path path) throws IOException, InterruptedException {
    var data = "--data=" + path;
    var token = path.resolve("bench.token");
    var _ = quorate("role", "create", "bench", data);
    var _ = quorate("role", "grant", "bench", "read,write", "--prefix", "bench/", data);
    var _ = quorate("user", "create", "bench", "--role", "bench", data);
    var _ = quorate("token", "create", "bench", "--file", token.toString(), data);
    return "&cacert=%s&token-file=%s".formatted(encode(path.resolve("tls/ca.pem")), encode(token));
  }

  private static String encode(Path file) {
    return URLEncoder.encode(file.toString(), StandardCharsets.UTF_8);
  }

  /** Runs a CLI command of this build and returns its JSON output. */
  private String quorate(String... arguments) throws IOException, InterruptedException {
    // Use the JVM options of the ./quorate launcher script, so that the CLI runs as it does for
    // users.
    var command = new ArrayList<String>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(
        List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"));
    command.addAll(List.of("-jar", jar.toString()));
    command.addAll(Arrays.asList(arguments));
    command.addAll(List.of("-o", "json"));
    var builder =
        new ProcessBuilder(command)
            .redirectInput(new File("/dev/null"))
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    // Run the nodes with default settings, ignoring the caller's environment.
    builder.environment().keySet().removeIf(variable -> variable.startsWith("QUORATE_"));
    var process = builder.start();
    var output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.waitFor() != 0) {
      throw new AssertionError("quorate %s of %s failed: %s".formatted(arguments[0], name, output));
    }
    return output;
  }

  @Override
  public String version() throws IOException, InterruptedException {
    return Json.parse(quorate("version")) instanceof Map<?, ?> json
        ? String.valueOf(json.get("version"))
        : "";
  }

  @Override
  public LoadDriver loadDriver(BenchmarkCase row) {
    var started = generator;
    if (started == null) throw new IllegalStateException(name + " was not started");
    return started.callers(row);
  }

  @Override
  public List<ProcessHandle> processes() {
    return nodes.stream().map(this::process).toList();
  }

  @Override
  public void requireAlive() {
    nodes.forEach(this::process);
  }

  private ProcessHandle process(Node node) {
    return ProcessHandle.of(node.pid())
        // A zombie process has exited but still has a handle. It is recognized by its missing
        // command.
        .filter(process -> process.info().command().isPresent())
        .orElseThrow(() -> new AssertionError(exitMessage(node)));
  }

  private String exitMessage(Node node) {
    var log = new LogFile(node.log());
    return "%s of %s has exited; last lines of %s:\n%s"
        .formatted(node.name(), name, log.path(), log.tail(TAIL));
  }

  @Override
  public void close() {
    var load = generator;
    if (load != null) load.close();
    var path = directory;
    if (path == null) return;
    directory = null;
    try {
      var _ = quorate("down", "--data", path.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
