package io.quorate.client.internal;

import io.quorate.client.ReadPreference;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The request that a {@link Call} sends to the cluster. */
sealed interface Request {

  /**
   * A write request.
   *
   * @param concern the write concern, or null for the default of the cluster's replication mode
   * @param inSession whether the session deduplicates retries; if false, the operation must be
   *     idempotent
   * @param background whether the write is exempt from the {@link LostWriteCheck}
   */
  record Write(
      Operation operation, @Nullable Concern concern, boolean inSession, boolean background)
      implements Request {}

  record Read(ReadRequest request, ReadPreference preference) implements Request {
    /**
     * Returns whether the read's duration depends on the amount of data, so that a slow response
     * does not indicate a node failure.
     */
    boolean isLongRunning() {
      return request.hasQueryDocuments()
          || request.hasUsage()
          || request.hasListLocks()
          || request.hasCountDocuments()
          || request.hasSearchDocuments();
    }
  }

  /**
   * A request for a scan page. It must go to the node that holds the scan's snapshot, identified by
   * ID or address.
   */
  record Page(ReadRequest request, String node) implements Request {}

  /**
   * Asks the dispatcher to pick a connection for a unary gRPC call, as it would for a write;
   * nothing is sent to the server. The node at the address {@code except} is avoided if possible.
   */
  record Connection(String except) implements Request {}

  /**
   * Asks the dispatcher to pick a connection for a watch, as it would for a read; nothing is sent
   * to the server. The nodes on which the watch has failed are avoided if possible, above all the
   * last one.
   */
  record Watch(ReadPreference preference, Set<Endpoint> failedNodes, @Nullable Endpoint lastNode)
      implements Request {}
}
