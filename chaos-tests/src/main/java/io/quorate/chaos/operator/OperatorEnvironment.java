package io.quorate.chaos.operator;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Await;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Pattern;

/**
 * The environment that the simulated operator manages: two clusters with the same name, and the
 * clients that write to them.
 */
final class OperatorEnvironment {
  private static final Duration PROBE_TIMEOUT = Duration.ofMillis(500);

  /**
   * How long to observe a misconfigured node that does not exit, to verify that it accepts no
   * writes.
   */
  private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(3);

  private static final Pattern STARTUP_RESULT = Pattern.compile("is not serving yet|is up: ");

  private final Path directory;
  private final List<OperatedCluster> deployments;
  private final List<BackgroundWriter> writers = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private int clients;

  OperatorEnvironment(Path directory, int members, int otherMembers, SplittableRandom random) {
    this.directory = directory;
    this.deployments =
        List.of(
            new OperatedCluster("east", members, directory, random.split()),
            new OperatedCluster("west", otherMembers, directory, random.split()));
  }

  /** Bootstraps both clusters and starts clients that write to them. */
  void open() {
    deployments.forEach(OperatedCluster::startEmpty);
    for (var deployment : deployments) {
      deployment.awaitBootstrapped();
      connect(deployment.endpoints());
    }
    connect(east().endpoints());
  }

  /** Returns the larger of the two clusters that the simulated operator manages. */
  OperatedCluster east() {
    return deployments.getFirst();
  }

  OperatedCluster west() {
    return deployments.getLast();
  }

  OperatedCluster randomDeployment(SplittableRandom random) {
    return deployments.get(random.nextInt(deployments.size()));
  }

  /** Starts a new client that writes continuously to the given endpoints. */
  void connect(List<String> endpoints) {
    writers.add(new BackgroundWriter("w" + ++clients, endpoints));
  }

  /** Replaces the clients of a cluster with clients that use its current addresses. */
  void reconnect(OperatedCluster deployment) {
    for (var writer : openWriters()) {
      if (writer.group().equals(Optional.of(deployment.group()))) {
        writer.close();
        connect(deployment.endpoints());
      }
    }
  }

  /**
   * Returns the background writers that are still running. Closed writers are omitted here, but
   * their acknowledged writes are still checked for loss.
   */
  private List<BackgroundWriter> openWriters() {
    return writers.stream().filter(writer -> !writer.isClosed()).toList();
  }

  /**
   * Blocks until every client has either completed another write or failed because it reached a
   * different cluster than before.
   */
  void awaitProgress() {
    openWriters().forEach(BackgroundWriter::awaitProgress);
  }

  void log(String line) {
    TestLog.line("  %s", line);
  }

  void addViolation(String violation) {
    violations.add(violation);
  }

  /**
   * Starts a misconfigured node and waits until it exits or has rejected writes for a few seconds.
   * The node is then killed if it is still running. In both cases, the node's log must explain the
   * problem and how to fix it.
   */
  void startMisconfigured(OperatedCluster deployment, ClusterNode node, String... settings) {
    startMisconfiguredAndLeaveRunning(deployment, node, settings);
    if (node.isRunning()) {
      node.kill();
    }
  }

  /**
   * Starts a misconfigured node like {@link #startMisconfigured}, but leaves it running if it does
   * not exit.
   */
  void startMisconfiguredAndLeaveRunning(
      OperatedCluster deployment, ClusterNode node, String... settings) {
    var before = node.log().lines().size();
    node.start(settings);
    var group = firstGroup(node, before);
    var label = deployment.label(node);
    if (group.isPresent()) {
      log(label + " is serving in Raft group " + group.get());
      if (!group.get().equals(deployment.group())) {
        addViolation(
            "%s accepts writes in Raft group %s, but the operator bootstrapped Raft group %s"
                .formatted(label, group.get(), deployment.group()));
      }
    } else {
      var lines = node.log().lines();
      var rejection = rejection(label, lines.subList(Math.min(before, lines.size()), lines.size()));
      log(label + (node.isRunning() ? " is waiting: " : " exited: ") + rejection.lines());
      violations.addAll(rejection.violations());
    }
  }

  private static ActionableErrorCheck rejection(String source, List<String> lines) {
    var from = 0;
    for (var i = 0; i < lines.size(); i++) {
      if (lines.get(i).matches(".*(cannot start|is not serving yet|configuration).*")) {
        from = i;
      }
    }
    return new ActionableErrorCheck(source, lines.subList(from, lines.size()));
  }

  /**
   * Waits until the node accepts a write, and returns the ID of the Raft group that acknowledged
   * the write. Returns empty if the node exits or keeps rejecting writes.
   */
  private static Optional<Bytes> firstGroup(ClusterNode node, int linesToSkip) {
    var end = System.nanoTime() + OperatedCluster.TIMEOUT.toNanos();
    var startupFinished = false;
    while (node.isRunning() && System.nanoTime() < end) {
      var group = groupOf(node);
      if (group.isPresent()) {
        return group;
      }
      if (!startupFinished
          && node.log().lines().stream().skip(linesToSkip).anyMatch(STARTUP_RESULT.asPredicate())) {
        startupFinished = true;
        end = System.nanoTime() + OBSERVATION_PERIOD.toNanos();
      }
      Await.pause();
    }
    return Optional.empty();
  }

  /**
   * Sends a write to the node and returns the ID of the Raft group that acknowledged the write, or
   * empty if the write failed.
   */
  private static Optional<Bytes> groupOf(ClusterNode node) {
    try {
      var reply = node.direct().put("probe/" + node, "written", PROBE_TIMEOUT);
      return Optional.of(Bytes.copyOf(reply.getToken().getGroup().asReadOnlyByteBuffer()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /**
   * Runs an invalid {@code quorate} command, and records a test violation unless the command fails
   * with a message that names the problem and a remedy.
   */
  void runInvalidCommand(String... arguments) {
    var result = new CliRunner(directory).run(arguments);
    log(String.join(" ", List.of(arguments)) + " → " + result.code() + ": " + result.err().strip());
    if (result.code() == 0) {
      addViolation(
          "quorate "
              + String.join(" ", result.command())
              + " should have failed, but printed: "
              + result.out());
    } else {
      violations.addAll(
          new ActionableErrorCheck("quorate " + result.command(), result.err().lines().toList())
              .violations());
    }
  }

  /**
   * Checks the clients' recorded writes against the clusters' contents. First waits until every
   * client has completed another write or has failed with a {@code WRONG_CLUSTER} error.
   *
   * @throws AssertionError if any check has failed; the message lists all violations
   */
  void check() {
    deployments.forEach(OperatedCluster::awaitHealthy);
    awaitProgress();
    for (var deployment : deployments) {
      deployment.cluster().checkRaftInvariants();
      for (var node : deployment.cluster().nodes().stream().filter(ClusterNode::isUp).toList()) {
        groupOf(node)
            .filter(group -> !group.equals(deployment.group()))
            .ifPresent(group ->
                addViolation(
                    "%s accepts writes in Raft group %s, but the rest of its cluster is in Raft group %s"
                        .formatted(deployment.label(node), group, deployment.group())));
      }
    }
    var audits = writers.stream().map(BackgroundWriter::audit).toList();
    var keysByGroup = new HashMap<Bytes, Set<String>>();
    deployments.forEach(deployment -> keysByGroup.put(deployment.group(), deployment.keys()));
    audits.forEach(audit -> violations.addAll(audit.violations(keysByGroup)));
    replaceRejectedWriters();
    if (!violations.isEmpty()) {
      throw new AssertionError(String.join("\n", violations));
    }
  }

  /**
   * Replaces each client that failed with a {@code WRONG_CLUSTER} error, as an application would.
   * The error counts as a violation if the client's original cluster still exists.
   */
  private void replaceRejectedWriters() {
    for (var writer : openWriters()) {
      var error = writer.wrongClusterError();
      if (error.isEmpty()) {
        continue;
      }
      log(writer + " received: " + error.get().getMessage());
      var group = writer.group();
      if (writer.endpoints().size() <= east().endpoints().size()
          && deployments.stream()
              .anyMatch(deployment -> Optional.of(deployment.group()).equals(group))) {
        addViolation(writer + " received a wrong-cluster error, although its cluster still exists");
      }
      writer.close();
      connect(writer.endpoints());
    }
  }

  void fail(Throwable failure) {
    writers.forEach(BackgroundWriter::close);
    deployments.forEach(deployment -> deployment.fail(failure));
  }

  /** Closes the clients and checks that the nodes of each cluster converge to the same state. */
  void close() {
    writers.forEach(BackgroundWriter::close);
    deployments.forEach(deployment -> deployment.cluster().awaitEqualDigests());
  }

  void discard() {
    deployments.forEach(OperatedCluster::discard);
  }

  @Override
  public String toString() {
    return writers.toString();
  }

  /**
   * The error output of a failed command or of a node that refused to start. Checks that the output
   * tells the operator what is wrong and how to fix it.
   */
  record ActionableErrorCheck(String source, List<String> lines) {
    /**
     * Matches the part of an error message that names what is wrong: a setting, option, directory,
     * port or node.
     */
    private static final Pattern SUBJECT =
        Pattern.compile(
            "\\b(cluster|members|preset|insecure|[a-z]+\\.[a-z_]+)\\b|--[a-z]|/[\\w.-]+/|:\\d{4,5}\\b"
                + "|<[A-Z]+>|\\bn\\d\\b");

    /** Matches the words in an error message that suggest a remedy or state what was expected. */
    private static final Pattern REMEDY =
        Pattern.compile(
            "\\b(add|choose|correct|delete|did you mean|expected|free|give|is listed"
                + " twice|mount|must|needs|put back|remove|restore|set|start|stop|use|waiting"
                + " for|waits)\\b",
            Pattern.CASE_INSENSITIVE);

    ActionableErrorCheck {
      lines = List.copyOf(lines);
    }

    /** Returns the reasons why the message is not actionable, or an empty list if it is. */
    List<String> violations() {
      var text = String.join("\n", lines);
      if (lines.stream().anyMatch(line -> line.startsWith("\tat "))) {
        return List.of(source + " failed with a stack trace:\n" + text);
      }
      if (!SUBJECT.matcher(text).find() || !REMEDY.matcher(text).find()) {
        return List.of(source + " failed without naming the problem and a remedy:\n" + text);
      }
      return List.of();
    }
  }
}
