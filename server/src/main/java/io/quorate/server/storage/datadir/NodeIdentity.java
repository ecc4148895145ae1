package io.quorate.server.storage.datadir;

import io.quorate.server.raft.GroupSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The identity that a data directory gave this node. Thread-safe. */
public interface NodeIdentity {
  /** The data directory, for messages. */
  Path directory();

  /** UUID text: this node's Raft peer id. */
  String nodeId();

  /**
   * Whether the directory held an earlier identity whose log was lost: then this one may join a
   * cluster and never found one.
   */
  boolean rejoins();

  /** The group that this identity entered, as it was then: later changes are in its log. */
  Optional<GroupSpec> formed();

  /**
   * Whether this directory was at home among these initial members ("name=host:port", sorted) the
   * last time.
   */
  boolean wasAmong(List<String> members);

  /** It is at home among these initial members; durable on return. */
  void settle(List<String> members);

  /** Why this identity is no member of its group any more, for good; empty as far as is known. */
  Optional<String> removed();

  /** The cluster says that it removed or replaced this identity; durable on return. */
  void markRemoved(String reason);

  /**
   * Enters the group for good; durable on return. An identity enters one group in its life.
   *
   * @throws java.io.UncheckedIOException when it could not be made durable: the node must stop, for
   *     nobody knows what a restart will find
   */
  void enter(GroupSpec group);
}
