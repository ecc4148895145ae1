package io.quorate.bench.zookeeper;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.OperationType;
import io.quorate.bench.peers.JavaLauncher;
import io.quorate.bench.peers.NodeLocation;
import io.quorate.bench.peers.Peer;
import io.quorate.bench.peers.ServerProcesses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;

/**
 * Runs a three-node ZooKeeper ensemble. Each node uses three consecutive ports: for clients, for
 * peers and for leader election.
 */
public final class ZooKeeperPeer extends ServerProcesses implements Peer {
  private static final int SESSIONS = 16;
  private static final int TIMEOUT_MS = 2_000;

  /** The parent znode of all benchmark keys. */
  private static final String PARENT = "/bench";

  /**
   * The JVM flags of the servers. The heap size matches {@code zkServer.sh}, and the other flags
   * only suppress warnings and logging.
   */
  private static final List<String> FLAGS =
      List.of(
          "-Xmx1000m",
          "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow");

  private static final String MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

  /** The nodes, with the leader first once it is known. */
  private List<NodeLocation> locations = List.of();

  @Override
  public String name() {
    return "zookeeper";
  }

  @Override
  public Optional<String> meaning(BenchmarkCase row) {
    var description =
        switch (row.work()) {
          case PUT -> "setData at all servers";
          case GET -> "sync and getData at all servers";
          case GET_LEASE -> "sync and getData at all servers (ZooKeeper has no lease reads)";
          case GET_FOLLOWER -> "sync and getData at the followers";
          case GET_EVENTUAL -> "getData at the followers";
        };
    return Optional.of("%s; sessions: %d".formatted(description, row.connections(SESSIONS)));
  }

  @Override
  public void start(Path directory) throws IOException {
    locations = NodeLocation.allocateThree(directory);
    for (var number = 1; number <= locations.size(); number++) start(number);
    await("ZooKeeper has a leader", this::hasLeader);
    try (var sessions = new Sessions()) {
      await("ZooKeeper accepts writes", () -> createParent(sessions));
    }
  }

  private void start(int number) throws IOException {
    var location = locations.get(number - 1);
    var data = Files.createDirectories(location.directory().resolve("data"));
    Files.writeString(data.resolve("myid"), Integer.toString(number));
    var settings = location.directory().resolve("zoo.cfg");
    Files.writeString(settings, settings(location, data));
    var command = new ArrayList<>(JavaLauncher.command(this, FLAGS));
    command.addAll(List.of(MAIN, settings.toString()));
    launch(command, location.directory());
  }

  /**
   * Returns a node's {@code zoo.cfg}. The timing values come from the sample configuration, and
   * {@code forceSync} has its default value. {@code maxClientCnxns=0} lifts the limit of 60
   * connections per address.
   */
  private String settings(NodeLocation location, Path data) {
    var settings = new StringBuilder();
    settings.append(
        """
        tickTime=2000
        initLimit=10
        syncLimit=5
        forceSync=yes
        maxClientCnxns=0
        admin.enableServer=false
        dataDir=%s
        clientPortAddress=%s
        clientPort=%d
        """
            .formatted(data, NodeLocation.HOST, location.port()));
    for (var number = 1; number <= locations.size(); number++) {
      var member = locations.get(number - 1);
      settings.append("server.%d=%s:%d\n".formatted(number, member.address(1), member.port() + 2));
    }
    return settings.toString();
  }

  private boolean hasLeader() throws IOException {
    for (var location : locations) {
      if (!isLeader(location)) continue;
      var ordered = new ArrayList<>(locations);
      ordered.remove(location);
      ordered.addFirst(location);
      locations = List.copyOf(ordered);
      return true;
    }
    return false;
  }

  private static boolean isLeader(NodeLocation location) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), location.port())) {
      socket.setSoTimeout(TIMEOUT_MS);
      socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
      var response = socket.getInputStream().readAllBytes();
      return new String(response, StandardCharsets.US_ASCII).contains("Mode: leader");
    }
  }

  private boolean createParent(Sessions sessions) throws Exception {
    var session = sessions.open(locations.getFirst().address(0));
    var _ = session.create(PARENT, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    return true;
  }

  @Override
  public String version() {
    return JavaLauncher.version(this, "zookeeper");
  }

  /**
   * Opens the sessions for a benchmark case. The first session connects to the leader, unless the
   * case reads from followers.
   */
  @Override
  public ClientPool clients(BenchmarkCase row) throws IOException, InterruptedException {
    var work = row.work();
    var followers = work == OperationType.GET_FOLLOWER || work == OperationType.GET_EVENTUAL;
    var used = followers ? locations.subList(1, locations.size()) : locations;
    var sessions = new Sessions();
    var targets = new ArrayList<ZooKeeperTarget>();
    for (var i = 0; i < row.connections(SESSIONS); i++) {
      var session = sessions.open(used.get(i % used.size()).address(0));
      targets.add(new ZooKeeperTarget(session, work != OperationType.GET_EVENTUAL));
    }
    return new ClientPool(targets, sessions::close);
  }
}
