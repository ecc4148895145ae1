package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Identifies the node that served a read, and reports how fresh its data was. Immutable. */
public interface ResponseHeader {
  /** Returns the name of the node that served the read. */
  String node();

  /**
   * Returns the node's role: {@code "leader"}, {@code "follower"}, {@code "candidate"} or {@code
   * "learner"}.
   */
  String role();

  /**
   * Returns the node's epoch, which increases with each promotion, replication mode change,
   * recovery or restore.
   */
  long epoch();

  /** Returns the node's Raft term. */
  long term();

  /** Returns the applied index of the state that was read. */
  long appliedIndex();

  /**
   * Returns the log index that the node had to apply before serving the read; empty if the read did
   * not wait for an index.
   */
  OptionalLong readIndex();

  /**
   * Returns how the node confirmed the freshness of its data: {@code "read_index"}, {@code
   * "lease"}, {@code "token"}, {@code "bounded"} or {@code "local"}.
   */
  String method();

  /**
   * Returns a guaranteed upper bound on the age of the data; zero if the data cannot be stale, and
   * empty if no bound is known.
   */
  Optional<Duration> staleness();

  /** Returns the consistency token of the state that was read. */
  ConsistencyToken token();

  /** Returns the revision of the state that was read; all later writes have higher revisions. */
  long revision();
}
