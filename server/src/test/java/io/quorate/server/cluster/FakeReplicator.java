package io.quorate.server.cluster;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.CommitPolicy;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.MajorityCommitPolicy;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.PrimaryCommitPolicy;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.Role;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A fake of one node's Raft layer. Tests set the state that it reports and inspect the calls that
 * it records.
 */
public final class FakeReplicator implements Replicator {
  public static final Duration RECENT = Duration.ofMillis(50);
  private static final NodeConfig PRIMARY_CONFIG =
      config(Map.of("replication.mode", "semi-sync", "replication.role", "primary"));

  /** Every requested configuration change, in order, formatted as "voters | learners" by name. */
  public final List<String> changes = new CopyOnWriteArrayList<>();

  /** The longest timeout that any caller has requested for a leadership transfer. */
  public volatile Duration longestTransfer = Duration.ZERO;

  /** The ID of the target node of each requested leadership transfer, in order. */
  public final List<String> transfers = new CopyOnWriteArrayList<>();

  public final Map<String, Long> matchIndexes = new ConcurrentHashMap<>();
  public final Map<String, Duration> lastReplyAges = new ConcurrentHashMap<>();

  /** The voters that refuse to become the leader when leadership is transferred to them. */
  public final Set<String> rejectingTargets = ConcurrentHashMap.newKeySet();

  /** The simulated outcomes of failed leadership transfers, keyed by target ID. */
  public final Map<String, FailedTransfer> failedTransfers = new ConcurrentHashMap<>();

  /**
   * The exception with which every configuration change fails, if set. The change is still
   * recorded.
   */
  public volatile @Nullable RequestException changeFailure;

  /** The action that runs after each successful membership change. */
  public volatile Runnable afterChange = () -> {};

  public volatile GroupSpec origin = new GroupSpec("group", 1, List.of());
  public volatile long commitIndex = 100;
  public volatile Duration minElectionTimeout = Duration.ofMillis(500);
  public volatile long configurationIndex = 50;
  public volatile boolean tentativeAcks = true;
  private volatile Deadline isolatedUntil = Deadline.after(Duration.ZERO);

  private final String self;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** The time since this node last heard from its leader. */
  public volatile Duration leaderContactAge = Duration.ZERO;

  /** Whether to simulate primary-replica mode even while {@link #replicas} is null. */
  public volatile boolean hasPrimary;

  /** The members that are in sync with the primary, or null if the cluster has no primary. */
  public volatile @Nullable ReplicaSet replicas;

  public volatile @Nullable ReplicaSet nextReplicas;

  private volatile Leadership leadership = new Leadership(Role.FOLLOWER, 1, "", false);
  private volatile Membership membership = new Membership(Set.of(), Set.of(), Set.of(), List.of());

  /**
   * The outcome of a failed leadership transfer.
   *
   * @param winner the node that wins the election, or empty if the old leader remains the leader
   */
  public record FailedTransfer(String winner, RequestException failure) {}

  public FakeReplicator(String self) {
    this.self = self;
  }

  /** Returns a peer whose ID equals its name and whose addresses are derived from the name. */
  public static PeerAddress peer(String name) {
    return peer(name, name);
  }

  public static PeerAddress peer(String id, String name) {
    return new PeerAddress(id, name, name + ":0", name + ":1", name + ":2");
  }

  /** Returns the replication settings of a node with the given configuration. */
  public static NodeConfig config(Map<String, String> settings) {
    var all = new HashMap<>(Map.of("node.name", "a", "node.data_dir", "data"));
    all.putAll(settings);
    return NodeConfig.load(null, Map.of(), all);
  }

  @Override
  public CommitPolicy commitPolicy() {
    return hasPrimary || replicas != null
        ? new PrimaryCommitPolicy(this, PRIMARY_CONFIG)
        : MajorityCommitPolicy.INSTANCE;
  }

  @Override
  public Optional<ReplicaSet> replicas() {
    return Optional.ofNullable(replicas);
  }

  @Override
  public Optional<ReplicaSet> nextReplicas() {
    return Optional.ofNullable(nextReplicas);
  }

  public FakeReplicator members(List<PeerAddress> voters, List<PeerAddress> learners) {
    membership =
        new Membership(
            ids(voters),
            Set.of(),
            ids(learners),
            Stream.concat(voters.stream(), learners.stream()).toList());
    return this;
  }

  public FakeReplicator voters(String... names) {
    return members(Stream.of(names).map(FakeReplicator::peer).toList(), List.of());
  }

  /**
   * Simulates a Raft membership change in progress (joint consensus) with the given new and old
   * voters.
   */
  public FakeReplicator joint(Set<String> voters, Set<String> previous) {
    membership =
        new Membership(
            voters,
            previous,
            Set.of(),
            Stream.concat(voters.stream(), previous.stream())
                .distinct()
                .map(FakeReplicator::peer)
                .toList());
    return this;
  }

  public FakeReplicator lead(long term) {
    return become(new Leadership(Role.LEADER, term, self, true));
  }

  public FakeReplicator follow(String leader, long term) {
    return become(new Leadership(Role.FOLLOWER, term, leader, false));
  }

  public FakeReplicator become(Leadership now) {
    leadership = now;
    listeners.forEach(Runnable::run);
    return this;
  }

  /** Makes the given peers appear responsive and fully caught up with the leader's log. */
  public FakeReplicator caughtUp(String... ids) {
    for (String id : ids) {
      lastReplyAges.put(id, RECENT);
      matchIndexes.put(id, commitIndex);
    }
    return this;
  }

  public FakeReplicator unresponsive(String... ids) {
    for (String id : ids) {
      lastReplyAges.put(id, Duration.ofMinutes(1));
    }
    return this;
  }

  private static Set<String> ids(Collection<PeerAddress> peers) {
    return peers.stream().map(PeerAddress::id).collect(Collectors.toSet());
  }

  private static String names(Collection<PeerAddress> peers) {
    return peers.stream()
        .map(peer -> peer.id().equals(peer.name()) ? peer.name() : peer.name() + "/" + peer.id())
        .sorted()
        .collect(Collectors.joining(" "));
  }

  @Override
  public String self() {
    return self;
  }

  @Override
  public GroupSpec origin() {
    return origin;
  }

  @Override
  public Leadership leadership() {
    return leadership;
  }

  @Override
  public boolean isBecomingLeader() {
    return leadership().isLeader() && !leadership().ready();
  }

  @Override
  public Membership membership() {
    return membership;
  }

  @Override
  public long commitIndex() {
    return commitIndex;
  }

  @Override
  public long configurationIndex() {
    return configurationIndex;
  }

  @Override
  public Duration minElectionTimeout() {
    return minElectionTimeout;
  }

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("cluster code must propose through Proposals"));
  }

  @Override
  public CompletableFuture<Void> setConfiguration(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    changes.add(names(voters) + " | " + names(learners));
    RequestException failure = changeFailure;
    if (failure != null) {
      return CompletableFuture.failedFuture(failure);
    }
    members(List.copyOf(voters), List.copyOf(learners));
    afterChange.run();
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String target, Duration timeout) {
    transfers.add(target);
    longestTransfer = timeout.compareTo(longestTransfer) > 0 ? timeout : longestTransfer;
    if (rejectingTargets.contains(target)) {
      return CompletableFuture.failedFuture(
          RequestException.refused(target + " rejected the transfer"));
    }
    FailedTransfer failedTransfer = failedTransfers.get(target);
    if (failedTransfer == null) {
      follow(target, leadership.term() + 1);
      return CompletableFuture.completedFuture(null);
    }
    if (failedTransfer.winner().equals(self)) {
      lead(leadership.term() + 1);
    } else if (!failedTransfer.winner().isEmpty()) {
      follow(failedTransfer.winner(), leadership.term() + 1);
    }
    return CompletableFuture.failedFuture(failedTransfer.failure());
  }

  @Override
  public void isolateUntil(Deadline end) {
    isolatedUntil = end;
  }

  @Override
  public boolean isIsolated() {
    return !isolatedUntil.isPast();
  }

  @Override
  public long suspendTentativeAcks() {
    tentativeAcks = false;
    return commitIndex;
  }

  @Override
  public void resumeTentativeAcks() {
    tentativeAcks = true;
  }

  @Override
  public long matchIndex(String peer) {
    return matchIndexes.getOrDefault(peer, -1L);
  }

  @Override
  public Optional<Duration> sinceLeaderContact() {
    return Optional.of(leaderContactAge);
  }

  @Override
  public Optional<Duration> sinceLastReply(String peer) {
    return Optional.ofNullable(lastReplyAges.get(peer));
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }
}
