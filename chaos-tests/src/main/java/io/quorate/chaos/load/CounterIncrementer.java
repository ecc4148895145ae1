package io.quorate.chaos.load;

import io.quorate.client.Compare;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.OpResult;
import io.quorate.client.OperationOutcome;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Transaction;
import java.util.ArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Increments a counter in one key from several threads, using a read followed by a conditional
 * write. If a write's outcome is unknown, for example after a timeout, the thread asks the cluster
 * whether the write was applied, and counts the increment only if so.
 */
public final class CounterIncrementer {
  private final QuorateClient client;
  private final Kv kv;
  private final String key;
  private final Step step;
  private final AtomicInteger remaining;

  /**
   * One attempt to write {@code next} if the key still has the given version. The attempt returns
   * false on a conflict.
   */
  @FunctionalInterface
  private interface Step {
    boolean attempt(Kv kv, String key, long version, long next);
  }

  private CounterIncrementer(QuorateClient client, String key, int count, Step step) {
    this.client = client;
    this.kv = client.kv();
    this.key = key;
    this.step = step;
    this.remaining = new AtomicInteger(count);
  }

  public static CounterIncrementer byCompareAndSet(QuorateClient client, String key, int count) {
    return new CounterIncrementer(client, key, count, CounterIncrementer::put);
  }

  public static CounterIncrementer byTransaction(QuorateClient client, String key, int count) {
    return new CounterIncrementer(client, key, count, CounterIncrementer::transact);
  }

  /** Performs all increments with the given number of threads, and blocks until they are done. */
  public void run(int threads) throws Exception {
    try (var executor = Executors.newFixedThreadPool(threads)) {
      var running = new ArrayList<Future<?>>();
      for (var thread = 0; thread < threads; thread++) {
        running.add(
            executor.submit(() -> {
              while (remaining.getAndDecrement() > 0) {
                incrementOnce();
              }
            }));
      }
      for (var future : running) {
        future.get();
      }
    }
  }

  private void incrementOnce() {
    while (true) {
      try {
        var current = kv.get(key).kv();
        long version = current.map(pair -> pair.version()).orElse(0L);
        long value = current.map(pair -> Long.parseLong(pair.valueString())).orElse(0L);
        if (step.attempt(kv, key, version, value + 1)) {
          return;
        }
      } catch (QuorateException e) {
        if (e.outcome() == Outcome.UNKNOWN && wasApplied(e)) {
          return;
        }
      }
    }
  }

  private boolean wasApplied(QuorateException unknown) {
    var operation =
        unknown.operationId().orElseThrow(() -> new AssertionError("no operation id", unknown));
    while (true) {
      try {
        return tookEffect(client.resolve(operation));
      } catch (QuorateException e) {
        if (!e.retryable()) {
          throw e;
        }
      }
    }
  }

  // Returns whether a write changed the counter, given the outcome that the cluster reported for
  // it. "Applied" is not enough: a transaction whose comparison failed is also reported as
  // applied, although it wrote nothing.
  public static boolean tookEffect(OperationOutcome resolution) {
    return resolution.applied()
        && resolution
            .result()
            .map(result ->
                !(result instanceof OpResult.Transaction transaction) || transaction.succeeded())
            .orElse(true);
  }

  private static boolean put(Kv kv, String key, long version, long next) {
    try {
      kv.put(key, Long.toString(next), PutOptions.defaults().ifVersion(version));
      return true;
    } catch (PreconditionFailedException e) {
      return false;
    }
  }

  private static boolean transact(Kv kv, String key, long version, long next) {
    var transaction =
        Transaction.when(Compare.version(key).equalTo(version))
            .then(Op.put(key, Long.toString(next)));
    return kv.transaction(transaction).succeeded();
  }

  /** Returns the current value of the counter. */
  public long value() {
    return kv.get(key).valueString().map(Long::parseLong).orElse(0L);
  }
}
