package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.Limits;
import io.quorate.command.Results;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.GetRangeResult;
import io.quorate.proto.v1.OperationResult;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Filters, sorts, limits and counts the keys of one range, for both reads and writes. It makes one
 * pass, and keeps only the records that may still be part of the result.
 */
public final class RangeQuery {
  /** A record is in memory as an object, as a message, and in the encoded reply. */
  public static final int COPIES = 3;

  /** The size of a result beyond which its records go to the overflow, if there is one. */
  private static final int MAX_BYTES_BEFORE_OVERFLOW = 1 << 20;

  private final KeySource source;
  private final @Nullable Consumer<io.quorate.proto.v1.KeyValue> overflow;
  private final GetRange range;
  private final long maxBytes;
  private final long limit;
  private final boolean inKeyOrder;
  private final boolean byValue;
  private final Comparator<KeyValue> order;
  private final TreeSet<KeyValue> selected;

  /** The first record, in the requested order, that was dropped. No later one can be returned. */
  private @Nullable KeyValue cutoff;

  private long count;
  private long matches;
  private long overflowed;
  private long bytes;
  private long reservedBytes;

  private RangeQuery(
      KeySource source,
      GetRange range,
      long maxBytes,
      @Nullable Consumer<io.quorate.proto.v1.KeyValue> overflow) {
    this.overflow = overflow;
    this.source = source;
    this.range = range;
    this.maxBytes = maxBytes;
    limit = range.getLimit() == 0 ? Long.MAX_VALUE : Integer.toUnsignedLong(range.getLimit());
    inKeyOrder = range.getOrder() == GetRange.Order.KEY;
    byValue = range.getOrder() == GetRange.Order.VALUE;
    Comparator<KeyValue> ascending =
        switch (range.getOrder()) {
          case KEY -> Comparator.comparing(KeyValue::key);
          case VERSION -> Comparator.comparingLong(KeyValue::version);
          case CREATE_REVISION -> Comparator.comparingLong(KeyValue::createRevision);
          case REVISION -> Comparator.comparingLong(KeyValue::revision);
          case VALUE -> Comparator.comparing(KeyValue::value);
          case UNRECOGNIZED -> throw new AssertionError("range was not validated");
        };
    order = (range.getDescending() ? ascending.reversed() : ascending).thenComparing(KeyValue::key);
    selected = new TreeSet<>(order);
  }

  /**
   * Reads a range, or returns a rejection if its result is too large.
   *
   * @param maxBytes the limit on the {@link Results#valueBytes} of the request's results
   * @param usedBytes the part of that limit that earlier steps of a transaction have used
   */
  public static OperationResult run(
      KeySource source, GetRange range, long maxBytes, long usedBytes) {
    return run(source, range, maxBytes, usedBytes, null);
  }

  /**
   * Reads a range. If it is in key order, the result has only the first megabyte, and the overflow
   * receives the other records.
   */
  public static OperationResult run(
      KeySource source,
      GetRange range,
      long maxBytes,
      long usedBytes,
      @Nullable Consumer<io.quorate.proto.v1.KeyValue> overflow) {
    var query = new RangeQuery(source, range, maxBytes - usedBytes, overflow);
    source.visit(
        Bytes.copyOf(range.getStart()),
        Bytes.copyOf(range.getEnd()),
        query.inKeyOrder && range.getDescending(),
        query::visit);
    return query.isComplete() ? query.result() : Results.tooLarge(maxBytes);
  }

  private boolean visit(KeySource.Row row) {
    count++;
    if (range.getCountOnly() || (inKeyOrder && matches > limit)) {
      return true;
    }
    KeyValue record = row.load(byValue);
    if (!isWithin(record.revision(), range.getMinRevision(), range.getMaxRevision())
        || !isWithin(
            record.createRevision(), range.getMinCreateRevision(), range.getMaxCreateRevision())) {
      return true;
    }
    matches++;
    if (inKeyOrder && matches > limit) {
      return range.getCount();
    }
    if (cutoff == null || order.compare(record, cutoff) < 0) {
      select(byValue ? record : range.getKeysOnly() ? record.withoutValue() : row.load(true));
    }
    // In a sort with a limit, smaller records may yet displace those that did not fit.
    return isComplete() || (!inKeyOrder && range.getLimit() != 0);
  }

  private static boolean isWithin(long revision, long min, long max) {
    return revision >= min && (max == 0 || revision <= max);
  }

  private void select(KeyValue record) {
    if (overflow != null && inKeyOrder && bytes > MAX_BYTES_BEFORE_OVERFLOW) {
      overflow.accept(record.toProto());
      overflowed++;
      return;
    }
    selected.add(record);
    bytes += size(record);
    while (selected.size() > limit || bytes > maxBytes) {
      cutoff = selected.removeLast();
      bytes -= size(cutoff);
    }
    if (bytes > reservedBytes) {
      source.state.retain(COPIES * (bytes - reservedBytes));
      reservedBytes = bytes;
    }
  }

  private static long size(KeyValue record) {
    return Limits.RECORD_OVERHEAD_BYTES + record.key().size() + record.value().size();
  }

  private boolean isComplete() {
    return selected.size() + overflowed == Math.min(matches, limit);
  }

  private OperationResult result() {
    var result =
        GetRangeResult.newBuilder()
            .setKeysOnly(range.getKeysOnly())
            .setMore(matches > limit)
            .setCount(range.getCount() || range.getCountOnly() ? count : 0);
    for (KeyValue record : selected) {
      result.addKvs((range.getKeysOnly() ? record.withoutValue() : record).toProto());
    }
    return OperationResult.newBuilder().setGetRange(result).build();
  }
}
