package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * Describes a mirror, which is a read-only node that follows a member or another mirror and is not
 * a member itself. A file-based replica is a mirror that serves a backup repository instead.
 *
 * <p>If the mirror is {@link State#UNREACHABLE}, the values are those of its last report.
 * Immutable.
 */
public interface MirrorStatus {
  /** Returns the name of the mirror. */
  String name();

  /** Returns the UUID of the mirror's data directory. */
  String id();

  /** Returns the gRPC address, {@code host:port}. */
  String address();

  /** Returns the HTTP address, {@code host:port}; empty if unknown. */
  Optional<String> httpAddress();

  /** Returns the mirror's region; empty if none is configured. */
  Optional<String> region();

  /** Returns the node that the mirror follows or last followed; empty if there is none. */
  Optional<Upstream> upstream();

  /** Returns the backup repository that a file-based replica serves; empty for other mirrors. */
  Optional<String> repository();

  /** Returns the mirror's current state. */
  State state();

  /** Returns why the mirror is not following its upstream; empty if it is. */
  Optional<String> reason();

  /** Returns the last log entry that the mirror has applied. */
  Position position();

  /**
   * Returns how far the mirror is behind its upstream, which is one hop; only the entries and the
   * time are measured.
   */
  ReplicationLag lag();

  /**
   * Returns an upper bound on the age of the mirror's data, measured from the leader; it keeps
   * growing while any node on the path is down, and is empty if unknown.
   */
  Optional<Duration> staleness();

  /** Returns whether clients should read from the mirror. */
  boolean servesReads();

  /** Returns the mirror's relative share of load-balanced reads. */
  int readWeight();

  /** Returns the number of log and snapshot bytes received since the mirror started. */
  long bytesReceived();

  /** Returns the number of snapshot transfers since the mirror started. */
  long fullSyncs();

  /** Returns the mirror's software version; empty if unknown. */
  Optional<String> version();

  /** The operational state of a mirror. {@link MirrorStatus#reason} may give details. */
  enum State {
    /** The mirror is opening its data or connecting for the first time. */
    STARTING,
    /** The mirror is receiving log entries from its upstream. */
    FOLLOWING,
    /** The mirror is receiving a snapshot, which is a full copy of its upstream's data. */
    SYNCING,
    /** The mirror has no upstream, and serves the data that it already has. */
    DISCONNECTED,
    /** The mirror has writes that the cluster has discarded, and needs a full sync. */
    DIVERGED,
    /** The mirror's disk is full or nearly full. */
    DISK_FULL,
    /** The mirror applies no more entries, for example because they need a newer release. */
    HALTED,
    /** The mirror's upstream has lost contact with it. */
    UNREACHABLE,
    /** The node is a file-based replica that serves a backup repository. */
    SERVING,
    /** The server reported a value that this client does not recognize. */
    UNKNOWN;

    /** {@return the lowercase name that the command line and JSON output use} */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Identifies the member or mirror that a mirror follows. Immutable. */
  interface Upstream {
    /** Returns the name of the node. */
    String name();

    /** Returns the UUID of the node's data directory. */
    String id();
  }

  /** Describes the last log entry that a mirror has applied. Immutable. */
  interface Position {
    /** Returns the term of the entry. */
    long term();

    /** Returns the index of the entry. */
    long index();

    /** Returns the digest of the data after the entry, in hexadecimal; empty if unknown. */
    Optional<String> digest();

    /** Returns the leader's wall clock when it wrote the entry; empty if unknown. */
    Optional<Instant> time();
  }
}
