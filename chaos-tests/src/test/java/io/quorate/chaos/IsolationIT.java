package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Document;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import io.quorate.harness.drill.DrillLock;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks that locks and small reads overtake bulk work, on real processes and slow links. */
@Tag(Tier.SERIAL)
class IsolationIT {
  /** The backlog of puts needs almost half a minute at this rate. */
  private static final int SLOW_KILOBITS = 4_000;

  private static final int PUTS = 200;
  private static final int VALUE_BYTES = 64 << 10;

  @SuppressWarnings("NullAway.Init") // The first extension assigns it.
  private static VirtualNetwork network;

  @RegisterExtension
  @Order(1)
  static final BeforeAllCallback CREATE_NETWORK =
      _ -> {
        Privileged.require("slow links", FaultInjectionPrivileges.missingForNetworks());
        network = VirtualNetwork.create();
      };

  @RegisterExtension
  @Order(2)
  static final AfterAllCallback CLOSE_NETWORK = _ -> network.close();

  @RegisterExtension
  @Order(3)
  static final SharedCluster CLUSTER =
      new SharedCluster(Cluster.named("isolation").site(number -> network.allocate(number)));

  private final Cluster cluster = CLUSTER.get();

  @Test
  void aLockOvertakesAnotherClientsWritesOnTheLeader() throws Exception {
    List<Future<WriteReply>> puts;
    try (var _ = slowFollowers(SLOW_KILOBITS)) {
      puts = assertLockOvertakesPuts(cluster.leader());
    }
    for (var put : puts) put.get();
  }

  @Test
  void aLockOvertakesAnotherClientsForwardedWrites() throws Exception {
    var follower = cluster.followers().getFirst();
    List<Future<WriteReply>> puts;
    network.limitOutbound(follower, SLOW_KILOBITS);
    try {
      puts = assertLockOvertakesPuts(follower);
    } finally {
      network.removeOutboundLimit(follower);
    }
    for (var put : puts) put.get();
  }

  /** The puts bypass the Java client, which would keep its backlog to itself. */
  private static List<Future<WriteReply>> assertLockOvertakesPuts(ClusterNode node) {
    var put = WriteRequest.newBuilder().setTimeoutMs((int) Cluster.TIMEOUT.toMillis());
    put.getOperationBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("bulk"))
        .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]));
    var stub = KvGrpc.newFutureStub(node.direct().channel());
    var puts = new ArrayList<Future<WriteReply>>();
    for (var i = 0; i < PUTS; i++) puts.add(stub.write(put.build()));
    await().until(() -> completed(puts) >= 5);
    try (var client = clientOf(node);
        var lock = client.locks().acquire("lock")) {
      client.leases().keepAlive(lock.leaseId());
    }
    assertOvertaken(puts);
    return puts;
  }

  @Test
  void aLockOvertakesItsOwnClientsWritesButItsReleaseDoesNot() throws Exception {
    try (var client = cluster.clientBuilder().timeout(Cluster.TIMEOUT).maxInFlight(PUTS).build();
        var limit = slowFollowers(SLOW_KILOBITS)) {
      var puts =
          IntStream.range(0, PUTS)
              .mapToObj(_ -> client.kv().async().put("bulk", "v".repeat(VALUE_BYTES)))
              .toList();
      try (var lock = client.locks().acquire("lock")) {
        client.leases().keepAlive(lock.leaseId());
        assertOvertaken(puts);
        limit.lift();
      }
      try (var next = cluster.client().locks().acquire("lock")) {
        puts.forEach(put -> assertTrue(put.join().revision() < next.fencingToken()));
      }
    }
  }

  @Test
  void anImportSlowsDownToTheSpeedOfTheLinks(@TempDir Path directory) throws Exception {
    // Sent at once, these values would take longer than the timeout.
    var lines = IntStream.range(0, 150).mapToObj(i -> "import/" + i + "\t" + "v".repeat(100_000));
    Files.write(directory.resolve("pairs.tsv"), lines.toList());
    try (var _ = slowFollowers(20_000)) {
      new CliRunner(directory)
          .run("--endpoints", cluster.leader().address(), "kv", "import", "pairs.tsv")
          .expect(0);
    }
  }

  @Test
  void locksWatchesAndSmallReadsOvertakeLargeQueries() {
    var leader = cluster.leader();
    var large = cluster.client().collection("large").withTimeout(Duration.ofMinutes(10));
    large.create(CollectionOptions.documents());
    large.upsertAll(
        IntStream.range(0, 10_000).mapToObj(i -> Document.of("d" + i).with("n", i)).toList());
    var slow =
        IntStream.range(-200, 0).mapToObj(i -> Filter.lt("n", i)).reduce(Filter::or).orElseThrow();
    try (var client = clientOf(leader)) {
      var small = client.collection("small");
      small.create(CollectionOptions.documents());
      small.upsert(Document.of("only").with("n", -1000));
      var queries =
          IntStream.range(0, 100)
              .mapToObj(_ -> large.async().query(DocumentQuery.where(slow)))
              .toList();
      await().until(() -> completed(queries) > 0);

      client.locks().acquire("lock").close();
      client.kv().scanPage(ScanOptions.prefix("small/"));
      client.kv().watch("key").open().close();
      assertEquals(1, small.count(slow));
      assertEquals(0, client.collection("large").count(slow), "large reads take turns");
      assertOvertaken(queries);

      queries.forEach(query -> query.cancel(true));
      await()
          .until(() ->
              leader.httpGet("/metrics").matches("(?s).*\nquorate_reads_large\\S* 0\\.0\n.*"));
    }
  }

  @Test
  void theDrillPassesAndRemovesItsData(@TempDir Path directory) {
    new CliRunner(directory)
        .run("--endpoints", cluster.leader().address(), "drill", "run", "noisy-neighbor")
        .expect(0);
    assertTrue(
        cluster.client().collections().stream()
            .noneMatch(it -> it.name().startsWith("quorate-drill")));
    try (var keys = cluster.client().kv().scan(ScanOptions.prefix("quorate-drill"))) {
      assertEquals(0, keys.stream().count());
    }
  }

  @Test
  void anInterruptedDrillReleasesItsLock(@TempDir Path directory) throws Exception {
    var kv = cluster.client().kv();
    var log = directory.resolve("drill.log").toFile();
    var endpoint = cluster.leader().address();
    var drill =
        new CliRunner(directory)
            .start(log, log, "--endpoints", endpoint, "drill", "run", "step-down");
    try {
      await().until(() -> !kv.scanPage(ScanOptions.prefix("quorate-drill/")).kvs().isEmpty());
    } finally {
      drill.destroy();
      drill.waitFor();
    }
    assertEquals(Optional.empty(), kv.get(DrillLock.KEY).valueString());
  }

  private static QuorateClient clientOf(ClusterNode node) {
    return node.clientBuilder().discover(false).timeout(Cluster.TIMEOUT).build();
  }

  private static void assertOvertaken(List<? extends Future<?>> earlier) {
    var count = completed(earlier);
    assertTrue(
        count < earlier.size() * 3L / 4,
        count + " of " + earlier.size() + " earlier requests came first");
  }

  private static long completed(List<? extends Future<?>> requests) {
    return requests.stream().filter(Future::isDone).count();
  }

  private SlowLinks slowFollowers(int kilobits) {
    var links = new SlowLinks(new ArrayList<>(cluster.followers()));
    links.nodes.forEach(node -> network.limitInbound(node, kilobits));
    return links;
  }

  private record SlowLinks(List<ClusterNode> nodes) implements AutoCloseable {
    void lift() {
      nodes.forEach(network::removeInboundLimit);
      nodes.clear();
    }

    @Override
    public void close() {
      lift();
    }
  }
}
