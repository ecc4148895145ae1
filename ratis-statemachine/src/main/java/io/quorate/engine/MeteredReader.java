package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.StateReader;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Reports the heap that one read request needs to a memory limit. Not thread-safe. */
final class MeteredReader implements StateReader {
  private final StateReader state;
  private final LongConsumer reserve;
  private long peak;

  MeteredReader(StateReader state, LongConsumer reserve) {
    this.state = state;
    this.reserve = reserve;
  }

  @Override
  public @Nullable Bytes get(ColumnFamily space, Bytes key) {
    return state.get(space, key);
  }

  @Override
  public List<@Nullable Bytes> getAll(ColumnFamily space, List<Bytes> keys) {
    List<@Nullable Bytes> values = state.getAll(space, keys);
    useBriefly(values.stream().mapToLong(value -> value == null ? 0 : value.size()).sum());
    return values;
  }

  @Override
  public void scan(ColumnFamily space, Bytes start, Bytes end, Visitor visitor) {
    state.scan(space, start, end, visitor);
  }

  @Override
  public void retain(long heapBytes) {
    reserve.accept(heapBytes);
  }

  @Override
  public void useBriefly(long heapBytes) {
    if (heapBytes > peak) {
      reserve.accept(heapBytes - peak);
      peak = heapBytes;
    }
  }
}
