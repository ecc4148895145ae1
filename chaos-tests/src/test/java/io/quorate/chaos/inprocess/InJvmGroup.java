package io.quorate.chaos.inprocess;

import io.quorate.chaos.Await;
import io.quorate.e2e.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group of three Apache Ratis servers in this JVM. The first server has the highest election
 * priority and is slow to detect a lost quorum. When that server is partitioned, it still considers
 * itself the leader after the other two have elected a new leader.
 */
final class InJvmGroup implements AutoCloseable {
  private static final Duration LEADER_MAX_ELECTION_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration FOLLOWER_MAX_ELECTION_TIMEOUT = Duration.ofMillis(300);

  private static final Duration QUIET_PERIOD = Duration.ofMillis(200);

  private final List<InJvmServer> servers = new ArrayList<>();
  private volatile @Nullable String isolatedId;

  private InJvmGroup() {}

  static InJvmGroup start(Path directory) throws IOException {
    var peers = new ArrayList<RaftPeer>();
    for (var i = 1; i <= 3; i++) {
      peers.add(
          RaftPeer.newBuilder()
              .setId("n" + i)
              .setAddress("127.0.0.1:" + TestPorts.allocate())
              .setPriority(i == 1 ? 1 : 0)
              .build());
    }
    var all = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
    var group = new InJvmGroup();
    for (var point : List.of("RaftServerImpl.appendEntries", "RaftServerImpl.requestVote")) {
      CodeInjectionForTesting.put(point, group::rejectIfPartitioned);
    }
    for (var peer : peers) {
      var maxElectionTimeout =
          peer.getPriority() == 1 ? LEADER_MAX_ELECTION_TIMEOUT : FOLLOWER_MAX_ELECTION_TIMEOUT;
      var server =
          InJvmServer.start(
              peer, all, directory.resolve(peer.getId().toString()), maxElectionTimeout);
      group.servers.add(server);
    }
    return group;
  }

  private boolean rejectIfPartitioned(
      @Nullable Object local, @Nullable Object remote, Object... arguments) {
    if (isPartitioned(String.valueOf(local), String.valueOf(remote))) {
      throw new IllegalStateException("partitioned");
    }
    return false;
  }

  /** Returns whether the two servers are partitioned from each other. */
  boolean isPartitioned(String one, String other) {
    var current = isolatedId;
    return current != null && (current.equals(one) || current.equals(other));
  }

  void isolateLeader() {
    isolatedId = servers.getFirst().id();
  }

  void heal() {
    isolatedId = null;
  }

  List<InJvmServer> servers() {
    return servers;
  }

  InJvmServer server(String id) {
    return servers.stream().filter(server -> server.id().equals(id)).findFirst().orElseThrow();
  }

  List<InJvmServer> othersThan(InJvmServer server) {
    return servers.stream().filter(other -> other != server).toList();
  }

  /** Waits until the first server is a ready leader that all servers follow, and returns it. */
  InJvmServer leader() {
    var leader = servers.getFirst();
    Await.until(
        leader.id() + " is the leader",
        Duration.ofSeconds(60),
        () -> leader.isReadyLeader() && isFollowed(leader),
        () ->
            servers.stream()
                .map(server -> server.id() + " term " + server.term())
                .toList()
                .toString());
    return leader;
  }

  /**
   * Waits until the log stops growing and is fully committed. Ratis appends metadata entries of its
   * own after each commit.
   */
  void awaitQuiet(InJvmServer leader) {
    var quietSince = new long[] {System.nanoTime(), -1};
    Await.until(
        "the log of " + leader.id() + " is quiet",
        Duration.ofSeconds(30),
        () -> {
          var last = leader.lastIndex();
          if (last != quietSince[1] || leader.commitIndex() != last) {
            quietSince[0] = System.nanoTime();
            quietSince[1] = last;
          }
          return System.nanoTime() - quietSince[0] > QUIET_PERIOD.toNanos();
        },
        () -> "last " + leader.lastIndex() + ", committed " + leader.commitIndex());
  }

  private boolean isFollowed(InJvmServer leader) {
    return servers.stream()
        .allMatch(
            server ->
                server.term() == leader.term()
                    && Optional.ofNullable(server.division().getInfo().getLeaderId())
                        .filter(id -> id.toString().equals(leader.id()))
                        .isPresent());
  }

  @Override
  public void close() throws IOException {
    for (var point : List.of("RaftServerImpl.appendEntries", "RaftServerImpl.requestVote")) {
      CodeInjectionForTesting.remove(point);
    }
    for (var server : servers) {
      server.close();
    }
  }
}
