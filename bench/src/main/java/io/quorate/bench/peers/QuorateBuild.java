package io.quorate.bench.peers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.client.QuorateClient;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A build of Quorate whose nodes and load generator run from its own jars. This class relies only
 * on the scriptable parts of the CLI, so the build may use any protocol.
 */
final class QuorateBuild implements BenchmarkedStore {
  private static final int NODES = 3;

  private static final int TAIL = 20;

  /** A node as reported in the JSON output of {@code quorate up}. */
  private record Node(String name, String address, long pid, LogFile log) {
    static Node of(JsonNode json) {
      return new Node(
          json.required("id").asText(),
          json.required("grpc").asText(),
          json.required("pid").asLong(),
          new LogFile(Path.of(json.required("log").asText())));
    }

    Optional<ProcessHandle> process() {
      // A zombie process has exited but still has a handle. It has no command.
      return ProcessHandle.of(pid).filter(process -> process.info().command().isPresent());
    }
  }

  private final String name;
  private final QuorateCli cli;
  private final boolean secured;
  private volatile List<Node> nodes = List.of();

  /**
   * The cluster's directory. The field is set before the cluster starts, so that any nodes that a
   * failed {@code quorate up} leaves running can still be stopped.
   */
  private @Nullable Path directory;

  /** The CLI with the options that connect it to the cluster. */
  private QuorateCli client;

  private QuorateBuild(String name, QuorateCli cli, boolean secured) {
    this.name = name;
    this.cli = cli;
    this.client = cli;
    this.secured = secured;
  }

  static QuorateBuild thisTree() {
    return new QuorateBuild("quorate", QuorateCli.of("head"), false);
  }

  /** Returns this tree with TLS and access control. */
  static QuorateBuild secured() {
    return new QuorateBuild(PeerBenchOptions.TLS, QuorateCli.of("head"), true);
  }

  /** Returns the commit that {@code bench/peers} has built. */
  static QuorateBuild otherCommit() {
    return new QuorateBuild(QuorateCli.property("commit"), QuorateCli.of("commit"), false);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Optional<String> meaning(BenchmarkCase row) {
    return Optional.of("each side runs its own `quorate bench`");
  }

  @Override
  public void start(Path path) throws IOException, InterruptedException {
    directory = path;
    // The nodes are not descendants of this JVM, so Main's shutdown hook does not find them.
    Runtime.getRuntime().addShutdownHook(new Thread(this::killNodes, "build-end"));
    var port = PortAllocator.blocks(NODES);
    var command =
        new ArrayList<>(List.of("up", "--data=" + path, "--nodes=" + NODES, "--base-port=" + port));
    command.add("--timeout=2m");
    if (secured) command.add("--tls");
    var up = new ObjectMapper().readTree(cli.run(command.toArray(String[]::new)));
    nodes = up.required("nodes").valueStream().map(Node::of).toList();
    var options = new ArrayList<>(List.of("--endpoints=" + String.join(",", endpoints())));
    if (secured) {
      options.add("--cacert=" + path.resolve("tls/ca.pem"));
      options.add("--token-file=" + createUser(path));
    }
    client = cli.withOptions(options);
  }

  private List<String> endpoints() {
    return nodes.stream().map(Node::address).toList();
  }

  /**
   * Creates a user that may access only the benchmark's keys, so that every operation is checked
   * against a grant. Returns the file that contains the user's token.
   */
  private Path createUser(Path path) throws IOException, InterruptedException {
    var admin = cli.withOptions(List.of("--data=" + path));
    var token = path.resolve("bench.token");
    // In the builds of earlier commits, these are top-level commands.
    var group = admin.run("auth", "--help").contains("Manages roles") ? "auth " : "";
    admin.run((group + "role create bench").split(" ", -1));
    admin.run((group + "role grant bench read,write --prefix bench/").split(" ", -1));
    admin.run((group + "user create bench --role bench").split(" ", -1));
    admin
        .withOptions(List.of("--data=" + path, "--file=" + token))
        .run((group + "token create bench").split(" ", -1));
    return token;
  }

  @Override
  public String version() throws IOException, InterruptedException {
    return new ObjectMapper().readTree(cli.run("version")).path("version").asText();
  }

  /** Uses this tree's client in plaintext, so only {@link #thisTree} supports it. */
  @Override
  public long term() {
    var builder = QuorateClient.builder().endpoints(endpoints()).timeout(Duration.ofSeconds(30));
    try (var own = builder.build()) {
      return own.admin().localStatus(nodes.getFirst().address()).raft().term();
    }
  }

  @Override
  public void load(int from, int to) throws IOException, InterruptedException {
    CliLoadDriver.load(client, to);
  }

  @Override
  public LoadDriver loadDriver(BenchmarkCase row, KeySet keys)
      throws IOException, InterruptedException {
    return new CliLoadDriver(client, row, keys);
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
    return node.process().orElseThrow(() -> new AssertionError(exitMessage(node)));
  }

  private String exitMessage(Node node) {
    return "%s of %s has exited; last lines of %s:\n%s"
        .formatted(node.name(), name, node.log().path(), node.log().tail(TAIL));
  }

  private void killNodes() {
    nodes.forEach(node -> node.process().ifPresent(ProcessHandle::destroyForcibly));
    nodes = List.of();
  }

  @Override
  public void close() {
    killNodes();
    if (directory == null) return;
    try {
      cli.run("down", "--data=" + directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
