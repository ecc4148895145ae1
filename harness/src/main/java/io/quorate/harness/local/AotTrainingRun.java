package io.quorate.harness.local;

import io.quorate.client.QuorateClient;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.node.Node;
import io.quorate.store.DurableFiles;
import io.quorate.store.RocksLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The training workload that the build runs to record the AOT cache (JEP 483 and 515). It starts
 * three nodes in one process and issues common requests. Code that it does not exercise still
 * works, but starts as slowly as without a cache.
 *
 * <p>The workload must not use the command-line parser. The cache does not support the parser's
 * class file version.
 */
public final class AotTrainingRun {
  private static final int NODES = 3;
  private static final int OPERATIONS = 300;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private AotTrainingRun() {}

  @SuppressWarnings("CatchAndPrintStackTrace") // Stack traces go to the build output.
  public static void main(String[] args) throws Exception {
    // Extract RocksDB's native library once, so that nodes do not have to unpack it at every
    // startup.
    RocksLibrary.extractNextToJar();
    // The build passes the name of the AOT cache only when it records the cache with the JVM
    // options that nodes use. Only that cache is used later, so only that cache needs a checksum
    // file.
    if (args.length > 0)
      AotCache.writeChecksums(Path.of(System.getProperty("java.class.path")), args[0]);
    var directory = Files.createTempDirectory("quorate-training");
    var status = 1;
    try {
      run(directory);
      status = 0;
    } catch (Exception e) {
      e.printStackTrace();
    }
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException nodesStillWriteThere) {
      nodesStillWriteThere.printStackTrace();
    }
    // Exit explicitly to stop library threads and any nodes that a failure has left running.
    System.exit(status);
  }

  private static void run(Path directory) throws Exception {
    var settings = Map.of("preset", "ci", "disk.ballast_bytes", "1MiB");
    var cluster = ClusterFile.of(directory, NODES, 0, PortAllocator.blocks(NODES), settings);
    run(cluster, OPERATIONS, true);
    // Run again on the existing data, so that the AOT cache also covers a restart, which is more
    // common than a first startup.
    run(cluster, 1, false);
  }

  private static void run(ClusterFile cluster, int operations, boolean promotes) throws Exception {
    var nodes = new ArrayList<Node>();
    for (var local : cluster.nodes()) {
      NodeConfigFile.write(cluster, local);
      nodes.add(
          new Node(io.quorate.server.config.NodeConfig.load(local.config(), Map.of(), Map.of())));
    }
    var starts = nodes.stream().map(AotTrainingRun::start).toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(starts).orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    for (var local : cluster.nodes()) {
      awaitWritable(new NodeHttpClient(cluster), local);
    }
    runWorkload(cluster.endpoints(), operations, promotes);
    nodes.forEach(Node::close);
  }

  private static CompletableFuture<Void> start(Node node) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            node.start();
          } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        },
        task -> Thread.ofPlatform().daemon().start(task));
  }

  /** Waits until the node accepts writes, using the same request as {@code quorate up}. */
  private static void awaitWritable(NodeHttpClient http, LocalNode node)
      throws InterruptedException {
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!Boolean.TRUE.equals(writable(http, node))) {
      if (System.nanoTime() > deadline) {
        throw new IllegalStateException("no leader within " + TIMEOUT);
      }
      Thread.sleep(50);
    }
  }

  private static @Nullable Object writable(NodeHttpClient http, LocalNode node) {
    try {
      return http.get(node, "/writable").get("writable");
    } catch (IOException e) {
      return null;
    }
  }

  private static void runWorkload(List<String> endpoints, int operations, boolean promotes) {
    try (var client = QuorateClient.builder().endpoints(endpoints).timeout(TIMEOUT).build()) {
      var kv = client.kv();
      var calls = new ArrayList<CompletableFuture<?>>();
      for (var i = 0; i < operations; i++) {
        calls.add(kv.async().put("key/" + i, "value " + i));
        calls.add(kv.async().get("key/" + i));
        if (calls.size() >= 60) {
          calls.forEach(CompletableFuture::join);
          calls.clear();
        }
      }
      calls.forEach(CompletableFuture::join);
      if (promotes) {
        // Promote a replica, so that the AOT cache includes the classes that a promotion needs.
        var replication = client.replication();
        replication.setAutoFailover(false);
        replication.promote();
        kv.put("key", "value");
        replication.promote();
        kv.put("key", "value");
        replication.setAutoFailover(true);
      }
    }
  }
}
