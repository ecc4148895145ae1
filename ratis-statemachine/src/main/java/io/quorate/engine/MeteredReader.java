package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.StateReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A reader that reports the memory and the work of one read request. Not thread-safe. */
final class MeteredReader implements StateReader {
  static final int BYTES_PER_UNIT = 4096;

  private final StateReader state;
  private final ReadMeter meter;
  private long peak;

  MeteredReader(StateReader state, ReadMeter meter) {
    this.state = state;
    this.meter = meter;
  }

  @Override
  public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
    meter.work(1);
    return state.get(columnFamily, key);
  }

  @Override
  public List<@Nullable Bytes> getAll(ColumnFamily columnFamily, List<Bytes> keys) {
    meter.work(keys.size());
    List<@Nullable Bytes> values = state.getAll(columnFamily, keys);
    reserveTransient(values.stream().mapToLong(value -> value == null ? 0 : value.size()).sum());
    return values;
  }

  @Override
  public void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    state.scan(columnFamily, start, end, metered(visitor));
  }

  @Override
  public void scanDescending(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    state.scanDescending(columnFamily, start, end, metered(visitor));
  }

  private Visitor metered(Visitor visitor) {
    return (key, value) -> {
      meter.work(1);
      return visitor.visit(key, value);
    };
  }

  @Override
  public void retain(long heapBytes) {
    meter.reserve(heapBytes);
    meter.work(heapBytes / BYTES_PER_UNIT);
  }

  @Override
  public void reserveTransient(long heapBytes) {
    if (heapBytes > peak) {
      meter.reserve(heapBytes - peak);
      peak = heapBytes;
    }
    meter.work(heapBytes / BYTES_PER_UNIT);
  }
}
