package io.quorate.e2e.replication;

import static io.quorate.client.ReplayStatus.FAILED;
import static io.quorate.client.ReplayStatus.SETTLED;
import static io.quorate.client.ReplayStatus.SUPERSEDED;
import static io.quorate.client.ReplayStatus.UNCOMMITTED;
import static io.quorate.client.ReplayStatus.UNVERIFIED;
import static io.quorate.e2e.replication.Replicas.awaitInSync;
import static io.quorate.e2e.replication.Replicas.lastLogIndex;
import static io.quorate.e2e.replication.Replicas.scanAll;
import static io.quorate.e2e.replication.Replicas.seal;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.Outcome;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplayStatus;
import io.quorate.client.RestorePoint;
import io.quorate.client.RolledBackRecord;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.TestBackups;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.WriteRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that reapplying rolled-back writes is safe. The replay must not overwrite newer writes. It
 * also must not apply a write after the cluster has told a client that write's final outcome.
 */
@Timeout(120)
class RollbackSafetyIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster =
      clusters.create(Cluster.named("rollback-safety").inProcess().nodes(1));
  private final ClusterNode node = cluster.node("n1").set("membership.bootstrap_delay", "0s");
  private final List<QuorateClient> clients = new ArrayList<>();
  @TempDir private Path repository;

  @AfterEach
  void closeClients() {
    clients.forEach(QuorateClient::close);
  }

  @Test
  void keepsANewerWriteAtAReusedIndex() throws Exception {
    var before = start();
    before.collection("c").create(CollectionOptions.documents());
    before.kv().put("balance", "100");
    var first = backup(before);
    for (var i = 0; i < 30; i++) {
      before.kv().put("a", "1");
    }
    var second = backup(before);
    before.kv().put("balance", "1");
    before.collection("c").upsert(Document.of("d").with("v", "lost"));

    var after = restore(restore(before, second), first);
    after.kv().put("balance", "500");
    after.collection("c").upsert(Document.of("d").with("v", "newer"));
    replayAll(after);

    assertEquals(Map.of("a", "1", "balance", "500"), scanAll(after));
    assertEquals("newer", after.collection("c").get("d").orElseThrow().get("v"));
  }

  @Test
  void keepsANewerDeleteEvenIfItDeletedNothing() throws Exception {
    var before = start();
    before.collection("c").create(CollectionOptions.documents());
    before.collection("c").upsert(Document.of("existing"));
    before.kv().put("existing", "old");
    var backup = backup(before);
    for (var name : List.of("existing", "absent", "range/1", "untouched")) {
      before.kv().put(name, "lost");
      before.collection("c").upsert(Document.of(name).with("v", "lost"));
    }

    var after = restore(before, backup);
    after.kv().delete("existing");
    after.kv().delete("absent");
    after.kv().deletePrefix("range/");
    after.collection("c").delete("existing", "absent");
    var skipped = replayAll(after);

    assertEquals(Map.of("untouched", "lost"), scanAll(after));
    assertEquals(Optional.empty(), after.collection("c").get("existing"));
    assertEquals(Optional.empty(), after.collection("c").get("absent"));
    assertTrue(after.collection("c").get("untouched").isPresent());
    assertEquals(5, skipped.stream().filter(RolledBackRecord::conflict).count(), skipped::toString);
  }

  @Test
  void resolvedOperationStaysUnappliedEvenIfTheResolutionIsRolledBack() throws Exception {
    var before = start();
    before.kv().put("opens the session", "1");
    var backup = backup(before);
    var operation = before.kv().put("order", "paid").write().operationId();
    before.kv().put("other", "lost");

    var between = restore(before, backup);
    assertFalse(between.resolve(operation).applied());
    replayAll(between);
    assertEquals(Map.of("opens the session", "1", "other", "lost"), scanAll(between));

    var after = restore(between, backup);
    replayAll(after);
    assertEquals(Map.of("opens the session", "1", "other", "lost"), scanAll(after));
  }

  @Test
  void skipsEveryOperationWhoseRetryChangedNothing() throws Exception {
    var before = start();
    var documents = before.collection("c");
    documents.create(CollectionOptions.documents());
    var session = before.kv().put("stock", "1").write().operationId().sessionId();
    var backup = backup(before);
    var retried =
        List.of(
            inSession(session, 100, ifInStock("put {key: 'order/1' value: 'paid'}")),
            keyed("a", ifInStock("put {key: 'order/2' value: 'paid'}")),
            keyed("b", ifInStock("put_documents {collection: 'c' documents [{id:'x'},{id:'y'}]}")),
            keyed("c", ifInStock("put_documents {collection: 'c' documents {id: 'updated'}}")),
            keyed("d", ifInStock("put_documents {collection: 'c' documents {id: 'replaced'}}")));
    retried.forEach(write -> assertTrue(send(write).getTransaction().getSucceeded()));
    // An update keeps the effect of the earlier operation, whereas an upsert does not.
    send(keyed("e", "update_documents {collection: 'c' ids: 'updated' unset: 'field'}"));
    documents.upsert(Document.of("replaced"));
    send(keyed("f", "put {key: 'not retried' value: 'lost'}"));

    var after = restore(before, backup);
    after.kv().delete("stock");
    retried.forEach(write -> assertFalse(send(write).getTransaction().getSucceeded()));
    var skipped = replayAll(after);

    assertEquals(Map.of("not retried", "lost"), scanAll(after));
    assertEquals(Collections.nCopies(5, SETTLED), statuses(skipped));
    assertTrue(after.collection("c").get("replaced").isPresent());
    assertThrows(
        IllegalArgumentException.class, () -> after.replication().replay(skipped.getFirst()));
  }

  @Test
  void aRetryAfterTheReplayReturnsTheOriginalResult() throws Exception {
    var before = start();
    var session = before.kv().put("stock", "1").write().operationId().sessionId();
    var backup = backup(before);
    var lost = new ArrayList<WriteRequest.Builder>();
    // These overwrite each other, and are too many for one replay write.
    for (var i = 0; i < 300; i++) {
      lost.add(keyed("hot" + i, "put {key: 'hot' value: '%d'}".formatted(i)));
    }
    lost.add(inSession(session, 100, "put {key: 'session' value: 'lost'}"));
    lost.add(keyed("forced", "put {key: 'forced' value: 'lost'}"));
    lost.add(keyed("order", ifInStock("delete {key: 'stock'}, put {key: 'order' value: 'paid'}")));
    lost.forEach(this::send);

    var after = restore(before, backup);
    after.kv().put("forced", "newer");
    after.replication().replay(replayAll(after).getFirst());
    var revision = after.kv().get("hot").header().revision();

    assertTrue(send(lost.getLast()).getTransaction().getSucceeded());
    lost.forEach(this::send);
    assertEquals(revision, after.kv().get("hot").header().revision(), "a retry was applied");
    assertEquals(
        Map.of("hot", "299", "session", "lost", "forced", "lost", "order", "paid"), scanAll(after));
  }

  @Test
  void restoresLifetimesAndDoesNotTakeAnExpiryForANewerWrite() throws Exception {
    var before = start();
    var hour = PutOptions.defaults().withTtl(Duration.ofHours(1));
    before.kv().put("permanent", "v", hour);
    before.kv().put("temporary", "v");
    var lease = before.leases().grant(Duration.ofHours(1));
    before.kv().put("detached", "v", PutOptions.defaults().withLeaseId(lease.id()));
    // Cluster time is rewound by the restore, so this key expires after it at the latest.
    before.kv().put("expires", "old", PutOptions.defaults().withTtl(Duration.ofSeconds(2)));
    var backup = backup(before);
    before.kv().put("permanent", "v");
    before.kv().put("temporary", "v", hour);
    before.kv().put("detached", "v");
    before.kv().put("expires", "lost");
    before.kv().put("brief", "lost", PutOptions.defaults().withTtl(Duration.ofSeconds(1)));

    var after = restore(before, backup);
    await().until(() -> !after.kv().get("expires").found());
    assertEquals(List.of(), replayAll(after));

    assertEquals("lost", scanAll(after).get("expires"));
    assertTrue(after.kv().get("permanent").kv().orElseThrow().ttl().isEmpty());
    assertEquals(0, after.leases().get(lease.id()).orElseThrow().keys());
    var temporary = after.kv().get("temporary").kv().orElseThrow();
    assertTrue(temporary.ttl().isPresent());

    // A second replay neither renews a time to live nor brings back a key that has expired.
    await().until(() -> !after.kv().get("brief").found());
    replayAll(after);
    assertFalse(after.kv().get("brief").found());
    assertEquals(temporary.revision(), after.kv().get("temporary").kv().orElseThrow().revision());
  }

  @Test
  void trimmedChangeLogPreventsAnUnverifiedReplay() throws Exception {
    node.set("change_log.operations", 1000);
    var before = start();
    var backup = backup(before);
    List.of("deleted", "rewritten").forEach(key -> before.kv().put(key, "lost"));

    var after = restore(before, backup);
    after.kv().delete("deleted");
    after.kv().put("rewritten", "newer");
    after.collection("c").create(CollectionOptions.documents());
    var filler = IntStream.range(0, 500).mapToObj(i -> Document.of("d" + i)).toList();
    for (var i = 0; i < 5; i++) {
      after.collection("c").upsert(filler);
    }

    assertEquals(List.of(UNVERIFIED, SUPERSEDED), statuses(replayAll(after)));
    assertEquals(Map.of("rewritten", "newer"), scanAll(after));

    var rollback = after.replication().rollbacks().getFirst();
    assertEquals(
        List.of(SUPERSEDED), statuses(after.replication().replay(rollback, true, _ -> {})));
    assertEquals(Map.of("deleted", "lost", "rewritten", "newer"), scanAll(after));
  }

  @Test
  void replayContinuesAfterARejectedRecord() throws Exception {
    var before = start();
    var backup = backup(before);
    before.collection("c").create(CollectionOptions.vectors(2, DistanceMetric.COSINE));
    before.collection("c").upsert(Document.of("d").withVector(1, 2));
    before.kv().put("later", "lost");

    var after = restore(before, backup);
    after.collection("c").create(CollectionOptions.vectors(3, DistanceMetric.COSINE));
    var skipped = replayAll(after);

    assertEquals(Map.of("later", "lost"), scanAll(after));
    assertEquals(List.of(FAILED), statuses(skipped));
    assertTrue(skipped.toString().contains("2 dimensions"), skipped::toString);
  }

  @Test
  void nothingIsReplayedAfterAPromotionWithoutLoss() {
    // Use a long election timeout, because the primary rejects writes once its replicas have been
    // unresponsive for that long. This test needs it to accept one more write.
    var replicated =
        clusters.start(
            Cluster.named("lossless-promotion")
                .inProcess()
                .primary("semi-sync")
                .set("raft.election_timeout_min", "5s")
                .set("raft.election_timeout_max", "6s"));
    awaitInSync(replicated, "n1");
    try (var writer = replicated.node("n1").clientBuilder().build()) {
      writer.kv().withWriteConcern(WriteConcern.parse("all")).put("kept", "1");
      seal(replicated.node("n2"));
      seal(replicated.node("n3"));
      long end = lastLogIndex(replicated.node("n1"));
      var put = writer.kv().withTimeout(Duration.ofSeconds(3)).async().put("order", "paid");
      await().until(() -> lastLogIndex(replicated.node("n1")) > end);
      replicated.stop("n1");
      var failure = assertThrows(CompletionException.class, put::join).getCause();
      assertEquals(Outcome.UNKNOWN, assertInstanceOf(QuorateException.class, failure).outcome());
    }
    var client = replicated.node("n2").client();
    client.replication().promote("n2");
    replicated.start("n1");
    await().until(() -> !client.replication().rollbacks().isEmpty());
    var skipped = replayAll(client);
    assertEquals(Map.of("kept", "1"), scanAll(client));
    assertEquals(List.of(UNCOMMITTED), statuses(skipped));
  }

  private OperationResult send(WriteRequest.Builder request) {
    return KvGrpc.newBlockingStub(node.direct().channel()).write(request.build()).getResult();
  }

  /** Returns a transaction that runs the comma-separated steps if the key "stock" exists. */
  private static String ifInStock(String steps) {
    return "transaction {compares {key: 'stock' exists: true} then {%s}}"
        .formatted(steps.replace("}, ", "}} then {"));
  }

  private static WriteRequest.Builder keyed(String key, String operation) {
    return parse(
        "idempotency_key {key: '%s' request_hash: 'h'} operation {%s}".formatted(key, operation));
  }

  private static WriteRequest.Builder inSession(long session, long sequence, String operation) {
    return parse("operation {" + operation + "}").setSessionId(session).setSequence(sequence);
  }

  private static WriteRequest.Builder parse(String request) {
    return assertDoesNotThrow(() -> TextFormat.parse(request, WriteRequest.class)).toBuilder();
  }

  private QuorateClient start() {
    cluster.start("n1");
    return node.client();
  }

  private RestorePoint backup(QuorateClient client) throws Exception {
    var backup = TestBackups.create(client, repository);
    return new RestorePoint(repository.toString(), backup.id(), backup.term(), backup.index());
  }

  /**
   * Restores the running cluster from the backup and returns a new client. The old client's next
   * call would fail, because the restore discarded writes that it had seen.
   */
  private QuorateClient restore(QuorateClient client, RestorePoint backup) {
    var restored = client.admin().restore(backup, _ -> {});
    assertTrue(restored.done(), restored::message);
    var next = node.clientBuilder().build();
    clients.add(next);
    next.awaitReady(Cluster.TIMEOUT);
    return next;
  }

  private static List<RolledBackRecord> replayAll(QuorateClient client) {
    var replication = client.replication();
    return replication.rollbacks().stream()
        .flatMap(rollback -> replication.replay(rollback).stream())
        .toList();
  }

  private static List<ReplayStatus> statuses(List<RolledBackRecord> records) {
    return records.stream().map(RolledBackRecord::status).toList();
  }
}
