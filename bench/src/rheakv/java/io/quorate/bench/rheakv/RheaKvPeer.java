package io.quorate.bench.rheakv;

import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.client.RheaKVStore;
import com.alipay.sofa.jraft.rhea.options.RpcOptions;
import com.alipay.sofa.jraft.rhea.options.configured.BatchingOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.MultiRegionRouteTableOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.PlacementDriverOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RheaKVStoreOptionsConfigured;
import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.OperationType;
import io.quorate.bench.peers.JavaLauncher;
import io.quorate.bench.peers.NodeLocation;
import io.quorate.bench.peers.Peer;
import io.quorate.bench.peers.ServerProcesses;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Runs a three-node RheaKV cluster. */
public final class RheaKvPeer extends ServerProcesses implements Peer {
  /** The ID of the default region, which covers all keys. */
  private static final long REGION = -1;

  /**
   * The JVM flags of the servers. RheaKV's serializer needs reflective access to JDK classes. The
   * heap is ample for this load, and the other flags only suppress warnings and logging.
   */
  private static final List<String> FLAGS =
      List.of(
          "-Xmx1g",
          "--add-opens=java.base/java.lang=ALL-UNNAMED",
          "--add-opens=java.base/java.util=ALL-UNNAMED",
          "--add-opens=java.base/java.util.concurrent=ALL-UNNAMED",
          "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow");

  private String addresses = "";

  @Override
  public String name() {
    return "rheakv";
  }

  @Override
  public Optional<String> meaning(BenchmarkCase row) {
    return Optional.of(
        switch (row.work()) {
          case PUT -> row.separate() ? "put, clients that do not batch" : "put, one client";
          case GET -> "get at the leader, one client";
          case GET_LEASE -> "get at the leader, one client; lease reads are not the default";
          case GET_FOLLOWER -> "get at all nodes in turn, one client";
          case GET_EVENTUAL -> "get that is not \"safe\" at all nodes in turn, one client";
        });
  }

  @Override
  public void start(Path directory) throws IOException {
    var locations = NodeLocation.allocateThree(directory);
    addresses = locations.stream().map(each -> each.address(0)).collect(Collectors.joining(","));
    for (var location : locations) launch(command(location), location.directory());
    var store = open(BenchmarkCase.PUT_1);
    try {
      var ready = "ready".getBytes(StandardCharsets.UTF_8);
      await("RheaKV accepts writes", () -> store.bPut("ready", ready));
    } finally {
      store.shutdown();
    }
  }

  private List<String> command(NodeLocation location) {
    var command = new ArrayList<>(JavaLauncher.command(this, FLAGS));
    command.add(RheaKvServer.class.getName());
    command.addAll(
        List.of(location.directory().toString(), Integer.toString(location.port()), addresses));
    return command;
  }

  private RheaKVStore open(BenchmarkCase row) {
    var regions =
        MultiRegionRouteTableOptionsConfigured.newConfigured()
            .withInitialServerList(REGION, addresses)
            .config();
    var options =
        RheaKVStoreOptionsConfigured.newConfigured()
            .withClusterName(RheaKvServer.CLUSTER)
            .withOnlyLeaderRead(
                row.work() == OperationType.GET || row.work() == OperationType.GET_LEASE)
            .withPlacementDriverOptions(
                PlacementDriverOptionsConfigured.newConfigured()
                    .withFake(true)
                    .withRegionRouteTableOptionsList(regions)
                    .config());
    if (row.separate()) {
      // Disable the per-client thread pools, which would dominate the measurement with hundreds of
      // clients.
      options
          .withBatchingOptions(
              BatchingOptionsConfigured.newConfigured().withAllowBatching(false).config())
          .withUseParallelKVExecutor(false)
          .withRpcOptions(withoutThreads());
    }
    var store = new DefaultRheaKVStore();
    if (!store.init(options.config()))
      throw new IllegalStateException("the RheaKV client failed to start");
    return store;
  }

  /** Returns RPC options without a callback pool, so that callbacks run on the I/O threads. */
  private static RpcOptions withoutThreads() {
    var options = new RpcOptions();
    options.setCallbackExecutorCorePoolSize(0);
    options.setCallbackExecutorMaximumPoolSize(0);
    return options;
  }

  @Override
  public String version() {
    return JavaLauncher.version(this, "jraft-rheakv-core");
  }

  @Override
  public ClientPool clients(BenchmarkCase row) {
    var stores = new ArrayList<RheaKVStore>();
    for (var i = 0; i < row.connections(1); i++) stores.add(open(row));
    var safe = row.work() != OperationType.GET_EVENTUAL;
    return new ClientPool(
        stores.stream().map(store -> new RheaKvTarget(store, safe)).toList(),
        () -> stores.forEach(RheaKVStore::shutdown));
  }
}
