package io.quorate.bench.redis;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.peers.NodeLocation;
import io.quorate.bench.peers.Peer;
import io.quorate.bench.peers.ServerProcesses;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs a Redis primary, which is the first node, and two replicas. */
public final class RedisPeer extends ServerProcesses implements Peer {
  private static final long TIMEOUT_MS = 2_000;
  private static final String VERSION = "redis_version:";

  private final RedisClient client = RedisClient.create();
  private List<NodeLocation> locations = List.of();

  /** The number of replicas that a put waits for. */
  private int replicas = 1;

  private String version = "";

  @Override
  public boolean isJitCompiled() {
    return false;
  }

  @Override
  public String name() {
    return "redis";
  }

  @Override
  public boolean replicate(ReplicationMode mode) {
    replicas = mode == ReplicationMode.ASYNC ? 0 : 1;
    return true;
  }

  @Override
  public Optional<String> meaning(BenchmarkCase row) {
    return switch (row.work()) {
      case PUT ->
          Optional.of(
              replicas == 0
                  ? "SET, which waits for no replica as with WAIT 0; connections: "
                      + row.connections(1)
                  : "SET and WAIT 1, a connection for each caller; no consensus");
      case GET, GET_LEASE -> Optional.of("GET at the primary, on one connection; no consensus");
      case GET_FOLLOWER -> Optional.empty();
      case GET_EVENTUAL -> Optional.of("GET at the replicas, on a connection to each");
    };
  }

  @Override
  public void start(Path directory) throws IOException {
    locations = NodeLocation.allocateThree(directory);
    for (var location : locations) launch(command(location), location.directory());
    await("redis accepts writes and both replicas are in sync", this::acceptsWrites);
  }

  private List<String> command(NodeLocation location) {
    var command =
        new ArrayList<>(
            List.of(
                "redis-server",
                "--port",
                Integer.toString(location.port()),
                "--bind",
                NodeLocation.HOST,
                "--dir",
                location.directory().toString(),
                // fsync before each reply, as the other stores do, and disable RDB snapshots.
                "--appendonly",
                "yes",
                "--appendfsync",
                "always",
                "--save",
                ""));
    var primary = locations.getFirst();
    if (!location.equals(primary)) {
      command.addAll(List.of("--replicaof", NodeLocation.HOST, Integer.toString(primary.port())));
    }
    return command;
  }

  private boolean acceptsWrites() {
    try (var connection = open(locations.getFirst())) {
      var commands = connection.sync();
      var ready = "ready".getBytes(StandardCharsets.UTF_8);
      var _ = commands.set(ready, ready);
      version = version(commands.info("server"));
      return commands.waitForReplication(2, TIMEOUT_MS) == 2;
    }
  }

  private static String version(String info) {
    return info.lines()
        .filter(line -> line.startsWith(VERSION))
        .map(line -> line.substring(VERSION.length()))
        .findFirst()
        .orElse("unknown");
  }

  private StatefulRedisConnection<byte[], byte[]> open(NodeLocation location) {
    return client.connect(
        ByteArrayCodec.INSTANCE, RedisURI.create(NodeLocation.HOST, location.port()));
  }

  @Override
  public String version() {
    return version;
  }

  /*
   * Redis' WAIT command blocks its connection, so the server processes no later commands from that
   * connection. Each caller that uses WAIT therefore gets its own connection, which is the best
   * case for Redis. All other callers share one connection, as the Lettuce client recommends.
   */
  @Override
  public ClientPool clients(BenchmarkCase row) {
    var connections =
        switch (row.work()) {
          case PUT -> openPutConnections(replicas == 0 ? row.connections(1) : row.callers());
          case GET, GET_LEASE, GET_FOLLOWER -> List.of(open(locations.getFirst()));
          case GET_EVENTUAL -> locations.stream().skip(1).map(this::open).toList();
        };
    return new ClientPool(
        connections.stream().map(each -> new RedisTarget(each, replicas)).toList(),
        () -> connections.forEach(StatefulRedisConnection::close));
  }

  private List<StatefulRedisConnection<byte[], byte[]>> openPutConnections(int count) {
    var connections = new ArrayList<StatefulRedisConnection<byte[], byte[]>>();
    for (var i = 0; i < count; i++) {
      var connection = open(locations.getFirst());
      // Flush manually, so that SET and WAIT are sent together.
      connection.setAutoFlushCommands(false);
      connections.add(connection);
    }
    return connections;
  }

  @Override
  public void close() {
    super.close();
    client.shutdown();
  }
}
