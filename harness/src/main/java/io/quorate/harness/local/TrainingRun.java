package io.quorate.harness.local;

import io.quorate.client.QuorateClient;
import io.quorate.harness.os.Ports;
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
 * What a JVM does while the build records its AOT cache (JEP 483, 515): three nodes in one process
 * and the everyday calls. What is not done here starts as slowly as without a cache, and works as
 * well.
 *
 * <p>Nothing of the command line's parser is touched: its class files are of a version that the
 * cache cannot hold, and JDK 25.0.3 crashes while it archives a lambda with such a type.
 */
public final class TrainingRun {
  private static final int NODES = 3;
  private static final int OPERATIONS = 300;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private TrainingRun() {}

  @SuppressWarnings("CatchAndPrintStackTrace") // the build shows it
  public static void main(String[] args) throws Exception {
    RocksLibrary.extractNextToJar(); // which nodes then need not do, each for itself
    // Its name is given by whoever records with a node's options; others are not used.
    if (args.length > 0) AotCache.seal(Path.of(System.getProperty("java.class.path")), args[0]);
    var folder = Files.createTempDirectory("quorate-training");
    var status = 1;
    try {
      run(folder);
      status = 0;
    } catch (Exception e) {
      e.printStackTrace();
    }
    try {
      DurableFiles.deleteTree(folder);
    } catch (IOException nodesStillWriteThere) {
      nodesStillWriteThere.printStackTrace();
    }
    System.exit(status); // also ends what libraries have left running, and nodes after a failure
  }

  private static void run(Path folder) throws Exception {
    var settings = Map.of("preset", "ci", "disk.ballast_bytes", "1MiB");
    var cluster = ClusterFile.of(folder, NODES, 0, Ports.blocks(NODES), settings);
    run(cluster, OPERATIONS, true);
    run(cluster, 1, false); // on what it left: nodes are more often started again than made
  }

  private static void run(ClusterFile cluster, int operations, boolean promotes) throws Exception {
    var nodes = new ArrayList<Node>();
    for (var local : cluster.nodes()) {
      NodeConfigFile.write(cluster, local);
      nodes.add(
          new Node(io.quorate.server.config.NodeConfig.load(local.config(), Map.of(), Map.of())));
    }
    var starts = nodes.stream().map(TrainingRun::start).toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(starts).orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    for (var local : cluster.nodes()) {
      awaitWritable(local);
    }
    use(cluster.endpoints(), operations, promotes);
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

  /** As {@code quorate up} asks. */
  private static void awaitWritable(LocalNode node) throws InterruptedException {
    var deadline = System.nanoTime() + PATIENCE.toNanos();
    while (!Boolean.TRUE.equals(writable(node))) {
      if (System.nanoTime() > deadline) {
        throw new IllegalStateException("no leader within " + PATIENCE);
      }
      Thread.sleep(50);
    }
  }

  private static @Nullable Object writable(LocalNode node) {
    try {
      return NodeHttp.get(node, "/writable").get("writable");
    } catch (IOException e) {
      return null;
    }
  }

  private static void use(List<String> endpoints, int operations, boolean promotes) {
    try (var client =
        QuorateClient.builder().endpoints(endpoints).timeout(Duration.ofSeconds(5)).build()) {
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
      if (promotes) { // nobody can wait for class files while there is no primary
        var replication = client.replication().withTimeout(PATIENCE);
        replication.setAutoFailover(false);
        replication.promote("", false);
        kv.put("key", "value");
        replication.promote("", false);
        kv.put("key", "value");
        replication.setAutoFailover(true);
      }
    }
  }
}
