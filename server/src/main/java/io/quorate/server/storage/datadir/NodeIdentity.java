package io.quorate.server.storage.datadir;

import io.quorate.server.raft.GroupSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The node identity and group membership that are stored in a data directory. Thread-safe. */
public interface NodeIdentity {
  /** Returns the path of the data directory, for use in messages. */
  Path directory();

  /** Returns this node's UUID, which is also its Raft peer ID. */
  String nodeId();

  /**
   * Returns whether this node got a new ID because it lost its Raft log. Such a node may join a
   * cluster but must never bootstrap one.
   */
  boolean isRejoining();

  /**
   * Returns the Raft group's membership at the time this node joined, or empty if the node has not
   * joined a group. Later membership changes are in the Raft log.
   */
  Optional<GroupSpec> enteredGroup();

  /**
   * Returns whether the given initial members (sorted {@code name=host:port} strings) are the ones
   * last recorded for this data directory.
   */
  boolean matchesInitialMembers(List<String> members);

  /** Durably records that this data directory belongs to the cluster with these initial members. */
  void recordInitialMembers(List<String> members);

  /**
   * Returns the reason why this node was permanently removed from its cluster, or empty if the node
   * is not known to have been removed.
   */
  Optional<String> removalReason();

  /** Durably records that the cluster has removed or replaced this node. */
  void markRemoved(String reason);

  /**
   * Durably records that this node has joined the given Raft group. A node ID can belong to only
   * one group in its lifetime.
   *
   * @throws java.io.UncheckedIOException if the write fails; the node must then stop, because the
   *     state on disk is unknown
   */
  void enter(GroupSpec group);
}
