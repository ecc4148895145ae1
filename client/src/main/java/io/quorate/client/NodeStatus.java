package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Describes one node, as reported by the node itself and by the leader.
 *
 * <p>If the node is not {@link #reachable}, its role is {@link Role#NONE} unless it is a witness.
 * Its version, region, read weight, term, applied index and data size are the last ones that it
 * reported, if any. The other counters that it reports itself are 0, except {@link
 * Storage#operations}, which is the last number that the leader knows. Immutable.
 */
public interface NodeStatus {
  /** Returns the name of the node, which a replacement node inherits. */
  String name();

  /** Returns the UUID of the node's data directory. */
  String id();

  /** Returns the addresses on which the node listens. */
  Addresses addresses();

  /** Returns the node's region; empty if none is configured. */
  Optional<String> region();

  /**
   * Returns the node's relative share of load-balanced reads; 0 for a warm or dedicated standby,
   * and 1 if it is unknown.
   */
  int readWeight();

  /** Returns the node's software version; empty if it is unknown. */
  Optional<String> version();

  /** Returns the node's current role. */
  Role role();

  /** Returns the kind of standby; empty for the leader, and if the node cannot replace it now. */
  Optional<Standby> standby();

  /** Returns whether the node votes in elections. */
  boolean voter();

  /** Returns the node's current state. */
  State state();

  /** Returns whether the node responded to the status request as a member of the cluster. */
  boolean reachable();

  /** Returns a description of the node's current problem, if any. */
  Optional<String> reason();

  /** Returns the node's Raft state. */
  Raft raft();

  /** Returns the state of the node's data. */
  Storage storage();

  /** Returns the leader's view of the node as a replica. */
  Progress progress();

  /** Returns the replication traffic to the node. */
  Traffic traffic();

  /** Returns the node's wall clock minus the leader's, within half a round trip, if known. */
  Optional<Duration> clockOffset();

  /** Returns the node's TLS and access control state; empty if the node is unreachable. */
  Optional<Security> security();

  /**
   * Returns the state of the node as a mirror; present only in the result of {@link
   * Admin#localStatus} for a mirror.
   */
  Optional<MirrorStatus> mirror();

  /** {@return the address on which the node serves clients, {@code host:port}} */
  default String address() {
    return addresses().grpc();
  }

  /**
   * Returns whether clients send load-balanced reads to the node.
   *
   * @return false if the node is a witness, has a read weight of 0, or lags too far behind
   */
  default boolean receivesReads() {
    return readWeight() > 0 && progress().servesReads();
  }

  /** The role of a node in the cluster. */
  enum Role {
    /** The node is the leader, which is called the primary in primary-replica mode. */
    LEADER,
    /** The node replicates the leader's log and votes in elections. */
    FOLLOWER,
    /** The node is requesting votes. */
    CANDIDATE,
    /** The node replicates the leader's log but does not vote. */
    LEARNER,
    /** The node votes and stores the log, but does not store keys or documents. */
    WITNESS,
    /** The node is a read-only copy that is not a member; see {@link NodeStatus#mirror}. */
    MIRROR,
    /** The node is unreachable or is not an active member. */
    NONE,
    /** The server reported a value that this client does not recognize. */
    UNKNOWN;

    /** {@return the lowercase name that the command line and JSON output use} */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The kind of a standby, which is a member that can replace the leader. */
  enum Standby {
    /** The node also receives load-balanced reads. */
    HOT,
    /** The node receives no load-balanced reads, because its {@code reads.weight} is 0. */
    WARM,
    /**
     * The node is a warm standby that elections prefer because of its {@code election.priority}.
     */
    DEDICATED,
    /** The server reported a value that this client does not recognize. */
    UNKNOWN;

    /** {@return the lowercase name that the command line and JSON output use} */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The operational state of a node. {@link NodeStatus#reason} may give details. */
  enum State {
    /** The node is opening its data and its log. */
    STARTING,
    /** The node is waiting to be admitted to the cluster or to receive its first entries. */
    JOINING,
    /** The node is applying the log entries that it had stored before it restarted. */
    REPLAYING,
    /** The node cannot append to its log, and does not count toward any quorum. */
    RECOVERING,
    /**
     * The node is a restarted primary that is still checking that no replica was promoted while it
     * was down.
     */
    UNCONFIRMED,
    /** The node operates normally. */
    RUNNING,
    /** The node responds to status requests, but the leader cannot reach it. */
    ISOLATED,
    /** A connection between the node and another running member does not work. */
    DEGRADED,
    /** The node has work, but does not write, commit or apply log entries. */
    STALLED,
    /** The node is receiving a snapshot, which is a full copy of another node's data. */
    SYNCING,
    /** The node's lag exceeds the configured threshold, or it cannot serve linearizable reads. */
    LAGGING,
    /** The node has been drained for maintenance, so it avoids becoming the leader. */
    DRAINING,
    /** The node's disk is full or nearly full. */
    DISK_FULL,
    /** The node's disk does not complete writes in time. */
    DISK_STALLED,
    /** The node has stopped serving because it cannot continue safely. */
    HALTED,
    /** The node has stopped replicating after a failure. */
    STOPPED,
    /** The node has been removed from the cluster. */
    REMOVED,
    /** The node did not respond to the status request. */
    UNREACHABLE,
    /** The server reported a value that this client does not recognize. */
    UNKNOWN;

    /** {@return the lowercase name that the command line and JSON output use} */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Lists the addresses of a node, each as {@code host:port}. Immutable. */
  interface Addresses {
    /** Returns the gRPC address. */
    String grpc();

    /** Returns the Raft address; empty until the node has joined a cluster. */
    Optional<String> raft();

    /** Returns the HTTP address; empty until the node has joined a cluster. */
    Optional<String> http();
  }

  /** Describes a node's Raft state and log. Immutable. */
  interface Raft {
    /** Returns the node's current term. */
    long term();

    /** Returns the name of the leader that the node follows; empty if it knows none. */
    Optional<String> leader();

    /** Returns whether the node is the leader and is ready to accept writes. */
    boolean leaderReady();

    /** Returns the highest log index that the node knows to be committed. */
    long commitIndex();

    /** Returns the index of the last log entry that the node has applied. */
    long appliedIndex();

    /** Returns the first index in the node's log. */
    long logStartIndex();

    /** Returns the size of the node's log, in bytes. */
    long logBytes();

    /** Returns the current election timeout; empty on a mirror and if the node is unreachable. */
    Optional<ElectionTimeout> electionTimeout();
  }

  /**
   * Describes the range from which a node chooses its election timeouts. The range grows while the
   * node or its leader is slow. Immutable.
   */
  interface ElectionTimeout {
    /** Returns the minimum timeout. */
    Duration min();

    /** Returns the maximum timeout. */
    Duration max();

    /**
     * Returns why the range has this length: {@code configured}, {@code startup}, {@code
     * scheduling_delay}, {@code garbage_collection}, {@code late_heartbeats} or {@code
     * failed_elections}.
     */
    String reason();
  }

  /** Describes a node's data. Immutable. */
  interface Storage {
    /**
     * Returns the index of the last log entry whose effect has been flushed to the database files;
     * later entries are replayed from the log after a power failure.
     */
    long durableIndex();

    /** Returns the number of operations that the node has applied; empty if unknown. */
    OptionalLong operations();

    /**
     * Returns the number of keys; an estimate shortly after the node starts, and if the keys do not
     * fit in its header table; empty on a witness and while the database is closed.
     */
    OptionalLong keys();

    /**
     * Returns the size of the database files, without the log and search indexes; empty on a
     * witness and while the database is closed.
     */
    OptionalLong bytes();

    /** Returns the digest of the data; empty on a witness and while the database is closed. */
    Optional<Digest> digest();

    /** Returns the replicated clock time (cluster time) of the last applied entry, if any. */
    Optional<Instant> clusterTime();
  }

  /**
   * Summarizes a node's data. Nodes with the same data have equal digests at the same index.
   * Immutable.
   */
  interface Digest {
    /** Returns the root hash, in hexadecimal. */
    String root();

    /** Returns the applied index at which the digest was taken. */
    long index();
  }

  /**
   * Describes a replica from the leader's point of view. A replica that has lost contact with the
   * leader reports its own estimate. Immutable.
   */
  interface Progress {
    /** Returns the state of the replica; {@link ReplicaState#UNKNOWN} for the leader itself. */
    ReplicaState state();

    /** Returns how far the replica is behind the leader. */
    ReplicationLag lag();

    /**
     * Returns the estimated time until the replica catches up at its current rate; empty if unknown
     * or if it is not catching up.
     */
    Optional<Duration> catchUp();

    /**
     * Returns the time at which the leader last heard from the replica; empty if there has been no
     * contact since it became the leader.
     */
    Optional<Instant> lastContact();

    /** Returns whether the node's data is recent enough for reads. */
    boolean servesReads();
  }

  /** Measures the replication traffic to a node. Immutable. */
  interface Traffic {
    /**
     * Returns the number of log bytes that the leader has sent to the node since the leader
     * started; empty if unknown.
     */
    OptionalLong logBytesSent();

    /** Returns the number of log bytes that the node has appended since it started. */
    long logBytesReceived();

    /** Returns the number of snapshot bytes that the node has received since it started. */
    long snapshotBytesReceived();

    /** Returns the number of snapshot transfers completed since the node started. */
    long fullSyncs();

    /** Returns the size of the last snapshot that the node received since it started, if any. */
    OptionalLong lastSnapshotBytes();
  }

  /** Determines which of a node's connections use TLS. */
  enum TlsMode {
    /** The node accepts and opens only plaintext connections. */
    DISABLED,
    /** The node accepts both kinds of connections, and opens plaintext connections. */
    ALLOW,
    /** The node accepts both kinds of connections, and opens TLS connections. */
    PREFER,
    /** The node accepts and opens only TLS connections. */
    REQUIRE,
    /** The server reported a value that this client does not recognize. */
    UNKNOWN;

    /** {@return the lowercase name that the command line and JSON output use} */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Describes a node's TLS and access control state. Immutable. */
  interface Security {
    /** Returns the node's {@code tls.mode} setting. */
    TlsMode tlsMode();

    /** Returns whether the node enforces access control. */
    boolean authEnforced();

    /** Returns the certificates that the node uses; empty if TLS is disabled. */
    List<Certificate> certificates();

    /**
     * Returns why the node rejected its changed TLS files and still uses the previous ones; empty
     * if the files are in use.
     */
    Optional<String> reloadError();
  }

  /** Describes a certificate that a node presents or trusts. Immutable. */
  interface Certificate {
    /**
     * Returns either {@code server} or {@code ca}; or {@code peer} or {@code peer_ca} if the node
     * uses separate certificates for other nodes.
     */
    String purpose();

    /** Returns the subject's distinguished name, in RFC 2253 format. */
    String subject();

    /** Returns the serial number, in hexadecimal. */
    String serial();

    /** Returns the end of the validity period. */
    Instant expires();
  }
}
