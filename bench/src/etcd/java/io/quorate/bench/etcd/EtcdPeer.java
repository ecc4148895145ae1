package io.quorate.bench.etcd;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.HttpLoadTarget;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.OperationType;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.bench.measurement.WatchLoad;
import io.quorate.bench.measurement.Workload;
import io.quorate.bench.peers.Leader;
import io.quorate.bench.peers.NodeLocation;
import io.quorate.bench.peers.Peer;
import io.quorate.bench.peers.ServerProcesses;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.MaintenanceGrpc;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.StatusRequest;
import io.quorate.etcd.proto.StatusResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a three-node etcd cluster. Each node listens for clients on its base port, and for peers on
 * the next port.
 */
public final class EtcdPeer extends ServerProcesses implements Peer {
  /**
   * The number of connections, as in etcd's own benchmark. A single connection would limit the
   * client to one thread.
   */
  private static final int CONNECTIONS = 16;

  /**
   * Makes etcd choose election timeouts between 150 and 300 ms, as Quorate does. It requires five
   * heartbeats per timeout.
   */
  private static final List<String> SHORT_TIMEOUTS =
      List.of("--heartbeat-interval", "30", "--election-timeout", "150");

  private static final long TIMEOUT_SECONDS = 2;
  private static final ByteString READY = ByteString.copyFromUtf8("ready");

  private List<NodeLocation> locations = List.of();
  private String leader = "";
  private String version = "";
  private boolean jetcd;

  @Override
  public Function<List<String>, ClientPool> useJetcd() {
    jetcd = true;
    return JetcdTarget::open;
  }

  @Override
  public boolean isJitCompiled() {
    return false;
  }

  @Override
  public String name() {
    return "etcd";
  }

  @Override
  public boolean offers(Workload workload) {
    return true;
  }

  @Override
  public Optional<String> meaning(BenchmarkCase row) {
    if (jetcd) {
      var offered =
          row.workload() == Workload.KEYS
              && !row.separate()
              && List.of(OperationType.PUT, OperationType.GET).contains(row.work());
      return offered
          ? Optional.of("one jetcd client with all three endpoints, for both stores")
          : Optional.empty();
    }
    if (row.workload() == Workload.WATCH) {
      return Optional.of("Put and Watch at the leader; one stream per connection of watchers");
    }
    if (row.workload() == Workload.LOCK) {
      return Optional.of("Lock and Unlock at the leader; one connection and lease per contender");
    }
    if (row.workload() == Workload.HTTP) {
      return Optional.of("the JSON gateway of the leader; one HTTP/1.1 connection per caller");
    }
    var description =
        switch (row.work()) {
          case PUT -> "Put at the leader";
          case GET -> "linearizable Range at the leader";
          case GET_LEASE -> "linearizable Range at the leader (etcd has no lease reads)";
          case GET_FOLLOWER -> "linearizable Range at the followers";
          case GET_EVENTUAL -> "serializable Range at the followers";
        };
    return Optional.of("%s; connections: %d".formatted(description, row.connections(CONNECTIONS)));
  }

  @Override
  public void start(Path directory) throws IOException {
    locations = NodeLocation.allocateThree(directory);
    restart(/* shortTimeouts= */ false);
  }

  @Override
  public void restart(boolean shortTimeouts) throws IOException {
    close();
    for (var location : locations) {
      var command = new ArrayList<>(command(location));
      if (shortTimeouts) command.addAll(SHORT_TIMEOUTS);
      launch(command, location.directory());
    }
    await("etcd accepts writes", Leader.RESTART_TIMEOUT, this::acceptsWrites);
    for (var address : nodes()) awaitCaughtUp(address);
  }

  private void awaitCaughtUp(String address) {
    await("the etcd node has caught up", Leader.RESTART_TIMEOUT, () -> servesReads(address));
  }

  private void findLeader() {
    await("etcd accepts writes", this::acceptsWrites);
  }

  // Returns the command that starts an etcd node. It raises etcd's storage quota, because the
  // default of 2 GiB is too small for continuous writes and for large key sets. It also sets the
  // snapshot count to the default of etcd 3.6, because each node keeps that many log entries in
  // memory, and an entry of the preload holds 35 KB.
  private List<String> command(NodeLocation location) {
    var client = "http://" + location.address(0);
    var peer = "http://" + location.address(1);
    return List.of(
        "etcd",
        "--name",
        location.name(),
        "--data-dir",
        location.directory().resolve("data").toString(),
        "--listen-client-urls",
        client,
        "--advertise-client-urls",
        client,
        "--listen-peer-urls",
        peer,
        "--initial-advertise-peer-urls",
        peer,
        "--initial-cluster",
        locations.stream()
            .map(each -> each.name() + "=http://" + each.address(1))
            .collect(Collectors.joining(",")),
        "--initial-cluster-state",
        "new",
        "--quota-backend-bytes",
        Long.toString(32L << 30),
        "--snapshot-count",
        "10000",
        "--logger",
        "zap",
        "--log-level",
        "error");
  }

  /** Returns whether the leader accepts a write, and records the leader's address and version. */
  private boolean acceptsWrites() {
    for (var location : locations) {
      var channel = open(location.address(0));
      try {
        var status = status(channel);
        if (status.getLeader() != status.getHeader().getMemberId()) continue;
        var _ =
            KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .put(PutRequest.newBuilder().setKey(READY).build());
        leader = location.address(0);
        version = status.getVersion();
        return true;
      } finally {
        channel.shutdownNow();
      }
    }
    return false;
  }

  private static StatusResponse status(ManagedChannel channel) {
    return MaintenanceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .status(StatusRequest.getDefaultInstance());
  }

  // Opens a channel that runs callbacks on its I/O threads, as the Quorate client does in this
  // benchmark.
  private static ManagedChannel open(String address) {
    return Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
        .directExecutor()
        .build();
  }

  @Override
  public String version() {
    return version;
  }

  @Override
  public ClientPool clients(BenchmarkCase row) {
    return clients(row, jetcd ? nodes() : addresses(row.work()));
  }

  private ClientPool clients(BenchmarkCase row, List<String> addresses) {
    if (jetcd) return JetcdTarget.open(addresses);
    var channels = new ArrayList<ManagedChannel>();
    for (var i = 0; i < row.connections(CONNECTIONS); i++) {
      channels.add(open(addresses.get(i % addresses.size())));
    }
    var serializable = row.work() == OperationType.GET_EVENTUAL;
    var targets =
        channels.stream()
            .map(channel -> new EtcdTarget(KVGrpc.newStub(channel), serializable))
            .toList();
    return new ClientPool(targets, () -> channels.forEach(ManagedChannel::shutdownNow));
  }

  @Override
  public void loadPart(int from, int to) {
    findLeader();
    var channel = open(leader);
    try {
      EtcdLoader.load(channel, from, to);
    } finally {
      channel.shutdownNow();
    }
  }

  @Override
  public LoadDriver loadDriver(BenchmarkCase row, KeySet keys) {
    findLeader();
    return switch (row.workload()) {
      case KEYS -> new StandardLoad(clients(row), row, keys);
      case HTTP ->
          new StandardLoad(
              HttpLoadTarget.open(leader, new EtcdHttpApi(), row.callers()), row, keys);
      case WATCH -> new WatchLoad(clients(row), new EtcdWatchers(() -> open(leader)), row);
      case LOCK -> {
        var channels = Stream.generate(() -> open(leader)).limit(row.callers()).toList();
        yield new StandardLoad(EtcdLockContender.open(channels), row, keys);
      }
    };
  }

  private List<String> addresses(OperationType work) {
    return switch (work) {
      case PUT, GET, GET_LEASE -> List.of(leader);
      case GET_FOLLOWER, GET_EVENTUAL -> followers();
    };
  }

  private List<String> nodes() {
    return locations.stream().map(location -> location.address(0)).toList();
  }

  private List<String> followers() {
    return nodes().stream().filter(address -> !address.equals(leader)).toList();
  }

  @Override
  public Optional<Leader> leader() {
    findLeader();
    var address = leader;
    var followers = followers();
    var index = nodes().indexOf(address);
    return Optional.of(
        new Leader() {
          @Override
          public ClientPool survivingClients(BenchmarkCase row) {
            return clients(row, followers);
          }

          @Override
          public boolean isCurrent() {
            findLeader();
            return leader.equals(address);
          }

          @Override
          public void kill() {
            processes().get(index).destroyForcibly();
          }

          @Override
          public void restart() throws IOException {
            relaunch(index);
            awaitCaughtUp(address);
          }
        });
  }

  /** Returns whether a node serves a linearizable read, which requires it to have caught up. */
  private static boolean servesReads(String address) {
    var channel = open(address);
    try {
      return KVGrpc.newBlockingStub(channel)
              .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .range(RangeRequest.newBuilder().setKey(READY).build())
              .getKvsCount()
          > 0;
    } finally {
      channel.shutdownNow();
    }
  }
}
