package io.quorate.chaos.workload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.WriteConcern;
import io.quorate.history.Recorder;
import io.quorate.history.RecorderOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * The resources of one workload in one run: the cluster, a private key prefix, a history directory,
 * and clients that are closed with this context. Thread-safe.
 */
public final class WorkloadContext implements AutoCloseable {
  /**
   * The client timeout. It is short so that a request to a partitioned node does not block its
   * worker for long.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private static final int READ_BATCH_SIZE = 30;

  private final Cluster cluster;
  private final String name;
  private final Path directory;
  private final long seed;

  @GuardedBy("this")
  private final List<Path> files = new ArrayList<>();

  @GuardedBy("this")
  private final List<AutoCloseable> resources = new ArrayList<>();

  /** Creates the context of the workload {@code name}, and its history directory. */
  public WorkloadContext(Cluster cluster, String name, Path directory, long seed) {
    this.cluster = cluster;
    this.name = name;
    this.directory = directory;
    this.seed = seed;
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public List<ClusterNode> nodes() {
    return cluster.nodes();
  }

  /** Returns the node at the given 0-based index, modulo the cluster size. */
  public ClusterNode node(int number) {
    return nodes().get(Math.floorMod(number, nodes().size()));
  }

  /** Returns a key under this workload's private prefix. */
  public String key(String suffix) {
    return name + "/" + suffix;
  }

  /** Returns a random generator for a worker. Its sequence is determined by the seed. */
  public SplittableRandom random(int worker) {
    return new SplittableRandom(seed * 1_000_003 + name.hashCode() * 31L + worker);
  }

  /**
   * Returns a new client that routes requests to any available node. This client does not record
   * its operations in the test history, so the caller must do so.
   */
  public QuorateClient client() {
    return register(builder().build());
  }

  /** Returns a new client that sends all requests to the given node. */
  public QuorateClient client(ClusterNode node) {
    return register(builder(node).build());
  }

  /**
   * Returns a new client that routes requests to any available node and records its key-value
   * operations in the history of the session {@code name}.
   */
  public QuorateClient recordingClient(String name) {
    return register(builder().clientName(name).recordHistory(file(name)).build());
  }

  public QuorateClient recordingClient(String name, ClusterNode node) {
    return register(builder(node).clientName(name).recordHistory(file(name)).build());
  }

  private QuorateClientBuilder builder() {
    return cluster.clientBuilder().timeout(TIMEOUT).writeConcern(WriteConcern.COMMITTED);
  }

  private QuorateClientBuilder builder(ClusterNode node) {
    return cluster
        .clientBuilder()
        .endpoints(node.address())
        .discover(false)
        .timeout(TIMEOUT)
        .writeConcern(WriteConcern.COMMITTED);
  }

  /**
   * Opens a history file for the session {@code name}, which must be unique within the workload.
   */
  public Recorder recorder(String name) {
    try {
      return register(Recorder.open(file(name), name, RecorderOptions.DEFAULTS));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Retries a call for up to a minute until it succeeds. Intended for phases in which no fault is
   * active.
   */
  public <T> T retry(String description, Supplier<T> call) {
    return Await.value(
        description, Cluster.TIMEOUT, () -> Optional.of(call.get()), cluster::describe);
  }

  /** Performs and records final reads of {@code keys} on every running node with data. */
  void readOnAllNodes(List<Bytes> keys) {
    for (var node : cluster.dataNodes()) {
      var kv = recordingClient("final-" + node, node).kv();
      for (var first = 0; first < keys.size(); first += READ_BATCH_SIZE) {
        var batch = keys.subList(first, Math.min(keys.size(), first + READ_BATCH_SIZE));
        retry("the final reads on " + node + " succeed", () -> kv.multiGet(batch));
      }
    }
  }

  private synchronized Path file(String part) {
    var file = directory.resolve(part + ".jsonl");
    files.add(file);
    return file;
  }

  /** Returns the resource, which will be closed with this context. */
  public synchronized <T extends AutoCloseable> T register(T resource) {
    resources.add(resource);
    return resource;
  }

  /**
   * Returns the history files created so far. They are complete only after this context is closed.
   */
  public synchronized List<Path> files() {
    return List.copyOf(files);
  }

  /** Closes all clients and recorders. */
  @Override
  public synchronized void close() {
    for (var resource : resources.reversed()) {
      try {
        resource.close();
      } catch (Exception e) {
        throw new IllegalStateException(
            "failed to close a client or recorder; the history of " + name + " may be incomplete",
            e);
      }
    }
    resources.clear();
  }
}
