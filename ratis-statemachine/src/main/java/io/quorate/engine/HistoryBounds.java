package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;

/**
 * The replicated lower bounds on past revisions, apart from the retention of the change log.
 *
 * @param recordedAfter the revision since which previous values have been recorded without a gap
 * @param compactRevision the revision below which etcd's API refuses reads and watches
 */
record HistoryBounds(long recordedAfter, long compactRevision) {
  static HistoryBounds load(StateReader state) {
    Bytes stored = state.get(ColumnFamily.META, Keyspace.HISTORY_KEY);
    return stored == null
        ? new HistoryBounds(0, 0)
        : new HistoryBounds(
            BigEndianLongs.get(stored.array(), 0), BigEndianLongs.get(stored.array(), 8));
  }

  static void startRecording(long currentRevision, Batch batch) {
    new HistoryBounds(currentRevision, load(batch).compactRevision).store(batch);
  }

  static OperationResult compact(long revision, RevisionCounter revisions, Batch batch) {
    if (Long.compareUnsigned(revision, revisions.last()) > 0) {
      return Results.rejected(
          ErrorCode.FUTURE_REVISION,
          "revision "
              + Long.toUnsignedString(revision)
              + " is higher than the current revision "
              + revisions.last());
    }
    HistoryBounds bounds = load(batch);
    if (revision <= bounds.compactRevision) {
      return Results.rejected(
          ErrorCode.CURSOR_EXPIRED,
          "revision "
              + revision
              + " is not above the compaction revision "
              + bounds.compactRevision);
    }
    // Clients restart their watches at the compaction revision, so it must be a valid start.
    if (revisions.isDiscarded(revision, batch)) {
      return Results.rejected(
          ErrorCode.CURSOR_EXPIRED,
          "revision " + revision + " was discarded by a restore or a failover");
    }
    new HistoryBounds(bounds.recordedAfter, revision).store(batch);
    return Results.DONE;
  }

  private void store(Batch batch) {
    byte[] stored = ByteBuffer.allocate(16).putLong(recordedAfter).putLong(compactRevision).array();
    batch.put(ColumnFamily.META, Keyspace.HISTORY_KEY, Bytes.wrap(stored));
  }
}
