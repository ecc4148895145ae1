package io.quorate.e2e.backup;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.command.Bytes;
import io.quorate.e2e.TestBackups;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.store.Checkpoint;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Compares restores to random times with the recorded history of a cluster that archives. */
@Timeout(300)
class RestoreToTimeIT {
  private static final int WRITERS = 4;
  private static final int WRITES_PER_LEADER = 1500;
  private static final int RESTORES = 20;
  private static final ConditionFactory AWAIT =
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptionsMatching(
              e -> e instanceof QuorateException || e instanceof RequestException);

  private final Queue<Write> history = new ConcurrentLinkedQueue<>();
  private final AtomicInteger ids = new AtomicInteger();
  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path temp;

  /** A put of a key if the ID is even, and otherwise of a document whose vector is the ID. */
  private record Write(int id, long invokedMs, long acknowledgedMs, long index) {}

  @Test
  void aRestoreIsThePrefixOfTheHistoryUpToItsTime() throws Exception {
    var random = TestSeed.random("restore-to-time");
    var repository = temp.resolve("repository");
    var cluster =
        clusters.start(
            TestBackups.archivingCluster("restore-to-time", repository)
                .laterNodes(2)
                .set("backup.archive_interval", "200ms"));
    cluster.start("n2", "n3");
    TestBackups.awaitBaseBackup(repository);
    var client = cluster.node("n1").client();
    client.collection("c").create(CollectionOptions.vectors(1, DistanceMetric.EUCLIDEAN));
    AWAIT.until(() -> client.admin().status().health().failureTolerance() == 1);
    writeAcrossALeaderChange(client);
    var store = TestBackups.open(repository);
    var fromMs = history.stream().mapToLong(Write::invokedMs).min().orElseThrow();
    var toMs = history.stream().mapToLong(Write::invokedMs).max().orElseThrow();
    AWAIT.until(() -> RestorePlanner.of(store).atTime(Instant.ofEpochMilli(toMs)).entries() > 0);
    cluster.stop("n1", "n2", "n3");

    var planner = RestorePlanner.of(store);
    for (var timeMs : random.longs(RESTORES, fromMs, toMs).toArray()) {
      check(store, planner.atTime(Instant.ofEpochMilli(timeMs)), timeMs);
    }
  }

  private void writeAcrossALeaderChange(QuorateClient client) throws Exception {
    var stop = new AtomicBoolean();
    var writers = new ArrayList<Future<?>>();
    try (var threads = Executors.newFixedThreadPool(WRITERS)) {
      try {
        for (var i = 0; i < WRITERS; i++) {
          writers.add(
              threads.submit(() -> {
                while (!stop.get()) write(client);
              }));
        }
        AWAIT.until(() -> ids.get() > WRITES_PER_LEADER);
        client.admin().stepDown();
        var before = ids.get();
        AWAIT.until(() -> ids.get() > before + WRITES_PER_LEADER);
      } finally {
        stop.set(true);
      }
      for (var writer : writers) writer.get();
    }
  }

  private void write(QuorateClient client) {
    var id = ids.getAndIncrement();
    var name = Integer.toString(id);
    var invokedMs = System.currentTimeMillis();
    var write =
        id % 2 == 0
            ? client.kv().put(name, name).write()
            : client.collection("c").upsert(name, new float[] {id}, Map.of()).write();
    history.add(new Write(id, invokedMs, System.currentTimeMillis(), write.token().index()));
  }

  private void check(BackupStore store, RestorePlan plan, long timeMs) throws IOException {
    var copy = temp.resolve("copy");
    var state = temp.resolve("state");
    new RestoreJob(store, plan).copyTo(copy, 0);
    new StateDirectory(state).install(Checkpoint.read(copy));
    try (var engine = Engine.open(state, StoreOptions.SMALL);
        var view = engine.view()) {
      for (var write : history) {
        var restored = contains(view, write.id());
        var context = "%s, restored to %d at %s".formatted(write, timeMs, plan.target());
        assertEquals(write.index() <= plan.target().index(), restored, context);
        assertTrue(restored || write.acknowledgedMs() >= timeMs, context);
        assertTrue(!restored || write.invokedMs() <= timeMs, context);
      }
    }
  }

  private static boolean contains(StateView view, int id) {
    var name = Integer.toString(id);
    if (id % 2 == 0) return view.get(Bytes.utf8(name)).isPresent();
    var request = GetDocuments.newBuilder().setCollection("c").addIds(name).setVectors(true);
    var found = view.documents(request.build()).getDocumentsList();
    found.forEach(document -> assertEquals(List.of((float) id), document.getVectorList()));
    return !found.isEmpty();
  }
}
