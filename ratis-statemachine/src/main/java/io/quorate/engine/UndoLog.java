package io.quorate.engine;

import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.kv.KeySource;
import io.quorate.kv.PastKeys;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.store.StateReader;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reconstructs keys at past revisions from the previous records in the change log. One instance
 * serves one request, so that the steps of a transaction share its limits, and one pass for each
 * revision. Not thread-safe.
 */
final class UndoLog {
  private static final int MAX_CHANGES = 250_000;
  private static final long MAX_CHANGE_BYTES = 256 << 20;
  private static final long MAX_RESTORED_BYTES = 16 << 20;
  private static final int PAGE_CHANGES = 4096;

  // The estimated heap of a decoded change and of a restored record, without keys and values.
  private static final int CHANGE_OVERHEAD_BYTES = 512;
  private static final int RECORD_OVERHEAD_BYTES = 160;

  /** A read of the keys in [start, end). Revision 0 is the current one. */
  record Read(long revision, Bytes start, Bytes end, boolean needsValues) {
    static Read of(Operation step) {
      if (step.hasGet()) {
        Bytes key = Bytes.copyOf(step.getGet().getKey());
        return new Read(step.getGet().getAtRevision(), key, key.successor(), true);
      }
      GetRange range = step.getGetRange();
      boolean byValue = range.getOrder() == GetRange.Order.VALUE;
      return new Read(
          range.getAtRevision(),
          Bytes.copyOf(range.getStart()),
          Bytes.copyOf(range.getEnd()),
          !range.getCountOnly() && (byValue || !range.getKeysOnly()));
    }
  }

  private final StateView view;
  private final StateReader reader;
  private final ReadMeter meter;
  private final long timeMs;
  private final List<Read> reads;
  private final Map<Long, PastKeys> byRevision = new TreeMap<>();
  private long changes;
  private long changeBytes;
  private long restoredBytes;

  UndoLog(StateView view, StateReader reader, ReadMeter meter, long timeMs, List<Read> reads) {
    this.view = view;
    this.reader = reader;
    this.meter = meter;
    this.timeMs = timeMs;
    this.reads = reads;
  }

  /** Returns the keys for one of the request's reads. See {@link StateView#at}. */
  StateReader rewind(Read read) {
    return checkAvailable(read.revision) == view.revision() || isUnchangedKey(read)
        ? reader
        : byRevision.computeIfAbsent(read.revision, this::restore);
  }

  private PastKeys restore(long revision) {
    List<Read> ranges = reads.stream().filter(read -> read.revision == revision).toList();
    Predicate<Bytes> needsKey = union(ranges.stream());
    Predicate<Bytes> needsValue = union(ranges.stream().filter(Read::needsValues));
    long next = view.searchChanges(change -> change.getRevision() > revision);
    changes += view.operations() + 1 - next;
    var past = new PastKeys(reader, revision, timeMs);
    while (next <= view.operations()) {
      List<ChangeRecord> page = readPage(next, revision);
      for (ChangeRecord record : page) {
        KeyValue previous = record.change().getPrevious();
        Bytes key = Bytes.copyOf(previous.getKey());
        // Only the first later change of a key replaces a record that is old enough.
        if (record.change().hasPrevious()
            && previous.getRevision() <= revision
            && needsKey.test(key)) {
          previous = needsValue.test(key) ? previous : previous.toBuilder().clearValue().build();
          reserve(previous, revision);
          past.restore(previous);
        }
      }
      next += page.size();
    }
    return past;
  }

  /** Returns the highest revision that has the same data, or throws if that data is unknown. */
  private long checkAvailable(long revision) {
    String discarded = "a restore or a failover has discarded it";
    if (Long.compareUnsigned(revision, view.revision()) > 0) {
      // A pending jump is about to skip the revisions that the previous epoch may have used.
      throw view.needsRevisionJump()
          ? expired(revision, discarded)
          : new RevisionUnavailableException(
              ErrorCode.FUTURE_REVISION, revision, "this node is at revision " + view.revision());
    }
    long equivalent = view.skipJumps(revision).orElseThrow(() -> expired(revision, discarded));
    long oldest = view.oldestRevision();
    if (equivalent < oldest) {
      throw expired(
          revision,
          view.settings().previousValues()
              ? "the oldest available revision is " + oldest
              : "the setting watch.previous_values is off");
    }
    return equivalent;
  }

  private boolean isUnchangedKey(Read read) {
    return KeySource.isSingleKey(read.start, read.end)
        && view.get(read.start).filter(record -> record.revision() <= read.revision).isPresent();
  }

  private List<ChangeRecord> readPage(long from, long revision) {
    if (changes > MAX_CHANGES || changeBytes > MAX_CHANGE_BYTES) {
      throw expired(revision, "too many changes have been made since");
    }
    List<ChangeRecord> page = view.changes(from, PAGE_CHANGES);
    // A snapshot does not protect the files of trimmed changes.
    if (page.isEmpty() || page.getFirst().counter() != from) {
      throw expired(revision, "the later changes are no longer retained");
    }
    long bytes = page.stream().mapToLong(record -> record.change().getSerializedSize()).sum();
    changeBytes += bytes;
    reader.reserveTransient(bytes + (long) page.size() * CHANGE_OVERHEAD_BYTES);
    meter.work(page.size());
    return page;
  }

  private void reserve(KeyValue record, long revision) {
    int bytes = RECORD_OVERHEAD_BYTES + record.getSerializedSize();
    restoredBytes += bytes;
    if (restoredBytes > MAX_RESTORED_BYTES) {
      throw expired(revision, "too much of the requested range has changed since");
    }
    reader.retain(bytes);
  }

  /** Returns a test, which takes logarithmic time, for whether any of the ranges has a key. */
  private static Predicate<Bytes> union(Stream<Read> ranges) {
    var endByStart = new TreeMap<Bytes, Bytes>();
    for (Read range : ranges.sorted(Comparator.comparing(Read::start)).toList()) {
      var last = endByStart.lastEntry();
      // A range that lies within an earlier one is omitted.
      if (last == null || (!last.getValue().isEmpty() && isBefore(last.getValue(), range.end))) {
        endByStart.put(range.start, range.end);
      }
    }
    return key -> {
      var range = endByStart.floorEntry(key);
      return range != null && isBefore(key, range.getValue());
    };
  }

  private static boolean isBefore(Bytes key, Bytes end) {
    return end.isEmpty() || key.compareTo(end) < 0;
  }

  private static RevisionUnavailableException expired(long revision, String reason) {
    return new RevisionUnavailableException(
        ErrorCode.CURSOR_EXPIRED, revision, reason + "; read at the current revision instead");
  }
}
