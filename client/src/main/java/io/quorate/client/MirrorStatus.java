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
 *
 * @param id the UUID of the mirror's data directory
 * @param address the gRPC address, {@code host:port}
 * @param httpAddress the HTTP address, {@code host:port}; empty if unknown
 * @param region the mirror's region; empty if none is configured
 * @param upstream the node that the mirror follows or last followed; empty if there is none
 * @param repository the backup repository that a file-based replica serves; empty for other mirrors
 * @param state the mirror's current state
 * @param reason why the mirror is not following its upstream; empty if it is
 * @param position the last log entry that the mirror has applied
 * @param lag how far the mirror is behind its upstream, which is one hop; only the entries and the
 *     time are measured
 * @param staleness an upper bound on the age of the mirror's data, measured from the leader; it
 *     keeps growing while any node on the path is down, and is empty if unknown
 * @param servesReads whether clients should read from the mirror
 * @param readWeight the mirror's relative share of load-balanced reads
 * @param bytesReceived the number of log and snapshot bytes received since the mirror started
 * @param fullSyncs the number of snapshot transfers since the mirror started
 * @param version the mirror's software version; empty if unknown
 */
public record MirrorStatus(
    String name,
    String id,
    String address,
    Optional<String> httpAddress,
    Optional<String> region,
    Optional<Upstream> upstream,
    Optional<String> repository,
    State state,
    Optional<String> reason,
    Position position,
    ReplicationLag lag,
    Optional<Duration> staleness,
    boolean servesReads,
    int readWeight,
    long bytesReceived,
    long fullSyncs,
    Optional<String> version) {

  /** The operational state of a mirror. {@link MirrorStatus#reason} may give details. */
  public enum State {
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

  /**
   * Identifies the member or mirror that a mirror follows. Immutable.
   *
   * @param name the name of the node
   * @param id the UUID of the node's data directory
   */
  public record Upstream(String name, String id) {}

  /**
   * Describes the last log entry that a mirror has applied. Immutable.
   *
   * @param term the term of the entry
   * @param index the index of the entry
   * @param digest the digest of the data after the entry, in hexadecimal; empty if unknown
   * @param time the leader's wall clock when it wrote the entry; empty if unknown
   */
  public record Position(long term, long index, Optional<String> digest, Optional<Instant> time) {}
}
