package io.quorate.server.ratis;

import io.quorate.ratis.StateMachineHost;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;

/** Runs the members of one Raft group in this process, with Ratis configured as in production. */
final class TestGroup implements AutoCloseable {
  static final UUID ID = new UUID(5, 6);

  final DiskFence fence = new DiskFence();

  private final Path directory;
  private final Duration heartbeatInterval;
  private final Function<Path, StateMachineHost> hosts;
  private final List<RaftServer> running = new ArrayList<>();

  /**
   * Creates a group with no running members.
   *
   * @param hosts a function that creates a member's state machine host from its state directory
   */
  TestGroup(Path directory, Duration heartbeatInterval, Function<Path, StateMachineHost> hosts) {
    this.directory = directory;
    this.heartbeatInterval = heartbeatInterval;
    this.hosts = hosts;
  }

  RaftServer start(PeerAddress self, List<PeerAddress> voters, List<PeerAddress> learners)
      throws IOException {
    var memberDirectory = directory.resolve(self.id());
    var settings =
        TestRatis.settings(
            memberDirectory.resolve("raft"),
            Integer.parseInt(self.raft().replaceFirst(".*:", "")),
            Duration.ofMillis(300),
            heartbeatInterval);
    GroupSpec group = GroupSpec.bootstrap(ID.toString(), voters);
    for (PeerAddress learner : learners) {
      group = group.withLearner(learner);
    }
    var server =
        TestRatis.start(
            self.id(),
            group,
            new RaftServerHost.HostedGroup(
                settings,
                hosts.apply(memberDirectory.resolve("state")),
                new ReplicationTracker(Runnable::run),
                _ -> Optional.empty(),
                fence,
                () -> false,
                List.of()));
    running.add(server);
    return server;
  }

  void stop(RaftServer server) throws IOException {
    running.remove(server);
    server.close();
  }

  static RaftServer.Division division(RaftServer server) throws IOException {
    return server.getDivision(RaftGroupId.valueOf(ID));
  }

  static Membership membership(RaftServer.Division division) {
    return RaftPeerConverter.membership(division.getRaftConf(), Map.of());
  }

  @Override
  public void close() throws IOException {
    for (var server : running) {
      server.close();
    }
  }
}
