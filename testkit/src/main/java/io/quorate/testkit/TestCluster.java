package io.quorate.testkit;

import io.quorate.client.QuorateClient;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.os.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** The cluster of one test class, and what belongs to it. */
final class TestCluster implements AutoCloseable {
  private static final Duration GRACE = Duration.ofSeconds(5);
  private static final int LINES = 30;

  private final Path folder;
  private final LocalCluster processes;
  private final QuorateClient client;
  private final ClusterControl control;
  private boolean failed;

  private TestCluster(Path folder, LocalCluster processes, Duration timeout) {
    this.folder = folder;
    this.processes = processes;
    this.client =
        QuorateClient.builder()
            .endpoints(processes.endpoints())
            .clientName("quorate-testkit")
            .build();
    this.control = new ClusterControl(processes, client.admin(), timeout);
  }

  static TestCluster start(QuorateCluster wanted) throws IOException, InterruptedException {
    var folder = Files.createTempDirectory("quorate-test");
    var processes =
        LocalCluster.create(
            folder,
            wanted.nodes(),
            wanted.learners(),
            Ports.blocks(wanted.nodes() + wanted.learners()),
            settings(wanted),
            System.getenv());
    var timeout = Duration.ofSeconds(wanted.timeoutSeconds());
    // Processes outlive the JVM that started them; one that is ended in the middle takes them
    // along.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> killAll(processes), "quorate-testkit"));
    try {
      processes.up(timeout);
    } catch (IOException | InterruptedException | RuntimeException e) {
      killAll(processes);
      throw e;
    }
    return new TestCluster(folder, processes, timeout);
  }

  private static void killAll(LocalCluster processes) {
    for (var node : processes.nodes())
      NodeProcess.find(node).ifPresent(ProcessHandle::destroyForcibly);
  }

  private static Map<String, String> settings(QuorateCluster wanted) {
    var settings = new LinkedHashMap<String, String>();
    // Tests start nodes again and again, and have no time for it.
    settings.put("election.warm_up", "false");
    for (var pair : wanted.settings()) {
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

  /** What the nodes said last, for whoever has to find out why a test failed. */
  String account() throws IOException {
    failed = true;
    var text = new StringBuilder("The cluster of the failed test; it stays in " + folder + "\n");
    for (var node : processes.nodes()) {
      text.append("--- ").append(node.name()).append('\n');
      text.append(new LogFile(node.log()).tail(LINES)).append('\n');
    }
    return text.toString();
  }

  @Override
  public void close() {
    client.close();
    try {
      control.healMachine();
    } finally {
      Faults.run(
          () -> {
            processes.stop(processes.nodes(), GRACE);
            if (!failed) processes.wipe();
          });
    }
  }
}
