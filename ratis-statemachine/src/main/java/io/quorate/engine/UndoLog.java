package io.quorate.engine;

import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.kv.KeySource;
import io.quorate.kv.PastKeys;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.store.StateReader;
import java.util.List;

/**
 * Reconstructs keys at past revisions from the previous records in the change log. One instance
 * serves one request, so that the steps of a transaction share its limits. Not thread-safe.
 */
final class UndoLog {
  private static final int MAX_CHANGES = 250_000;
  private static final long MAX_CHANGE_BYTES = 256 << 20;
  private static final long MAX_RESTORED_BYTES = 16 << 20;
  private static final int PAGE_CHANGES = 4096;

  // The estimated heap of a decoded change and of a restored record, without keys and values.
  private static final int CHANGE_OVERHEAD_BYTES = 512;
  private static final int RECORD_OVERHEAD_BYTES = 160;

  private final StateView view;
  private final StateReader reader;
  private final ReadMeter meter;
  private final long timeMs;
  private long changes;
  private long changeBytes;
  private long restoredBytes;

  UndoLog(StateView view, StateReader reader, ReadMeter meter, long timeMs) {
    this.view = view;
    this.reader = reader;
    this.meter = meter;
    this.timeMs = timeMs;
  }

  /** See {@link StateView#at}. */
  StateReader rewind(long revision, Bytes start, Bytes end) {
    if (checkAvailable(revision) == view.revision() || isUnchangedKey(revision, start, end)) {
      return reader;
    }
    long next = view.searchChanges(change -> change.getRevision() > revision);
    changes += view.operations() + 1 - next;
    var past = new PastKeys(reader, revision, timeMs);
    while (next <= view.operations()) {
      List<ChangeRecord> page = readPage(next, revision);
      for (ChangeRecord record : page) {
        KeyValue previous = record.change().getPrevious();
        // Only the first later change of a key replaces a record that is old enough.
        if (record.change().hasPrevious()
            && previous.getRevision() <= revision
            && contains(start, end, Bytes.copyOf(previous.getKey()))) {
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

  private boolean isUnchangedKey(long revision, Bytes start, Bytes end) {
    return KeySource.isSingleKey(start, end)
        && view.get(start).filter(record -> record.revision() <= revision).isPresent();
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

  private static boolean contains(Bytes start, Bytes end, Bytes key) {
    return start.compareTo(key) <= 0 && (end.isEmpty() || key.compareTo(end) < 0);
  }

  private static RevisionUnavailableException expired(long revision, String reason) {
    return new RevisionUnavailableException(
        ErrorCode.CURSOR_EXPIRED, revision, reason + "; read at the current revision instead");
  }
}
