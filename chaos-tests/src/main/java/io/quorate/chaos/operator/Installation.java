package io.quorate.chaos.operator;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Await;
import io.quorate.chaos.Report;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.CommandLine;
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

/** What an operator is in charge of: two clusters of one name, and clients that use them. */
final class Installation {
  private static final Duration PROBE = Duration.ofMillis(500);

  /** So long a node that does not end by itself must go on taking no writes. */
  private static final Duration WAITS = Duration.ofSeconds(3);

  private static final Pattern DECIDED = Pattern.compile("is not serving yet|is up: ");

  private final Path folder;
  private final List<Deployment> deployments;
  private final List<Writer> writers = new ArrayList<>();
  private final List<String> findings = new ArrayList<>();
  private int clients;

  Installation(Path folder, int members, int others, SplittableRandom random) {
    this.folder = folder;
    this.deployments =
        List.of(
            new Deployment("east", members, folder, random.split()),
            new Deployment("west", others, folder, random.split()));
  }

  /** Founds both clusters and lets clients write to each. */
  void open() {
    deployments.forEach(Deployment::startEmpty);
    for (var deployment : deployments) {
      deployment.awaitFounded();
      connect(deployment.endpoints());
    }
    connect(east().endpoints());
  }

  /** The larger one. */
  Deployment east() {
    return deployments.getFirst();
  }

  Deployment west() {
    return deployments.getLast();
  }

  Deployment any(SplittableRandom random) {
    return deployments.get(random.nextInt(deployments.size()));
  }

  /** Adds a client that writes from now on. */
  void connect(List<String> endpoints) {
    writers.add(new Writer("w" + ++clients, endpoints));
  }

  /** Gives the clients of a cluster the addresses that it has now. */
  void reconnect(Deployment place) {
    for (var writer : atWork()) {
      if (writer.group().equals(Optional.of(place.group()))) {
        writer.close();
        connect(place.endpoints());
      }
    }
  }

  /** The writes of all others are still owed. */
  private List<Writer> atWork() {
    return writers.stream().filter(writer -> !writer.isClosed()).toList();
  }

  /** Waits until every client goes on, or was told that it cannot. */
  void awaitProgress() {
    atWork().forEach(Writer::awaitProgress);
  }

  void say(String line) {
    Report.line("  %s", line);
  }

  void found(String finding) {
    findings.add(finding);
  }

  /**
   * Starts a node as it should not be, and waits until it ends by itself, or has taken no writes of
   * its own for some seconds; either way it must say why and what to do. Stops it.
   */
  void startWrongly(Deployment place, ClusterNode node, String... settings) {
    leaveWrong(place, node, settings);
    if (node.isRunning()) {
      node.kill();
    }
  }

  /** As {@link #startWrongly}, and leaves it running if it waits. */
  void leaveWrong(Deployment place, ClusterNode node, String... settings) {
    var before = node.log().lines().size();
    node.start(settings);
    var group = firstGroup(node, before);
    var label = place.label(node);
    if (group.isPresent()) {
      say(label + " serves, group " + group.get());
      if (!group.get().equals(place.group())) {
        found(
            "%s takes writes in group %s; the operator founded %s here"
                .formatted(label, group.get(), place.group()));
      }
    } else {
      var lines = node.log().lines();
      var refusal = refusal(label, lines.subList(Math.min(before, lines.size()), lines.size()));
      say(label + (node.isRunning() ? " waits: " : " ended: ") + refusal.lines());
      findings.addAll(refusal.findings());
    }
  }

  private static Refusal refusal(String who, List<String> lines) {
    var from = 0;
    for (var i = 0; i < lines.size(); i++) {
      if (lines.get(i).matches(".*(cannot start|is not serving yet|configuration).*")) {
        from = i;
      }
    }
    return new Refusal(who, lines.subList(from, lines.size()));
  }

  /** The group in which the node takes a write; empty when it ends, or takes none for a while. */
  private static Optional<Bytes> firstGroup(ClusterNode node, int logged) {
    var end = System.nanoTime() + Deployment.PATIENCE.toNanos();
    var decided = false;
    while (node.isRunning() && System.nanoTime() < end) {
      var group = groupOf(node);
      if (group.isPresent()) {
        return group;
      }
      if (!decided && node.log().lines().stream().skip(logged).anyMatch(DECIDED.asPredicate())) {
        decided = true;
        end = System.nanoTime() + WAITS.toNanos();
      }
      Await.pause();
    }
    return Optional.empty();
  }

  /** Where a write goes that is sent to this node. */
  private static Optional<Bytes> groupOf(ClusterNode node) {
    try {
      var reply = node.direct().put("probe/" + node, "written", PROBE);
      return Optional.of(Bytes.copyOf(reply.getToken().getGroup().asReadOnlyByteBuffer()));
    } catch (StatusRuntimeException refused) {
      return Optional.empty();
    }
  }

  /** Runs a command that must be refused with a reason. */
  void commandWrongly(String... arguments) {
    var ended = new CommandLine(folder).run(arguments);
    say(String.join(" ", List.of(arguments)) + " → " + ended.code() + ": " + ended.err().strip());
    if (ended.code() == 0) {
      found("quorate " + String.join(" ", ended.command()) + " was not refused: " + ended.out());
    } else {
      findings.addAll(
          new Refusal("quorate " + ended.command(), ended.err().lines().toList()).findings());
    }
  }

  /**
   * Waits until every client goes on or was told, and compares what they know with what is there.
   *
   * @throws AssertionError with all that is wrong
   */
  void check() {
    deployments.forEach(Deployment::awaitWhole);
    awaitProgress();
    for (var deployment : deployments) {
      for (var node : deployment.cluster().nodes().stream().filter(ClusterNode::isUp).toList()) {
        groupOf(node)
            .filter(group -> !group.equals(deployment.group()))
            .ifPresent(
                group ->
                    found(
                        "%s takes writes in group %s, the others of its cluster in %s"
                            .formatted(deployment.label(node), group, deployment.group())));
      }
    }
    var audits = writers.stream().map(Writer::audit).toList();
    var living = new HashMap<Bytes, Set<String>>();
    deployments.forEach(deployment -> living.put(deployment.group(), deployment.keys()));
    audits.forEach(audit -> findings.addAll(audit.findings(living)));
    replaceThoseThatEnded();
    if (!findings.isEmpty()) {
      throw new AssertionError(String.join("\n", findings));
    }
  }

  /** A client that was told of another cluster is replaced by its user, if that is true. */
  private void replaceThoseThatEnded() {
    for (var writer : atWork()) {
      var told = writer.told();
      if (told.isEmpty()) {
        continue;
      }
      say(writer + " was told: " + told.get().getMessage());
      var own = writer.group();
      if (writer.endpoints().size() <= east().endpoints().size()
          && deployments.stream().anyMatch(each -> Optional.of(each.group()).equals(own))) {
        found(writer + " was told that its cluster is another one, and it is there");
      }
      writer.close();
      connect(writer.endpoints());
    }
  }

  void fail(Throwable failure) {
    writers.forEach(Writer::close);
    deployments.forEach(each -> each.fail(failure));
  }

  /** Ends the clients; without them all nodes must come to one state. */
  void close() {
    writers.forEach(Writer::close);
    deployments.forEach(each -> each.cluster().awaitEqualDigests());
  }

  void discard() {
    deployments.forEach(Deployment::discard);
  }

  @Override
  public String toString() {
    return writers.toString();
  }
}
