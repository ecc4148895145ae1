package io.quorate.engine;

import io.quorate.auth.AuthTable;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.digest.Digest;
import io.quorate.digest.DigestVerification;
import io.quorate.store.AppliedPosition;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.RocksStore;
import io.quorate.store.StateReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The result of verifying a copy of the state by reading all of its records.
 *
 * @param timeMs the cluster time of the last applied entry
 * @param digest the digest root that the nodes had at this position, in hexadecimal
 * @param accessControl whether the state has access control enabled
 * @param history the ranges of log entries that produced the state
 * @param origin the value passed to {@link ClusterStateReset#begin}, or empty if the cluster was
 *     not restored from a backup
 */
public record StateVerification(
    TermIndex applied,
    long timeMs,
    String digest,
    long keys,
    long documents,
    boolean accessControl,
    List<TermHistory.Span> history,
    Bytes origin) {
  private static final int METERED_BYTES = 256 << 10;
  private static final int PROGRESS_INTERVAL_RECORDS = 100_000;

  /**
   * Verifies the state in the given directory without modifying it.
   *
   * @param progress a callback that periodically receives the number of records read so far
   * @param meter a callback that receives the number of bytes read since its last call, and may
   *     block to limit the rate
   * @throws CorruptStateException if the state cannot be read, or its records do not match its
   *     digest
   */
  public static StateVerification of(Path directory, LongConsumer progress, LongConsumer meter) {
    try (RocksStore store = RocksStore.openReadOnly(directory)) {
      var reader = new CountingReader(store, progress, meter);
      DigestVerification scrub = DigestVerification.of(reader);
      if (!scrub.isClean()) {
        throw new CorruptStateException(
            "the records in %s do not match the stored digest: %s buckets differ, %s records are damaged"
                .formatted(directory, scrub.differingBuckets().size(), scrub.damagedKeys().size()));
      }
      Hash128 root = Digest.load(store).root();
      AppliedPosition position =
          AppliedPosition.read(store.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
      return new StateVerification(
          position.applied(),
          position.timeMs(),
          root.toString(),
          reader.keys,
          reader.documents,
          new AuthTable(store).policy().getEnabled(),
          TermHistory.load(store).spans(position.applied()),
          Objects.requireNonNullElse(
              store.get(ColumnFamily.META, Keyspace.ORIGIN_KEY), Bytes.EMPTY));
    }
  }

  /** A reader that counts the records and bytes that are scanned. */
  private static final class CountingReader implements StateReader {
    private final RocksStore state;
    private final LongConsumer progress;
    private final LongConsumer meter;
    private long unmeteredBytes;
    private long records;
    private long keys;
    private long documents;

    CountingReader(RocksStore state, LongConsumer progress, LongConsumer meter) {
      this.meter = meter;
      this.state = state;
      this.progress = progress;
    }

    @Override
    public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
      return state.get(columnFamily, key);
    }

    @Override
    public void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
      state.scanOnce(
          columnFamily,
          start,
          end,
          (key, value) -> {
            if (++records % PROGRESS_INTERVAL_RECORDS == 0) {
              progress.accept(records);
            }
            if (columnFamily == ColumnFamily.KV) {
              keys++;
            } else if (columnFamily == ColumnFamily.DOCUMENT && Keyspace.isDocument(key)) {
              documents++;
            }
            return visitor.visit(metered(key), metered(value));
          });
    }

    private Value metered(Value value) {
      return new Value() {
        @Override
        public Bytes bytes() {
          return metered(value.bytes());
        }

        @Override
        public Bytes head(int length) {
          return metered(value.head(length));
        }
      };
    }

    private Bytes metered(Bytes read) {
      unmeteredBytes += read.size();
      if (unmeteredBytes >= METERED_BYTES) {
        meter.accept(unmeteredBytes);
        unmeteredBytes = 0;
      }
      return read;
    }
  }
}
