package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.store.Checkpoint;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that nodes whose header tables hold all, some and none of the keys compute the same
 * results and digests. As in a server, each table is loaded while entries are applied.
 */
@Tag("integration") // slow
class HeaderCoverageTest {
  private static final int KEYS = 1_500;

  @TempDir Path directory;

  @Test
  void nodesAgreeAfterCrashesAFullSyncAndARestore() {
    Seeds.check(
        1,
        random -> {
          try (var cluster = new Cluster(Files.createTempDirectory(directory, "run"), random)) {
            cluster.writeAllKeys();
            cluster.runWithCrashes();

            cluster.some.install(cluster.checkpointOf(cluster.all));
            cluster.all.install(cluster.checkpointOf(cluster.none));
            cluster.none.install(cluster.checkpointOf(cluster.some));
            cluster.runWithCrashes();

            cluster.restore(cluster.checkpointOf(cluster.some));
            cluster.runWithCrashes();
            cluster.writeAllKeys();
            cluster.compare();
          }
        });
  }

  private static final class Cluster implements AutoCloseable {
    final Node all;
    final Node some;
    final Node none;
    private final List<Node> nodes;
    private final Path root;
    private final Random random;
    private final RandomEntries entries;
    private final List<Entry> log = new ArrayList<>();
    private final List<List<AppliedCommand>> results = new ArrayList<>();

    Cluster(Path root, Random random) {
      this.root = root;
      this.random = random;
      this.entries = new RandomEntries(random, KEYS);
      all = new Node(root.resolve("all"), 1 << 20);
      some = new Node(root.resolve("some"), 32 << 10);
      none = new Node(root.resolve("none"), 0);
      nodes = List.of(all, some, none);
    }

    /** Uses entries that exceed the work limit, so that all nodes must count the same work. */
    void writeAllKeys() {
      List<ProposedCommand> pending =
          IntStream.range(0, 2 * KEYS)
              .mapToObj(i -> TestOperations.put(RandomEntries.key(i % KEYS), value()))
              .map(ProposedCommand::of)
              .toList();
      append(new Entry(1, 1, pending));
      assertEquals(Results.DEFERRED, results.getLast().getLast().result());
    }

    private Bytes value() {
      return Bytes.wrap(new byte[random.nextInt(300)]);
    }

    void runWithCrashes() {
      for (Node node : nodes) {
        appendRandomEntries();
        node.engine.flush();
        appendRandomEntries();
        node.crash();
      }
      appendRandomEntries();
      compare();
    }

    private void appendRandomEntries() {
      for (int i = 1 + random.nextInt(40); i > 0; i--) {
        append(entries.next());
        entries.observe(results.getLast());
      }
    }

    private void append(Entry entry) {
      log.add(entry);
      for (Node node : nodes) {
        for (int next = (int) Math.max(0, node.engine.applied().index());
            next < log.size();
            next++) {
          List<AppliedCommand> found = node.engine.apply(1, next + 1L, log.get(next));
          if (next == results.size()) {
            results.add(found);
          }
          assertEquals(results.get(next), found, () -> "results of " + node.state.getFileName());
        }
      }
    }

    Checkpoint checkpointOf(Node node) throws IOException {
      return node.engine.checkpoint(newPath());
    }

    void restore(Checkpoint backup) throws IOException {
      Checkpoint initial = ClusterStateReset.begin(backup.directory(), newPath(), Bytes.utf8("{}"));
      nodes.forEach(node -> node.install(initial));
    }

    private Path newPath() throws IOException {
      return Files.createTempDirectory(root, "copy").resolve("state");
    }

    void compare() {
      long keys;
      try (StateView view = none.engine.view()) {
        keys = view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 1 << 30, true).records().size();
      }
      for (Node node : nodes) {
        node.loader.join();
        assertEquals(none.engine.digest(), node.engine.digest());
        try (StateView view = node.engine.view()) {
          assertTrue(view.scrub().isClean());
        }
      }
      assertTrue(all.engine.headerStats().complete());
      assertEquals(keys, all.engine.countKeys());
      assertFalse(some.engine.headerStats().complete());
      assertTrue(some.engine.headerStats().keys() > 0);
      assertEquals(0, none.engine.headerStats().keys());
    }

    @Override
    public void close() {
      nodes.forEach(node -> node.engine.close());
    }
  }

  private static final class Node {
    final Path state;
    private final StoreOptions options;
    Engine engine;
    CompletableFuture<Void> loader;

    Node(Path state, long headerTableBytes) {
      this.state = state;
      this.options =
          new StoreOptions(1 << 20, 4 << 20, 1 << 20, 0, headerTableBytes, 64 << 20, 64, 1);
      open();
    }

    private void open() {
      engine = Engine.open(state, options);
      loader = CompletableFuture.runAsync(engine::loadHeaders, Thread.ofPlatform()::start);
    }

    /** Loses the unflushed entries, because RocksDB has no write-ahead log. */
    void crash() {
      engine.close();
      open();
    }

    void install(Checkpoint checkpoint) {
      engine.close();
      new StateDirectory(state).install(checkpoint);
      open();
    }
  }
}
