package io.quorate.chaos;

import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.ScenarioClient.Command;
import io.quorate.chaos.cluster.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The Java client and both Python clients, which execute each command at the same time. */
final class ScenarioClients implements AutoCloseable {
  private final Cluster cluster;

  /** The clients, by the names of their keys and locks. */
  private final Map<String, ScenarioClient> clients = new TreeMap<>();

  private int version;

  /** The clients renew their locks after about a third of this time, which each test waits for. */
  private Duration lockTtl = Duration.ofSeconds(6);

  ScenarioClients(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Makes the locks outlast a call that waits for an unavailable node. Call before {@link #start}.
   */
  void allowForFailover() {
    lockTtl = ScenarioClient.TIMEOUT;
  }

  /** Starts the clients, and waits until each has its watch and lock, and has written its key. */
  void start(String prefix, ScenarioClient.Options grpc, ScenarioClient.Options http)
      throws IOException {
    // Both Python clients share their logic, so one of them can cover the oldest libraries.
    var kinds = Map.of("blocking", PythonEnvironment.OLDEST, "asyncio", PythonEnvironment.CURRENT);
    for (var kind : kinds.entrySet()) {
      var name = prefix + kind.getKey();
      clients.put(
          name,
          new ScenarioClient.Python(kind.getValue().python(), kind.getKey(), name, lockTtl, http));
    }
    clients.put(prefix + "java", new ScenarioClient.Java(prefix + "java", lockTtl, grpc));
    writeAndWatch(() -> {});
  }

  /** Requires every client to return the same result. */
  void expect(Command command, String result) {
    expect(submit(command), command, result);
  }

  /**
   * Requires each client to apply one write exactly once, and its watch to report just that write.
   *
   * @param meanwhile runs while the writes are in progress
   */
  void writeAndWatch(Runnable meanwhile) {
    var change = "put " + ++version;
    var puts = submit(Command.PUT);
    meanwhile.run();
    expect(puts, Command.PUT, change);
    expect(Command.POLL, change);
  }

  void deleteAndWatch() {
    version = 0;
    expect(Command.DELETE, "delete");
    expect(Command.POLL, "delete");
  }

  /** Waits until the cluster has applied the writes that are in progress. */
  void awaitApplied() {
    var kv = cluster.client().kv();
    for (var name : clients.keySet()) {
      Await.until(
          "the write of " + name + " is applied",
          Cluster.TIMEOUT,
          () -> kv.get(name).kv().orElseThrow().version() >= version,
          cluster::describe);
    }
  }

  /**
   * Waits until each client has renewed the lease of its lock, and requires it to hold the lock.
   */
  void awaitLocksRenewed() {
    var remaining = new HashMap<String, Duration>();
    var pending = new HashSet<>(clients.keySet());
    Await.until(
        "all locks are renewed",
        Cluster.TIMEOUT,
        () -> {
          expect(Command.HELD, "true");
          for (var name : Set.copyOf(pending)) {
            var now = remaining(name);
            var before = remaining.put(name, now);
            if (before != null && now.minus(before).toSeconds() >= 1) pending.remove(name);
          }
          return pending.isEmpty();
        },
        remaining::toString);
  }

  private Duration remaining(String lock) {
    var holder = cluster.client().locks().holder(lock).orElseThrow();
    return cluster.client().leases().get(holder.leaseId()).orElseThrow().lease().remaining();
  }

  /** Removes the locks but not their leases, which only the clients' lock watches can notice. */
  void breakLocks() {
    for (var client : clients.entrySet()) {
      cluster.client().kv().delete(client.getKey() + "/.lock");
      Await.until(
          client.getKey() + " notices the loss of its lock",
          Cluster.TIMEOUT,
          () -> client.getValue().execute(Command.HELD).equals("false"),
          cluster::describe);
    }
  }

  void verifyRecipes() {
    for (var client : clients.values()) {
      if (client instanceof ScenarioClient.Java java) java.recipes.verify(cluster.client());
    }
  }

  private Map<String, CompletableFuture<String>> submit(Command command) {
    return clients.entrySet().stream()
        .collect(toMap(Map.Entry::getKey, client -> submit(client.getValue(), command)));
  }

  private static CompletableFuture<String> submit(ScenarioClient client, Command command) {
    return CompletableFuture.supplyAsync(
            () -> {
              try {
                return client.execute(command);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            Thread::startVirtualThread)
        .completeOnTimeout("no result", Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static void expect(
      Map<String, CompletableFuture<String>> results, Command command, String expected) {
    var wrong = new TreeMap<String, String>();
    results.forEach((name, result) -> wrong.put(name, result.join()));
    wrong.values().removeIf(expected::equals);
    assertEquals(Map.of(), wrong, "the clients for which " + command + " is not " + expected);
  }

  @Override
  public void close() {
    clients.values().forEach(ScenarioClient::close);
  }
}
