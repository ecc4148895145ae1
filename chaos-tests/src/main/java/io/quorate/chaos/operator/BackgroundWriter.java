package io.quorate.chaos.operator;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.chaos.Await;
import io.quorate.client.Bytes;
import io.quorate.client.ErrorCode;
import io.quorate.client.Kv;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A long-lived client that writes a new key every few milliseconds on its own thread. The writer
 * records each write's outcome and the ID of the Raft group that acknowledged it. The writer stops
 * on a {@code WRONG_CLUSTER} error, which means that its endpoints now belong to a different
 * cluster.
 */
final class BackgroundWriter implements AutoCloseable {
  static final String PREFIX = "operator/";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final long PAUSE_MS = 20;

  private final String name;
  private final List<String> endpoints;
  private final QuorateClient client;
  private final Thread thread;
  private volatile boolean stopped;

  @GuardedBy("this")
  private final Map<String, Acknowledgement> acknowledged = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Set<String> refused = new HashSet<>();

  @GuardedBy("this")
  private Optional<QuorateException> wrongClusterError = Optional.empty();

  @GuardedBy("this")
  private String lastResult = "nothing";

  private record Acknowledgement(Bytes group, boolean duplicate) {}

  BackgroundWriter(String name, List<String> endpoints) {
    this.name = name;
    this.endpoints = List.copyOf(endpoints);
    this.client =
        QuorateClient.builder().endpoints(endpoints).clientName(name).timeout(TIMEOUT).build();
    this.thread = Thread.ofPlatform().name(name).start(this::run);
  }

  boolean isClosed() {
    return stopped;
  }

  List<String> endpoints() {
    return endpoints;
  }

  private void run() {
    var kv = client.kv();
    try {
      for (var number = 0; !stopped && wrongClusterError().isEmpty(); number++) {
        write(kv, PREFIX + name + "/" + number);
        Thread.sleep(PAUSE_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void write(Kv kv, String key) {
    try {
      var write = kv.put(key, key).write();
      synchronized (this) {
        acknowledged.put(key, new Acknowledgement(write.token().group(), write.duplicate()));
        lastResult = "acknowledged " + key;
      }
    } catch (QuorateException e) {
      synchronized (this) {
        if (e.outcome() == Outcome.NOT_APPLIED) {
          refused.add(key);
        }
        if (e.code() == ErrorCode.WRONG_CLUSTER) {
          wrongClusterError = Optional.of(e);
        }
        lastResult = e.code() + " " + e.getMessage() + " " + e.attempts();
      }
    }
  }

  /**
   * Returns the {@code WRONG_CLUSTER} error that stopped this writer, or empty if none has
   * occurred.
   */
  synchronized Optional<QuorateException> wrongClusterError() {
    return wrongClusterError;
  }

  /**
   * Returns the ID of the Raft group that acknowledged the most recent write, or empty if no write
   * has been acknowledged.
   */
  synchronized Optional<Bytes> group() {
    return acknowledged.values().stream().reduce((_, later) -> later).map(Acknowledgement::group);
  }

  private synchronized int acknowledgedCount() {
    return acknowledged.size();
  }

  private synchronized String lastResult() {
    return lastResult;
  }

  /**
   * Blocks until the writer completes a new write, or stops because it has reached a different
   * cluster than before.
   */
  void awaitProgress() {
    // Skip one acknowledgment, because it may belong to a write that started before this call.
    var before = acknowledgedCount() + 1;
    Await.until(
        name + " completes a write or receives a wrong-cluster error",
        OperatedCluster.TIMEOUT,
        () -> acknowledgedCount() > before || wrongClusterError().isPresent(),
        this::lastResult);
  }

  /** Starts an audit of the writes that have completed so far. */
  Audit audit() {
    return new Audit();
  }

  /**
   * A copy of the write outcomes recorded so far. The test compares them with keys that it reads
   * from the clusters after making the copy.
   */
  final class Audit {
    private final Map<String, Acknowledgement> required;
    private final Set<String> absent;

    private Audit() {
      synchronized (BackgroundWriter.this) {
        required = Map.copyOf(acknowledged);
        absent = Set.copyOf(refused);
      }
    }

    /**
     * Compares the recorded write outcomes with the stored keys, and returns a description of each
     * mismatch, such as a lost write.
     *
     * @param keysByGroup the keys stored in each cluster that still exists, by Raft group ID
     */
    List<String> violations(Map<Bytes, Set<String>> keysByGroup) {
      var violations = new ArrayList<String>();
      var groups = required.values().stream().map(Acknowledgement::group).distinct().toList();
      if (groups.size() > 1) {
        violations.add(name + " switched to another cluster without an error: " + groups);
      }
      var missing =
          required.entrySet().stream()
              .filter(entry -> isMissing(entry.getKey(), keysByGroup.get(entry.getValue().group())))
              .toList();
      if (!missing.isEmpty()) {
        violations.add(
            "%s lost %d acknowledged writes, including %s"
                .formatted(name, missing.size(), missing.getFirst()));
      }
      keysByGroup.forEach((group, keys) ->
          absent.stream()
              .filter(keys::contains)
              .findFirst()
              .ifPresent(key ->
                  violations.add(
                      "%s was told that its write of %s was not applied, but Raft group %s has the key"
                          .formatted(name, key, group))));
      return violations;
    }

    private static boolean isMissing(String key, @Nullable Set<String> keys) {
      return keys != null && !keys.contains(key);
    }
  }

  @Override
  public void close() {
    stopped = true;
    thread.interrupt();
    client.close();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public synchronized String toString() {
    return "%s (%d acknowledged, %d rejected)".formatted(name, acknowledged.size(), refused.size());
  }
}
