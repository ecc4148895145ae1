package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.StateReader;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A reader that charges the heap used by one read request against a memory limit. Not thread-safe.
 */
final class MeteredReader implements StateReader {
  private final StateReader state;
  private final LongConsumer reserve;
  private long peak;

  MeteredReader(StateReader state, LongConsumer reserve) {
    this.state = state;
    this.reserve = reserve;
  }

  @Override
  public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
    return state.get(columnFamily, key);
  }

  @Override
  public List<@Nullable Bytes> getAll(ColumnFamily columnFamily, List<Bytes> keys) {
    List<@Nullable Bytes> values = state.getAll(columnFamily, keys);
    reserveTransient(values.stream().mapToLong(value -> value == null ? 0 : value.size()).sum());
    return values;
  }

  @Override
  public void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    state.scan(columnFamily, start, end, visitor);
  }

  @Override
  public void retain(long heapBytes) {
    reserve.accept(heapBytes);
  }

  @Override
  public void reserveTransient(long heapBytes) {
    if (heapBytes > peak) {
      reserve.accept(heapBytes - peak);
      peak = heapBytes;
    }
  }
}
