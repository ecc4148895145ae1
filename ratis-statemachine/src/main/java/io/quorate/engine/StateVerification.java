package io.quorate.engine;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.digest.Digest;
import io.quorate.digest.DigestVerification;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.Position;
import io.quorate.store.RocksStore;
import io.quorate.store.StateReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a copied state is, known by reading each of its records.
 *
 * @param timeMs cluster time of its last entry
 * @param entryVersion the newest version of the entries that it is made of
 * @param digest the root that the nodes had at this position, in hexadecimal digits
 * @param history the log entries that produced it
 * @param origin as passed to {@link ClusterStateReset#begin}; empty if the cluster was not restored
 */
public record StateVerification(
    TermIndex applied,
    long timeMs,
    int entryVersion,
    String digest,
    long keys,
    long documents,
    List<TermHistory.Span> history,
    Bytes origin) {
  private static final int METERED_BYTES = 256 << 10;
  private static final int TOLD_EVERY = 100_000;

  /**
   * Reads the whole state in the folder, and changes nothing.
   *
   * @param progress told how many records have been read, now and then
   * @param meter receives the number of bytes read since its last call; may block to limit the rate
   * @throws CorruptStateException it cannot be read, or its records do not add up to its digest
   */
  public static StateVerification of(Path directory, LongConsumer progress, LongConsumer meter) {
    try (RocksStore store = RocksStore.openReadOnly(directory)) {
      var counted = new Counted(store, progress, meter);
      DigestVerification scrub = DigestVerification.of(counted);
      if (!scrub.clean()) {
        throw new CorruptStateException(
            "the records in %s do not add up to its digest: %d of its buckets differ, %d records are damaged"
                .formatted(directory, scrub.differingBuckets().size(), scrub.damagedKeys().size()));
      }
      Position position = Position.read(store.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
      return new StateVerification(
          position.applied(),
          position.timeMs(),
          Engine.entryVersion(store, 1),
          Digest.load(store).root().toString(),
          counted.keys,
          counted.documents,
          TermHistory.load(store).spans(position.applied()),
          Objects.requireNonNullElse(
              store.get(ColumnFamily.META, Keyspace.ORIGIN_KEY), Bytes.EMPTY));
    }
  }

  /** Counts what passes by. */
  private static final class Counted implements StateReader {
    private final RocksStore state;
    private final LongConsumer progress;
    private final LongConsumer meter;
    private long unmeteredBytes;
    private long records;
    private long keys;
    private long documents;

    Counted(RocksStore state, LongConsumer progress, LongConsumer meter) {
      this.meter = meter;
      this.state = state;
      this.progress = progress;
    }

    @Override
    public @Nullable Bytes get(ColumnFamily space, Bytes key) {
      return state.get(space, key);
    }

    @Override
    public void scan(ColumnFamily space, Bytes start, Bytes end, Visitor visitor) {
      state.scanOnce(
          space,
          start,
          end,
          (key, value) -> {
            if (++records % TOLD_EVERY == 0) {
              progress.accept(records);
            }
            if (space == ColumnFamily.KV) {
              keys++;
            } else if (space == ColumnFamily.DOCUMENT && Keyspace.isDocument(key)) {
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
