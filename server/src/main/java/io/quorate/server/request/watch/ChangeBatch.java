package io.quorate.server.request.watch;

import io.quorate.change.ChangeLogRetention;
import io.quorate.change.ChangePosition;
import io.quorate.change.ChangeRecord;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Consecutive changes from the change log. A batch ends with an operation, unless that is too large
 * to be kept in memory.
 *
 * @param end the position after the last change, whether or not it was selected
 * @param partial whether the mutations belong to one operation, which has further selected changes
 */
record ChangeBatch(List<Mutation> mutations, WatchCursor end, boolean partial) {
  /**
   * A batch ends at a multiple of this number if possible. Watchers that read the log from
   * different positions therefore soon request the same pages.
   */
  private static final int ALIGNMENT = 512;

  /** The estimated heap of an operation's selected changes beyond which a batch is partial. */
  static final int MAX_OPERATION_BYTES = 2 << 20;

  /**
   * Reads the next changes after a cursor, if the view has any.
   *
   * @throws RequestException CURSOR_EXPIRED if the next change is no longer retained
   */
  static ChangeBatch read(StateView view, WatchCursor after, Predicate<Mutation> selected) {
    var mutations = new ArrayList<Mutation>();
    WatchCursor cursor = after;
    WatchCursor operationStart = after;
    int earlierMutations = 0;
    long operationBytes = 0;
    boolean inOperation = true;
    for (boolean first = true; inOperation && cursor.counter() < view.operations(); first = false) {
      int limit = ALIGNMENT - (int) (cursor.counter() % ALIGNMENT);
      List<ChangeRecord> records = view.changes(cursor.counter() + 1, limit);
      // The reader skips trimmed changes silently, even those trimmed after the view was opened.
      if (records.isEmpty() || records.getFirst().counter() != cursor.counter() + 1) {
        throw expired(view);
      }
      for (ChangeRecord record : records) {
        Change change = record.change();
        var mutation = new Mutation(advance(cursor, record), change);
        if (Mutation.isVisible(change) && selected.test(mutation)) {
          if (operationBytes > MAX_OPERATION_BYTES) {
            return earlierMutations > 0
                ? new ChangeBatch(mutations.subList(0, earlierMutations), operationStart, false)
                : new ChangeBatch(mutations, cursor.withRevision(change.getRevision() - 1), true);
          }
          mutations.add(mutation);
          operationBytes += mutation.heapBytes();
        }
        cursor = mutation.cursor();
        inOperation = !change.getLast();
        if (!inOperation) {
          operationStart = cursor;
          earlierMutations = mutations.size();
          operationBytes = 0;
          if (!first) {
            break;
          }
        }
      }
    }
    // The revision may have jumped since the last change.
    boolean atHead = cursor.counter() == view.operations();
    return new ChangeBatch(
        mutations, atHead ? cursor.withRevision(view.revision()) : cursor, false);
  }

  private static WatchCursor advance(WatchCursor cursor, ChangeRecord record) {
    WatchCursor next =
        WatchCursor.at(cursor.group(), ChangePosition.of(record.change()), record.counter());
    return cursor.snapshotKey() == null ? next : next.withSnapshotKey(cursor.snapshotKey());
  }

  /** Returns the first page of the mutations. */
  Page toPage(WatchTarget target) {
    return Page.of(Mutation.toEvents(mutations, partial, target), end, target);
  }

  static RequestException expired(StateView view) {
    String advice =
        view.isTrimmedForSpace()
            ? "the cluster's disks were full, which limits the change log to %d seconds and %d MiB. Free up disk space, and start a new watch with a snapshot"
                .formatted(
                    ChangeLogRetention.FULL_DISK_AGE_MS / 1000,
                    ChangeLogRetention.FULL_DISK_BYTES >> 20)
            : "start a new watch with a snapshot, and raise the change_log.* limits if watches need"
                + " to fall further behind";
    return RequestException.of(
        ErrorCode.CURSOR_EXPIRED,
        Outcome.NOT_APPLIED,
        "the changes after the watch's position are no longer retained, only those after revision %d; %s"
            .formatted(view.lastTrimmedChange().revision(), advice));
  }
}
