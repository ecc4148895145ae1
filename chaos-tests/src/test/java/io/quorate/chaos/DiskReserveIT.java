package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DiskFullException;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateClient;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fills the disks of three nodes with incompressible data under random keys, which makes
 * compactions and index merges large, and then deletes every other record. No member may restart,
 * no read may fail, and the deleted space must become usable.
 */
class DiskReserveIT {
  /**
   * The size of a test.
   *
   * @param settleTime how long writes must be rejected before the disks count as full; trimming the
   *     logs frees space at first
   */
  private record Scale(int megabytes, Duration settleTime, Duration timeout) {
    static final Scale SHORT = new Scale(256, Duration.ofSeconds(3), Cluster.TIMEOUT);
    static final Scale FULL = new Scale(2048, Duration.ofSeconds(40), Duration.ofMinutes(10));
  }

  private final SplittableRandom random = TestSeed.random("disk-reserve");

  @Test
  void valuesFillSmallDisks() throws Exception {
    run(small("reserve-values"), Scale.SHORT, true, new Values());
  }

  @Test
  @Tag(Tier.SERIAL)
  void indexedDocumentsFillSmallDisks() throws Exception {
    run(small("reserve-documents"), Scale.SHORT, true, new Documents());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag(Tier.STORAGE)
  @Timeout(1800)
  void valuesFillDisksWithDefaultSettings(boolean stopsOne) throws Exception {
    run(defaults("reserve-values-" + stopsOne), Scale.FULL, stopsOne, new Values());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag(Tier.STORAGE)
  @Timeout(1800)
  void indexedDocumentsFillDisksWithDefaultSettings(boolean stopsOne) throws Exception {
    run(defaults("reserve-documents-" + stopsOne), Scale.FULL, stopsOne, new Documents());
  }

  private static ClusterBuilder small(String name) {
    return Cluster.named(name)
        .set("disk.ballast_bytes", "0")
        .set("raft.log_retention_bytes", "8MiB")
        .set("change_log.bytes", "8MiB")
        .set("state.flush_interval", "1s");
  }

  /** Uses the product's defaults, with a memory budget at which three nodes fit on a machine. */
  private static ClusterBuilder defaults(String name) {
    return Cluster.named(name)
        .preset("lan")
        .productionJvm()
        .set("memory.budget", "2GiB")
        .set("disk.ballast_bytes", "64MiB");
  }

  private void run(ClusterBuilder builder, Scale scale, boolean stopsOne, Data data)
      throws Exception {
    Privileged.require("full disks", FaultInjectionPrivileges.missingForMounts());
    builder
        .beforeStart(cluster -> {
          for (var node : cluster.nodes()) {
            cluster.onClose(TmpfsDisk.mount(node.data(), scale.megabytes)::close);
          }
        })
        .run(cluster -> {
          if (stopsOne) {
            cluster.followers().getFirst().terminate();
          }
          new Scenario(cluster, scale, data).run();
        });
  }

  private static final class Scenario {
    private final Cluster cluster;
    private final Scale scale;
    private final Data data;
    private final List<ClusterNode> nodes;
    private final List<List<String>> written = new ArrayList<>();
    private final LongAccumulator leastFree = new LongAccumulator(Math::min, Long.MAX_VALUE);
    private final long startNanos = System.nanoTime();

    Scenario(Cluster cluster, Scale scale, Data data) {
      this.cluster = cluster;
      this.scale = scale;
      this.data = data;
      this.nodes = cluster.nodes().stream().filter(ClusterNode::isRunning).toList();
    }

    void run() {
      data.create(cluster.client());
      String kept = data.write(cluster.client()).getFirst();
      var done = new AtomicBoolean();
      var reads =
          CompletableFuture.runAsync(
              () -> readUntil(done, kept), task -> Thread.ofPlatform().start(task));
      try {
        fillDeleteAndRefill();
      } finally {
        done.set(true);
      }
      reads.join();
      assertNoRestart();
      // The cluster's final checks need disks that are not full.
      written.forEach(keys -> data.delete(cluster.client(), keys));
    }

    private void fillDeleteAndRefill() {
      long acceptedNanos = System.nanoTime();
      while (System.nanoTime() - acceptedNanos < scale.settleTime.toNanos()) {
        if (tryWrite()) {
          acceptedNanos = System.nanoTime();
        }
      }
      int full = written.size();
      report("the disks are full");
      assertTrue(full > scale.megabytes / 8, "the disks were full after " + full + " MB");
      nodes.forEach(node -> data.search(node.client()));

      long freeBefore = leastFreeNow();
      IntStream.range(0, full / 2).forEach(i -> data.delete(cluster.client(), written.get(2 * i)));
      report("half of the data is deleted");
      Await.until(
          "the disks have room again without any write",
          scale.timeout,
          () -> leastFreeNow() > freeBefore + ((long) full << 20) / 4,
          this::usage);
      report("the space is free");

      var deadline = System.nanoTime() + scale.timeout.toNanos();
      // Not all of the deleted data fits again, because the vector index was still incomplete.
      while (written.size() < full + full / 8) {
        assertTrue(
            tryWrite() || System.nanoTime() - deadline < 0,
            () -> "writes did not resume: " + usage());
      }
      report("a quarter of the deleted data is replaced");
      nodes.forEach(node -> data.search(node.client()));
    }

    private boolean tryWrite() {
      // The reserve must hold the writes until the leader notices full disks, so a small reserve
      // needs a lower rate.
      if (scale.equals(Scale.SHORT)) {
        Await.pause();
      }
      try {
        return written.add(data.write(cluster.client()));
      } catch (DiskFullException e) {
        Await.pause();
        return false;
      } finally {
        if (written.size() % 16 == 0) {
          assertNoRestart();
          nodes.forEach(node -> data.search(node.client()));
        }
      }
    }

    private void readUntil(AtomicBoolean done, String key) {
      while (!done.get()) {
        for (var node : nodes) {
          assertTrue(data.exists(node.client(), key), node + " lost " + key);
          leastFree.accumulate(free(node));
        }
        Await.pause();
      }
    }

    private void assertNoRestart() {
      for (var node : nodes) {
        assertTrue(node.isRunning(), node + " has exited");
        for (var text : List.of("the local Raft member", "No space left", "rebuilding the")) {
          assertEquals(0, node.log().count(text), () -> node + " logged \"" + text + "\"");
        }
      }
    }

    private String usage() {
      return InProcessCli.run("--endpoints", nodes.getFirst().address(), "usage").out();
    }

    private long leastFreeNow() {
      return nodes.stream().mapToLong(Scenario::free).min().orElseThrow();
    }

    private static long free(ClusterNode node) {
      return node.data().toFile().getUsableSpace();
    }

    private void report(String step) {
      TestLog.line(
          "%d s: %s; %d MB written, %s MiB free, at least %d MiB so far",
          Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(),
          step,
          written.size(),
          nodes.stream().map(node -> free(node) >> 20).toList(),
          leastFree.get() >> 20);
    }
  }

  /** A kind of records. */
  private interface Data {
    default void create(QuorateClient client) {}

    /** Writes about 1 MB in one request, and returns the keys. */
    List<String> write(QuorateClient client);

    void delete(QuorateClient client, List<String> keys);

    boolean exists(QuorateClient client, String key);

    default void search(QuorateClient client) {}
  }

  private String randomKey() {
    return Long.toHexString(random.nextLong());
  }

  private final class Values implements Data {
    @Override
    public List<String> write(QuorateClient client) {
      var value = new byte[1_000_000];
      random.nextBytes(value);
      String key = randomKey();
      client.kv().put(key, value);
      return List.of(key);
    }

    @Override
    public void delete(QuorateClient client, List<String> keys) {
      keys.forEach(client.kv()::delete);
    }

    @Override
    public boolean exists(QuorateClient client, String key) {
      return client.kv().get(key).found();
    }
  }

  /** Documents of 10 KB, all of which is indexed. */
  private final class Documents implements Data {
    private static final int DIMENSION = 1536;

    private static DocumentCollection collection(QuorateClient client) {
      return client.collection("documents").withTimeout(Cluster.TIMEOUT);
    }

    @Override
    public void create(QuorateClient client) {
      collection(client)
          .create(
              CollectionOptions.vectors(DIMENSION, DistanceMetric.COSINE).withTextFields("text"));
    }

    @Override
    public List<String> write(QuorateClient client) {
      var documents =
          Stream.generate(() -> Document.of(randomKey(), vector(), Map.of("text", text())))
              .limit(100)
              .toList();
      collection(client).upsert(documents);
      return documents.stream().map(Document::id).toList();
    }

    private float[] vector() {
      var vector = new float[DIMENSION];
      for (int i = 0; i < DIMENSION; i++) {
        vector[i] = random.nextFloat() - 0.5f;
      }
      return vector;
    }

    private String text() {
      return Stream.generate(() -> randomKey() + randomKey())
          .limit(120)
          .collect(Collectors.joining(" ", "common ", ""));
    }

    @Override
    public void delete(QuorateClient client, List<String> keys) {
      collection(client).delete(keys);
    }

    @Override
    public boolean exists(QuorateClient client, String key) {
      return collection(client).get(key).isPresent();
    }

    @Override
    public void search(QuorateClient client) {
      assertFalse(collection(client).search(vector(), 3).hits().isEmpty());
      assertFalse(collection(client).search("common", 3).hits().isEmpty());
    }
  }
}
