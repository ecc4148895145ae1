package io.quorate.cli.bench;

import io.quorate.cli.CommandFailure;
import io.quorate.client.Bytes;
import io.quorate.client.Kv;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.harness.load.KeySpace;
import java.util.function.Consumer;

/**
 * Manages the benchmark's keys in the cluster. Closing this object deletes the keys, unless {@code
 * --keep} was given or all keys already existed before this run.
 */
final class BenchKeys implements AutoCloseable {
  /** The number of keys deleted per request, so that each request finishes within its timeout. */
  private static final int DELETE_BATCH_SIZE = 5_000;

  private static final String CLEANUP_HINT =
      "delete the remaining keys with: quorate kv delete --prefix " + BenchConfig.PREFIX;

  private final Kv kv;
  private final KeySpace keys;
  private final boolean complete;
  private final boolean keep;
  private final ShutdownHandler shutdown;
  private final Consumer<String> note;

  /**
   * Creates the key manager and checks whether the benchmark's keys already exist in the cluster.
   * {@code note} receives human-readable progress messages.
   */
  BenchKeys(Kv kv, BenchConfig config, ShutdownHandler shutdown, Consumer<String> note) {
    this.kv = kv;
    this.keys = config.plan().keys();
    this.shutdown = shutdown;
    this.note = note;
    complete = (config.preloaded() || allKeysExist()) && haveValueSize(config.plan().valueSize());
    if (config.preloaded() && !complete) {
      throw CommandFailure.usage(
          "--preloaded requires %,d keys with values of %,d bytes, but the first or the last one is missing or has another size; load them with `quorate bench get --keep`"
              .formatted(keys.count(), config.plan().valueSize()));
    }
    keep = config.keep() || complete;
  }

  /** Returns whether all keys existed before the run with values of the requested size. */
  boolean areComplete() {
    return complete;
  }

  private boolean allKeysExist() {
    var next = 0;
    try (var cursor = kv.scan(ScanOptions.range(key(0), key(keys.count())).withKeysOnly())) {
      for (var pair : cursor) {
        if (!pair.key().equals(key(next))) return false;
        next++;
      }
    }
    return next == keys.count();
  }

  /**
   * Returns whether the stored benchmark values have the given size. Checking the first and the
   * last key is enough, because one earlier benchmark run wrote all keys with the same value size.
   */
  private boolean haveValueSize(int size) {
    return hasValueSize(size, 0) && hasValueSize(size, keys.count() - 1);
  }

  private boolean hasValueSize(int size, int number) {
    return kv.get(key(number)).value().filter(value -> value.size() == size).isPresent();
  }

  private Bytes key(int number) {
    return Bytes.of(keys.key(number));
  }

  @Override
  public void close() {
    if (keep) return;
    note.accept("deleting the keys");
    try {
      delete();
    } catch (QuorateException e) {
      // During JVM shutdown, print the error directly, because an exception would not be reported.
      if (shutdown.isRequested()) note.accept(e.getMessage() + "; " + CLEANUP_HINT);
      else throw CommandFailure.of(e).withContext("could not delete all keys: ", CLEANUP_HINT);
    }
  }

  private void delete() {
    for (var from = 0; from < keys.count(); from += DELETE_BATCH_SIZE) {
      if (shutdown.isOverdue()) {
        note.accept("timed out deleting the keys; " + CLEANUP_HINT);
        return;
      }
      var _ = kv.deleteRange(key(from), key(Math.min(from + DELETE_BATCH_SIZE, keys.count())));
    }
  }
}
