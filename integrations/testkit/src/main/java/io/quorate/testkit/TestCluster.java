package io.quorate.testkit;

import io.quorate.client.QuorateClient;
import io.quorate.client.internal.Ranges;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Owns the server processes, the client and the temporary directory of one test class. */
final class TestCluster implements AutoCloseable {
  private static final Duration SHUTDOWN_GRACE_PERIOD = Duration.ofSeconds(5);
  private static final int LOG_TAIL_LINES = 30;
  private static final int MAX_NODES = 31;

  private final Path directory;
  private final LocalCluster processes;
  private final QuorateClient client;
  private final ClusterControl control;
  private boolean failed;

  private TestCluster(Path directory, LocalCluster processes, Duration timeout) {
    this.directory = directory;
    this.processes = processes;
    this.client = processes.clientBuilder().clientName("quorate-testkit").build();
    this.control = new ClusterControl(processes, client.admin(), timeout);
  }

  static TestCluster start(QuorateCluster annotation) throws IOException, InterruptedException {
    var nodes = Ranges.between("nodes", annotation.nodes(), 1, MAX_NODES);
    var learners = Ranges.between("learners", annotation.learners(), 0, MAX_NODES);
    var timeout = Ranges.timeout("timeoutSeconds", Duration.ofSeconds(annotation.timeoutSeconds()));
    var directory = Files.createTempDirectory("quorate-test");
    var file =
        ClusterFile.of(
            directory,
            nodes,
            learners,
            PortAllocator.blocks(nodes + learners),
            settings(annotation));
    var processes = LocalCluster.create(annotation.tls() ? file.withTls() : file, System.getenv());
    for (var node : processes.nodes()) extractLoggingLibraries(node.libraries());

    // Child processes outlive the JVM, so kill them if the JVM exits in the middle of a test run.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> killAll(processes), "quorate-testkit"));
    try {
      processes.up(timeout);
    } catch (IOException | InterruptedException | RuntimeException e) {
      killAll(processes);
      throw e;
    }
    return new TestCluster(directory, processes, timeout);
  }

  /** Gives a node its own Logback, which must stay off the class path of the tests. */
  private static void extractLoggingLibraries(Path directory) throws IOException {
    Files.createDirectories(directory);
    for (var name : List.of("logback-classic.jar", "logback-core.jar", "slf4j-api.jar")) {
      try (var jar = TestCluster.class.getResourceAsStream(name)) {
        if (jar == null)
          throw new IOException("the test kit lacks " + name + "; build it with Maven");
        Files.copy(jar, directory.resolve(name));
      }
    }
  }

  private static void killAll(LocalCluster processes) {
    for (var node : processes.nodes())
      NodeProcess.find(node).ifPresent(NodeProcess::killWithoutWaiting);
  }

  private static Map<String, String> settings(QuorateCluster annotation) {
    var settings = new LinkedHashMap<String, String>();
    // Disable the nodes' JIT warm-up, because tests restart nodes frequently and the warm-up would
    // slow down every startup.
    settings.put("election.warm_up", "false");
    for (var pair : annotation.settings()) {
      var equals = pair.indexOf('=');
      if (equals < 1) {
        throw new IllegalArgumentException(
            "@QuorateCluster(settings): expected key=value, found \"" + pair + "\"");
      }
      settings.put(pair.substring(0, equals), pair.substring(equals + 1));
    }
    return settings;
  }

  QuorateClient client() {
    return client;
  }

  ClusterControl control() {
    return control;
  }

  /**
   * Returns the tail of each node's log, to help diagnose a failed test. Also prevents {@link
   * #close} from deleting the cluster's files.
   */
  String failureReport() throws IOException {
    failed = true;
    var text =
        new StringBuilder("The test failed; the cluster's files are kept in " + directory + "\n");
    for (var node : processes.nodes()) {
      text.append("--- ").append(node.name()).append('\n');
      text.append(new LogFile(node.log()).tail(LOG_TAIL_LINES)).append('\n');
    }
    return text.toString();
  }

  @Override
  public void close() {
    client.close();
    try {
      control.healHostFaults();
    } finally {
      Faults.cleanUp(() -> {
        processes.stop(processes.nodes(), SHUTDOWN_GRACE_PERIOD);
        if (!failed) processes.wipe();
      });
    }
  }
}
