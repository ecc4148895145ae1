package io.quorate.e2e.embedded;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Bytes;
import io.quorate.client.QuorateException;
import io.quorate.e2e.ReplicatedNodes;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.api.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a node refuses to start if serving from its data directory would be unsafe, for
 * example because the directory is corrupt or was copied from another node.
 */
@Timeout(60)
@Tag("integration")
class StartupRejectionTest {
  @TempDir private Path root;

  private EmbeddedNodeBuilder node(String directory) {
    return Quorate.embedded().name("n1").dataDir(root.resolve(directory)).set("preset", "lan");
  }

  private static String startupError(EmbeddedNodeBuilder node) {
    return assertThrows(StartupException.class, () -> node.start().close()).toString();
  }

  @Test
  void rejectsACopiedDirectoryWhileTheOriginalRuns() throws IOException {
    try (var nodes = new ReplicatedNodes(root, "async", 1)) {
      nodes.start("n1");
      try (var client = nodes.client("n1").build()) {
        client.kv().put("key", "value");
      }
      // Stop the node before copying its directory, because a running node creates and deletes
      // files.
      nodes.stop("n1");
      copy(root.resolve("n1"), root.resolve("copy"));
      nodes.start("n1");
      var original = nodes.address("n1");

      var asReplica = startupError(node("copy").replicaOf(original));
      assertTrue(asReplica.contains("already running at " + original), asReplica);
      // Check that the failed startup above did not overwrite the original node's address in the
      // copied data directory. A node that starts as a primary has no other source for that
      // address.
      var asPrimary = startupError(node("copy").primary());
      assertTrue(asPrimary.contains("already running at " + original), asPrimary);
    }
    try (var moved = node("copy").primary().start()) {
      assertEquals(Optional.of("value"), moved.client().kv().get("key").valueString());
    }
  }

  @Test
  void haltAfterFileCorruptionLastsUntilTheOperatorClearsIt() throws IOException {
    var value = new byte[1 << 18];
    // Use random bytes, which cannot be compressed, so that the value fills most of the RocksDB
    // file that the test corrupts.
    new Random(1).nextBytes(value);
    try (var node = node("data").start()) {
      node.client().kv().put(Bytes.utf8("key"), Bytes.of(value));
    }
    var tables = tablesLargerThan(value.length);
    var marker = tables.getFirst().resolveSibling("WRONG");
    flipOneBit(tables);
    try (var node = node("data").start()) {
      var kv = node.client().kv().withTimeout(Duration.ofSeconds(1));
      soon()
          .until(
              () -> {
                assertThrows(QuorateException.class, () -> kv.get("key"));
                // Retry until the node has created its corruption marker file, because a read can
                // time out before it reaches the corrupt file.
                return Files.exists(marker);
              });
    }

    // Flip the bit back. The files are then intact, so only the persisted corruption marker can
    // prevent the node from starting.
    flipOneBit(tables);
    var error = startupError(node("data"));
    assertTrue(error.contains(".sst"), error);

    Files.delete(marker);
    try (var node = node("data").start()) {
      assertTrue(node.client().kv().get("key").found());
    }
  }

  private List<Path> tablesLargerThan(int bytes) throws IOException {
    try (var files = Files.walk(root)) {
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
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }
}
