package io.quorate.server.request.watch;

import com.google.protobuf.ByteString;
import io.quorate.change.ChangePosition;
import io.quorate.change.ChangeRecord;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValueCodec;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.RequestException;
import java.util.List;
import java.util.Optional;

/** The position at which a request asks a watch to start. */
sealed interface WatchStart {
  /** Returns the log entry that the node must have applied, or empty for the current state. */
  Optional<TermIndex> required();

  /**
   * Returns the watch's first cursor. The view must have reached {@link #required} or a later term.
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
      case AFTER -> {
        ConsistencyToken token = request.getAfter();
        if (token.getIndex() < 0 || token.getTerm() < 0 || token.getGroup().isEmpty()) {
          throw RequestException.invalid("invalid consistency token");
        }
        checkCluster("token", token.getGroup().equals(groupId));
        yield new AfterToken(new TermIndex(token.getTerm(), token.getIndex()));
      }
    };
  }

  /** Returns the position after the last change of a view. */
  static WatchCursor head(StateView view, long group) {
    return WatchCursor.at(group, view.lastChange(), view.operations(), view.revision());
  }

  /** Starts at the current state. */
  record Now(boolean snapshot) implements WatchStart {
    @Override
    public Optional<TermIndex> required() {
      return Optional.empty();
    }

    @Override
    public WatchCursor resolve(StateView view, WatchCursor head) {
      return snapshot ? head.withSnapshotKey(Bytes.EMPTY) : head;
    }
  }

  /** Resumes an earlier watch. */
  record AtCursor(WatchCursor cursor) implements WatchStart {
    @Override
    public Optional<TermIndex> required() {
      return Optional.of(new TermIndex(cursor.term(), cursor.index()));
    }

    @Override
    public WatchCursor resolve(StateView view, WatchCursor head) {
      Bytes sent = cursor.snapshotKey();
      if (sent != null && sent.isEmpty()) {
        // The client has received no data yet, so neither trimming nor a rollback affects it.
        checkReached(view, required().orElseThrow());
        return head.withSnapshotKey(Bytes.EMPTY);
      }
      TermIndex position = required().orElseThrow();
      checkHistory(view, position);
      if (cursor.counter() > head.counter()) {
        throw rolledBack(position);
      }
      if (cursor.counter() + 1 < view.firstChange()) {
        throw ChangeBatch.expired();
      }
      int stamp = WatchCursor.stampOf(positionOf(view, head));
      if (stamp != 0 && cursor.stamp() != 0 && stamp != cursor.stamp()) {
        throw rolledBack(position);
      }
      return cursor;
    }

    /** Returns the position that this node has for the cursor's change, if it knows one. */
    private ChangePosition positionOf(StateView view, WatchCursor head) {
      if (cursor.counter() == head.counter()) {
        return view.lastChange();
      }
      if (cursor.counter() < view.firstChange()) {
        return view.lastTrimmedChange();
      }
      List<ChangeRecord> found = view.changes(cursor.counter(), 1);
      return !found.isEmpty() && found.getFirst().counter() == cursor.counter()
          ? ChangePosition.of(found.getFirst().change())
          : ChangePosition.NONE;
    }
  }

  /** Starts after the state that an earlier read or write has seen. */
  record AfterToken(TermIndex position) implements WatchStart {
    @Override
    public Optional<TermIndex> required() {
      return Optional.of(position);
    }

    @Override
    public WatchCursor resolve(StateView view, WatchCursor head) {
      checkHistory(view, position);
      if (head.index() <= position.index()) {
        return head;
      }
      long first = view.firstChangeAfter(position);
      if (first == view.firstChange() && view.lastTrimmedChange().index() > position.index()) {
        throw ChangeBatch.expired();
      }
      var entry = new ChangePosition(position.term(), position.index(), 0);
      WatchCursor cursor = WatchCursor.at(head.group(), entry, first - 1, 0);
      // The log does not record the revision at the token, but the next write has a higher one.
      ChangeBatch next = ChangeBatch.read(view, cursor);
      if (!next.mutations().isEmpty()) {
        return cursor.withRevision(next.mutations().getFirst().cursor().revision() - 1);
      }
      return next.end().counter() == head.counter() ? head : cursor;
    }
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
    boolean inTarget =
        switch (target.kind()) {
          case KEY -> KeyValueCodec.wire(key).equals(target.name());
          case PREFIX -> KeyValueCodec.wire(key).startsWith(target.name());
          case COLLECTION -> true;
        };
    if (!inTarget) {
      throw RequestException.invalid(
          "the cursor belongs to the snapshot of other keys; resume it with the same key or"
              + " prefix");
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
