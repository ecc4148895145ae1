package io.quorate.server.request.read;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.api.Deadline;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Describes the node that serves reads, and obtains the read indexes that show how current its data
 * is. Members and mirrors implement it differently. Thread-safe; never blocks.
 */
public interface ReadSource {
  /** Returns the ID of the cluster whose data this node has. */
  String groupId();

  /** Returns this node's ID. */
  String nodeId();

  /** Sets the node's current role and term in a response header. */
  void describe(ResponseHeader.Builder header);

  /**
   * Obtains a read index that originates from the leader.
   *
   * @param level {@code LINEARIZABLE}, {@code LEASE} or {@code BOUNDED}
   */
  CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline);

  /**
   * Returns the latest read index that was obtained in the background, or null if there is none.
   */
  default @Nullable ConfirmedReadIndex latestReadIndex() {
    return null;
  }

  /** Returns whether this node is the leader in the given term and still holds its lease. */
  default boolean holdsLease(long term) {
    return false;
  }
}
