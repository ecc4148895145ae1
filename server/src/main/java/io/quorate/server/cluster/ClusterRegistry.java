package io.quorate.server.cluster;

import io.quorate.command.Command.RecordElection;
import io.quorate.command.Command.RegisterNode;
import java.util.List;
import java.util.Map;

/**
 * A read-only view of the replicated node registrations and election records that this node has
 * applied. All methods throw {@code RequestException} while the node is not serving data.
 */
public interface ClusterRegistry {
  /**
   * Returns the registration (name, addresses and role) of each node in the cluster, keyed by peer
   * ID.
   */
  Map<String, RegisterNode> nodes();

  /**
   * Returns whether the peer is a former member that was removed or replaced. Such an ID can never
   * rejoin the cluster.
   */
  boolean isRemoved(String id);

  /** Returns up to {@code limit} records from the history of leader elections, newest first. */
  List<RecordElection> elections(int limit);
}
