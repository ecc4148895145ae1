package io.quorate.server.replication.primary;

import io.quorate.proto.v1.ReplicationRule;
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
  private static final Duration SILENCE = Duration.ofSeconds(1);

  private final Replicator replicator;
  private final PeerTransport links;
  private final MemberCache roster;
  private final EffectiveMode mode;
  private final boolean enabled;

  /** Whether the epoch began with a recovery, and too few members have returned for the quorum. */
  private volatile boolean reduced;

  public AutoFailoverMode(
      Replicator replicator,
      PeerTransport links,
      MemberCache roster,
      NodeConfig.Replication config) {
    GroupSpec epoch = replicator.origin();
    this.replicator = replicator;
    this.links = links;
    this.roster = roster;
    this.mode = EffectiveMode.elected(config, epoch);
    this.enabled = (config.autoFailover() || epoch.isElected()) && !mode.isConsensus();
    this.reduced = epoch.lineage() != null && epoch.lineage().founding().forced();
  }

  private boolean isInForce() {
    return enabled && !replicator.hasPrimary();
  }

  /** Returns whether the leader answers plain puts before a majority has them. */
  public boolean answersTentatively() {
    return mode.isAsync() && isInForce();
  }

  @Override
  public int members() {
    if (!mode.isSync() || !isInForce()) {
      return 0;
    }
    if (!reduced) {
      return mode.members();
    }
    Membership membership = replicator.membership();
    long present =
        dataMembers().stream()
            .filter(id -> !membership.learners().contains(id) || !roster.isToVote(id))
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

  /** Returns why a write could not reach the sync quorum now. Only the leader can tell. */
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

  /** Returns the mode for this node's status; empty in consensus mode and without elections. */
  public Optional<ReplicationRule> status() {
    if (!isInForce()) {
      return Optional.empty();
    }
    int majority = replicator.membership().voters().size() / 2 + 1;
    int otherwise = mode.isAsync() ? 1 : majority;
    ReplicationRule.Builder rule =
        ReplicationRule.newBuilder()
            .setAutoFailover(true)
            .setMode(mode.word())
            .setSyncQuorum(mode.syncQuorum())
            .setMembers(mode.isSync() ? members() : otherwise)
            .setWanted(mode.isSync() ? mode.members() : otherwise)
            .addAllMemberIds(dataMembers());
    if (replicator.leadership().leads()) {
      obstacle().ifPresent(rule::setObstacle);
    }
    return Optional.of(rule.build());
  }

  private List<String> dataMembers() {
    return replicator.membership().peers().stream()
        .map(PeerAddress::id)
        .filter(this::hasData)
        .toList();
  }

  private boolean hasData(String id) {
    return id.equals(replicator.self()) ? !roster.isWitness(id) : roster.hasData(id);
  }

  /** A new leader has no replies yet, so it goes by its peer connections until it is ready. */
  private boolean isReachable(String id) {
    return id.equals(replicator.self())
        || replicator
            .sinceLastReply(id)
            .map(since -> since.compareTo(replicator.silence(SILENCE)) < 0)
            .orElseGet(() -> replicator.isTakingOver() && links.isUp(id));
  }
}
