package io.quorate.server.request.watch;

import com.google.protobuf.ByteString;
import io.quorate.change.ChangePosition;
import io.quorate.change.ChangeRecord;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.RequestException;
import java.util.List;
import java.util.function.Predicate;

/** The position at which a request asks a watch to start. */
sealed interface WatchStart {
  /**
   * Returns the watch's first cursor. The node must have caught up with this position if it can.
   *
   * @param head the position of the view
   * @throws RequestException if the position is not part of this node's history, or has expired
   */
  WatchCursor resolve(StateView view, WatchCursor head);

  /** Parses the start of a request, or throws INVALID_ARGUMENT or WRONG_CLUSTER. */
  static WatchStart of(WatchRequest request, WatchTarget target, ByteString groupId) {
    return switch (request.getStartCase()) {
      case START_NOT_SET -> new Now(false);
      case SNAPSHOT -> new Now(true);
      case CURSOR -> {
        WatchCursor cursor = WatchCursor.decode(request.getCursor());
        checkCluster("cursor", cursor.group() == WatchCursor.groupOf(groupId));
        checkSnapshotKey(cursor, target);
        yield new AtCursor(cursor);
      }
      case START_REVISION -> {
        RequestException.checkRange(
            "start_revision", request.getStartRevision(), 1, Long.MAX_VALUE);
        // Revision 1 is the empty store, which no write has.
        yield new AfterRevision(Math.max(1, request.getStartRevision() - 1));
      }
      case AFTER -> {
        ConsistencyToken token = request.getAfter();
        if ((token.getIndex() | token.getTerm() | token.getRevision() | token.getOperation()) < 0
            || token.getGroup().isEmpty()) {
          throw RequestException.invalid("invalid consistency token");
        }
        checkCluster("token", token.getGroup().equals(groupId));
        yield new AfterToken(token);
      }
    };
  }

  /** Returns the position after the last change of a view. */
  static WatchCursor head(StateView view, long group) {
    return WatchCursor.at(group, view.lastChange(), view.operations())
        .withRevision(view.revision());
  }

  /** Starts at the current state. */
  record Now(boolean snapshot) implements WatchStart {
    @Override
    public WatchCursor resolve(StateView view, WatchCursor head) {
      return snapshot ? head.withSnapshotKey(Bytes.EMPTY) : head;
    }
  }

  /** Resumes an earlier watch. */
  record AtCursor(WatchCursor cursor) implements WatchStart {
    TermIndex entry() {
      return new TermIndex(cursor.term(), cursor.index());
    }

    @Override
    public WatchCursor resolve(StateView view, WatchCursor head) {
      Bytes sent = cursor.snapshotKey();
      if (sent != null && sent.isEmpty()) {
        // The client has received no data yet, so neither trimming nor a rollback affects it.
        checkReached(view, entry());
        return head.withSnapshotKey(Bytes.EMPTY);
      }
      TermIndex position = entry();
      checkHistory(view, position);
      if (cursor.counter() > head.counter()) {
        throw rolledBack(position);
      }
      if (cursor.counter() + 1 < view.firstChange()) {
        throw ChangeBatch.expired(view);
      }
      int stamp = WatchCursor.stampOf(positionOf(view, cursor.counter()));
      if (stamp != 0 && cursor.stamp() != 0 && stamp != cursor.stamp()) {
        throw rolledBack(position);
      }
      return cursor;
    }
  }

  /** Starts with the first change that has a higher revision. */
  record AfterRevision(long revision) implements WatchStart {
    @Override
    public WatchCursor resolve(StateView view, WatchCursor head) {
      if (revision > view.revision()) {
        // A pending jump is about to skip the revisions that the previous epoch may have used.
        throw view.needsRevisionJump() ? discarded() : future(view);
      }
      // Reads report the target of a jump, so a watch may start there. No write has that revision.
      long passed =
          view.skipJumps(revision)
              .orElseGet(() -> view.skipJumps(revision + 1).orElseThrow(this::discarded));
      if (view.lastTrimmedChange().revision() > passed) {
        throw ChangeBatch.expired(view);
      }
      return before(view, head, change -> change.getRevision() > passed).withRevision(passed);
    }

    private RequestException discarded() {
      return RequestException.of(
          ErrorCode.ROLLED_BACK,
          Outcome.NOT_APPLIED,
          "the watch cannot start at revision %d, because a failover or a restore has discarded the history that leads to it; start a new watch with a snapshot"
              .formatted(revision + 1));
    }

    private RequestException future(StateView view) {
      return RequestException.of(
          ErrorCode.FUTURE_REVISION,
          Outcome.NOT_APPLIED,
          "the watch cannot start at revision %d, because the cluster is at revision %d; check that the revision is from this cluster"
              .formatted(revision + 1, view.revision()));
    }
  }

  /** Starts after the revision of an earlier read or write, if its log entry has survived. */
  record AfterToken(ConsistencyToken token) implements WatchStart {
    TermIndex entry() {
      return new TermIndex(token.getTerm(), token.getIndex());
    }

    @Override
    public WatchCursor resolve(StateView view, WatchCursor head) {
      checkHistory(view, entry());
      if (token.getRevision() != 0) {
        return new AfterRevision(token.getRevision()).resolve(view, head);
      }
      // A tentative put was acknowledged before it had a revision.
      if (isLater(view.lastTrimmedChange().index(), Integer.MAX_VALUE)) {
        throw ChangeBatch.expired(view);
      }
      return before(view, head, change -> isLater(change.getIndex(), change.getOperation()));
    }

    private boolean isLater(long index, int ordinal) {
      return index == token.getIndex()
          ? token.getOperation() != 0 && ordinal >= token.getOperation()
          : index > token.getIndex();
    }
  }

  /** Returns the cursor before the first retained change that matches. */
  private static WatchCursor before(StateView view, WatchCursor head, Predicate<Change> isLater) {
    long counter = view.searchChanges(isLater) - 1;
    ChangePosition position = positionOf(view, counter);
    if (counter > 0 && position.equals(ChangePosition.NONE)) {
      throw ChangeBatch.expired(view);
    }
    return WatchCursor.at(head.group(), position, counter);
  }

  /** Returns the position of a change, or NONE if it was trimmed after the view was opened. */
  private static ChangePosition positionOf(StateView view, long counter) {
    if (counter == view.operations()) {
      return view.lastChange();
    }
    if (counter < view.firstChange()) {
      return view.lastTrimmedChange();
    }
    List<ChangeRecord> found = view.changes(counter, 1);
    return !found.isEmpty() && found.getFirst().counter() == counter
        ? ChangePosition.of(found.getFirst().change())
        : ChangePosition.NONE;
  }

  private static void checkCluster(String what, boolean matches) {
    if (!matches) {
      throw RequestException.of(
          ErrorCode.WRONG_CLUSTER,
          Outcome.NOT_APPLIED,
          "the %s was issued by another cluster, such as the one that this cluster was restored or promoted from; start a new watch with a snapshot"
              .formatted(what));
    }
  }

  private static void checkSnapshotKey(WatchCursor cursor, WatchTarget target) {
    Bytes key = cursor.snapshotKey();
    if (key == null || key.isEmpty()) {
      return;
    }
    if (target.kind() != WatchTarget.Kind.COLLECTION && !target.contains(key.toByteString())) {
      throw RequestException.invalid(
          "the cursor belongs to the snapshot of other keys; resume it with the same key,"
              + " prefix or range");
    }
  }

  /** Throws UNAVAILABLE if this node is behind the position, and so cannot judge it. */
  private static void checkReached(StateView view, TermIndex position) {
    if (position.index() > 0 && view.applied().compareTo(position) < 0) {
      throw behind(position, view.applied());
    }
  }

  private static void checkHistory(StateView view, TermIndex position) {
    checkReached(view, position);
    // Index 0 precedes all changes, so every history contains it.
    if (position.index() > 0
        && !view.onHistory(
            TermHistory.epochOf(position.term()), position.term(), position.index())) {
      throw rolledBack(position);
    }
  }

  static RequestException behind(TermIndex position, TermIndex applied) {
    return RequestException.unavailable(
        "this node (at %s) has not reached the watch's position (%s); try another node"
            .formatted(applied, position));
  }

  private static RequestException rolledBack(TermIndex position) {
    return RequestException.of(
        ErrorCode.ROLLED_BACK,
        Outcome.NOT_APPLIED,
        "the watch's position (%s) was discarded by a failover or a restore, so events that it has received may have been undone; start a new watch with a snapshot"
            .formatted(position));
  }
}
