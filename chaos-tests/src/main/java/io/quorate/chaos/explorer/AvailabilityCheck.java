package io.quorate.chaos.explorer;

import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Checks that a client that knows all nodes can write, and read linearizably. Create it before the
 * faults, as an application would have created its client. Not thread-safe.
 */
public final class AvailabilityCheck implements AutoCloseable {
  /** The time within which service resumes after a fault, and the probes report it. */
  public static final Duration BOUND = Duration.ofSeconds(10);

  /** The same time for a node with a blocked thread. */
  public static final Duration STUCK_BOUND = Duration.ofSeconds(20);

  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final String KEY = "availability";

  private final QuorateClient client;

  public AvailabilityCheck(Cluster cluster) {
    client =
        cluster
            .clientBuilder()
            .timeout(REQUEST_TIMEOUT)
            .writeConcern(WriteConcern.COMMITTED)
            .build();
    await(Deadline.after(Cluster.TIMEOUT));
  }

  /** Returns a value that needs several packets, even if it is compressed. */
  static String largeValue() {
    var bytes = new byte[2250];
    ThreadLocalRandom.current().nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** Blocks until a write and a read have succeeded. Fails unless they do so by the deadline. */
  public void await(Deadline deadline) {
    while (true) {
      var failure = attempt();
      if (deadline.isPast()) {
        throw new AssertionError(
            "service did not resume in time: " + failure.orElse("the last attempt succeeded late"));
      }
      if (failure.isEmpty()) return;
      Await.pause();
    }
  }

  /** Writes and reads once, and returns the failure, if any. */
  public Optional<String> attempt() {
    var operation = "write";
    try {
      client.kv().put(KEY, largeValue());
      operation = "read";
      var _ = client.kv().get(KEY);
      return Optional.empty();
    } catch (QuorateException e) {
      return Optional.of(
          "the %s failed with %s: %s".formatted(operation, e.code(), e.getMessage()));
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
