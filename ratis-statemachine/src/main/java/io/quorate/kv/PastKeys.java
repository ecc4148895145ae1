package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.ColumnFamily;
import io.quorate.store.StateReader;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Presents the keys of a snapshot as they were at an earlier revision. It hides the records that
 * were written later, and adds those that were replaced or deleted. Supports only {@link
 * ColumnFamily#KV}. Not thread-safe.
 */
public final class PastKeys implements StateReader {
  private record Restored(Bytes bytes) implements Value {
    @Override
    public Bytes head(int length) {
      return Bytes.wrap(Arrays.copyOf(bytes.array(), Math.min(length, bytes.size())));
    }
  }

  private final StateReader current;
  private final long revision;
  private final long timeMs;
  private final NavigableMap<Bytes, Restored> restored = new TreeMap<>();

  /** Creates a reader over a snapshot whose cluster time is {@code timeMs}. */
  public PastKeys(StateReader current, long revision, long timeMs) {
    this.current = current;
    this.revision = revision;
    this.timeMs = timeMs;
  }

  /** Adds a record that existed at the revision, and has been replaced or deleted since. */
  public void restore(io.quorate.proto.v1.KeyValue previous) {
    var record =
        new KeyValue(
            Bytes.copyOf(previous.getKey()),
            Bytes.EMPTY,
            previous.getVersion(),
            previous.getLeaseId(),
            previous.getRevision(),
            previous.getCreateRevision(),
            previous.hasTtlMs() ? previous.getTtlMs() : KeyValue.NO_TTL);
    byte[] stored = KvRecord.encodeWithoutHash(record, previous.getValue(), timeMs);
    restored.put(record.key(), new Restored(Bytes.wrap(stored)));
  }

  @Override
  public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
    Restored old = restored.get(key);
    Bytes stored = old != null ? old.bytes : current.get(columnFamily, key);
    return stored == null || isLater(key, stored) ? null : stored;
  }

  private boolean isLater(Bytes key, Bytes header) {
    return KvRecord.withoutValue(key, header, timeMs).revision() > revision;
  }

  @Override
  public void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    var merge = new Merge(restoredIn(start, end), 1, visitor);
    current.scan(columnFamily, start, end, merge);
    merge.visitRestoredBefore(null);
  }

  @Override
  public void scanDescending(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    var merge = new Merge(restoredIn(start, end).descendingMap(), -1, visitor);
    current.scanDescending(columnFamily, start, end, merge);
    merge.visitRestoredBefore(null);
  }

  private NavigableMap<Bytes, Restored> restoredIn(Bytes start, Bytes end) {
    return end.isEmpty() ? restored.tailMap(start, true) : restored.subMap(start, true, end, false);
  }

  /** Inserts the restored records into a scan of the current ones. */
  private final class Merge implements Visitor {
    private final NavigableMap<Bytes, Restored> records;
    private final int direction;
    private final Visitor visitor;
    private Map.@Nullable Entry<Bytes, Restored> next;
    private boolean wantsMore = true;

    Merge(NavigableMap<Bytes, Restored> records, int direction, Visitor visitor) {
      this.records = records;
      this.direction = direction;
      this.visitor = visitor;
      this.next = records.firstEntry();
    }

    @Override
    public boolean visit(Bytes key, Value value) {
      visitRestoredBefore(key);
      if (wantsMore && !isLater(key, value.head(KvRecord.HEADER))) {
        wantsMore = visitor.visit(key, value);
      }
      return wantsMore;
    }

    void visitRestoredBefore(@Nullable Bytes key) {
      while (wantsMore
          && next != null
          && (key == null || direction * Integer.signum(next.getKey().compareTo(key)) < 0)) {
        wantsMore = visitor.visit(next.getKey(), next.getValue());
        next = records.higherEntry(next.getKey());
      }
    }
  }

  @Override
  public void retain(long heapBytes) {
    current.retain(heapBytes);
  }

  @Override
  public void reserveTransient(long heapBytes) {
    current.reserveTransient(heapBytes);
  }
}
