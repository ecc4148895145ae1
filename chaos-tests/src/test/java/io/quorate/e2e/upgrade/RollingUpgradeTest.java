package io.quorate.e2e.upgrade;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import io.quorate.command.Entry;
import io.quorate.e2e.TestBackups;
import io.quorate.e2e.TestPorts;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupManifest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades three nodes from this build to the {@link NextRelease}, while clients write. */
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

  @AfterEach
  void stopAll() throws Exception {
    for (String name : List.copyOf(running.keySet())) stop(name);
  }

  @Test
  void losesNoWriteAndUsesTheNextVersionOnlyOnceAllMembersSupportIt() throws Exception {
    // Closing the loader would break its libraries' threads, which outlive the nodes.
    var next = new NextRelease();
    startCluster();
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
    for (String name : List.of("n1", "n2")) {
      stop(name);
      awaitWrites();
      start(next, name);
      awaitAppliedByAll(client);
    }

    // An upgraded leader keeps the version while a member runs this build, or is down and may.
    var _ = client.admin().transferLeadership("n1", Duration.ofSeconds(30));
    awaitWrites();
    awaitAppliedByAll(client);
    stop("n3");
    awaitWrites();
    start("n3");
    awaitAppliedByAll(client);
    assertEquals(Entry.VERSION, backUp(client).entryVersion());

    stop("n3");
    start(next, "n3");
    soon().until(() -> backUp(client).entryVersion() == Entry.VERSION + 1);
    awaitWrites();
    awaitAppliedByAll(client);
  }

  private void assertThisBuildIsRefused(QuorateClient client, NextRelease next) throws Exception {
    assertThrows(RequestException.class, backUp(client)::requireSupportedVersion);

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

  /** A manifest records the highest version among the entries that the node has applied. */
  private BackupManifest backUp(QuorateClient client) throws Exception {
    return TestBackups.create(client, root.resolve("backups"));
  }

  private void startCluster() throws Exception {
    MEMBERS.forEach(name -> ports.put(name, TestPorts.allocate()));
    try (var threads = Executors.newCachedThreadPool()) {
      var starts = new ArrayList<Future<?>>();
      MEMBERS.forEach(name -> starts.add(threads.submit(() -> start(name))));
      for (Future<?> start : starts) start.get();
    }
  }

  private void start(String name) {
    running.put(name, new NextRelease.Launcher().apply(root.resolve(name), settings(name)));
  }

  private void start(NextRelease release, String name) throws ReflectiveOperationException {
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
        "members",
        MEMBERS.stream().map(it -> it + "=" + address(it)).collect(joining(",")));
  }

  private String address(String name) {
    return "127.0.0.1:" + ports.get(name);
  }
}
