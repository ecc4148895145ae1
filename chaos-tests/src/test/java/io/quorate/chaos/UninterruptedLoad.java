package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.ReadPreference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Writes and reads continuously through one client, and requires every request to succeed. */
final class UninterruptedLoad implements AutoCloseable {
  /** The user that {@link #createUser} creates. */
  static final String USER = "app";

  /** The time in which the client may retry a request. It allows for a slow test machine. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  private static final String PREFIX = "load/";
  private static final String READ_KEY = PREFIX + "constant";

  private final QuorateClient client;
  private final BackgroundWriters writers;
  private final CompletableFuture<Void> reader;
  private final AtomicInteger reads = new AtomicInteger();
  private volatile boolean stopped;

  UninterruptedLoad(QuorateClientBuilder builder) {
    client = builder.timeout(REQUEST_TIMEOUT).build();
    client.kv().put(READ_KEY, "value");
    writers = BackgroundWriters.start(client, 2);
    reader = CompletableFuture.runAsync(this::read, Thread.ofPlatform().daemon()::start);
  }

  /** Creates a user who has only the permissions that the load needs. */
  static void createUser(Cluster cluster) {
    var auth = cluster.client().admin().auth();
    auth.createRole(
        USER, List.of(Grant.keys(Permission.READ, PREFIX), Grant.keys(Permission.WRITE, PREFIX)));
    auth.createUser(USER, List.of(USER));
  }

  private void read() {
    var views =
        List.of(client.kv(), client.kv().withReadPreference(ReadPreference.SECONDARY_PREFERRED));
    while (!stopped) {
      views.forEach(kv -> assertEquals("value", kv.get(READ_KEY).valueString().orElseThrow()));
      reads.incrementAndGet();
    }
  }

  /** Waits for further writes and reads, and fails if any request has failed so far. */
  void awaitProgress(String step) {
    var target = reads.get() + 5;
    writers.awaitAcknowledged(20);
    Await.until(
        "further reads succeed",
        Cluster.TIMEOUT,
        () -> reader.isDone() || reads.get() >= target,
        () -> step);
    TestLog.line("%s: %s", step, writers.ledger());
    requireNoFailure();
  }

  private void requireNoFailure() {
    if (reader.isDone()) reader.join();
    var ledger = writers.ledger();
    assertEquals(0, ledger.unknownCount() + ledger.rejectedCount(), ledger::toString);
  }

  /** Checks that every node has every acknowledged write. The load must have been closed. */
  void verify(Cluster cluster) {
    writers.verify(cluster);
  }

  @Override
  public void close() {
    stopped = true;
    try (client) {
      writers.stop();
      reader.join();
    }
    TestLog.line("longest time without a write: %d ms", writers.longestGap().longest().toMillis());
    requireNoFailure();
  }
}
