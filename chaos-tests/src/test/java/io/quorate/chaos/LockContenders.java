package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.load.Pacer;
import io.quorate.client.DistributedLock;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Clients that take turns holding one lock, and record the order in which they got it. */
final class LockContenders implements AutoCloseable {
  private static final int CLIENTS = 5;
  private static final Duration TTL = Duration.ofSeconds(4);

  private final Pacer pacer = new Pacer();
  private final List<Thread> threads;
  private final List<Long> tokens = new ArrayList<>();
  private final List<String> overlaps = new ArrayList<>();
  private @Nullable DistributedLock last;

  /**
   * Starts the clients.
   *
   * @param value supplies the value of each request
   */
  LockContenders(Cluster cluster, String name, LongSupplier value) {
    threads =
        IntStream.range(0, CLIENTS)
            .mapToObj(_ -> Thread.ofPlatform().daemon().start(() -> contend(cluster, name, value)))
            .toList();
  }

  private void contend(Cluster cluster, String name, LongSupplier value) {
    try (var client = cluster.clientBuilder().build()) {
      var elections = client.elections().withTtl(TTL);
      while (!Thread.currentThread().isInterrupted()) {
        try (var lock = elections.campaign(name, Long.toString(value.getAsLong()))) {
          record(lock);
          Thread.sleep(10);
          pacer.pace();
        } catch (QuorateException e) {
          // An outage can fail the start of a request or the release. The lease then expires.
        } catch (InterruptedException e) {
          return;
        }
      }
    }
  }

  private synchronized void record(DistributedLock lock) {
    if (!lock.isHeld()) return;
    if (last != null && last.isHeld()) {
      overlaps.add(last.fencingToken() + " and " + lock.fencingToken());
    }
    last = lock;
    tokens.add(lock.fencingToken());
  }

  /** Returns the fencing tokens of all holders, oldest holder first. */
  synchronized List<Long> tokens() {
    return List.copyOf(tokens);
  }

  /** Returns the pairs of holders that considered the lock theirs at the same time. */
  synchronized List<String> overlaps() {
    return List.copyOf(overlaps);
  }

  /** Blocks until the lock has been acquired many more times. */
  void awaitProgress() {
    var target = tokens().size() + 4 * CLIENTS;
    pacer.atFullSpeed(() ->
        Await.until(
            "the lock has had " + target + " holders",
            Cluster.TIMEOUT,
            () -> tokens().size() >= target,
            () -> tokens().size() + " holders"));
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    Await.until(
        "the contenders have stopped",
        Cluster.TIMEOUT,
        () -> threads.stream().noneMatch(Thread::isAlive),
        threads::toString);
  }
}
