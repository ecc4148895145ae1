package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.StandardLoad;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * A store whose clients run in the benchmark's JVM. Implementations in {@code bench/stores} are
 * loaded with {@link java.util.ServiceLoader}.
 */
public interface Peer extends BenchmarkedStore {
  int LOAD_PART_KEYS = 250_000;
  int MAX_LOAD_FAILURES = 10;

  /** Opens the clients that the given benchmark case needs. */
  ClientPool clients(BenchmarkCase row) throws IOException, InterruptedException;

  /**
   * Switches to jetcd before the store starts, and returns a function that connects the same client
   * to other addresses. Only etcd supports this.
   */
  default Function<List<String>, ClientPool> useJetcd() {
    throw new UnsupportedOperationException(name() + " has no etcd API");
  }

  /**
   * Loads the keys in parts and retries a part that fails, so that one timeout ends no long run.
   */
  @Override
  default void load(int from, int to) throws IOException, InterruptedException {
    var failures = 0;
    for (var next = from; next < to; ) {
      var end = Math.min(to, next + LOAD_PART_KEYS);
      try {
        loadPart(next, end);
        next = end;
      } catch (CompletionException e) {
        if (++failures > MAX_LOAD_FAILURES) throw e;
        ProgressLog.line("%s: loading again from key %,d after %s", name(), next, e);
        requireAlive();
      }
    }
  }

  /**
   * Writes a range of keys once.
   *
   * @throws CompletionException if a write fails
   */
  default void loadPart(int from, int to) throws IOException, InterruptedException {
    try (var clients = clients(BenchmarkCase.PUT_256)) {
      StandardLoad.preload(clients, from, to);
    }
  }

  @Override
  default LoadDriver loadDriver(BenchmarkCase row, KeySet keys)
      throws IOException, InterruptedException {
    return new StandardLoad(clients(row), row, keys);
  }
}
