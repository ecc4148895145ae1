package io.quorate.harness.drill;

import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.OkToStopResult;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Checks whether a cluster is healthy enough to tolerate the loss of a voter. */
final class ClusterHealth {
  private static final long POLL_INTERVAL_MS = 50;

  private final Admin admin;

  ClusterHealth(Admin admin) {
    this.admin = admin;
  }

  /**
   * Returns a description of the first health problem, or empty if all members are running and the
   * cluster can tolerate a node failure.
   */
  static Optional<String> problem(ClusterStatus status) {
    if (!status.writable())
      return Optional.of(
          "the cluster does not accept writes: " + status.health().reason().orElse(""));
    var members = DrillContext.members(status);
    for (var node : status.nodes()) {
      if (!members.contains(node.name())) continue;
      if (!node.reachable()) return Optional.of(node.name() + " is unreachable");
      if (node.state() != NodeStatus.State.RUNNING) {
        var reason = node.reason().map(text -> " (" + text + ")").orElse("");
        return Optional.of(node.name() + " is " + node.state() + reason);
      }
    }
    var tolerance =
        DrillContext.hasPrimary(status) ? members.size() - 1 : status.health().failureTolerance();
    return tolerance < 1
        ? Optional.of(
            "the cluster cannot tolerate a node failure (members: " + members.size() + ")")
        : Optional.empty();
  }

  /**
   * The result of a health check.
   *
   * @param status the cluster status, or empty if the cluster is unhealthy
   * @param problem the reason why the cluster is unhealthy
   */
  record Result(Optional<ClusterStatus> status, String problem) {
    private static Result unhealthy(String problem) {
      return new Result(Optional.empty(), problem);
    }
  }

  private Result check(List<String> voters) {
    try {
      var status = admin.status();
      var missing = new HashSet<>(voters);
      missing.removeAll(DrillContext.members(status));
      return problem(status)
          .or(() ->
              missing.stream().findFirst().map(name -> name + " has not rejoined the cluster"))
          .map(Result::unhealthy)
          .orElseGet(() -> new Result(Optional.of(status), ""));
    } catch (QuorateException e) {
      return Result.unhealthy(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Waits until the cluster reports that the node can be stopped safely. Waiting is necessary
   * because the cluster may take a moment to notice that another node has restarted. Returns empty
   * on success. If the timeout expires, returns the reason why stopping the node is unsafe.
   */
  Optional<String> awaitSafe(String node, Duration timeout) throws InterruptedException {
    return poll(
        timeout,
        () -> Optional.of(admin.okToStop(node)).filter(it -> !it.ok()).map(OkToStopResult::reason));
  }

  /**
   * Waits until a member is running and has applied the entries that are committed now. Returns
   * empty on success, and otherwise the member's state when the timeout expired.
   */
  Optional<String> awaitCaughtUp(String name, Duration timeout) throws InterruptedException {
    var index = admin.withTimeout(timeout).status().commitIndex();
    return poll(
        timeout,
        () ->
            admin.status().nodes().stream()
                .filter(node -> node.name().equals(name))
                .filter(node ->
                    node.state() != NodeStatus.State.RUNNING || node.raft().appliedIndex() < index)
                .findFirst()
                .map(node ->
                    "it is %s, and has applied %d of %d entries"
                        .formatted(node.state(), node.raft().appliedIndex(), index)));
  }

  /** Repeats a check until it finds no problem or the timeout expires, and returns its result. */
  private static Optional<String> poll(Duration timeout, Supplier<Optional<String>> check)
      throws InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      Optional<String> problem;
      try {
        problem = check.get();
      } catch (QuorateException e) {
        problem = Optional.of(String.valueOf(e.getMessage()));
      }
      if (problem.isEmpty() || System.nanoTime() >= deadline) return problem;
      Thread.sleep(POLL_INTERVAL_MS);
    }
  }

  /**
   * Waits until the cluster is healthy and includes the given voters. If the timeout expires, the
   * result contains the last health problem that was found.
   */
  Result await(List<String> voters, Duration timeout) throws InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    var result = check(voters);
    while (result.status().isEmpty() && System.nanoTime() < deadline) {
      Thread.sleep(POLL_INTERVAL_MS);
      result = check(voters);
    }
    return result;
  }
}
