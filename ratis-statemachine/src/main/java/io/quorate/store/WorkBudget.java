package io.quorate.store;

import io.quorate.command.Limits;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import java.util.Locale;

/**
 * Counts the work of one log entry, so that applying it takes bounded CPU time and memory. See
 * docs/development/design/write-path.md.
 *
 * <p>The count decides results, so it must be the same on every node. It covers logical reads and
 * writes and never depends on time, caches or the layout of files. <b>The limits, the weights and
 * the places that report work are part of the entry version: changing any of them needs a new
 * one.</b>
 *
 * <p>Only used by the apply thread.
 */
public final class WorkBudget {
  /**
   * The maximum work of one operation, in units. A unit is the cost of reading or writing one small
   * record.
   */
  public static final int OPERATION_UNITS = 16_384;

  /**
   * The work limit of a log entry, in units of one small record read or written. Once it is
   * reached, the remaining operations are deferred to a later entry.
   */
  public static final int ENTRY_UNITS = 6_144;

  // Costs are counted in 1/2048 of a work unit, so that the per-byte and per-value costs are
  // integers.
  private static final long UNIT = 2048;
  private static final long BYTE_READ = 1;
  private static final long BYTE_WRITTEN = 2;
  private static final long BYTE_COMPARED = 8;
  private static final long VALUE_DECODED = UNIT / 16;
  private static final long VALUE_COMPARED = UNIT / 4;
  private static final long VECTOR_COMPONENT = UNIT / 128;
  private static final long SEEK = 96 * UNIT;
  private static final long MIN_PROGRESS = 64 * UNIT;

  /** The estimated heap for a written record, apart from its key and value. */
  public static final int RECORD_HEAP_BYTES = 256;

  /** The limits of one operation. */
  public enum Limit {
    NORMAL(OPERATION_UNITS, Long.MAX_VALUE, Long.MAX_VALUE, Limits.TRANSACTION_BYTES),

    /**
     * For the writes of etcd's clients, which cannot be split. The heap must fit the smallest
     * memory budget, the written bytes the default disk reserve, and the result a frame between
     * nodes.
     */
    LARGE(1 << 20, 32 << 20, 192 << 20, 8 << 20),

    /** For deleting the expired keys that a large operation would find. */
    LARGE_EXPIRY(1 << 20, 4 << 20, 16 << 20, 8 << 20);

    private final long units;
    private final long heapBytes;
    private final long writtenBytes;
    private final long resultBytes;

    Limit(long units, long heapBytes, long writtenBytes, long resultBytes) {
      this.units = units;
      this.heapBytes = heapBytes;
      this.writtenBytes = writtenBytes;
      this.resultBytes = resultBytes;
    }
  }

  private Limit limit = Limit.NORMAL;
  private Runnable largeWriteListener = () -> {};
  private long used;

  // These counters track the work done by the operation that is being applied.
  private long usedBefore;
  private long recordsRead;
  private long bytesRead;
  private long recordsWritten;
  private long bytesWritten;
  private long values;
  private long heapBytes;

  /** Starts a new operation by resetting the per-operation work counters. */
  public void beginOperation(Limit operationLimit) {
    limit = operationLimit;
    heapBytes = 0;
    usedBefore = used;
    recordsRead = 0;
    bytesRead = 0;
    recordsWritten = 0;
    bytesWritten = 0;
    values = 0;
  }

  /** Sets a listener that runs repeatedly while an operation has exceeded the normal limit. */
  public void onLargeWrite(Runnable listener) {
    largeWriteListener = listener;
  }

  /** Returns whether the operation may change more data than fits in the heap. */
  public boolean isLarge() {
    return limit != Limit.NORMAL;
  }

  /** Returns the limit on the {@link Results#valueBytes} of the operation's result. */
  public long maxResultBytes() {
    return limit.resultBytes;
  }

  public long bytesWritten() {
    return bytesWritten;
  }

  public long heapBytes() {
    return heapBytes;
  }

  /** Counts memory that stays in use until the entry has been stored. */
  public void retain(long bytes) {
    heapBytes += bytes;
  }

  /** Counts the read of one record of the given size toward the log entry's work limit. */
  public void read(long bytes) {
    recordsRead++;
    bytesRead += bytes;
    used += UNIT + bytes * BYTE_READ;
  }

  /**
   * Counts the write or deletion of one record of the given size toward the log entry's work limit.
   */
  public void write(long bytes) {
    recordsWritten++;
    used += UNIT;
    extendWrite(bytes);
  }

  /** Counts a scan's fixed cost, in place of its tombstones, which differ between nodes. */
  public void seek() {
    used += SEEK;
  }

  /** Postpones the entry's remaining operations, without affecting the limit of this one. */
  public void fillEntry() {
    usedBefore += ENTRY_UNITS * UNIT;
    used += ENTRY_UNITS * UNIT;
  }

  /** Returns whether the current operation has written enough to justify another log entry. */
  public boolean hasMadeProgress() {
    return recordsWritten * UNIT + bytesWritten * BYTE_WRITTEN >= MIN_PROGRESS;
  }

  /** Counts further bytes of a record whose write has been counted. */
  public void extendWrite(long bytes) {
    bytesWritten += bytes;
    used += bytes * BYTE_WRITTEN;
  }

  /**
   * Charges the work budget for the size of an operation's result. The result is kept in memory and
   * may be stored in both the session and the change log.
   */
  public void result(long bytes) {
    used += 2 * bytes * BYTE_WRITTEN;
  }

  /**
   * Counts decoding or encoding the given number of metadata values toward the log entry's work
   * limit.
   */
  public void decode(long count) {
    values += count;
    used += count * VALUE_DECODED;
  }

  /**
   * Charges the budget for sorting or comparing metadata values, by their number and total size.
   */
  public void compare(long count, long bytes) {
    values += count;
    used += count * VALUE_COMPARED + bytes * BYTE_COMPARED;
  }

  /** Counts validating, normalizing and hashing one vector toward the log entry's work limit. */
  public void vector(int dimensions) {
    used += dimensions * VECTOR_COMPONENT;
  }

  /**
   * Returns whether the current operation has reached the limit on how much it may read and write.
   */
  public boolean isExhausted() {
    return isExhaustedAfter(0, 0);
  }

  /**
   * Returns whether the current operation would reach its work limit by writing the given number of
   * additional records and bytes.
   */
  public boolean isExhaustedAfter(long records, long bytes) {
    if (isLarge() && used - usedBefore >= OPERATION_UNITS * UNIT) {
      largeWriteListener.run();
    }
    return used - usedBefore + records * UNIT + bytes * BYTE_WRITTEN >= limit.units * UNIT
        || heapBytes + records * RECORD_HEAP_BYTES + bytes >= limit.heapBytes
        || bytesWritten + bytes >= limit.writtenBytes;
  }

  /**
   * Returns whether the log entry has reached its work limit, so that its remaining operations must
   * be postponed to a later entry.
   */
  public boolean isEntryFull() {
    return used >= ENTRY_UNITS * UNIT;
  }

  /**
   * Returns the rejection for an atomic operation that would read or write more data than one
   * operation is allowed to.
   */
  public OperationResult rejection() {
    if (isLarge()) {
      return Results.rejected(
          ErrorCode.TOO_LARGE,
          String.format(
              Locale.ROOT,
              "the write is too large to be atomic: it was stopped after reading %,d records, at"
                  + " %,d of %,d units of work, %d of %d MiB written and %d of %d MiB of memory;"
                  + " nothing was changed, use smaller ranges",
              recordsRead,
              (used - usedBefore) / UNIT,
              limit.units,
              bytesWritten >> 20,
              limit.writtenBytes >> 20,
              heapBytes >> 20,
              limit.heapBytes >> 20));
    }
    return Results.rejected(
        ErrorCode.TOO_LARGE,
        String.format(
            Locale.ROOT,
            "operation exceeds the work limit of %,d units per log entry: it was stopped after"
                + " reading %,d records (%,d bytes), writing %,d records (%,d bytes) including"
                + " index records, and processing %,d metadata values; nothing was changed, split"
                + " it into smaller operations",
            OPERATION_UNITS,
            recordsRead,
            bytesRead,
            recordsWritten,
            bytesWritten,
            values));
  }
}
