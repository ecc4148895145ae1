package io.quorate.server.replication.primary;

import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.server.cluster.MemberCache;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.SyncQuorum;
import io.quorate.server.transport.peer.PeerTransport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Enforces and reports the replication mode while the members elect their leader. {@link
 * InSyncSetManager} does the same for an appointed primary. The mode is constant for the life of
 * this object, because a group with elections is reopened for each epoch. Thread-safe; never
 * blocks.
 */
public final class AutoFailoverMode implements SyncQuorum {
  private static final Duration CONTACT_TIMEOUT = Duration.ofSeconds(1);

  private final Replicator replicator;
  private final PeerTransport transport;
  private final MemberCache memberCache;
  private final EffectiveMode mode;
  private final boolean enabled;

  /** Whether the epoch began with a recovery, and too few members have returned for the quorum. */
  private volatile boolean reduced;

  public AutoFailoverMode(
      Replicator replicator,
      PeerTransport transport,
      MemberCache memberCache,
      NodeConfig.Replication config) {
    GroupSpec epoch = replicator.origin();
    this.replicator = replicator;
    this.transport = transport;
    this.memberCache = memberCache;
    this.mode = EffectiveMode.elected(config, epoch);
    this.enabled = (config.autoFailover() || epoch.isElected()) && !mode.isConsensus();
    this.reduced = epoch.lineage() != null && epoch.lineage().founding().forced();
  }

  private boolean isInEffect() {
    return enabled && !replicator.hasPrimary();
  }

  /**
   * Returns whether the leader acknowledges unconditional puts before a majority has stored them.
   */
  public boolean answersTentatively() {
    return mode.isAsync() && isInEffect();
  }

  @Override
  public int members() {
    if (!mode.isSync() || !isInEffect()) {
      return 0;
    }
    if (!reduced) {
      return mode.members();
    }
    Membership membership = replicator.membership();
    long present =
        dataMembers().stream()
            .filter(id -> !membership.learners().contains(id) || !memberCache.isIntendedVoter(id))
            .count();
    if (present >= mode.members()) {
      reduced = false;
    }
    return Math.clamp(present, 1, mode.members());
  }

  @Override
  public boolean isMetBy(Set<String> holders) {
    return holders.stream().filter(this::hasData).count() >= members();
  }

  /**
   * Returns why a write could not reach the sync quorum now, or empty if it could. The result is
   * meaningful only on the leader.
   */
  public Optional<String> obstacle() {
    int required = members();
    if (required == 0) {
      return Optional.empty();
    }
    List<String> members = dataMembers();
    List<String> missing = members.stream().filter(id -> !isReachable(id)).toList();
    if (members.size() - missing.size() >= required) {
      return Optional.empty();
    }
    String cause =
        missing.isEmpty()
            ? "the cluster has only %d with data: add a replica".formatted(members.size())
            : replicator.membership().names(missing) + " cannot be reached: restart or replace it";
    return Optional.of(
        "mode sync requires every write on %d members, and %s, or lower the requirement with `quorate replication mode`"
            .formatted(required, cause));
  }

  /**
   * Returns the replication mode for this node's status, or empty in consensus mode or without
   * automatic failover.
   */
  public Optional<ReplicationModeStatus> status() {
    if (!isInEffect()) {
      return Optional.empty();
    }
    int majority = replicator.membership().voters().size() / 2 + 1;
    int defaultQuorum = mode.isAsync() ? 1 : majority;
    ReplicationModeStatus.Builder status =
        ReplicationModeStatus.newBuilder()
            .setAutoFailover(true)
            .setMode(mode.name())
            .setSyncQuorum(mode.syncQuorum())
            .setMembers(mode.isSync() ? members() : defaultQuorum)
            .setDesiredMembers(mode.isSync() ? mode.members() : defaultQuorum)
            .addAllMemberIds(dataMembers());
    if (replicator.leadership().isLeader()) {
      obstacle().ifPresent(status::setBlockedReason);
    }
    return Optional.of(status.build());
  }

  private List<String> dataMembers() {
    return replicator.membership().peers().stream()
        .map(PeerAddress::id)
        .filter(this::hasData)
        .toList();
  }

  private boolean hasData(String id) {
    return id.equals(replicator.self()) ? !memberCache.isWitness(id) : memberCache.hasData(id);
  }

  /**
   * Returns whether the member has responded recently. A new leader has no responses yet, so it
   * uses the state of its peer connections until it is ready.
   */
  private boolean isReachable(String id) {
    return id.equals(replicator.self())
        || replicator
            .sinceLastReply(id)
            .map(since -> since.compareTo(replicator.unresponsiveAfter(CONTACT_TIMEOUT)) < 0)
            .orElseGet(() -> replicator.isBecomingLeader() && transport.isUp(id));
  }
}
