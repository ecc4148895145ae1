package io.quorate.harness.drill;

import io.quorate.client.Kv;
import io.quorate.client.OperationId;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.SessionExpiredException;
import io.quorate.client.WriteLostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates client load during a drill, on keys private to that drill. Worker threads read, write
 * and compare-and-set a few registers, while a probe thread writes one key sequentially. Every
 * written value is unique, and the client records all operations in its history.
 *
 * <p>Each compare-and-set register has a single writer, so a comparison fails only if an earlier
 * write with an unknown outcome was applied late.
 */
final class DrillWorkload {
  private static final int WORKERS = 4;
  private static final int SHARED_KEYS = 4;
  private static final long WORKER_PAUSE_MS = 5;
  private static final long PROBE_PAUSE_MS = 1;
  private static final long POLL_INTERVAL_MS = 5;

  /**
   * An acknowledged write of the availability probe (the thread that writes one key sequentially).
   * {@code node} is the leader that committed the write.
   */
  private record Acknowledged(long invokedAt, long returnedAt, String node) {}

  private final QuorateClient client;
  private final String prefix;
  private final long seed;
  private final List<Thread> threads = new ArrayList<>();
  private final Queue<Acknowledged> acknowledged = new ConcurrentLinkedQueue<>();
  private final Queue<OperationId> unknown = new ConcurrentLinkedQueue<>();
  private volatile boolean stopped;

  DrillWorkload(QuorateClient client, String prefix, long seed) {
    this.client = client;
    this.prefix = prefix;
    this.seed = seed;
  }

  static String probeKey(String prefix) {
    return prefix + "probe";
  }

  private String sharedKey(int number) {
    return prefix + "r" + number;
  }

  private String workerKey(int worker) {
    return prefix + "c" + worker;
  }

  private List<String> keys() {
    return Stream.concat(
            Stream.of(probeKey(prefix)),
            Stream.concat(
                IntStream.range(0, SHARED_KEYS).mapToObj(this::sharedKey),
                IntStream.range(0, WORKERS).mapToObj(this::workerKey)))
        .toList();
  }

  void start() {
    threads.add(Thread.ofPlatform().daemon().name("quorate-drill-probe").unstarted(this::probe));
    for (var i = 0; i < WORKERS; i++) {
      var worker = new Worker(i);
      threads.add(
          Thread.ofPlatform().daemon().name("quorate-drill-worker-" + i).unstarted(worker::run));
    }
    threads.forEach(Thread::start);
  }

  /** Stops the workload and waits for in-flight requests to finish. */
  void stop() throws InterruptedException {
    stopped = true;
    for (var thread : threads) thread.join();
  }

  private void probe() {
    for (var count = 1L; !stopped; count++) {
      var value = "p" + count;
      ignoringFailure(() -> {
        var invokedAt = System.nanoTime();
        var put = client.kv().put(probeKey(prefix), value);
        acknowledged.add(new Acknowledged(invokedAt, System.nanoTime(), put.write().node()));
      });
      pause(PROBE_PAUSE_MS);
    }
  }

  /** Issues a seeded random mix of reads, writes and compare-and-set operations. */
  private final class Worker {
    private final int number;
    private final Random random;
    private int count;
    private Optional<Long> version = Optional.of(0L);

    Worker(int number) {
      this.number = number;
      this.random = new Random(seed * WORKERS + number);
    }

    void run() {
      while (!stopped) {
        var roll = random.nextInt(20);
        if (roll < 8) {
          ignoringFailure(this::read);
        } else if (roll < 15) {
          ignoringFailure(this::write);
        } else {
          ignoringFailure(this::compareAndSet);
        }
        pause(WORKER_PAUSE_MS);
      }
    }

    private String value() {
      count++;
      return "w" + number + "-" + count;
    }

    private void read() {
      var all = keys();
      var kv = random.nextBoolean() ? client.kv() : preferFollower(client.kv());
      var _ = kv.get(all.get(random.nextInt(all.size())));
    }

    private void write() {
      var _ = client.kv().put(sharedKey(random.nextInt(SHARED_KEYS)), value());
    }

    private void compareAndSet() {
      if (version.isEmpty()) {
        version =
            Optional.of(client.kv().get(workerKey(number)).kv().map(kv -> kv.version()).orElse(0L));
      }
      var expected = version.get();
      // Forget the key's version, so that the key is read again if the put below fails.
      version = Optional.empty();
      var options = PutOptions.defaults().ifVersion(expected);
      version = Optional.of(client.kv().put(workerKey(number), value(), options).version());
    }
  }

  private static Kv preferFollower(Kv kv) {
    return kv.withReadPreference(ReadPreference.SECONDARY_PREFERRED);
  }

  /**
   * Runs a request and ignores any failure. Failures are expected while a fault is active, and the
   * client records them in the operation history. If a write's outcome is unknown, its operation ID
   * is saved so that the outcome can be queried later.
   */
  private void ignoringFailure(Runnable call) {
    try {
      call.run();
    } catch (PreconditionFailedException e) {
      // The compare-and-set failed because an earlier write, which had timed out or lost its
      // connection, was applied after all.
    } catch (QuorateException e) {
      if (e.outcome() == Outcome.UNKNOWN) e.operationId().ifPresent(unknown::add);
    }
  }

  private static void pause(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Waits until the availability probe (the thread that writes one key sequentially) has completed
   * {@code count} writes since the given fault. Returns false if the timeout expires first.
   */
  boolean awaitAcknowledged(int count, InjectedFault since, Duration timeout)
      throws InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    while (acknowledged.stream().filter(write -> isAfterFault(write, since)).count() < count) {
      if (System.nanoTime() >= deadline) return false;
      Thread.sleep(POLL_INTERVAL_MS);
    }
    return true;
  }

  private static boolean isAfterFault(Acknowledged write, InjectedFault fault) {
    return fault.newLeader()
        ? write.returnedAt() >= fault.atNanos() && !write.node().equals(fault.node())
        : write.invokedAt() >= fault.atNanos();
  }

  /** Reads every key from the leader and then from another node. */
  void readAll() {
    for (var kv : List.of(client.kv(), preferFollower(client.kv()))) {
      for (var key : keys()) {
        var _ = kv.get(key);
      }
    }
  }

  /**
   * Asks the cluster for the final outcome of every write whose outcome is unknown. This cancels
   * any such write that has not been applied, so that it cannot recreate a key after the drill has
   * deleted its keys. Returns the number of writes whose outcome could not be determined.
   */
  int resolveUnknownWrites() {
    var failed = 0;
    for (var id = unknown.poll(); id != null; id = unknown.poll()) {
      try {
        var _ = client.resolve(id);
      } catch (WriteLostException e) {
        // This error reports the loss of a different write, so query this write's outcome again.
        unknown.add(id);
      } catch (SessionExpiredException e) {
        // A failover rolled back the creation of the client session, so the session's writes can
        // no longer be applied.
      } catch (QuorateException e) {
        failed++;
      }
    }
    return failed;
  }
}
