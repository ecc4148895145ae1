package io.quorate.server.peer;

import io.quorate.command.Entry;
import io.quorate.server.raft.CommitPolicy;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Role;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * A fake {@link Consensus} for one node. The test sets the current leader and the cluster
 * membership.
 */
public final class FakeGroup implements Consensus {
  public static final String GROUP = "7b1f4a9e-0f7c-4a55-9d0e-1f3f4a5b6c7d";
  public static final Duration ELECTION_TIMEOUT = Duration.ofMillis(200);

  public volatile Leadership leadership;
  public volatile Membership membership;
  public volatile CommitPolicy commitPolicy = Consensus.super.commitPolicy();
  public volatile long commitIndex = 10;
  public volatile long configurationIndex = 1;
  public volatile String groupId = GROUP;

  /** The handler that produces the result of each proposed entry. */
  public volatile Function<Entry, CompletableFuture<CommittedEntry>> proposals =
      entry -> CompletableFuture.failedFuture(new UnsupportedOperationException());

  private final String self;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** Creates a follower in term 1 that knows no leader. */
  public FakeGroup(String self, String... voters) {
    this.self = self;
    this.leadership = new Leadership(Role.FOLLOWER, 1, "", false);
    this.membership = voters(Set.of(voters), Set.of());
  }

  /**
   * Builds a Raft membership with the given current and previous voters. Every peer gets an
   * unreachable address.
   */
  public static Membership voters(Set<String> voters, Set<String> previous) {
    Membership named = new Membership(voters, previous, Set.of(), List.of());
    return new Membership(
        voters, previous, Set.of(), named.allVoters().map(id -> peer(id, "localhost:1")).toList());
  }

  public static PeerAddress peer(String id, String grpc) {
    return new PeerAddress(id, "name-" + id, grpc, "", "");
  }

  public FakeGroup becomeLeader(long term) {
    return become(new Leadership(Role.LEADER, term, self, true));
  }

  public FakeGroup becomeFollower(String leader, long term) {
    return become(new Leadership(Role.FOLLOWER, term, leader, false));
  }

  public FakeGroup become(Leadership next) {
    leadership = next;
    listeners.forEach(Runnable::run);
    return this;
  }

  @Override
  public CommitPolicy commitPolicy() {
    return commitPolicy;
  }

  @Override
  public String self() {
    return self;
  }

  @Override
  public GroupSpec origin() {
    return new GroupSpec(groupId, 1, List.of());
  }

  @Override
  public Leadership leadership() {
    return leadership;
  }

  @Override
  public boolean isBecomingLeader() {
    return leadership.isLeader() && !leadership.ready();
  }

  @Override
  public Membership membership() {
    return membership;
  }

  @Override
  public long configurationIndex() {
    return configurationIndex;
  }

  @Override
  public long commitIndex() {
    return commitIndex;
  }

  @Override
  public Duration minElectionTimeout() {
    return ELECTION_TIMEOUT;
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry) {
    return proposals.apply(entry);
  }
}
