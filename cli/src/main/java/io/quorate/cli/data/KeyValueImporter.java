package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.data.ImportJournal.Checkpoint;
import io.quorate.cli.data.KeyValueSource.Pair;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.AsyncKv;
import io.quorate.client.Bytes;
import io.quorate.client.PutResult;
import io.quorate.client.QuorateException;
import io.quorate.retry.SendWindow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.zip.CRC32C;

/**
 * Writes key-value pairs with as many puts in flight as the cluster completes promptly. Results are
 * collected in the order in which the puts were sent. The pairs that count as imported are
 * therefore always the first N of the input, so a single number describes the progress. Not
 * thread-safe.
 */
final class KeyValueImporter {
  private static final long JOURNAL_INTERVAL_NANOS = 1_000_000_000;

  /**
   * The statistics of a completed import.
   *
   * @param resumedFrom the number of pairs that an earlier run had already imported
   */
  record Summary(long keys, long resumedFrom, long bytes, double seconds) {
    double rate() {
      return keys / Math.max(seconds, 0.001);
    }
  }

  private record PendingPut(
      Pair pair, Checkpoint checkpointAfter, CompletableFuture<PutResult> put) {}

  private final AsyncKv kv;
  private final int window;
  private final SendWindow pace = new SendWindow();
  private final ImportJournal journal;
  private final ProgressLine progress;
  private final ArrayDeque<PendingPut> inFlight = new ArrayDeque<>();
  private final Set<Bytes> inFlightKeys = new HashSet<>();
  private final KeyValueChecksum checksum = new KeyValueChecksum();
  private Checkpoint checkpoint = new Checkpoint(0, 0);
  private boolean putFailed;
  private long keys;
  private long bytes;
  private long journaledAt = System.nanoTime();

  KeyValueImporter(AsyncKv kv, int window, ImportJournal journal, ProgressLine progress) {
    this.kv = kv;
    this.window = window;
    this.journal = journal;
    this.progress = progress;
  }

  /**
   * Imports the key-value pairs, skipping those that an earlier run has already imported according
   * to the progress file.
   */
  Summary run(KeyValueSource pairs) throws IOException {
    var startedAt = System.nanoTime();
    var resumedFrom = journal.read();
    try (progress;
        var cursor = pairs.open()) {
      skip(cursor, pairs.name(), resumedFrom);
      send(cursor, pairs.name());
      while (!inFlight.isEmpty()) awaitOldest(pairs.name());
    } catch (CommandFailure e) {
      drainInFlight();
      journal.write(checkpoint);
      throw e;
    }
    journal.delete();
    return new Summary(keys, resumedFrom.pairs(), bytes, (System.nanoTime() - startedAt) / 1e9);
  }

  private void skip(KeyValueSource.Cursor cursor, String name, Checkpoint resumedFrom)
      throws IOException {
    for (var i = 0L; i < resumedFrom.pairs(); i++) cursor.next().ifPresent(checksum::add);
    if (checksum.value() != resumedFrom.checksum()) {
      checkpoint = resumedFrom;
      throw CommandFailure.usage(
          "the first %,d pairs of %s do not match the progress recorded in %s; use --restart to start over"
              .formatted(resumedFrom.pairs(), name, journal));
    }
    checkpoint = resumedFrom;
  }

  private void send(KeyValueSource.Cursor cursor, String name) throws IOException {
    for (var next = cursor.next(); next.isPresent(); next = cursor.next()) {
      var pair = next.get();
      var size = pair.key().size() + pair.value().size();
      while (!pace.hasRoom(size)) awaitOldest(name);
      // A retry can reorder concurrent puts, so wait for any earlier put of the same key.
      while (inFlight.size() == window || !inFlightKeys.add(pair.key())) awaitOldest(name);
      checksum.add(pair);
      var checkpointAfter = new Checkpoint(sentCount() + 1, checksum.value());
      var put = pace.track(size, kv.put(pair.key(), pair.value(), pair.options()));
      inFlight.add(new PendingPut(pair, checkpointAfter, put));
    }
  }

  private long sentCount() {
    return inFlight.isEmpty() ? checkpoint.pairs() : inFlight.getLast().checkpointAfter().pairs();
  }

  /** Waits for the oldest in-flight put to complete. */
  private void awaitOldest(String name) throws IOException {
    var oldest = inFlight.remove();
    inFlightKeys.remove(oldest.pair().key());
    try {
      oldest.put().join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof QuorateException failure)) throw e;
      putFailed = true;
      var position = "%s:%d: ".formatted(name, oldest.pair().number());
      throw CommandFailure.ofBatch(failure, keys > 0, inFlight.stream().map(PendingPut::put))
          .withContext(
              position,
              PluralFormatter.of(checkpoint.pairs(), "key", "was", "were")
                  + " imported; run the same command again to resume.");
    }
    checkpoint = oldest.checkpointAfter();
    keys++;
    bytes += oldest.pair().key().size() + oldest.pair().value().size();
    progress.show(checkpoint.pairs());
    if (System.nanoTime() - journaledAt > JOURNAL_INTERVAL_NANOS) {
      journaledAt = System.nanoTime();
      journal.write(checkpoint);
    }
  }

  /**
   * Waits for the puts that are still in flight after the import has hit a malformed line or a
   * failed put. Successful puts count toward the saved progress, up to the first put that failed.
   */
  private void drainInFlight() {
    for (var pending : inFlight) {
      var failed = pending.put().handle((result, failure) -> failure != null).join();
      putFailed |= failed;
      if (!putFailed) checkpoint = pending.checkpointAfter();
    }
  }

  /**
   * Computes a running CRC32C checksum over key-value pairs. The checksum also covers the key and
   * value lengths, so that ("ab", "c") and ("a", "bc") produce different results.
   */
  private static final class KeyValueChecksum {
    private final CRC32C crc = new CRC32C();

    void add(KeyValueSource.Pair pair) {
      crc.update(
          ByteBuffer.allocate(8).putInt(pair.key().size()).putInt(pair.value().size()).flip());
      crc.update(pair.key().asByteBuffer());
      crc.update(pair.value().asByteBuffer());
    }

    long value() {
      return crc.getValue();
    }
  }
}
