package io.quorate.harness.local;

import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateClient;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.LauncherOptions;
import io.quorate.server.config.LogFormat;
import io.quorate.server.logging.ServerLogging;
import io.quorate.server.node.Node;
import io.quorate.store.DurableFiles;
import io.quorate.store.RocksLibrary;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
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
 * The training workload that the build runs to record an AOT cache (JEP 483) or a CDS archive. It
 * starts three nodes in one process, issues common requests, and causes a failover. Code that it
 * does not exercise still works, but starts as slowly as without a cache.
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
    ServerLogging.install(LogFormat.TEXT, null);
    run(cluster, OPERATIONS, true);
    LauncherOptions.main(new String[] {"--config", cluster.nodes().getFirst().config().toString()});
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
    for (var local : cluster.nodes()) {
      sendHttpRequests(local);
    }
    if (!promotes) failOver(cluster, nodes);
    nodes.forEach(Node::close);
  }

  private static void sendHttpRequests(LocalNode node) throws IOException, InterruptedException {
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var base = URI.create("http://" + node.http());
      http.send(
          HttpRequest.newBuilder(base.resolve("/v1/keys/key"))
              .header("Content-Type", "application/json")
              .PUT(BodyPublishers.ofString("{\"value\": \"value\"}"))
              .build(),
          BodyHandlers.discarding());
      for (var path :
          List.of("/v1/keys/key", "/readyz", "/livez", "/metrics", "/replication/status")) {
        http.send(HttpRequest.newBuilder(base.resolve(path)).build(), BodyHandlers.discarding());
      }
    }
  }

  /** Stops the leader while no node accepts a transfer, so that the others hold an election. */
  private static void failOver(ClusterFile cluster, List<Node> nodes) {
    try (var client =
        QuorateClient.builder().endpoints(cluster.endpoints()).timeout(TIMEOUT).build()) {
      var leader = nodes.stream().filter(node -> node.status().getLeaderReady()).findAny();
      if (leader.isEmpty()) return;
      var followers =
          nodes.stream()
              .filter(node -> node != leader.get())
              .map(node -> node.status().getId())
              .toList();
      followers.forEach(client.admin()::drainNode);
      leader.get().close();
      client.kv().put("key", "value");
      followers.forEach(client.admin()::undrainNode);
    }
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

  /** A node that restarts opens the indexes of its collections before it serves. */
  private static void search(DocumentCollection collection) {
    collection.create(CollectionOptions.vectors(2, DistanceMetric.COSINE).withTextFields("text"));
    float[] vector = {1, 0};
    collection.insert(List.of(Document.of("id", vector, Map.of("text", "a word"))));
    var _ = collection.search(vector, 1);
    var _ = collection.search("word", 1);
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
        search(client.collection("training"));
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
