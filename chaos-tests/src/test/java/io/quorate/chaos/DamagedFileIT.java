package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FileCorruption;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.NodeStatus;
import io.quorate.client.WriteConcern;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Tests that a node never serves data from a corrupted file. The node must report which file is
 * corrupted and how to repair it, and the rest of the cluster must stay available.
 */
class DamagedFileIT {
  private static final int VALUE_BYTES = 16 << 10;
  private static final int WRITES = 600;
  private static final Pattern CLOSED_SEGMENT = Pattern.compile("log_\\d+-\\d+");
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

  @Test
  void nodeWithACorruptedLogKeepsTheSegmentAndCatchesUp() throws Exception {
    Cluster.named("damaged-log")
        .inProcess()
        .set("raft.log_segment_size", "4MiB")
        .run(this::damageLog);
  }

  private void damageLog(Cluster cluster) throws IOException {
    try (var data = fill(cluster);
        var load = BackgroundWriters.start(cluster.client(), 2).paced()) {
      var node = cluster.followers().getFirst();
      var oldId = cluster.status(node).id();
      node.terminate();
      var file = FileCorruption.flipBytes(node.data(), CLOSED_SEGMENT);
      node.start();
      cluster.awaitAllServing();
      load.awaitAcknowledged(100);

      assertTrue(node.log().contains(file.getFileName() + " is damaged"));
      assertTrue(Files.exists(node.group().resolve("damaged-log").resolve(file.getFileName())));
      assertEquals(oldId, cluster.status(node).id());
      load.stop();
      data.verify(cluster);
      load.verify(cluster);
    }
  }

  @Test
  void nodeWithCorruptedStateHaltsAndRecoversAfterAStateWipe() throws Exception {
    Cluster.named("damaged-state")
        .inProcess()
        .set("state.flush_bytes", "1MiB")
        .allowErrors("could not be applied", "StateMachineUpdater", "(?i)corrupt|damaged|halt")
        .run(this::damageState);
  }

  private void damageState(Cluster cluster) throws Exception {
    try (var data = fill(cluster);
        var load = BackgroundWriters.start(cluster.client(), 2).paced()) {
      var node = cluster.followers().getFirst();
      var oldId = cluster.status(node).id();
      node.terminate();
      var file = FileCorruption.flipKeyTable(node.data());
      node.start();
      awaitHalted(cluster, node);
      assertNamesFileAndRemedy(cluster.status(node).reason().orElse(""), file, "resync");
      assertNamesFileAndRemedy(readyz(node), file, "resync");
      assertThrows(StatusRuntimeException.class, () -> scan(node));
      load.awaitAcknowledged(100);

      node.terminate();
      node.wipeState();
      node.start();
      cluster.awaitAllServing();
      assertEquals(
          oldId,
          cluster.status(node).id(),
          "the node should keep its ID because its votes and log are intact");
      load.stop();
      data.verify(cluster);
      load.verify(cluster);
    }
  }

  /** Writes enough data to close a log segment and flush a table, and stops the writers. */
  private static BackgroundWriters fill(Cluster cluster) {
    try (var writers = BackgroundWriters.start(cluster.client(), 4, VALUE_BYTES)) {
      writers.awaitAcknowledged(WRITES);
      cluster.client().kv().withWriteConcern(WriteConcern.ALL).put("filled", "yes");
      return writers;
    }
  }

  /**
   * Scans the node's keys repeatedly until the node detects the corruption and halts. Without the
   * scans, the node might never read the corrupt blocks. Scans must fail once the node has halted.
   */
  private static void awaitHalted(Cluster cluster, ClusterNode node) {
    Await.until(
        node + " halts",
        Cluster.TIMEOUT,
        () -> {
          try {
            scan(node);
          } catch (StatusRuntimeException e) {
            // A failed scan is expected while the node is starting or after it has detected the
            // corruption.
          }
          return cluster.status(node).state() == NodeStatus.State.HALTED;
        },
        cluster::describe);
  }

  private static void scan(ClusterNode node) {
    node.direct().scan("load/", CALL_TIMEOUT, (key, value) -> {});
  }

  private static String readyz(ClusterNode node) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create("http://" + node.http() + "/readyz")).build();
    try (var http = HttpClient.newHttpClient()) {
      var reply = http.send(request, HttpResponse.BodyHandlers.ofString());
      assertEquals(503, reply.statusCode());
      return reply.body();
    }
  }

  private static void assertNamesFileAndRemedy(String text, Path file, String advice) {
    TestLog.line("%s", text);
    assertTrue(
        text.contains(file.getFileName().toString()),
        () -> "the message does not name the file: " + text);
    assertTrue(text.contains(advice), () -> "the message does not suggest a remedy: " + text);
  }
}
