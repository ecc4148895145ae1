package io.quorate.e2e.embedded;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateException;
import io.quorate.embedded.Quorate;
import io.quorate.server.api.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a node refuses to start if serving from its data directory would be unsafe, for
 * example because the directory is corrupt or was copied from another node.
 */
@Timeout(60)
class StartupRejectionIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  private static ClusterBuilder singleNode() {
    return Cluster.named("startup-rejection").inProcess().nodes(1);
  }

  private static String startupError(ClusterNode node, String... overrides) {
    return assertInstanceOf(StartupException.class, node.startExpectingFailure(overrides))
        .toString();
  }

  @Test
  void rejectsACopiedDirectoryWhileTheOriginalRuns() throws IOException {
    var cluster = clusters.start(singleNode().primary("async"));
    var original = cluster.node("n1");
    // The original's log diverges from the copy, so Raft's invariants hold only separately.
    var elsewhere = clusters.create(singleNode().nodes(0));
    var copy = elsewhere.addNode("copy", "node.name=n1", "replication.role=primary");
    original.client().kv().put("key", "value");
    // Stop the node before copying its directory, because a running node creates and deletes files.
    cluster.stop("n1");
    copy(original.data(), copy.data());
    cluster.start("n1");

    var asReplica =
        startupError(
            copy, "replication.role=replica", "replication.primary_address=" + original.address());
    assertTrue(asReplica.contains("already running at " + original.address()), asReplica);
    // Check that the failed startup above did not overwrite the original node's address in the
    // copied data directory. A node that starts as a primary has no other source for that address.
    var asPrimary = startupError(copy);
    assertTrue(asPrimary.contains("already running at " + original.address()), asPrimary);

    cluster.stop("n1");
    elsewhere.start("copy");
    assertEquals(Optional.of("value"), copy.client().kv().get("key").valueString());
  }

  @Test
  void haltAfterFileCorruptionLastsUntilTheOperatorClearsIt() throws IOException {
    var value = new byte[1 << 18];
    // Use random bytes, which cannot be compressed, so that the value fills most of the RocksDB
    // file that the test corrupts.
    new Random(1).nextBytes(value);
    var cluster = clusters.start(singleNode().allowErrors("this node halts"));
    var node = cluster.node("n1");
    node.client().kv().put(Bytes.utf8("key"), Bytes.of(value));
    cluster.stop("n1");
    var tables = tablesLargerThan(node, value.length);
    var marker = tables.getFirst().resolveSibling("WRONG");
    flipOneBit(tables);
    cluster.start("n1");
    var kv = node.client().kv().withTimeout(Duration.ofSeconds(1));
    await()
        .until(() -> {
          assertThrows(QuorateException.class, () -> kv.get("key"));
          // Retry until the node has created its corruption marker file, because a read can
          // time out before it reaches the corrupt file.
          return Files.exists(marker);
        });
    cluster.stop("n1");

    // Flip the bit back. The files are then intact, so only the persisted corruption marker can
    // prevent the node from starting.
    flipOneBit(tables);
    // A server would keep running to report the halt, but the embedded API throws.
    var embedded =
        Quorate.embedded().name("n1").dataDir(node.data()).listen("127.0.0.1", node.port());
    var error = assertThrows(StartupException.class, () -> embedded.start().close()).toString();
    assertTrue(error.contains(".sst"), error);

    Files.delete(marker);
    cluster.start("n1");
    assertTrue(node.client().kv().get("key").found());
  }

  private static List<Path> tablesLargerThan(ClusterNode node, int bytes) throws IOException {
    try (var files = Files.walk(node.data())) {
      return files
          .filter(file -> file.toString().endsWith(".sst") && file.toFile().length() > bytes)
          .toList();
    }
  }

  private static void flipOneBit(List<Path> files) throws IOException {
    for (var file : files) {
      var bytes = Files.readAllBytes(file);
      bytes[bytes.length / 2] ^= 1;
      Files.write(file, bytes);
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }
}
