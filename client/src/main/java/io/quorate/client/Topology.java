package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Describes the cluster's members, leader and mirrors, as last reported to this client. Immutable.
 */
public interface Topology {
  /** Returns the latest known Raft term. */
  long term();

  /** Returns the leader's gRPC address; empty if none is known. */
  Optional<String> leader();

  /** Returns the members of the cluster. */
  List<Node> nodes();

  /** Returns the known mirrors, which serve reads but are not members. */
  List<Node> mirrors();

  /** Describes one member of the cluster, or a mirror. Immutable. */
  interface Node {
    /** Returns the name of the node. */
    String name();

    /** Returns the gRPC address, {@code host:port}. */
    String address();

    /** Returns whether the node votes in elections. */
    boolean voter();

    /**
     * Returns whether clients should read from the node; false if it lags too far behind or is a
     * standby (its read weight is 0).
     */
    boolean serving();

    /** Returns the UUID of the node's data directory. */
    String id();

    /** Returns the node's region; empty if the node has not reported one. */
    Optional<String> region();

    /** Returns the node's share of reads, relative to the other nodes. */
    int readWeight();
  }
}
