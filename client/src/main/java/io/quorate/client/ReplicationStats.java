package io.quorate.client;

import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/** Reports replication traffic and backlog. Immutable. */
public interface ReplicationStats {
  /**
   * Returns the number of log and snapshot bytes that the primary has sent to all replicas since it
   * started, after compression.
   */
  long bytesSent();

  /**
   * Returns the number of log and snapshot bytes that the reachable replicas have received since
   * each of them started.
   */
  long bytesReceived();

  /** Returns the time of the primary's most recent contact with a replica, if any. */
  Optional<Instant> lastContact();

  /** Returns the number of operations that the slowest replica has not applied, if known. */
  OptionalLong operationsPending();

  /**
   * Returns the size in bytes of the last snapshot that a replica received, taking the maximum over
   * all replicas; empty if there is none.
   */
  OptionalLong snapshotBytes();

  /**
   * Returns the number of operations that the primary retains for disconnected or lagging replicas;
   * empty if no primary is known.
   */
  OptionalLong logSize();
}
