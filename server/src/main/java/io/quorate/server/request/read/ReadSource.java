package io.quorate.server.request.read;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanRequest;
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

  /**
   * Reads the next page of a scan on the node that holds its snapshot. Behind a load balancer, each
   * page can arrive at another node.
   */
  default CompletableFuture<ReadReply> forwardPage(
      String nodeId, ScanRequest request, Deadline deadline) {
    return CompletableFuture.failedFuture(
        ScanCursorTable.expired(
            "the scan's snapshot is on another node, and only members of a cluster can read pages"
                + " from each other; send all pages to one node, or use session affinity in the"
                + " load balancer"));
  }

  /** Returns whether this node is the leader in the given term and still holds its lease. */
  default boolean holdsLease(long term) {
    return false;
  }
}
