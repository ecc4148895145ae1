package io.quorate.server.raft.ratis;

import io.quorate.ratis.StateMachineHost;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.server.RaftServer;

/** What a RaftServer of a test needs: set up as ours are, without a node around it. */
final class TestRatis {
  private TestRatis() {}

  /**
   * @param electionTimeout the least; the longest is twice that
   */
  static RaftSettings settings(Path directory, int port, Duration electionTimeout) {
    return settings(directory, port, electionTimeout, electionTimeout.dividedBy(4));
  }

  static RaftSettings settings(
      Path directory, int port, Duration electionTimeout, Duration heartbeatInterval) {
    return new RaftSettings(
        directory,
        "127.0.0.1",
        port,
        electionTimeout,
        electionTimeout.multipliedBy(2),
        heartbeatInterval,
        Duration.ofSeconds(10),
        Duration.ofSeconds(1),
        Duration.ofSeconds(30),
        1 << 20,
        1 << 16,
        2,
        1 << 22,
        1 << 19,
        false);
  }

  /** A server with that group. */
  static RaftServer start(String self, GroupSpec group, RatisHost.Hosted hosted)
      throws IOException {
    var host = host(self, hosted.settings());
    try {
      var id = RatisHost.id(group);
      host.host(id, hosted);
      var requests = new RaftRequests(self, id);
      RaftDivision.join(host.open(requests.addGroup(group.voters(), group.learners()), true));
    } catch (IOException | RuntimeException e) {
      host.close();
      throw e;
    }
    return host.server();
  }

  /** With its port open and without groups. */
  static RatisHost host(String self, RaftSettings settings) throws IOException {
    var host = new RatisHost(self, settings);
    host.start();
    return host;
  }

  static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  static PeerAddress peer(String id, int port) {
    return new PeerAddress(id, id, "127.0.0.1:1", "127.0.0.1:" + port, "");
  }

  /** With an engine of its own; there is no checkpoint to be had. */
  static StateMachineHost host(Path state) {
    return new WarmupGroup.Host(state);
  }
}
