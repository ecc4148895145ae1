package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.HttpLoadTarget;
import io.quorate.bench.measurement.HttpLoadTarget.Request;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.ProductionCluster;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.bench.measurement.WatchLoad;
import io.quorate.bench.measurement.Workload;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.load.QuorateLoadTarget;
import io.quorate.server.config.ReplicationMode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs Quorate in the benchmark against other stores. The nodes use the production JVM options, and
 * the clients are configured as in {@code quorate bench}.
 */
public final class QuoratePeer implements Peer {
  private final ReplicationMode mode;
  private @Nullable Cluster cluster;
  private @Nullable Function<List<String>, ClientPool> etcdClient;

  public QuoratePeer(ReplicationMode mode) {
    this.mode = mode;
  }

  /** Sends the load through the etcd API. Must be called before the cluster starts. */
  void useEtcdApi(Function<List<String>, ClientPool> client) {
    etcdClient = client;
  }

  @Override
  public String name() {
    return "quorate";
  }

  @Override
  public Optional<String> meaning(BenchmarkCase row) {
    return Optional.of(row.separate() ? row.callers() + " clients" : "one client");
  }

  @Override
  public void start(Path directory) {
    var builder = ProductionCluster.in(directory);
    if (mode != ReplicationMode.CONSENSUS) builder.primary(mode.configName());
    if (etcdClient != null) builder.set("etcd.enabled", "true");
    cluster = builder.start();
  }

  /** Returns the cluster, which must have been started. */
  public Cluster running() {
    var started = cluster;
    if (started == null) throw new IllegalStateException("the cluster has not been started");
    return started;
  }

  @Override
  public String version() {
    return running().status(running().node(1)).version().orElseThrow();
  }

  @Override
  public long term() {
    return running().status().values().stream()
        .mapToLong(node -> node.raft().term())
        .max()
        .orElse(0);
  }

  @Override
  public ClientPool clients(BenchmarkCase row) {
    return clients(row, running().nodes().stream());
  }

  /** An etcd client uses the given nodes, whereas Quorate's client finds the leader. */
  private ClientPool clients(BenchmarkCase row, Stream<ClusterNode> nodes) {
    if (etcdClient != null) return etcdClient.apply(nodes.map(ClusterNode::etcd).toList());
    var options =
        switch (row.work()) {
          case PUT, GET -> "";
          case GET_LEASE -> "&consistency=lease";
          case GET_FOLLOWER -> "&preference=secondary";
          case GET_EVENTUAL -> "&consistency=eventual&preference=secondary";
        };
    // Callbacks run on the I/O thread, so that the requests that they send are batched together.
    var clients =
        Stream.generate(() -> clientBuilder(options).callbackExecutor(Runnable::run).build())
            .limit(row.connections(1))
            .toList();
    var targets =
        clients.stream()
            .map(client -> client.kv().async())
            .map(kv -> new QuorateLoadTarget(kv, kv))
            .toList();
    return new ClientPool(targets, () -> closeAll(clients));
  }

  /** Takes connection string options, each preceded by an ampersand. */
  private QuorateClientBuilder clientBuilder(String options) {
    var endpoints = running().nodes().stream().map(ClusterNode::address).toList();
    return QuorateClient.builder()
        .connectionString(
            "quorate://%s/?client-name=bench%s".formatted(String.join(",", endpoints), options));
  }

  /** Closes the clients concurrently, because each one blocks briefly while it shuts down. */
  private static void closeAll(List<QuorateClient> clients) {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var client : clients) threads.execute(client::close);
    }
  }

  @Override
  public boolean offers(Workload workload) {
    return true;
  }

  @Override
  public LoadDriver loadDriver(BenchmarkCase row, KeySet keys) {
    var leader = running().leader();
    return switch (row.workload()) {
      case KEYS -> new StandardLoad(clients(row), row, keys);
      case HTTP ->
          new StandardLoad(
              HttpLoadTarget.open(leader.http(), new HttpApi(), row.callers()), row, keys);
      case WATCH -> new WatchLoad(clients(row), this::openWatchers, row);
      case LOCK ->
          new StandardLoad(QuorateLockContender.open(leader.address(), row.callers()), row, keys);
    };
  }

  /** Opens the watchers. Their listeners run on the I/O thread, as they do for etcd. */
  private Runnable openWatchers(Consumer<ByteBuffer> onValue) {
    var clients = new ArrayList<QuorateClient>();
    for (var i = 0; i < WatchLoad.CONNECTIONS; i++) {
      // Without this preference, a new client starts its first watch on whichever node responds
      // first.
      var client = clientBuilder("&preference=primary").build();
      clients.add(client);
      var watch = client.kv().watchPrefix(WatchLoad.PREFIX).withExecutor(Runnable::run);
      for (var j = 0; j < WatchLoad.WATCHERS_PER_CONNECTION; j++) {
        // Closing the client closes its watches.
        var _ =
            watch.listen(event -> onValue.accept(event.kv().orElseThrow().value().asByteBuffer()));
      }
    }
    return () -> closeAll(clients);
  }

  @Override
  public Optional<Leader> leader() {
    var node = running().leader();
    return Optional.of(
        new Leader() {
          @Override
          public ClientPool survivingClients(BenchmarkCase row) {
            return clients(row, running().nodes().stream().filter(other -> other != node));
          }

          @Override
          public boolean isCurrent() {
            return running().readyLeader().equals(Optional.of(node));
          }

          @Override
          public void kill() {
            ProcessHandle.of(node.pid()).orElseThrow().destroyForcibly();
          }

          @Override
          public void restart() {
            var _ = node.awaitExit(Cluster.TIMEOUT);
            node.start();
            running().awaitAllServing(RESTART_TIMEOUT);
          }
        });
  }

  @Override
  public List<ProcessHandle> processes() {
    return running().nodes().stream()
        .map(node -> ProcessHandle.of(node.pid()).orElseThrow())
        .toList();
  }

  @Override
  public void requireAlive() {
    for (var node : running().nodes()) {
      if (!node.isRunning()) throw new AssertionError(exitMessage(node));
    }
  }

  private static String exitMessage(ClusterNode node) {
    return "Quorate node %s has exited; last lines of its log:\n%s"
        .formatted(node, node.log().tail(20));
  }

  @Override
  public void close() {
    var started = cluster;
    if (started != null) started.close();
  }

  /** Puts and linearizable gets in Quorate's HTTP API. */
  private static final class HttpApi implements HttpLoadTarget.Api {
    @Override
    public Request put(byte[] key, byte[] value) {
      return new Request(
          "PUT", path(key), "{\"value_base64\":\"" + HttpLoadTarget.Api.base64(value) + "\"}");
    }

    @Override
    public Request get(byte[] key) {
      return new Request("GET", path(key), "");
    }

    /** Returns true, because the response for a missing key has status 404. */
    @Override
    public boolean isHit(String body) {
      return true;
    }

    private static String path(byte[] key) {
      return "/v1/keys/" + new String(key, StandardCharsets.US_ASCII);
    }
  }
}
