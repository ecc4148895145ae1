package io.quorate.server.ratis;

import io.quorate.ratis.StateMachineHost;
import io.quorate.server.TestPorts;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.server.RaftServer;

/**
 * Helpers that start a standalone {@code RaftServer}, configured as in production but without the
 * rest of a node.
 */
final class TestRatis {
  private TestRatis() {}

  /**
   * Returns Raft settings for a test server.
   *
   * @param electionTimeout the minimum election timeout; the maximum is twice as long
   */
  static RaftSettings settings(Path directory, int port, Duration electionTimeout) {
    return settings(directory, port, electionTimeout, electionTimeout.dividedBy(4));
  }

  static RaftSettings settings(
      Path directory, int port, Duration electionTimeout, Duration heartbeatInterval) {
    return WarmupGroup.settings(directory, port, electionTimeout, heartbeatInterval);
  }

  /** Starts a Ratis server that hosts the given Raft group. */
  static RaftServer start(String self, GroupSpec group, RaftServerHost.HostedGroup hosted)
      throws IOException {
    var host = host(self, hosted.settings());
    try {
      var id = RaftServerHost.id(group);
      host.register(id, hosted);
      var requests = new RaftAdminRequestFactory(self, id);
      LocalRaftMember.join(host.open(requests.addGroup(group.voters(), group.learners()), true));
    } catch (IOException | RuntimeException e) {
      host.close();
      throw e;
    }
    return host.server();
  }

  /** Starts a Ratis server that listens on its port but hosts no Raft groups yet. */
  static RaftServerHost host(String self, RaftSettings settings) throws IOException {
    var host =
        new RaftServerHost(self, settings, PeerVerifier.withoutMembers(TransportSecurity.DISABLED));
    host.start();
    return host;
  }

  static int freePort() {
    return TestPorts.next();
  }

  static PeerAddress peer(String id, int port) {
    return new PeerAddress(id, id, "127.0.0.1:1", "127.0.0.1:" + port, "");
  }

  /**
   * Returns a minimal host for a test state machine. It opens its own storage engine and cannot
   * download snapshots.
   */
  static StateMachineHost host(Path state) {
    return new WarmupGroup.Host(state);
  }
}
