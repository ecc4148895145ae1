package io.quorate.harness.drill;

import io.quorate.client.ClusterStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.harness.HarnessException;
import io.quorate.harness.HarnessException.Kind;
import io.quorate.harness.fault.Fault;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.text.CliCommandName;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Restarts nodes of a local cluster one at a time and the leader last, so that leadership changes
 * only once. Runs on the calling thread. After Ctrl-C, a shutdown hook delays the exit of the JVM
 * until the node that is being stopped has started again.
 */
public final class RollingRestart {
  /** How long the initial check waits for a transient problem to end. */
  private static final Duration INITIAL_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final LocalCluster cluster;
  private final QuorateClient client;
  private final ClusterHealth health;
  private final Duration timeout;
  private final Consumer<String> progress;
  private final CleanupStack cleanup = new CleanupStack();

  /** The nodes that have not been stopped yet. The shutdown hook also reads this list. */
  private final List<String> pending = new CopyOnWriteArrayList<>();

  /** Creates a restart in which each step, such as the start of a node, has the given timeout. */
  public RollingRestart(
      LocalCluster cluster, QuorateClient client, Duration timeout, Consumer<String> progress) {
    this.cluster = cluster;
    this.client = client;
    this.health = new ClusterHealth(client.admin());
    this.timeout = timeout;
    this.progress = progress;
  }

  /**
   * Restarts the named node, or all running members and mirrors if the name is null.
   *
   * @param results receives the name and outcome of each node
   * @throws HarnessException if a check or a node fails; the remaining nodes keep running
   */
  public void run(@Nullable String name, BiConsumer<String, String> results) throws Exception {
    if (name == null) {
      selectAll(results);
    } else {
      var _ = cluster.process(cluster.node(name)); // fails if the node is not running
      cluster.requireNotPaused(cluster.node(name));
      pending.add(name);
    }
    for (var node : pending) requireSafe(node, INITIAL_CHECK_TIMEOUT, Kind.REFUSED);
    var hook = new Thread(this::onShutdown, "quorate-restart-shutdown");
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      while (!pending.isEmpty()) results.accept(restartNext(), "restarted");
    } catch (CleanupStack.DrillInterruptedException e) {
      throw new HarnessException(Kind.INCOMPLETE, "the restart was interrupted");
    } catch (HarnessException | QuorateException | IOException e) {
      var notReady = e instanceof HarnessException failure && failure.kind() == Kind.NOT_READY;
      throw new HarnessException(
          notReady ? Kind.NOT_READY : Kind.INCOMPLETE, e.getMessage() + "\n" + advice());
    } finally {
      DrillRun.removeHook(hook);
    }
  }

  private void selectAll(BiConsumer<String, String> results) {
    var all = cluster.file().allNodes();
    var stopped = cluster.stoppedNodes();
    if (stopped.size() == all.size()) {
      throw HarnessException.failed(
          "no node is running; start the cluster with `%s up`".formatted(CliCommandName.NAME));
    }
    all.forEach(cluster::requireNotPaused);
    // Mirrors come first, as they must in an upgrade.
    for (var node : all.reversed()) {
      if (stopped.contains(node)) results.accept(node.name(), "skipped (not running)");
      else if (hasPeers(node) && !isMember(node))
        results.accept(node.name(), "skipped (not a member)");
      else pending.add(node.name());
    }
  }

  private boolean isMember(LocalNode node) {
    return status().nodes().stream().anyMatch(member -> member.name().equals(node.name()));
  }

  /** Returns false for a mirror and for the only member, which need no coordination. */
  private boolean hasPeers(LocalNode node) {
    return !node.mirror() && cluster.nodes().size() > 1;
  }

  private void requireSafe(String name, Duration wait, Kind kind) throws InterruptedException {
    if (!hasPeers(cluster.node(name))) return;
    // A primary is stopped only after a switchover, which gives it the role of its successor.
    var checked = isPrimary(name) ? client.replication().planPromotion().to() : name;
    var problem = health.awaitSafe(checked, wait);
    if (problem.isPresent()) {
      throw new HarnessException(
          kind,
          "cannot restart %1$s safely: %2$s.%4$s Retry when `%3$s status --check` succeeds. To accept an outage, use `%3$s down` and `%3$s up`"
              .formatted(
                  name,
                  problem.get(),
                  CliCommandName.NAME,
                  kind == Kind.REFUSED ? stoppedNodesAdvice() : ""));
    }
  }

  private boolean isPrimary(String name) {
    var status = status();
    return DrillContext.hasPrimary(status) && status.isLeader(name);
  }

  /** Restarts a pending node, which is the current leader only if no other one is left. */
  private String restartNext() throws Exception {
    var first = cluster.node(pending.getFirst());
    var postpone = pending.size() > 1 && hasPeers(first) && status().isLeader(first.name());
    var node = postpone ? cluster.node(pending.get(1)) : first;
    var name = node.name();
    if (hasPeers(node) && isPrimary(name)) {
      cleanup.runIfOpen(
          () -> progress.accept(client.replication().withTimeout(timeout).promote().message()));
    }
    requireSafe(name, timeout, Kind.FAILED);
    cleanup.runIfOpen(() -> {
      pending.remove(name);
      var outcome = cluster.stop(List.of(node), Fault.GracefulStop.GRACE).get(name);
      progress.accept(name + " " + outcome);
      cluster.startAndAwait(node, timeout);
    });
    cluster.awaitReady(name, timeout);
    var lag = hasPeers(node) ? health.awaitCaughtUp(name, timeout).orElse(null) : null;
    if (lag != null) {
      throw new HarnessException(
          Kind.NOT_READY, "%s has not caught up: %s; see %s".formatted(name, lag, node.log()));
    }
    return name;
  }

  private ClusterStatus status() {
    return client.admin().status();
  }

  private void onShutdown() {
    progress.accept("Interrupted; waiting for the current step to finish.");
    var _ = cleanup.runAll();
    progress.accept(advice());
  }

  private String stoppedNodesAdvice() {
    var text = new StringBuilder();
    for (var node : cluster.stoppedNodes()) {
      text.append(
          " %1$s is stopped; start it with `%2$s up %1$s`."
              .formatted(node.name(), CliCommandName.NAME));
    }
    return text.toString();
  }

  /** Describes how to continue after an incomplete restart. */
  private String advice() {
    var text = "The restart is incomplete." + stoppedNodesAdvice();
    if (pending.isEmpty()) return text;
    return "%1$s Not restarted: %2$s. When `%3$s status --check` succeeds, repeat the command."
        .formatted(text, String.join(", ", pending), CliCommandName.NAME);
  }
}
