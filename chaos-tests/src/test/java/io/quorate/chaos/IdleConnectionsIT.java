package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Privileges;
import io.quorate.chaos.load.FirstWrite;
import io.quorate.harness.os.Shell;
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

/** Strangers connect to nodes that may open few files, and say nothing. */
@Tag(Tier.CONSENSUS)
class IdleConnectionsIT {
  private static final int STRANGERS = 160;
  private static final int FILES_LEFT = 70;
  private static final Duration ACCEPTED = Duration.ofSeconds(5);
  private static final Duration BOUND = Duration.ofSeconds(Scale.of(40, 10));

  @Test
  void theyLeaveRoomForNewClientsAndForAnElection() throws Exception {
    Privileged.require("a limit of open files", Privileges.missingForMounts());
    Cluster.named("idle-connections").preset("lan").run(IdleConnectionsIT::crowd);
  }

  private static void crowd(Cluster cluster) throws Exception {
    var strangers = new ArrayList<Socket>();
    try {
      for (var node : cluster.nodes()) {
        limit(node);
        connect(node, strangers);
      }
      try (var client = cluster.clientBuilder().build()) {
        report("a new client", FirstWrite.after(System.nanoTime(), client, BOUND));
      }
      cluster.leader().kill();
      report("an election", FirstWrite.after(System.nanoTime(), cluster.client(), BOUND));
    } finally {
      for (var stranger : strangers) {
        stranger.close();
      }
    }
  }

  private static void limit(ClusterNode node) throws IOException {
    try (var open = Files.list(Path.of("/proc", Long.toString(node.pid()), "fd"))) {
      var limit = open.count() + FILES_LEFT;
      Shell.run("prlimit", "--pid", Long.toString(node.pid()), "--nofile=" + limit + ":" + limit);
    }
  }

  /** Half of them to the port for clients, half to that of Raft, until one is not accepted. */
  private static void connect(ClusterNode node, List<Socket> strangers) throws IOException {
    for (var i = 0; i < STRANGERS; i++) {
      var stranger = new Socket(InetAddress.getLoopbackAddress(), node.port() + i % 2);
      strangers.add(stranger);
      stranger.setSoTimeout(Math.toIntExact(ACCEPTED.toMillis()));
      try {
        var _ = stranger.getInputStream().read(); // the server speaks first, too
      } catch (SocketTimeoutException full) {
        return;
      } catch (SocketException closed) {
        // It had to give way.
      }
    }
  }

  private static void report(String after, Duration gap) {
    Report.line("first write after %s: %d ms", after, gap.toMillis());
  }
}
