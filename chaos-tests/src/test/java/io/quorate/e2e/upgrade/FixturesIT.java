package io.quorate.e2e.upgrade;

import static io.quorate.e2e.upgrade.FixtureWriter.cliOn;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.checker.history.History;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Election;
import io.quorate.client.Filter;
import io.quorate.client.KeyValue;
import io.quorate.client.NodeStatus;
import io.quorate.client.OperationId;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.RolledBackDocument;
import io.quorate.client.RolledBackKey;
import io.quorate.client.ScanOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.TlsOptions;
import io.quorate.command.Bytes;
import io.quorate.command.EntryCodec;
import io.quorate.command.TermIndex;
import io.quorate.e2e.TestBackups;
import io.quorate.engine.Engine;
import io.quorate.harness.local.ClusterFile;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.ReadRollbackRequest;
import io.quorate.proto.v1.RollbackPart;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.node.Version;
import io.quorate.server.raft.Ballot;
import io.quorate.server.ratis.log.TruncationMarker;
import io.quorate.server.ratis.log.VoteRestriction;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.store.Checkpoint;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that this build reads what every released version has stored. A failure means that a change
 * is incompatible: increment the format's version, and keep reading the older one.
 */
@Timeout(120)
class FixturesIT {
  private static final String ALL = "io.quorate.e2e.upgrade.Fixtures#all";
  private static final ObjectMapper JSON =
      new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path temp;

  @BeforeAll
  static void requireFixturesOfARelease() throws Exception {
    var current = new Fixtures(Version.TEXT.replaceFirst("\\+.*", ""));
    if (Boolean.getBoolean("quorate.writeFixtures")) FixtureWriter.write(current);
    assertTrue(
        current.isSnapshot() || Files.exists(current.directory()),
        "version " + current + " has no fixtures; run deploy/release/write-fixtures");
  }

  @ParameterizedTest
  @MethodSource(ALL)
  void logEntriesKeepTheirMeaningAndASnapshotEqualsTheirReplay(Fixtures fixtures)
      throws IOException {
    var log = LogBatch.parseFrom(Files.readAllBytes(fixtures.file("entries.binpb")));
    var expected = new ArrayList<WriteReply>();
    for (var line : Files.readAllLines(fixtures.file("results.txt"))) {
      expected.add(TextFormat.parse(line, WriteReply.class));
    }
    try (var stored = open(fixtures.unpack("snapshot", temp));
        var replayed = Engine.open(temp.resolve("replayed"), StoreOptions.SMALL)) {
      var results = apply(replayed, log, stored.applied().index());
      assertEquals(contents(replayed), contents(stored));

      results.addAll(apply(stored, log, log.getEntriesCount()));
      var _ = apply(replayed, log, log.getEntriesCount());
      assertIterableEquals(expected, results);
      assertEquals(contents(replayed), contents(stored));
      assertEquals(fixtures.value("digest"), stored.digest().root());
    }
  }

  private Engine open(Path snapshot) throws IOException {
    var checkpoint = Checkpoint.read(snapshot);
    checkpoint.verify();
    var state = Files.createTempDirectory(temp, "state");
    new StateDirectory(state).install(checkpoint);
    return Engine.open(state, StoreOptions.SMALL);
  }

  private static List<WriteReply> apply(Engine engine, LogBatch log, long lastIndex) {
    var results = new ArrayList<WriteReply>();
    for (int index = (int) Math.max(0, engine.applied().index()) + 1; index <= lastIndex; index++) {
      var entry = log.getEntries(index - 1);
      engine
          .apply(entry.getTerm(), index, EntryCodec.decode(entry.getData().toByteArray()))
          .forEach(applied -> results.add(FixtureWriter.reply(applied)));
    }
    return results;
  }

  /** Returns the digest, which covers all user data, and the records that it does not cover. */
  private static List<Object> contents(Engine engine) {
    try (var view = engine.view()) {
      assertTrue(view.scrub().isClean());
      return List.of(
          view.digest(),
          view.changes(view.firstChange(), 1000),
          view.lastChange(),
          view.lastTrimmedChange(),
          view.history(),
          view.nodes(),
          view.isRemoved("id-3"),
          view.elections(10),
          view.settings(),
          view.termAt(1),
          view.revision(),
          view.needsRevisionJump(),
          view.skipJumps(1000),
          engine.replicas(),
          engine.digestMarks(),
          engine.timeMs(),
          engine.nextKeyExpiryMs());
    }
  }

  @ParameterizedTest
  @MethodSource(ALL)
  void aMemberRecoversItsDataAndAcceptsWhatItsClientsKept(Fixtures fixtures) throws Exception {
    var cluster = clusters.create(Cluster.named("fixtures").inProcess().nodes(1));
    var node = fixtures.member(cluster);
    var group = DataDirectory.readEnteredGroup(node.data()).orElseThrow();
    var files = DataDirectory.groupDirectory(node.data(), group.groupId());
    assertEquals(2, group.epoch());
    assertTrue(files.discardedRevision() >= Long.parseLong(fixtures.value("discarded-revision")));
    assertTrue(files.archiveRepository().orElseThrow().endsWith("/encrypted-repository"));
    var policy = new AuthPolicyStore(() -> Optional.of(files.authPolicy()), true).current();
    assertEquals(
        List.of("ada", "admin"),
        policy.orElseThrow().getUsersList().stream().map(AuthUser::getName).toList());

    cluster.start("n1");
    var client = node.client();
    assertEquals(group.groupId(), client.admin().status().groupId());
    assertEquals("third", client.kv().get("greeting").valueString().orElseThrow());
    assertKeys(client);
    var leased = client.kv().get("app/leased").kv().orElseThrow();
    assertEquals("2", leased.valueString());
    assertEquals(7, leased.leaseId().orElseThrow());
    assertEquals(Duration.ofDays(30), client.leases().get(7).orElseThrow().lease().ttl());
    assertEquals(
        Long.parseLong(fixtures.value("fencing-token")),
        client.locks().holder("lock").orElseThrow().fencingToken());
    assertBooks(client.collection("books"));
    assertEquals(List.of("long"), ids(client.collection("notes").search("index", 1)));
    assertTrue(
        client.admin().elections(10).stream().map(Election::trigger).anyMatch("bootstrap"::equals));
    assertEquals(List.of("long"), ids(client.collection("poems").search("wanders", 1)));
    assertRollback(client);
    assertRollbackFiles(new RollbackStore(node.data().resolve("rollback"), "n1"));
    assertTokens(fixtures, client, node.address());
    var retry = FixtureWriter.putIdempotently(node);
    assertEquals(Optional.of("true"), retry.headers().firstValue("Idempotency-Replayed"));
    assertImports(fixtures, client, node.address());
  }

  private static void assertKeys(QuorateClient client) {
    assertArrayEquals(
        new byte[] {0, -1}, client.kv().get("app/binary").value().orElseThrow().toByteArray());
    var expiring = client.kv().get("app/ttl").kv().orElseThrow();
    assertEquals("3", expiring.valueString());
    assertEquals(29, expiring.ttl().orElseThrow().minusSeconds(1).toDays());
  }

  private static void assertBooks(DocumentCollection books) {
    var emma = books.get("emma").orElseThrow();
    assertEquals(Map.of("title", "Emma", "year", 1815L), emma.metadata());
    assertArrayEquals(new float[] {1, 0}, emma.vector());
    assertEquals(1, books.count(Filter.lt("year", 1800)));
    assertEquals(List.of("raquin"), ids(books.search("therese", 3)));
    assertEquals(List.of("heike"), ids(books.search("物語", 3)));
    assertEquals(List.of("heike", "raquin", "emma"), ids(books.search(new float[] {0, 1}, 3)));
  }

  private static List<String> ids(SearchResult result) {
    return result.hits().stream().map(hit -> hit.document().id()).toList();
  }

  private static void assertRollback(QuorateClient client) {
    var rollback = client.replication().rollbacks().getFirst();
    assertEquals(
        List.of(1L, 2L, 2L), List.of(rollback.epoch(), rollback.newEpoch(), rollback.operations()));
    var records = new ArrayList<String>();
    client
        .replication()
        .forEachRolledBack(
            rollback,
            record ->
                records.add(
                    switch (record) {
                      case RolledBackKey key ->
                          key.key().utf8() + "=" + key.rolledBack().orElseThrow().utf8();
                      case RolledBackDocument document ->
                          document.id() + "=" + document.rolledBack().isPresent();
                    }));
    assertEquals(List.of("greeting=discarded", "emma=false"), records);
  }

  private static void assertRollbackFiles(RollbackStore store) {
    var rollback = store.list().getRollbacks(0);
    var request = ReadRollbackRequest.newBuilder().setName(rollback.getName());
    var changes = store.read(request.setPart(RollbackPart.ROLLED_BACK_CHANGES).build());
    assertEquals("greeting", changes.getChanges(0).getTargets(0).getKey().toStringUtf8());
    assertEquals(changes.getChangesList().getLast().getIndex(), rollback.getLastIndex());
    var replays = store.read(request.setPart(RollbackPart.REPLAY_WRITES).build());
    assertEquals(List.of(FixtureWriter.REPLAY_WRITE), replays.getChangesList());
  }

  private static void assertTokens(Fixtures fixtures, QuorateClient client, String address)
      throws IOException {
    var token = ConsistencyToken.parse(fixtures.value("consistency-token"));
    var read = client.kv().withConsistency(Consistency.atLeast(token)).get("greeting");
    assertEquals(token.revision(), read.kv().orElseThrow().revision());
    var outcome = client.resolve(OperationId.parse(fixtures.value("operation-id")));
    assertTrue(outcome.applied());
    assertEquals(token.index(), outcome.index());
    var cursor = fixtures.value("watch-cursor");
    try (var watch = client.kv().watch("greeting").resumeAfter(cursor).open()) {
      assertEquals("third", watch.iterator().next().kv().orElseThrow().valueString());
    }
    var unfinished = fixtures.value("snapshot-cursor");
    try (var watch = client.kv().watchPrefix("app/").resumeAfter(unfinished).open()) {
      assertEquals("app/ttl", watch.iterator().next().kv().orElseThrow().keyString());
    }
    var keys = FixtureWriter.scan(address, ByteString.fromHex(fixtures.value("scan-page")));
    assertEquals("app/leased", keys.getKvs(0).getKey().toStringUtf8());
    var query = FixtureWriter.FIRST_BOOK.after(fixtures.value("query-page"));
    assertEquals(
        Optional.of("raquin"), client.collection("books").query(query).first().map(Document::id));
  }

  private void assertImports(Fixtures fixtures, QuorateClient client, String address)
      throws IOException {
    cliOn(address, "doc", "import", "copy", fixtures.file("books.jsonl").toString());
    assertBooks(client.collection("copy"));
    cliOn(address, "doc", "import", "verses", fixtures.file("poems.jsonl").toString());
    assertEquals(
        FixtureWriter.POEMS, client.collection("verses").describe().orElseThrow().options());
    var progress = temp.resolve("progress");
    var resume = "--resume-file=" + progress;
    for (var name : List.of("keys.tsv", "keys.jsonl")) {
      client.kv().deletePrefix("app/");
      cliOn(address, "kv", "import", fixtures.file(name).toString(), resume);
      assertKeys(client);
    }
    Files.copy(fixtures.file("import.progress"), progress);
    var input = Files.writeString(temp.resolve("import.tsv"), "import/a\t1\nimport/b\t2\n");
    cliOn(address, "kv", "import", input.toString(), resume);
    var imported = client.kv().scanPage(ScanOptions.prefix("import/")).kvs();
    assertEquals(List.of("import/b"), imported.stream().map(KeyValue::keyString).toList());
  }

  @ParameterizedTest
  @MethodSource(ALL)
  void aMirrorReplaysItsLogAndAcceptsAnAccessToken(Fixtures fixtures) throws IOException {
    var cluster = clusters.create(Cluster.named("fixtures").inProcess().nodes(1).tls());
    cluster.checkSafetyOnly();
    var mirror = fixtures.isolatedMirror(cluster, "mirror");
    mirror.start();
    mirror.awaitState(NodeStatus.State.ISOLATED);
    await().until(() -> mirror.server().status().getMirror().getAppliedIndex() > 0);
    try (var client =
        QuorateClient.builder()
            .endpoints(mirror.address())
            .tls(TlsOptions.trusting(cluster.security().certificates().ca()))
            .token(fixtures.value("access-token"))
            .consistency(Consistency.EVENTUAL)
            .timeout(Duration.ofSeconds(30))
            .build()) {
      await().until(() -> client.kv().get("greeting").valueString(), Optional.of("third")::equals);
      assertThrows(PermissionDeniedException.class, () -> client.kv().get("app/ttl"));
    }
  }

  @ParameterizedTest
  @MethodSource(ALL)
  void aPromotedMirrorSearchesItsIndexAndContinuesTheRepository(Fixtures fixtures)
      throws Exception {
    var cluster = clusters.create(Cluster.named("fixtures").inProcess().nodes(1));
    var node = fixtures.isolatedMirror(cluster, "promoted-mirror");
    cluster.start(node.name());
    var client = node.client();
    assertEquals(
        Optional.of(fixtures.value("promoted-cluster")),
        client.admin().planMirrorPromotion(node.address()).clusterId());
    assertEquals("second", client.kv().get("greeting").valueString().orElseThrow());
    var points = client.collection("points");
    var found = await().until(() -> points.search(new float[] {700.2f}, 3), it -> !it.exact());
    assertEquals(List.of("700", "701", "699"), ids(found));
    var repository = fixtures.unpack("repository", temp);
    var backup = TestBackups.create(client, repository);
    var store = BackupStore.open(repository.toString(), null, ProgressListener.NONE);
    assertEquals(backup, new BackupFinder(store).newest());
  }

  @ParameterizedTest
  @MethodSource(ALL)
  void backupsAndArchivesRestore(Fixtures fixtures) throws IOException {
    var repository = fixtures.unpack("repository", temp);
    var store = BackupStore.open(repository.toString(), null, ProgressListener.NONE);
    var planner = RestorePlanner.of(store);
    assertEquals(List.of(), store.catalog().unknown());
    for (var listed : store.list()) {
      assertHasFieldsOf(repository.resolve(listed.name()), listed.backup());
      var entry = Objects.requireNonNull(listed.entry());
      var name = String.format(Locale.ROOT, "%010d.*", entry.sequence());
      try (var stored = Files.newDirectoryStream(repository.resolve("catalog"), name)) {
        assertHasFieldsOf(stored.iterator().next(), entry);
      }
    }
    var id = fixtures.value("backup");
    var listed = store.list().stream().filter(it -> it.id().equals(id)).findFirst().orElseThrow();
    var backup = Objects.requireNonNull(listed.backup());
    assertTrue(RestoreJob.hasRun(store, "first"));
    assertRestores("first", store, RestorePlan.of(backup));
    assertRestores(
        "discarded", store, planner.atTime(Instant.parse(fixtures.value("discarded-time"))));
    assertRestores("second", store, planner.latest());

    var location = fixtures.unpack("encrypted-repository", temp).toString();
    var encrypted = BackupStore.open(location, fixtures.file("backup.key"), ProgressListener.NONE);
    assertRestores("third", encrypted, RestorePlanner.of(encrypted).latest());
  }

  /** Detects a renamed field, which the parser would ignore as unknown. */
  private static void assertHasFieldsOf(Path file, @Nullable Object parsed) throws IOException {
    assertContains(JSON.readTree(file.toFile()), JSON.valueToTree(parsed), file.toString());
  }

  private static void assertContains(JsonNode stored, JsonNode read, String path) {
    if (stored.isValueNode()) assertEquals(stored.toString(), read.toString(), path);
    for (var field : stored.properties()) {
      assertContains(field.getValue(), read.path(field.getKey()), path + "." + field.getKey());
    }
    for (int i = 0; stored.isArray() && i < stored.size(); i++) {
      assertContains(stored.get(i), read.path(i), path + "." + i);
    }
  }

  private void assertRestores(String greeting, BackupStore store, RestorePlan plan)
      throws IOException {
    var copy = temp.resolve(greeting);
    new RestoreJob(store, plan).copyTo(copy, 0);
    try (var engine = open(copy);
        var view = engine.view()) {
      assertEquals(greeting, view.get(Bytes.utf8("greeting")).orElseThrow().value().utf8());
      var emma = GetDocuments.newBuilder().setCollection("books").addIds("emma").setVectors(true);
      assertEquals(List.of(1f, 0f), view.documents(emma.build()).getDocuments(0).getVectorList());
    }
  }

  @ParameterizedTest
  @MethodSource(ALL)
  void stagedSnapshotsAreFound(Fixtures fixtures) throws IOException {
    var files = new GroupDirectory(fixtures.unpack("staged", temp));
    assertEquals(
        Optional.of("a damaged table"), new StateDirectory(files.state()).unusableReason());
    try (var channels = new NodeChannels();
        var fetcher = FixtureWriter.witnessFetcher(files, channels, "unused")) {
      var staged = fetcher.staged().orElseThrow();
      assertEquals(fixtures.value("group"), staged.groupId());
      try (var engine = open(staged.directory());
          var view = engine.view()) {
        assertEquals("n1", view.nodes().getFirst().name());
        assertEquals(0, engine.countKeys());
        assertEquals(engine.applied(), staged.manifest().position());
        assertEquals(engine.applied(), files.restoredPosition().orElseThrow());
        assertEquals(engine.applied().index(), files.installedIndex());
      }
    }
  }

  @ParameterizedTest
  @MethodSource(ALL)
  void smallFilesKeepTheirMeaning(Fixtures fixtures) throws IOException {
    var root = fixtures.unpack("small-files", temp);
    try (var directory = DataDirectory.open(root.resolve("node"), "quorate", "n1")) {
      assertTrue(directory.haltReason().orElseThrow().startsWith("the data differs"));
      assertEquals(Optional.of("removed by an operator"), directory.removalReason());
      assertTrue(Files.exists(directory.promotedMarker()));
      var config = FixtureWriter.config(directory.directory(), Map.of());
      assertEquals(5000, config.get(ReplicationSettings.LOG_SIZE));
      assertTrue(config.hasPrimary());
    }
    try (var directory = DataDirectory.open(root.resolve("promotion"), "quorate", "n1")) {
      var id = directory.nodeId();
      assertTrue(directory.isRejoining());
      assertTrue(directory.matchesInitialMembers(List.of("n1", "n2")));
      assertEquals(Optional.of(FixtureWriter.firstEpoch(id)), directory.formerGroup());
      assertEquals(Optional.of(FixtureWriter.secondEpoch(id)), directory.enteredGroup());
      assertEquals(Optional.of(new Ballot(3, "third")), directory.promisedBallot());
    }
    var group = new GroupDirectory(root.resolve("group"));
    assertTrue(group.isWitness(false));
    assertEquals("30", Files.readString(group.installedSnapshot()));
    assertEquals(
        Optional.of(new VoteRestriction(2, new TermIndex(7, 40), "a damaged segment")),
        VoteRestriction.read(group.log()));
    var marker = group.log().resolve("truncate-after_35");
    assertTrue(Files.exists(marker));
    TruncationMarker.finish(group.log());
    assertFalse(Files.exists(marker));
    assertEquals(
        ClusterFile.of(root, 3, 1, 7400, Map.of("preset", "wan")).withMirrors(1).withTls(),
        ClusterFile.load(root).orElseThrow());
    assertEquals(
        List.of("write k OK 1", "write k OK 2", "read k OK 2", "delete k OK null"),
        History.read(fixtures.file("history.jsonl")).operations().stream()
            .map(it ->
                it.f()
                    + " "
                    + it.key()
                    + " "
                    + it.outcome()
                    + " "
                    + (it.mutates() ? it.written() : it.result()))
            .toList());
  }
}
