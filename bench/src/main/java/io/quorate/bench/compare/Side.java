package io.quorate.bench.compare;

import io.quorate.bench.turns.Callers;
import io.quorate.bench.turns.Row;
import io.quorate.bench.turns.Store;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.os.Ports;
import io.quorate.json.Json;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A build of Quorate: three nodes and a client, started by what is in its own jars. Nothing here
 * knows how they talk to each other, and of its command line only what is promised to scripts.
 */
final class Side implements Store {
  private static final int NODES = 3;

  private static final int TAIL = 20;

  /** As {@code quorate up} tells of it. */
  private record Node(String name, String address, long pid, Path log) {
    static Node of(Map<?, ?> told) {
      return new Node(
          String.valueOf(told.get("id")),
          String.valueOf(told.get("grpc")),
          Long.parseLong(String.valueOf(told.get("pid"))),
          Path.of(String.valueOf(told.get("log"))));
    }
  }

  private final String name;
  private final Path jar;
  private List<Node> nodes = List.of();

  /** Of the cluster, which may be there although {@code up} has failed. */
  private volatile @Nullable Path folder;

  private volatile @Nullable Generator generator;

  Side(String name, Path jar) {
    this.name = name;
    this.jar = jar;
  }

  @Override
  public String name() {
    return name;
  }

  /** Whether its nodes start with an AOT cache: one that was made of these very jars. */
  boolean hasCache() throws IOException {
    var cache = jar.resolveSibling("quorate.aot");
    if (!Files.exists(cache) || isNewer(jar, cache) || !Files.isDirectory(libraries())) {
      return false;
    }
    try (var library = Files.newDirectoryStream(libraries(), "quorate-*.jar")) {
      for (var each : library) {
        if (isNewer(each, cache)) return false;
      }
    }
    return true;
  }

  private Path libraries() {
    return jar.resolveSibling("lib");
  }

  private static boolean isNewer(Path file, Path than) throws IOException {
    return Files.getLastModifiedTime(file).compareTo(Files.getLastModifiedTime(than)) > 0;
  }

  @Override
  public void start(Path where) throws IOException, InterruptedException {
    folder = where;
    var port = Integer.toString(Ports.blocks(NODES));
    var up = quorate("up", "--data", where + "", "--nodes", NODES + "", "--base-port", port);
    if (Json.parse(up) instanceof Map<?, ?> told && told.get("nodes") instanceof List<?> all) {
      nodes = all.stream().map(node -> Node.of((Map<?, ?>) node)).toList();
    }
    generator = new Generator(libraries(), nodes.stream().map(Node::address).toList());
  }

  /** What a command of its own says, as JSON. */
  private String quorate(String... arguments) throws IOException, InterruptedException {
    // As ./quorate starts it.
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
    // Nodes as shipped: nothing of the caller's.
    builder.environment().keySet().removeIf(variable -> variable.startsWith("QUORATE_"));
    var process = builder.start();
    var said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.waitFor() != 0) {
      throw new AssertionError("quorate %s of %s failed: %s".formatted(arguments[0], name, said));
    }
    return said;
  }

  @Override
  public String version() throws IOException, InterruptedException {
    return Json.parse(quorate("version")) instanceof Map<?, ?> told
        ? String.valueOf(told.get("version"))
        : "";
  }

  @Override
  public Callers callers(Row row) {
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
        .filter(process -> process.info().command().isPresent()) // else nobody has collected it
        .orElseThrow(() -> new AssertionError(ended(node)));
  }

  private String ended(Node node) {
    var log = new LogFile(node.log());
    return "%s of %s has ended; its log is %s, and ends:\n%s"
        .formatted(node.name(), name, log.path(), log.tail(TAIL));
  }

  @Override
  public void close() {
    var load = generator;
    if (load != null) load.close();
    var where = folder;
    if (where == null) return;
    folder = null;
    try {
      var _ = quorate("down", "--data", where.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
