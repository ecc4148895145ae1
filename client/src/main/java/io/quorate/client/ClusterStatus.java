package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Describes the state of the cluster and its members. Immutable. */
public interface ClusterStatus {
  /** Returns the configured name of the cluster. */
  String cluster();

  /** Returns the ID of the cluster's Raft group. */
  String groupId();

  /** Returns how the leader is selected. */
  Mode mode();

  /** Returns the epoch; a promotion, a mode change, a recovery or a restore starts a new one. */
  long epoch();

  /** Returns the current Raft term. */
  long term();

  /** Returns the name of the leader; empty if none is known. */
  Optional<String> leader();

  /** Returns the index of the last committed log entry. */
  long commitIndex();

  /** Returns the cluster's availability and its current problems. */
  Health health();

  /**
   * Returns the candidates to succeed the current leader, best first; the order assumes that their
   * logs stay as up to date as they are now. The list is empty if no node can become the leader
   * automatically.
   */
  List<String> successors();

  /** Returns the write quorum of async, semi-sync or sync mode; empty with plain consensus. */
  Optional<WriteQuorum> writeQuorum();

  /** Returns the state of replication from the leader to the other nodes. */
  ReplicationStatus replication();

  /** Returns the state of scheduled backups; empty if no reachable node has a backup schedule. */
  Optional<Backup> backup();

  /** Returns the state of the continuous archive; empty if it is off on all reachable nodes. */
  Optional<ArchiveStatus> archive();

  /**
   * Returns the status of each member; empty if the status comes from a file-based replica, or from
   * a mirror that cannot reach the cluster.
   */
  List<NodeStatus> nodes();

  /** Returns the mirrors that follow a member, directly or through other mirrors. */
  List<MirrorStatus> mirrors();

  /**
   * {@return whether the cluster accepts writes} This is a shortcut for {@link Health#writable}.
   */
  default boolean writable() {
    return health().writable();
  }

  /**
   * Returns whether a node is the leader.
   *
   * @return true if {@link #leader} is that name
   */
  default boolean isLeader(String name) {
    return leader().filter(name::equals).isPresent();
  }

  /** The way in which the leader is selected. */
  enum Mode {
    /** The members elect the leader. This includes a primary with automatic failover. */
    CONSENSUS,
    /** The primary is appointed, and changes only through a promotion. */
    PRIMARY_REPLICA,
    /** The server reported a value that this client does not recognize. */
    UNKNOWN;

    /** {@return the lowercase name that the command line and JSON output use} */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Describes the cluster's availability and its current problems. Immutable. */
  interface Health {
    /** Returns whether the cluster accepts writes. */
    boolean writable();

    /**
     * Returns whether the cluster accepts writes, every member is {@link NodeStatus.State#RUNNING},
     * and no member's Raft configuration differs from the leader's.
     */
    boolean healthy();

    /** Returns the reason why the cluster does not accept writes; empty if it does. */
    Optional<String> reason();

    /** Returns the number of additional voters that may fail without a loss of quorum. */
    int failureTolerance();

    /** Returns the unreplicated writes; empty if there are none or no leader is known. */
    Optional<Unreplicated> unreplicated();

    /** Returns the descriptions of degraded conditions. */
    List<String> warnings();
  }

  /**
   * Measures the acknowledged writes that no reachable member other than the leader has on disk.
   * These writes would be lost if the leader's disk failed. Immutable.
   */
  interface Unreplicated {
    /** Returns an upper bound on the number of such operations. */
    long operations();

    /** Returns the size of their log entries, in bytes. */
    long bytes();

    /**
     * Returns the time since the oldest of them was acknowledged; empty if that write is too old
     * for the leader to know its age.
     */
    Optional<Duration> age();
  }

  /**
   * Describes how many members must have a write on disk before it becomes visible and is
   * acknowledged. Immutable.
   */
  interface WriteQuorum {
    /** Returns the replication mode. */
    ReplicationMode mode();

    /** Returns the number of replicas that a write waits for in sync mode. */
    int syncQuorum();

    /** Returns the write quorum in effect, including the primary. */
    int members();

    /**
     * Returns the write quorum that the mode requires; it exceeds the quorum in effect until enough
     * replicas have caught up.
     */
    int desiredMembers();

    /**
     * Returns the name of the primary, even if it is unreachable; empty with automatic failover.
     */
    Optional<String> primary();

    /** Returns whether the members elect the primary. */
    boolean autoFailover();
  }

  /**
   * Describes the state of scheduled backups. Current errors appear in {@link Health#warnings}.
   * Immutable.
   */
  interface Backup {
    /** Returns the location of the backup repository. */
    String repository();

    /** Returns the interval between backups. */
    Duration interval();

    /** Returns the ID of the latest restorable backup on the cluster's timeline, if known. */
    Optional<String> latestId();

    /** Returns the age of the latest backup; empty if none is known. */
    Optional<Duration> age();

    /** Returns the number of failed attempts on all reachable nodes since they started. */
    long failures();
  }
}
