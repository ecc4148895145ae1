package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.load.FirstWriteTimer;
import io.quorate.harness.os.Shell;
import io.quorate.testing.TestScale;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens many idle connections to nodes that have a low limit on open files. */
@Tag(Tier.CONSENSUS)
class IdleConnectionsIT {
  private static final int IDLE_CONNECTIONS = 160;
  private static final int SPARE_FILE_DESCRIPTORS = 70;
  private static final Duration ACCEPT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration MAX_WRITE_GAP = Duration.ofSeconds(TestScale.of(40, 10));

  @Test
  void idleConnectionsDoNotBlockNewClientsOrElections() throws Exception {
    Privileged.require("lowering the open file limit", FaultInjectionPrivileges.missingForMounts());
    Cluster.named("idle-connections")
        .preset("lan")
        .run(IdleConnectionsIT::floodWithIdleConnections);
  }

  private static void floodWithIdleConnections(Cluster cluster) throws Exception {
    var sockets = new ArrayList<Socket>();
    try {
      for (var node : cluster.nodes()) {
        limit(node);
        connect(node, sockets);
      }
      try (var client = cluster.clientBuilder().build()) {
        report("a new client", FirstWriteTimer.after(System.nanoTime(), client, MAX_WRITE_GAP));
      }
      cluster.leader().kill();
      report(
          "an election", FirstWriteTimer.after(System.nanoTime(), cluster.client(), MAX_WRITE_GAP));
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  private static void limit(ClusterNode node) throws IOException {
    try (var open = Files.list(Path.of("/proc", Long.toString(node.pid()), "fd"))) {
      var limit = open.count() + SPARE_FILE_DESCRIPTORS;
      Shell.run("prlimit", "--pid", Long.toString(node.pid()), "--nofile=" + limit + ":" + limit);
    }
  }

  /**
   * Opens idle connections to the node, alternating between the client port and the Raft port,
   * until the node stops accepting them.
   */
  private static void connect(ClusterNode node, List<Socket> sockets) throws IOException {
    for (var i = 0; i < IDLE_CONNECTIONS; i++) {
      var socket = new Socket(InetAddress.getLoopbackAddress(), node.port() + i % 2);
      sockets.add(socket);
      socket.setSoTimeout(Math.toIntExact(ACCEPT_TIMEOUT.toMillis()));
      try {
        // Wait for the server's HTTP/2 SETTINGS frame, which shows that it has accepted the
        // connection.
        var _ = socket.getInputStream().read();
      } catch (SocketTimeoutException full) {
        return;
      } catch (SocketException closed) {
        // The server may close an idle connection, so continue with the next one.
      }
    }
  }

  private static void report(String after, Duration gap) {
    TestLog.line("first write after %s: %d ms", after, gap.toMillis());
  }
}
