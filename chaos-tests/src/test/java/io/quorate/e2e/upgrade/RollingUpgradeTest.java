package io.quorate.e2e.upgrade;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.quorate.client.Bytes;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import io.quorate.command.Entry;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.e2e.TestBackups;
import io.quorate.e2e.TestPorts;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a cluster from this build to the {@link NextRelease}, while clients write. The node n1
 * runs the next release from the start, so that each release gets a state that the other created.
 */
@Timeout(180)
@Tag("integration")
class RollingUpgradeTest {
  private static final List<String> MEMBERS = List.of("n1", "n2", "n3");
  private static final int WRITERS = 2;
  private static final int WRITES_PER_STEP = 100;

  private final Map<String, Integer> ports = new TreeMap<>();
  private final Map<String, AutoCloseable> running = new ConcurrentHashMap<>();
  private final Set<Bytes> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastKey = new AtomicLong();
  private volatile boolean writing = true;

  @TempDir private Path root;
  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();

  @AfterEach
  void stopAll() throws Exception {
    for (String name : List.copyOf(running.keySet())) stop(name);
  }

  @Test
  void losesNoWriteAndUsesTheNextVersionOnlyOnceAllMembersSupportIt() throws Exception {
    // Closing the loader would break its libraries' threads, which outlive the nodes.
    var next = new NextRelease();
    startCluster(next);
    String[] endpoints = MEMBERS.stream().map(this::address).toArray(String[]::new);
    try (var client = QuorateClient.builder().endpoints(endpoints).build()) {
      try (var writers = Executors.newVirtualThreadPerTaskExecutor()) {
        for (int i = 0; i < WRITERS; i++) writers.execute(() -> write(client));
        try {
          upgrade(client, next);
        } finally {
          writing = false;
        }
      }
      assertThisBuildIsRefused(client, next);

      for (List<Bytes> keys : Iterables.partition(acknowledged, 500)) {
        var found = client.kv().getAll(keys);
        for (int i = 0; i < keys.size(); i++) {
          assertTrue(found.get(i).isPresent(), "lost the acknowledged write " + keys.get(i));
          assertEquals(1, found.get(i).orElseThrow().version(), "applied once");
        }
      }
    }
  }

  private void upgrade(QuorateClient client, NextRelease next) throws Exception {
    awaitWrites();
    var _ = client.admin().transferLeadership("n3", Duration.ofSeconds(30));
    assertEquals(Entry.VERSION, next.backUp(address("n3"), repository()));
    stopUntilLogIsPurged(client, "n2");
    start(next, "n2");
    awaitFullSync(client, "n2");

    // An upgraded leader keeps the version while a member runs this build, or is down and may.
    var _ = client.admin().transferLeadership("n1", Duration.ofSeconds(30));
    awaitWrites();
    awaitAppliedByAll(client);
    stopUntilLogIsPurged(client, "n3");
    startWithFailingFullSync(client, "n3");
    awaitFullSync(client, "n3");
    assertEquals(Entry.VERSION, backUp(client, "n1").stateFormat());

    stop("n3");
    start(next, "n3");
    soon().until(() -> next.backUp(address("n3"), repository()) == Entry.VERSION + 1);
    awaitWrites();
    awaitAppliedByAll(client);
  }

  private void stopUntilLogIsPurged(QuorateClient client, String name) throws Exception {
    stop(name);
    awaitWrites();
    long missed = client.admin().status().commitIndex();
    var filler = "x".repeat(900_000);
    for (int i = 0; i < 16; i++) {
      var _ = client.kv().put("filler", filler);
    }
    for (String other : running.keySet()) {
      soon().until(() -> status(client, other).raft().logStartIndex() > missed);
    }
  }

  /** Keeps the other nodes from creating snapshots until the node reports that as its problem. */
  private void startWithFailingFullSync(QuorateClient client, String name) throws Exception {
    var blocked = running.keySet().stream().map(it -> root.resolve(it, "snapshots")).toList();
    for (Path directory : blocked) {
      DurableFiles.deleteTree(directory);
      Files.createFile(directory);
    }
    var started = CompletableFuture.runAsync(() -> start(name), Thread.ofPlatform()::start);
    var readyz =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:"
                        + (Objects.requireNonNull(ports.get(name)) + 2)
                        + "/readyz"))
            .build();
    try (var http = HttpClient.newHttpClient()) {
      Predicate<String> explains = it -> it.contains("the last full sync attempt failed");
      soon()
          .ignoreExceptions()
          .until(() -> http.send(readyz, BodyHandlers.ofString()).body(), explains);
      soon().ignoreExceptions().until(() -> status(client, name).reason().orElse(""), explains);
    }
    for (Path directory : blocked) {
      Files.delete(directory);
      Files.createDirectory(directory);
    }
    started.get(30, TimeUnit.SECONDS);
  }

  private void awaitFullSync(QuorateClient client, String name) {
    soon().until(() -> status(client, name).traffic().fullSyncs() > 0);
    awaitAppliedByAll(client);
  }

  private NodeStatus status(QuorateClient client, String name) {
    return client.admin().localStatus(address(name));
  }

  private void assertThisBuildIsRefused(QuorateClient client, NextRelease next) throws Exception {
    var store = BackupStore.open(repository().toString(), null, ProgressListener.NONE);
    assertThrows(RequestException.class, new BackupFinder(store).newest()::requireSupportedVersion);
    String backup = assertThrows(IOException.class, () -> backUp(client, "n1")).toString();
    assertTrue(backup.contains("use a version of Quorate that is as new as the sender"), backup);

    stop("n3");
    String downgrade = assertThrows(RuntimeException.class, () -> start("n3")).toString();
    assertTrue(downgrade.contains("use the newer version of Quorate that wrote it"), downgrade);
    start(next, "n3");
    awaitAppliedByAll(client);
  }

  private void write(QuorateClient client) {
    while (writing) {
      var key = Bytes.utf8("key/" + lastKey.incrementAndGet());
      try {
        var _ = client.kv().put(key, key);
        acknowledged.add(key);
      } catch (QuorateException e) {
        // The write was not acknowledged, so it may be missing.
      }
    }
  }

  private void awaitWrites() {
    int target = acknowledged.size() + WRITES_PER_STEP;
    soon().until(() -> acknowledged.size() >= target);
  }

  /** Fails if a member cannot apply the log, for example because it has a newer version. */
  private static void awaitAppliedByAll(QuorateClient client) {
    var kv = client.kv().withWriteConcern(WriteConcern.parse("all:applied"));
    var _ = kv.withTimeout(Duration.ofSeconds(30)).put("barrier", "");
  }

  private BackupManifest backUp(QuorateClient client, String name) throws Exception {
    return TestBackups.create(client.admin().status(), status(client, name), repository());
  }

  private Path repository() {
    return root.resolve("backups");
  }

  private void startCluster(NextRelease next) throws Exception {
    MEMBERS.forEach(name -> ports.put(name, TestPorts.allocate()));
    MEMBERS.forEach(name -> invariants.add(name, root.resolve(name), address(name)));
    try (var threads = Executors.newCachedThreadPool()) {
      var starts = new ArrayList<Future<?>>();
      List.of("n2", "n3").forEach(name -> starts.add(threads.submit(() -> start(name))));
      start(next, "n1");
      for (Future<?> start : starts) start.get();
    }
  }

  private void start(String name) {
    running.put(name, new NextRelease.Launcher().apply(root.resolve(name), settings(name)));
  }

  private void start(NextRelease release, String name) throws Exception {
    running.put(name, release.start(root.resolve(name), settings(name)));
  }

  private void stop(String name) throws Exception {
    Objects.requireNonNull(running.remove(name)).close();
  }

  private Map<String, String> settings(String name) {
    return Map.of(
        "listen.host",
        "127.0.0.1",
        "listen.base_port",
        String.valueOf(ports.get(name)),
        "membership.bootstrap_delay",
        "0s",
        "raft.log_retention_bytes",
        "8MiB",
        "state.flush_bytes",
        "1MiB",
        "members",
        MEMBERS.stream().map(it -> it + "=" + address(it)).collect(joining(",")));
  }

  private String address(String name) {
    return "127.0.0.1:" + ports.get(name);
  }
}
