package io.quorate.e2e.upgrade;

import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.Pacer;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import io.quorate.command.Entry;
import io.quorate.e2e.TestBackups;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a cluster from this build to the {@link NextRelease}, while clients write. The node n1
 * runs the next release from the start, so that each release gets a state that the other created.
 */
@Timeout(180)
class RollingUpgradeIT {
  private static final int WRITERS = 2;
  private static final int WRITES_PER_STEP = 100;
  private static final Map<String, String> SETTINGS =
      Map.of("raft.log_retention_bytes", "8MiB", "state.flush_bytes", "1MiB");

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster = clusters.create(Cluster.named("rolling-upgrade").inProcess());
  private final ClusterNode n1 = cluster.node("n1");
  private final ClusterNode n2 = cluster.node("n2");
  private final ClusterNode n3 = cluster.node("n3");
  private final QuorateClient client = cluster.client();
  private final Set<Bytes> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastKey = new AtomicLong();
  private final Pacer pacer = new Pacer();
  private volatile boolean writing = true;

  @TempDir private Path repository;

  @Test
  void losesNoWriteAndUsesTheNextVersionOnlyOnceAllMembersSupportIt() throws Exception {
    // Closing the loader would break its libraries' threads, which outlive the nodes.
    var next = new NextRelease();
    SETTINGS.forEach(cluster::set);
    n2.start();
    n3.start();
    start(next, n1);
    cluster.awaitAllServing();
    try (var writers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < WRITERS; i++) writers.execute(this::write);
      try {
        upgrade(next);
      } finally {
        writing = false;
      }
    }
    assertThisBuildIsRefused(next);

    for (List<Bytes> keys : Iterables.partition(acknowledged, 500)) {
      var found = client.kv().getAll(keys);
      for (int i = 0; i < keys.size(); i++) {
        assertTrue(found.get(i).isPresent(), "lost the acknowledged write " + keys.get(i));
        assertEquals(1, found.get(i).orElseThrow().version(), "applied once");
      }
    }
  }

  private void upgrade(NextRelease next) throws Exception {
    awaitWrites();
    var _ = client.admin().transferLeadership("n3", Duration.ofSeconds(30));
    assertEquals(Entry.VERSION, next.backUp(n3.address(), repository));
    stopUntilLogIsPurged(n2);
    start(next, n2);
    awaitFullSync(n2);

    // An upgraded leader keeps the version while a member runs this build, or is down and may.
    var _ = client.admin().transferLeadership("n1", Duration.ofSeconds(30));
    awaitWrites();
    awaitAppliedByAll();
    stopUntilLogIsPurged(n3);
    startWithFailingFullSync(n3);
    awaitFullSync(n3);
    assertEquals(Entry.VERSION, backUp(n1).stateFormat());

    cluster.stop("n3");
    start(next, n3);
    await().until(() -> next.backUp(n3.address(), repository) == Entry.VERSION + 1);
    awaitWrites();
    awaitAppliedByAll();
  }

  private void stopUntilLogIsPurged(ClusterNode node) {
    cluster.stop(node.name());
    awaitWrites();
    long missed = client.admin().status().commitIndex();
    var filler = "x".repeat(900_000);
    for (int i = 0; i < 16; i++) {
      var _ = client.kv().put("filler", filler);
    }
    for (var other : running()) {
      await().until(() -> other.status().raft().logStartIndex() > missed);
    }
  }

  /** Keeps the other nodes from creating snapshots until the node reports that as its problem. */
  private void startWithFailingFullSync(ClusterNode node) throws Exception {
    var blocked = running().stream().map(it -> it.data().resolve("snapshots")).toList();
    for (Path directory : blocked) {
      DurableFiles.deleteTree(directory);
      Files.createFile(directory);
    }
    node.start();
    Predicate<String> explains = it -> it.contains("the last full sync attempt failed");
    await().ignoreExceptions().until(() -> node.httpGet("/readyz"), explains);
    await().ignoreExceptions().until(() -> node.status().reason().orElse(""), explains);
    for (Path directory : blocked) {
      Files.delete(directory);
      Files.createDirectory(directory);
    }
    node.awaitReady();
  }

  private void awaitFullSync(ClusterNode node) {
    await().until(() -> node.status().traffic().fullSyncs() > 0);
    awaitAppliedByAll();
  }

  private List<ClusterNode> running() {
    return cluster.nodes().stream().filter(ClusterNode::isUp).toList();
  }

  private void assertThisBuildIsRefused(NextRelease next) throws Exception {
    var store = BackupStore.open(repository.toString(), null, ProgressListener.NONE);
    assertThrows(RequestException.class, new BackupFinder(store).newest()::requireSupportedVersion);
    String backup = assertThrows(IOException.class, () -> backUp(n1)).toString();
    assertTrue(backup.contains("use a version of Quorate that is as new as the sender"), backup);

    cluster.stop("n3");
    String downgrade = n3.startExpectingFailure().toString();
    assertTrue(downgrade.contains("use the newer version of Quorate that wrote it"), downgrade);
    start(next, n3);
    awaitAppliedByAll();
  }

  private void write() {
    while (writing) {
      var key = Bytes.utf8("key/" + lastKey.incrementAndGet());
      try {
        var _ = client.kv().put(key, key);
        acknowledged.add(key);
      } catch (QuorateException e) {
        // The write was not acknowledged, so it may be missing.
      }
      pacer.pace();
    }
  }

  private void awaitWrites() {
    int target = acknowledged.size() + WRITES_PER_STEP;
    pacer.atFullSpeed(() -> await().until(() -> acknowledged.size() >= target));
  }

  /** Fails if a member cannot apply the log, for example because it has a newer version. */
  private void awaitAppliedByAll() {
    var kv = client.kv().withWriteConcern(WriteConcern.parse("all:applied"));
    var _ = kv.withTimeout(Duration.ofSeconds(30)).put("barrier", "");
  }

  private BackupManifest backUp(ClusterNode node) throws Exception {
    return TestBackups.create(client.admin().status(), node.status(), repository);
  }

  private void start(NextRelease release, ClusterNode node) throws Exception {
    var settings = new HashMap<>(SETTINGS);
    settings.put("node.name", node.name());
    settings.put("listen.base_port", String.valueOf(node.port()));
    settings.put(
        "members",
        cluster.nodes().stream().map(it -> it.name() + "=" + it.address()).collect(joining(",")));
    node.startWith(() -> release.start(node.data(), settings));
  }
}
