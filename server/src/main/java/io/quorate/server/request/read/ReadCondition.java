package io.quorate.server.request.read;

import io.quorate.proto.v1.ConsistencyToken;

/**
 * The condition under which this node may serve a read. It must hold before the view is opened, and
 * is checked again after the view has been read.
 */
sealed interface ReadCondition {
  /** Returns the log index that the local state must have applied. */
  long index();

  /**
   * Returns the name of the mechanism that guarantees the read's consistency, as reported in the
   * response header's {@code method} field.
   */
  String method();

  /** Allows reading the local state, however stale it is. */
  record Local() implements ReadCondition {
    @Override
    public long index() {
      // Return -1 rather than 0, because a new node has not applied index 0 yet.
      return -1;
    }

    @Override
    public String method() {
      return "local";
    }
  }

  /**
   * Requires the local state to have reached the log position in the client's consistency token.
   */
  record AtToken(ConsistencyToken token) implements ReadCondition {
    @Override
    public long index() {
      return token.getIndex();
    }

    @Override
    public String method() {
      return "token";
    }
  }

  /** Requires a read index for which leadership was confirmed after the read arrived. */
  record Confirmed(ConfirmedReadIndex point) implements ReadCondition {
    @Override
    public long index() {
      return point.index();
    }

    @Override
    public String method() {
      return "read_index";
    }
  }

  /**
   * Requires a read index that the leader issued under its lease after the read arrived. If this
   * node is the leader, it must still hold the lease after the view has been read.
   */
  record Leased(ConfirmedReadIndex point) implements ReadCondition {
    @Override
    public long index() {
      return point.index();
    }

    @Override
    public String method() {
      return "lease";
    }
  }

  /**
   * Requires a read index that the leader confirmed at most {@code maxStalenessMs} before the read
   * finishes.
   */
  record Bounded(ConfirmedReadIndex point, long maxStalenessMs) implements ReadCondition {
    @Override
    public long index() {
      return point.index();
    }

    @Override
    public String method() {
      return "bounded";
    }
  }
}
