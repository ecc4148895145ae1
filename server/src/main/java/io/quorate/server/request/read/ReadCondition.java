package io.quorate.server.request.read;

import io.quorate.proto.v1.ConsistencyToken;

/**
 * The condition that this node must satisfy to serve a read at the requested consistency level. The
 * condition must hold before the data is read, and is checked again afterward.
 */
sealed interface ReadCondition {
  /**
   * Returns the index of the log entry that this node must have applied before it serves the read.
   */
  long index();

  /**
   * Returns the name of the mechanism that guarantees the read's consistency, as reported in the
   * response header's {@code method} field.
   */
  String method();

  /**
   * The condition for a read without a consistency requirement. This node may serve its local data,
   * however stale that data is.
   */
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

  /**
   * The condition for a linearizable read. This node must have applied a read index that the leader
   * confirmed with a quorum after the read arrived.
   */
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
   * The condition for a lease read. This node must have applied a read index that the leader issued
   * after the read arrived, while it held its leader lease. If this node is the leader, it must
   * still hold the lease after it has read the data.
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
   * The condition for a bounded-staleness read. This node must have applied a read index that the
   * leader confirmed at most {@code maxStalenessMs} before the read finishes.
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
