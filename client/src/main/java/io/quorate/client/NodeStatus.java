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
 *
 * @param name the name of the node; a replacement node inherits the name of the member that it
 *     replaces
 * @param id the UUID of the node's data directory
 * @param addresses the addresses on which the node listens
 * @param region the node's region; empty if none is configured
 * @param readWeight the node's relative share of load-balanced reads; 0 for a warm or dedicated
 *     standby, and 1 if it is unknown
 * @param version the node's software version; empty if it is unknown
 * @param role the node's current role
 * @param standby the kind of standby; empty for the leader, and for a node that cannot replace it
 *     now
 * @param voter whether the node votes in elections
 * @param state the node's current state
 * @param reachable whether the node responded to the status request as a member of the cluster
 * @param reason a description of the node's current problem, if any
 * @param raft the node's Raft state
 * @param storage the state of the node's data
 * @param progress the leader's view of the node as a replica
 * @param traffic the replication traffic to the node
 * @param clockOffset the node's wall clock minus the leader's, accurate to half a round trip; empty
 *     if unknown
 * @param security the node's TLS and access control state; empty if the node is unreachable
 * @param mirror the state of the node as a mirror; present only in the result of {@link
 *     Admin#localStatus} for a mirror
 */
public record NodeStatus(
    String name,
    String id,
    Addresses addresses,
    Optional<String> region,
    int readWeight,
    Optional<String> version,
    Role role,
    Optional<Standby> standby,
    boolean voter,
    State state,
    boolean reachable,
    Optional<String> reason,
    Raft raft,
    Storage storage,
    Progress progress,
    Traffic traffic,
    Optional<Duration> clockOffset,
    Optional<Security> security,
    Optional<MirrorStatus> mirror) {
  /** {@return the address on which the node serves clients, {@code host:port}} */
  public String address() {
    return addresses.grpc();
  }

  /**
   * Returns whether clients send load-balanced reads to the node.
   *
   * @return false if the node is a witness, has a read weight of 0, or lags too far behind
   */
  public boolean receivesReads() {
    return readWeight > 0 && progress.servesReads();
  }

  /** The role of a node in the cluster. */
  public enum Role {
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
  public enum Standby {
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
  public enum State {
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

  /**
   * Lists the addresses of a node, each as {@code host:port}. Immutable.
   *
   * @param grpc the gRPC address
   * @param raft the Raft address; empty until the node has joined a cluster
   * @param http the HTTP address; empty until the node has joined a cluster
   */
  public record Addresses(String grpc, Optional<String> raft, Optional<String> http) {}

  /**
   * Describes a node's Raft state and log. Immutable.
   *
   * @param term the node's current term
   * @param leader the name of the leader that the node follows; empty if it knows none
   * @param leaderReady whether the node is the leader and is ready to accept writes
   * @param commitIndex the highest log index that the node knows to be committed
   * @param appliedIndex the index of the last log entry that the node has applied
   * @param logStartIndex the first index in the node's log
   * @param logBytes the size of the node's log, in bytes
   * @param electionTimeout the node's current election timeout; empty on a mirror and if the node
   *     is unreachable
   */
  public record Raft(
      long term,
      Optional<String> leader,
      boolean leaderReady,
      long commitIndex,
      long appliedIndex,
      long logStartIndex,
      long logBytes,
      Optional<ElectionTimeout> electionTimeout) {}

  /**
   * Describes the range from which a node chooses its election timeouts. The range grows while the
   * node or its leader is slow. Immutable.
   *
   * @param min the minimum timeout
   * @param max the maximum timeout
   * @param reason why the range has this length: {@code configured}, {@code startup}, {@code
   *     scheduling_delay}, {@code garbage_collection}, {@code late_heartbeats} or {@code
   *     failed_elections}
   */
  public record ElectionTimeout(Duration min, Duration max, String reason) {}

  /**
   * Describes a node's data. Immutable.
   *
   * @param durableIndex the index of the last log entry whose effect has been flushed to the
   *     database files; later entries are replayed from the log after a power failure
   * @param operations the number of operations that the node has applied; empty if unknown
   * @param keys the number of keys; an estimate shortly after the node starts, and if the keys do
   *     not fit in its header table; empty on a witness and while the database is closed
   * @param bytes the size of the database files, without the log and search indexes; empty on a
   *     witness and while the database is closed
   * @param digest the digest of the data; empty on a witness and while the database is closed
   * @param clusterTime the replicated clock time (cluster time) of the last applied entry; empty if
   *     there is none
   */
  public record Storage(
      long durableIndex,
      OptionalLong operations,
      OptionalLong keys,
      OptionalLong bytes,
      Optional<Digest> digest,
      Optional<Instant> clusterTime) {}

  /**
   * Summarizes a node's data. Nodes with the same data have equal digests at the same index.
   * Immutable.
   *
   * @param root the root hash, in hexadecimal
   * @param index the applied index at which the digest was taken
   */
  public record Digest(String root, long index) {}

  /**
   * Describes a replica from the leader's point of view. A replica that has lost contact with the
   * leader reports its own estimate. Immutable.
   *
   * @param state the state of the replica; {@link ReplicaState#UNKNOWN} for the leader itself
   * @param lag how far the replica is behind the leader
   * @param catchUp the estimated time until the replica catches up at its current rate; empty if
   *     unknown or if it is not catching up
   * @param lastContact the time at which the leader last heard from the replica; empty if there has
   *     been no contact since it became the leader
   * @param servesReads whether the node's data is recent enough for reads; see also {@link
   *     NodeStatus#receivesReads}
   */
  public record Progress(
      ReplicaState state,
      ReplicationLag lag,
      Optional<Duration> catchUp,
      Optional<Instant> lastContact,
      boolean servesReads) {}

  /**
   * Measures the replication traffic to a node. Immutable.
   *
   * @param logBytesSent the number of log bytes that the leader has sent to the node since the
   *     leader started; empty if unknown
   * @param logBytesReceived the number of log bytes that the node has appended since it started
   * @param snapshotBytesReceived the number of snapshot bytes that the node has received since it
   *     started
   * @param fullSyncs the number of snapshot transfers completed since the node started
   * @param lastSnapshotBytes the size of the last snapshot that the node received; empty if it has
   *     received none since it started
   */
  public record Traffic(
      OptionalLong logBytesSent,
      long logBytesReceived,
      long snapshotBytesReceived,
      long fullSyncs,
      OptionalLong lastSnapshotBytes) {}

  /** Determines which of a node's connections use TLS. */
  public enum TlsMode {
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

  /**
   * Describes a node's TLS and access control state. Immutable.
   *
   * @param tlsMode the node's {@code tls.mode} setting
   * @param authEnforced whether the node enforces access control
   * @param certificates the certificates that the node uses; empty if TLS is disabled
   * @param reloadError why the node rejected its changed TLS files and still uses the previous
   *     ones; empty if the files are in use
   */
  public record Security(
      TlsMode tlsMode,
      boolean authEnforced,
      List<Certificate> certificates,
      Optional<String> reloadError) {
    /** Creates the description, and copies the list. */
    public Security {
      certificates = List.copyOf(certificates);
    }
  }

  /**
   * Describes a certificate that a node presents or trusts. Immutable.
   *
   * @param purpose {@code server} or {@code ca}; or {@code peer} or {@code peer_ca} if the node
   *     uses separate certificates for other nodes
   * @param subject the subject's distinguished name, in RFC 2253 format
   * @param serial the serial number, in hexadecimal
   * @param expires the end of the validity period
   */
  public record Certificate(String purpose, String subject, String serial, Instant expires) {}
}
