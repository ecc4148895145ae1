package io.quorate.e2e.upgrade;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import io.quorate.client.PutOptions;
import io.quorate.client.Quantization;
import io.quorate.client.QuorateClient;
import io.quorate.client.WriteInfo;
import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.harness.local.ClusterFile;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.LogCommand;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.RecordReplayWritesRequest;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationSettingsStore;
import io.quorate.server.peer.SnapshotClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EffectiveReplicationMode;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.log.TruncationMarker;
import io.quorate.server.ratis.log.VoteRestriction;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.Checkpoint;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Writes the {@link Fixtures} of this version, which {@link FixturesIT} reads. Run it with {@code
 * deploy/release/write-fixtures}. The test also reads the fixtures of all earlier versions, so add
 * to the content here, and do not change it.
 */
final class FixtureWriter {
  static final DocumentQuery FIRST_BOOK =
      DocumentQuery.where(Filter.gte("year", 1800)).ascending("year").withLimit(1);

  static final CollectionOptions POEMS =
      CollectionOptions.vectors(1, DistanceMetric.DOT)
          .withTextFields("body")
          .withLanguage("english")
          .withCandidates(60)
          .withQuantization(Quantization.OFF);

  static final ChangeHeader REPLAY_WRITE =
      ChangeHeader.newBuilder().setTerm(7).setIndex(40).build();

  /** Cluster time does not advance while no node runs, so this never expires in a fixture. */
  private static final Duration TTL = Duration.ofDays(30);

  private final Path work;
  private final Path output;
  private final Cluster cluster;
  private final ClusterNode member;
  private final Properties values = new Properties();

  private FixtureWriter(Path work) throws IOException {
    this.work = work;
    this.output = Files.createDirectory(work.resolve("output"));
    this.cluster =
        Cluster.named("fixtures")
            .inProcess()
            .nodes(1)
            .in(work.resolve("nodes"))
            .set("disk.ballast_bytes", "0")
            .build();
    this.member =
        cluster.node("n1").set("backup.archive", true).set("backup.archive_interval", "100ms");
  }

  static void write(Fixtures fixtures) throws Exception {
    assertFalse(fixtures.isSnapshot(), "set the version of the release first");
    assertFalse(
        Files.exists(fixtures.directory()),
        fixtures.directory() + " exists, and the fixtures of a release are never regenerated");
    // Some files contain absolute paths, which must not reveal the location of the project.
    var writer = new FixtureWriter(Files.createTempDirectory(Path.of("/tmp"), "quorate-"));
    try (var _ = writer.cluster) {
      writer.writeEngine();
      writer.writeFirstRun();
      writer.writeSecondRun();
      writer.writeSmallFiles();
      writer.publish(fixtures);
    } finally {
      DurableFiles.deleteTree(writer.work);
    }
  }

  private void publish(Fixtures fixtures) throws IOException {
    try (var out = Files.newBufferedWriter(output.resolve("values.properties"))) {
      values.store(out, null);
    }
    Files.createDirectories(fixtures.directory());
    try (var files = Files.list(output)) {
      for (var file : files.toList()) {
        Files.copy(file, fixtures.file(file.getFileName().toString()));
      }
    }
  }

  /** Writes the entries of {@code entries.txtpb}, their results, and a snapshot in between. */
  private void writeEngine() throws IOException {
    var script = Files.readString(Path.of("src/test/resources/entries.txtpb"));
    var missing = new HashSet<Object>();
    missing.addAll(EnumSet.allOf(LogCommand.KindCase.class));
    missing.addAll(EnumSet.allOf(Operation.KindCase.class));
    missing.addAll(EnumSet.allOf(AuthChange.KindCase.class));
    missing.remove(LogCommand.KindCase.KIND_NOT_SET);
    var log = LogBatch.newBuilder();
    var results = new ArrayList<String>();
    long term = 1;
    try (var engine = Engine.open(work.resolve("engine"), StoreOptions.SMALL)) {
      for (var paragraph : script.split("\n\n", -1)) {
        if (paragraph.equals("checkpoint")) {
          var _ = engine.checkpoint(work.resolve("snapshot"));
          continue;
        }
        var parsed = TextFormat.parse(paragraph, LogEntry.class).toBuilder();
        parsed.setVersion(Entry.VERSION).setWallMs(parsed.getTimeMs() + 1);
        for (var command : parsed.getCommandsList()) {
          missing.remove(command.getKindCase());
          missing.remove(command.getOperation().getKindCase());
          missing.remove(command.getAuthChange().getKindCase());
        }
        if (parsed.getRevisionBase() > 0) term += TermHistory.TERMS_PER_EPOCH;
        var entry = EntryCodec.decode(parsed.build().toByteArray());
        log.addEntriesBuilder()
            .setTerm(term)
            .setData(ByteString.copyFrom(EntryCodec.encode(entry)));
        for (var applied : engine.apply(term, log.getEntriesCount(), entry)) {
          results.add(
              TextFormat.printer().emittingSingleLine(true).printToString(reply(applied)).strip());
        }
      }
      values.setProperty("digest", engine.digest().root());
    }
    assertEquals(List.of(), List.copyOf(missing), "kinds that entries.txtpb lacks");
    Files.write(output.resolve("entries.binpb"), log.build().toByteArray());
    Files.write(output.resolve("results.txt"), results);
    pack("snapshot");
  }

  /** Returns a command's outcome without the message of a rejection, which may change. */
  static WriteReply reply(AppliedCommand applied) {
    var result = applied.result().toBuilder();
    if (result.hasRejected()) result.getRejectedBuilder().clearMessage();
    return WriteReply.newBuilder().setResult(result).setDuplicate(applied.duplicate()).build();
  }

  /** Fills a cluster that archives without encryption, and discards writes with a restore. */
  private void writeFirstRun() throws Exception {
    var repository = work.resolve("repository").toString();
    var store = BackupStore.open(repository, null, ProgressListener.NONE);
    startMember(repository, store);
    fill(member.client());
    cli("backup", "create", repository);
    var backup = RestorePlanner.of(store).latest().backup();
    values.setProperty("backup", backup.id());
    var discarded = member.client().kv().put("greeting", "discarded");
    values.setProperty("discarded-revision", Long.toString(discarded.revision()));
    values.setProperty("discarded-time", Instant.now().toString());
    awaitArchived(store, discarded.write());
    awaitArchived(store, member.client().collection("books").delete("emma").write().orElseThrow());
    cli("backup", "restore", repository, "--id", backup.id(), "--in-place", "--accept-loss");
    try (var client = member.clientBuilder().build()) {
      awaitArchived(store, client.kv().put("greeting", "second").write());
      awaitIndexed(client, "notes");
      awaitIndexed(client, "poems");
    }
    writeStagedSnapshots();
    cluster.stop("n1");
    var rollbacks = new RollbackStore(member.data().resolve("rollback"), "n1");
    var name = rollbacks.list().getRollbacks(0).getName();
    var _ =
        rollbacks.recordReplayWrites(
            RecordReplayWritesRequest.newBuilder()
                .setName(name)
                .addReplayWrites(REPLAY_WRITE)
                .build());
    var job = new RestoreJob(store, RestorePlanner.of(store).latest());
    job.once("first");
    var _ =
        job.into(List.of(config(work.resolve("restored"), Map.of("members", "n1=127.0.0.1:7400"))));
    pack("repository");
  }

  /** Writes a witness's unusable state, and the downloads of a full sync and of a restore. */
  private void writeStagedSnapshots() throws Exception {
    var files = new GroupDirectory(work.resolve("staged"));
    var group = DataDirectory.readEnteredGroup(member.data()).orElseThrow();
    try (var channels = new NodeChannels();
        var fetcher = witnessFetcher(files, channels, group.peers().getFirst().id())) {
      var staged = fetcher.fetch(List.of(member.address()), group.groupId(), 1).get();
      values.setProperty("group", group.groupId());
      files.install(Checkpoint.read(staged.directory()));
    }
    Files.createDirectories(files.restored().resolveSibling(""));
    try (var engine = Engine.open(files.state(), StoreOptions.SMALL)) {
      var _ = engine.checkpoint(files.restored());
    }
    new StateDirectory(files.state()).markUnusable("a damaged table");
    pack("staged");
  }

  static SnapshotFetcher witnessFetcher(GroupDirectory files, NodeChannels channels, String nodeId)
      throws IOException {
    var client = new SnapshotClient(channels::to, SnapshotRequester.member(nodeId, true));
    return new SnapshotFetcher(
        files.root(), client, TransferConfig.DEFAULT, new SnapshotFetcher.Totals());
  }

  private void fill(QuorateClient client) {
    var kv = client.kv();
    kv.put("greeting", "first");
    kv.put(
        "app/leased", "2", PutOptions.defaults().withLeaseId(client.leases().grant(7, TTL).id()));
    kv.put("app/ttl", "3", PutOptions.defaults().withTtl(TTL));
    kv.put("app/binary", new byte[] {0, -1});
    var books = client.collection("books");
    books.create(
        CollectionOptions.vectors(2, DistanceMetric.COSINE)
            .withIndexes("year")
            .withTextFields("title"));
    books.insert("emma", new float[] {1, 0}, Map.of("title", "Emma", "year", 1815));
    books.insert("heike", new float[] {0, 1}, Map.of("title", "平家物語", "year", 1330));
    books.insert("raquin", new float[] {1, 1}, Map.of("title", "Thérèse Raquin", "year", 1868));
    var notes = client.collection("notes");
    notes.create(CollectionOptions.documents().withTextFields("body"));
    notes.insert(Document.of("long").with("body", "large enough for an index ".repeat(2_000)));
    var poems = client.collection("poems");
    poems.create(POEMS);
    cli("doc", "export", "poems", output.resolve("poems.jsonl").toString());
    poems.insert(Document.of("long").with("body", "the wandering daffodils dance ".repeat(2_000)));
    var auth = client.admin().auth();
    auth.createRole("reader", List.of(Grant.keys(Permission.READ, "greeting")));
    auth.createUser("ada", List.of("reader"));
    values.setProperty("access-token", auth.createToken("ada", "fixture").secret());
  }

  /**
   * Restarts the member with an encrypted archive and mirrors. Copies the data directories while
   * the nodes run, as if they had crashed, so that the last writes are only in their logs.
   */
  private void writeSecondRun() throws Exception {
    var repository = work.resolve("encrypted-repository").toString();
    var key = Files.writeString(output.resolve("backup.key"), "0123456789abcdef".repeat(4) + "\n");
    var store = BackupStore.open(repository, key, ProgressListener.NONE);
    member.set("backup.key_file", key);
    startMember(repository, store);
    var mirror = startMirror("mirror");
    var client = member.client();
    writePromotedMirror(client);
    writeTokens(client);
    assertEquals(200, putIdempotently(member).statusCode());
    try (var lock = client.locks().withTtl(TTL).acquire("lock")) {
      values.setProperty("fencing-token", Long.toString(lock.fencingToken()));
      var last = client.kv().put("greeting", "third").write();
      values.setProperty("operation-id", last.operationId().toString());
      values.setProperty("consistency-token", last.token().toString());
      await()
          .until(
              () -> mirror.status().mirror().orElseThrow(),
              status -> status.position().index() >= last.token().index());
      awaitArchived(store, last);
      pack("member", member.data());
      pack("mirror", mirror.data());
    }
    writeClientFiles();
    cluster.stop("mirror", "n1");
    pack("encrypted-repository");
  }

  /** Only this node has enough vectors for an index, because they take most of the space. */
  private void writePromotedMirror(QuorateClient source) throws IOException {
    var node = startMirror("promoted-mirror");
    var promotion = source.admin().forcePromoteMirror(node.address());
    values.setProperty("promoted-cluster", promotion.clusterId().orElseThrow());
    var client = node.client();
    var points = client.collection("points");
    points.create(CollectionOptions.vectors(1, DistanceMetric.EUCLIDEAN));
    points.upsertAll(
        IntStream.range(0, SearchIndex.MIN_VECTOR_DOCUMENTS)
            .mapToObj(i -> Document.of(Integer.toString(i)).withVector(i))
            .toList());
    awaitIndexed(client, "points");
    await().until(() -> !points.search(new float[] {0}, 1).exact());
    cluster.stop(node.name());
    pack(node.name(), node.data());
  }

  private void writeTokens(QuorateClient client) {
    try (var watch = client.kv().watch("greeting").open()) {
      client.kv().put("greeting", "watched");
      values.setProperty("watch-cursor", watch.iterator().next().cursor());
    }
    try (var watch = client.kv().watchPrefix("app/").withSnapshot().open()) {
      var events = watch.iterator();
      var _ = events.next();
      values.setProperty("snapshot-cursor", events.next().cursor());
    }
    var page = scan(member.address(), ByteString.EMPTY).getNextPage();
    values.setProperty("scan-page", HexFormat.of().formatHex(page.toByteArray()));
    values.setProperty(
        "query-page", client.collection("books").query(FIRST_BOOK).next().orElseThrow());
  }

  private void writeClientFiles() throws IOException {
    cli("doc", "export", "books", output.resolve("books.jsonl").toString());
    cli("kv", "export", output.resolve("keys.jsonl").toString(), "--prefix", "app/");
    cli("kv", "export", output.resolve("keys.tsv").toString(), "--prefix", "app/");
    var input = Files.writeString(work.resolve("import.tsv"), "import/a\t1\nmalformed\n");
    assertNotEquals(
        0,
        InProcessCli.run("kv", "import", input.toString(), "--endpoints", member.address()).code());
    Files.copy(work.resolve("import.tsv.progress"), output.resolve("import.progress"));
    try (var client =
        member.clientBuilder().recordHistory(output.resolve("history.jsonl")).build()) {
      client.kv().put("k", "1");
      client.kv().put("k", "2", PutOptions.defaults().ifVersion(1));
      client.kv().get("k");
      client.kv().delete("k");
    }
  }

  /** Writes the files that only a failure or an operator's action creates. */
  private void writeSmallFiles() throws IOException {
    var root = work.resolve("small-files");
    try (var directory = DataDirectory.open(root.resolve("node"), "quorate", "n1")) {
      var _ = directory.markHalted("the data differs");
      directory.markRemoved("removed by an operator");
      Files.createFile(directory.promotedMarker());
      var config = config(directory.directory(), Map.of("replication.role", "primary"));
      var _ =
          new ReplicationSettingsStore(config, Optional::empty)
              .configure(
                  io.quorate.proto.v1.ReplicationSettings.newBuilder()
                      .setRole("primary")
                      .setLogSize(5000)
                      .build());
    }
    writePromotion(root.resolve("promotion"));
    var group = new GroupDirectory(root.resolve("group"));
    Files.createDirectories(group.log());
    var _ = group.isWitness(true);
    group.markInstalled(30);
    new VoteRestriction(2, new TermIndex(7, 40), "a damaged segment").raise(group.log());
    TruncationMarker.begin(group.log(), 35);
    ClusterFile.of(root, 3, 1, 7400, Map.of("preset", "wan")).withMirrors(1).withTls().save();
    pack("small-files");
  }

  /** Writes every optional field of {@code node.json}, for a node that has lost its log once. */
  private static void writePromotion(Path root) throws IOException {
    try (var directory = DataDirectory.open(root, "quorate", "n1")) {
      directory.enter(firstEpoch(directory.nodeId()));
      DurableFiles.deleteTree(directory.groups());
    }
    try (var directory = DataDirectory.open(root, "quorate", "n1")) {
      directory.recordInitialMembers(List.of("n1", "n2"));
      directory.enter(firstEpoch(directory.nodeId()));
      directory.enterEpoch(secondEpoch(directory.nodeId()));
      directory.promise(new Ballot(3, "third"));
    }
  }

  static GroupSpec firstEpoch(String nodeId) {
    var peers =
        List.of(
            new GroupSpec.Member(nodeId, "n1", "n1:7400", "n1:7401", "n1:7402", true),
            new GroupSpec.Member("id-2", "n2", "n2:7400", "n2:7401", "n2:7402", false));
    return new GroupSpec(
        new UUID(0, 1).toString(), 1, peers, null, new EffectiveReplicationMode("sync", 2));
  }

  static GroupSpec secondEpoch(String nodeId) {
    var first = firstEpoch(nodeId);
    var ancestor = new EpochHistory.Ancestor(first.epochId(), 1, 7, 40, true, true);
    var set = new ReplicaSet(nodeId, Set.of(nodeId), 1, "async", 1, true, 2);
    var history = new EpochHistory("second", List.of(ancestor), set, List.of(), false, "consensus");
    return new GroupSpec(first.groupId(), 2, first.peers(), history);
  }

  static NodeConfig config(Path directory, Map<String, String> settings) {
    var all = new HashMap<>(settings);
    all.putAll(Map.of("node.name", "n1", "node.data_dir", directory.toString()));
    return NodeConfig.load(null, Map.of(), all);
  }

  /** Sends a write with an idempotency key. */
  static HttpResponse<String> putIdempotently(ClusterNode node)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.http() + "/v1/keys/payment"))
            .headers("Content-Type", "application/json", "Idempotency-Key", "6f1c")
            .PUT(HttpRequest.BodyPublishers.ofString("{\"value\":\"paid\"}"));
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  /** Reads one key. Unlike the Java client's, this scan pins no snapshot that a restart loses. */
  static ScanPage scan(String address, ByteString page) {
    var request = ReadRequest.newBuilder();
    request.getScanBuilder().setLimit(1).setPage(page);
    try (var channels = new NodeChannels()) {
      return KvGrpc.newBlockingStub(channels.to(address)).read(request.build()).getScan();
    }
  }

  private void startMember(String repository, BackupStore store) {
    member.set("backup.repository", repository);
    cluster.start("n1");
    await()
        .ignoreExceptionsInstanceOf(RequestException.class)
        .until(() -> !RestorePlanner.of(store).ranges().isEmpty());
  }

  private ClusterNode startMirror(String name) {
    var mirror = cluster.addNode(name, "mirror.upstreams=" + member.address());
    cluster.start(name);
    return mirror;
  }

  private void cli(String... arguments) {
    cliOn(member.address(), arguments);
  }

  static void cliOn(String address, String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.add("--endpoints=" + address);
    InProcessCli.run(all.toArray(String[]::new)).expect(0);
  }

  private static void awaitArchived(BackupStore store, WriteInfo write) {
    var position = new TermIndex(write.token().term(), write.token().index());
    await()
        .ignoreExceptionsInstanceOf(RequestException.class)
        .until(() -> RestorePlanner.of(store).latest().target().compareTo(position) >= 0);
  }

  private static void awaitIndexed(QuorateClient client, String collection) {
    await()
        .until(
            () -> client.collection(collection).describe().orElseThrow(),
            info -> info.indexing().stream().anyMatch(it -> it.documents() == info.documents()));
  }

  private void pack(String name) throws IOException {
    pack(name, work.resolve(name));
  }

  /** Packs a directory without RocksDB's native library and diagnostic logs. */
  private void pack(String name, Path root) throws IOException {
    try (var zip = new ZipOutputStream(Files.newOutputStream(output.resolve(name + ".zip")));
        var files = Files.walk(root)) {
      for (var file : files.sorted().skip(1).toList()) {
        var path = root.relativize(file).toString();
        if (path.startsWith("native") || path.contains("/LOG")) continue;
        var isDirectory = Files.isDirectory(file);
        zip.putNextEntry(new ZipEntry(isDirectory ? path + "/" : path));
        if (!isDirectory) Files.copy(file, zip);
      }
    }
  }
}
