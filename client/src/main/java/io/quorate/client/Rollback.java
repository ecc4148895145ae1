package io.quorate.client;

import java.time.Instant;

/**
 * Describes a set of writes that a node had stored and that the cluster rolled back, after a
 * promotion that accepted data loss. The node keeps the writes so that they can be inspected and
 * replayed. Immutable.
 */
public interface Rollback {
  /** Returns the name of the rollback, unique on its node. */
  String name();

  /** Returns the name of the node that has the rollback. */
  String node();

  /** Returns the {@code host:port} of that node. */
  String address();

  /** Returns the epoch in which the writes were made. */
  long epoch();

  /** Returns the epoch in which the cluster continued without the writes. */
  long newEpoch();

  /** Returns the last log index at which the node's old log and the cluster's log agree. */
  long index();

  /** Returns the time at which the node saved the rollback. */
  Instant written();

  /** Returns the number of rolled-back client operations. */
  long operations();

  /** Returns the number of keys that the operations changed. */
  long keys();

  /** Returns the number of documents that the operations changed. */
  long documents();

  /**
   * Returns the number of collections that the operations created or dropped; a replay does not
   * repeat these changes.
   */
  long collections();

  /**
   * Returns whether writes are missing, because the node had already discarded the oldest ones, or
   * had too little disk space during a restore.
   */
  boolean incomplete();

  /** Returns whether the rollback has been replayed. */
  boolean replayed();

  /** Returns the path of a file on the node that has one line of JSON for each operation. */
  String file();
}
