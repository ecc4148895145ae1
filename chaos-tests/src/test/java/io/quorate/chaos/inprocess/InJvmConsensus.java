package io.quorate.chaos.inprocess;

import io.quorate.command.Entry;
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
import java.util.stream.Collectors;

/**
 * Implements, on top of an {@link InJvmServer}, the methods of {@link Consensus} that Quorate needs
 * for linearizable reads with Raft's LeaderReadIndex protocol.
 */
final class InJvmConsensus implements Consensus {
  private final InJvmGroup group;
  private final InJvmServer server;

  InJvmConsensus(InJvmGroup group, InJvmServer server) {
    this.group = group;
    this.server = server;
  }

  @Override
  public String self() {
    return server.id();
  }

  @Override
  public GroupSpec origin() {
    return new GroupSpec(server.division().getGroup().getGroupId().toString(), 1, List.of());
  }

  @Override
  public Leadership leadership() {
    var info = server.division().getInfo();
    var leader = info.getLeaderId();
    return new Leadership(
        info.isLeader() ? Role.LEADER : Role.FOLLOWER,
        info.getCurrentTerm(),
        leader == null ? "" : leader.toString(),
        info.isLeaderReady());
  }

  @Override
  public boolean isBecomingLeader() {
    return leadership().isLeader() && !leadership().ready();
  }

  @Override
  public Membership membership() {
    var voters = group.servers().stream().map(InJvmServer::id).collect(Collectors.toSet());
    return new Membership(voters, Set.of(), Set.of(), List.<PeerAddress>of());
  }

  @Override
  public long commitIndex() {
    return server.commitIndex();
  }

  @Override
  public Duration minElectionTimeout() {
    return Duration.ofMillis(InJvmServer.ELECTION_TIMEOUT_MIN_MS);
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    // The listener is never called. LeaderReadIndex does not need it, because it checks whether
    // this server is the leader before each round of heartbeats.
  }

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry) {
    throw new UnsupportedOperationException();
  }
}
