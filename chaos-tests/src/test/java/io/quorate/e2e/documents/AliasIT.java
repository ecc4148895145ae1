package io.quorate.e2e.documents;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.cli.ExitCode;
import io.quorate.client.Auth;
import io.quorate.client.CollectionChanges;
import io.quorate.client.Compare;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.ErrorCode;
import io.quorate.client.Filter;
import io.quorate.client.Grant;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.Permission;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.SearchOptions;
import io.quorate.client.Transaction;
import io.quorate.client.WatchEvent;
import io.quorate.client.internal.ClientImpl;
import io.quorate.proto.v1.Operation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/**
 * Tests aliases, the protection of a collection's model, and the details of a reindex, with TLS.
 */
@Timeout(120)
class AliasIT {
  private static final AtomicInteger NAMES = new AtomicInteger();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("aliases").inProcess().tls().mirror("m1", "n1", "n2", "n3"));

  @AutoClose private final FakeEmbedder embedder = new FakeEmbedder();
  private final Cluster cluster = SHARED.get();
  private final QuorateClient client = cluster.client();
  private final String alias = "alias" + NAMES.incrementAndGet();
  private final String first = "first-" + alias;
  private final String second = "second-" + alias;
  private final DocumentCollection docs = client.collection(alias).withServerEmbedding();
  private Map<String, String> credentials =
      Map.of(
          "QUORATE_CLIENT_CERT", cluster.security().certificates().certificate("admin").toString(),
          "QUORATE_CLIENT_KEY", cluster.security().certificates().key("admin").toString());

  @BeforeEach
  void createTheFirstCollection() {
    client.collection(first).create(embedder.options("a-4"));
    assertEquals(Optional.empty(), client.setAlias(alias, first));
    docs.insert(List.of(text("1", "one"), text("2", "two")));
  }

  private static Document text(String id, String text) {
    return Document.of(id).with("text", text);
  }

  private void createSecond() {
    client.collection(second).create(embedder.options("b-4"));
  }

  /** Runs a command on a follower, and returns all of its output. Single quotes enclose a word. */
  private String run(int exitCode, String command) {
    var environment = new HashMap<>(credentials);
    environment.put("QUORATE_ENDPOINTS", cluster.followers().getFirst().address());
    environment.put("QUORATE_CACERT", cluster.security().certificates().ca().toString());
    String line = command.replace("ALIAS", alias).replace("FIRST", first).replace("SECOND", second);
    String[] words =
        Pattern.compile("'([^']*)'|\\S+")
            .matcher(line)
            .results()
            .map(word -> word.group(1) == null ? word.group() : word.group(1))
            .toArray(String[]::new);
    var result = InProcessCli.run(environment, "", words).expect(exitCode);
    return result.out() + result.err();
  }

  private static void assertContains(String expected, String actual) {
    assertTrue(actual.contains(expected), actual);
  }

  private static void assertFails(ErrorCode code, String text, Executable call) {
    var failure = assertThrows(QuorateException.class, call);
    assertEquals(code, failure.code(), failure::toString);
    assertContains(text, failure.toString());
  }

  /** Creates a user with one role, and returns its token. */
  private String user(String name, Grant... grants) {
    Auth auth = client.admin().auth();
    auth.createRole(name + alias, List.of(grants));
    auth.createUser(name + alias, List.of(name + alias));
    String token = auth.createToken(name + alias, "test").secret();
    cluster.awaitEqualDigests();
    return token;
  }

  private QuorateClient clientOf(String name, Grant... grants) {
    QuorateClient limited = cluster.clientBuilder().token(user(name, grants)).build();
    cluster.onClose(limited::close);
    return limited;
  }

  @Test
  void theCommandsOfTheGuideSucceed() throws IOException {
    List<String> commands =
        Files.readAllLines(Path.of("../docs/guides/reindexing.md")).stream()
            .filter(line -> line.startsWith("$ quorate "))
            .map(line ->
                line.substring("$ quorate ".length()).replaceAll("http://\\S+", embedder.url()))
            .toList();
    assertFalse(commands.isEmpty());
    commands.forEach(command -> System.out.print(run(ExitCode.OK, command)));
    assertArrayEquals(
        FakeEmbedder.vector("nomic-embed-text", "Elections of a new leader"),
        client.collection("notes").get("n1").orElseThrow().vector());
  }

  @Test
  void anAliasReplacesTheNameOfItsCollection() throws Exception {
    docs.updateMetadata("1", Map.of("n", 1));
    docs.addIndexes(List.of("n"));
    var transaction =
        Transaction.when(Compare.exists(alias, "2")).then(Op.deleteDocuments(alias, "2"));
    assertTrue(client.kv().transaction(transaction).succeeded());
    assertEquals(1, docs.count(Filter.eq("n", 1)));
    assertEquals(first, docs.createIfAbsent(embedder.options("a-4")).name());
    assertContains("aliases: " + alias, run(ExitCode.OK, "collection describe ALIAS"));
    assertEquals(
        2, run(ExitCode.OK, "doc export ALIAS").lines().filter(it -> it.startsWith("{")).count());
    if (!cluster.node("m1").isRunning()) cluster.start("m1");
    for (ClusterNode node : List.of(cluster.followers().getLast(), cluster.node("m1"))) {
      assertContains("\"one\"", node.httpGet("/v1/collections/" + alias + "/documents/1"));
    }

    assertFails(ErrorCode.REFUSED, "is an alias", docs::drop);
    assertFails(ErrorCode.REFUSED, "in use through the alias", client.collection(first)::drop);
    assertEquals(first, client.dropAlias(alias));
    assertThrows(NotFoundException.class, () -> docs.get("1"));
    client.collection(first).drop();
  }

  @Test
  void neitherAPageTokenNorAWatchContinuesOnAnotherCollection() {
    createSecond();
    client
        .collection(first)
        .upsertAll(IntStream.range(10, 3010).mapToObj(i -> Document.of("" + i)).toList());
    var query = DocumentQuery.where(Filter.all()).withLimit(1);
    String page = docs.query(query).next().orElseThrow();
    try (var watch = docs.watch().open();
        var scan = docs.scan()) {
      docs.delete("1");
      String cursor = watch.poll(Cluster.TIMEOUT).orElseThrow().cursor();
      assertEquals(first, scan.collection().name());

      client.setAlias(alias, second);

      assertFails(
          ErrorCode.INVALID_ARGUMENT, "alias has changed", () -> docs.query(query.after(page)));
      assertFails(ErrorCode.CURSOR_EXPIRED, "has changed", () -> watch.poll(Cluster.TIMEOUT));
      assertFails(ErrorCode.CURSOR_EXPIRED, "has changed", docs.watch().resumeAfter(cursor)::open);
      assertEquals(3001, Iterables.size(scan));

      client.dropAlias(alias);
      try (var resumed = docs.watch().resumeAfter(cursor).open()) {
        assertEquals(WatchEvent.Type.DROP, resumed.poll(Cluster.TIMEOUT).orElseThrow().type());
      }
    }
  }

  @Test
  void aRequestThatIsOvertakenByASwitchIsEmbeddedAndAuthorizedAgain() throws Exception {
    createSecond();
    DocumentCollection limited =
        clientOf(
                "app",
                Grant.collection(Permission.ADMIN, first),
                Grant.collection(Permission.ADMIN, alias))
            .collection(alias)
            .withServerEmbedding();
    var holds = Stream.of("w", "s", "lw", "ls").map(embedder::hold).toList();
    var write = docs.async().upsert(text("new", "w"));
    var search = docs.async().searchSimilar("s", "", SearchOptions.nearest(1));
    var limitedWrite = limited.async().upsert(text("denied", "lw"));
    var limitedSearch = limited.async().searchSimilar("ls", "", SearchOptions.nearest(1));
    holds.forEach(hold -> hold.arrived().join());

    client.collection(second).withServerEmbedding().insert(text("s", "s"));
    client.setAlias(alias, second);
    cluster.awaitEqualDigests();
    holds.forEach(FakeEmbedder.Hold::release);

    write.get();
    assertArrayEquals(FakeEmbedder.vector("b-4", "w"), docs.get("new").orElseThrow().vector());
    assertEquals(1, search.get().hits().getFirst().score(), 1e-6);
    for (var denied : List.of(limitedWrite, limitedSearch)) {
      assertContains("to which the alias", assertThrows(Exception.class, denied::get).toString());
    }
    assertEquals(2, client.collection(first).count(Filter.all()));
    assertEquals(2, docs.count(Filter.all()));
  }

  @Test
  void aRequestIsEmbeddedAgainIfTheModelChangesMeanwhile() throws Exception {
    createSecond();
    DocumentCollection direct = client.collection(second).withServerEmbedding();
    var holds = Stream.of("w", "s").map(embedder::hold).toList();
    var write = direct.async().upsert(text("new", "w"));
    var search = direct.async().searchSimilar("s", "", SearchOptions.nearest(1));
    holds.forEach(hold -> hold.arrived().join());

    direct.alter(CollectionChanges.NONE.withEmbedder(EmbedderConfig.of(embedder.url(), "c-4")));
    direct.insert(text("s", "s"));
    holds.forEach(FakeEmbedder.Hold::release);

    write.get();
    assertArrayEquals(FakeEmbedder.vector("c-4", "w"), direct.get("new").orElseThrow().vector());
    assertEquals(1, search.get().hits().getFirst().score(), 1e-6);
  }

  @Test
  void anAliasGivesNoAccess() {
    createSecond();
    QuorateClient outsider = clientOf("outsider", Grant.collection(Permission.ADMIN, second));
    DocumentCollection denied = outsider.collection(alias);
    for (Executable call :
        List.<Executable>of(
            () -> denied.get("1"),
            () -> denied.describe(),
            () -> denied.delete("1"),
            () -> denied.watch().open(),
            () -> denied.alter(CollectionChanges.NONE.withCandidates(5)),
            () -> outsider.kv().transaction(Transaction.when(Compare.exists(alias, "1"))),
            () -> outsider.setAlias(alias, second),
            () -> outsider.dropAlias(alias))) {
      var failure = assertThrows(PermissionDeniedException.class, call);
      assertFalse(failure.toString().contains(first), failure::toString);
    }
    for (String guess : List.of(first, "other")) {
      var probe = Transaction.when(Compare.exists(alias, "1"), Compare.exists(guess, "1"));
      assertFails(
          ErrorCode.PERMISSION_DENIED, '"' + alias + '"', () -> outsider.kv().transaction(probe));
    }
    QuorateClient named = clientOf("named", Grant.collection(Permission.ADMIN, alias + "*"));
    assertThrows(PermissionDeniedException.class, () -> named.collection(alias).get("1"));
    assertThrows(PermissionDeniedException.class, () -> named.setAlias(alias + "2", first));
  }

  @Test
  void aRoleForBothCollectionsReindexesOnceAnAdministratorHasCreatedTheTarget() throws IOException {
    String token =
        user(
            "operator",
            Grant.collection(Permission.ADMIN, first),
            Grant.collection(Permission.ADMIN, second));
    credentials =
        Map.of(
            "QUORATE_TOKEN_FILE",
            Files.writeString(cluster.directory().resolve(alias), token).toString());
    String command = "collection reindex FIRST SECOND --model b-4 --alias ALIAS";
    assertContains("only a cluster administrator", run(ExitCode.FAILED, command));
    createSecond();

    assertContains("writes paused", run(ExitCode.OK, command));

    assertArrayEquals(FakeEmbedder.vector("b-4", "two"), docs.get("2").orElseThrow().vector());
    docs.delete("1");
    assertContains("already refers", run(ExitCode.OK, command + " --resume"));
    assertContains("in use", run(ExitCode.REFUSED, "collection reindex FIRST SECOND --resume"));
    assertContains(
        "--resume", run(ExitCode.REFUSED, "collection reindex SECOND FIRST --alias ALIAS"));
    assertContains(
        "0 written and 1 deleted",
        run(ExitCode.OK, "collection reindex SECOND FIRST --alias ALIAS --resume"));
  }

  @Test
  void settingVersionsNeedsTheAdminPermission() {
    var writer = (ClientImpl) clientOf("writer", Grant.collection(Permission.WRITE, first));
    var put = Operation.newBuilder();
    put.getPutDocumentsBuilder()
        .setCollection(first)
        .addVersions(7)
        .addDocumentsBuilder()
        .setId("1");
    assertFails(ErrorCode.PERMISSION_DENIED, "admin", () -> writer.write(writer.kv(), put.build()));
  }

  @Test
  void aLateWriteOfAnEarlierCommandChangesNothing() throws Exception {
    var hold = embedder.hold("one");
    String command = "collection reindex FIRST SECOND --model b-4";
    var earlier =
        CompletableFuture.supplyAsync(
            () -> run(ExitCode.FAILED, command), Thread::startVirtualThread);
    hold.arrived().join();
    run(ExitCode.OK, command + " --alias ALIAS");
    docs.upsert(text("1", "newer"));

    hold.release();

    assertContains("another reindex", earlier.get());
    assertEquals("newer", docs.get("1").orElseThrow().get("text"));
  }

  @Test
  void vectorsAreCopiedForTheSameModelAndNeverDroppedSilently() {
    docs.insert(Document.of("own").withVector(1, 2, 3, 4));
    client.collection(first).insert(Document.of("plain"));
    int embedded = embedder.embedded("a-4");
    run(
        ExitCode.OK,
        "collection reindex ALIAS SECOND --text-field text --language english --alias ALIAS");
    assertEquals(embedded + 1, embedder.embedded("a-4"), "only the test before the switch");
    assertArrayEquals(new float[] {1, 2, 3, 4}, docs.get("own").orElseThrow().vector());
    assertEquals(1, docs.search("ones", 5).hits().size());

    assertContains(
        "\"own\" has neither", run(ExitCode.USAGE, "collection reindex ALIAS ALIAS-b --model b-4"));
    run(ExitCode.OK, "collection create ALIAS-wide --dimension 8");
    assertContains("cannot be copied", run(ExitCode.USAGE, "collection reindex ALIAS ALIAS-wide"));
    assertContains(
        "has 4 documents", run(ExitCode.OK, "collection reindex ALIAS ALIAS-none --dimension 0"));
    assertContains(
        "not an alias", run(ExitCode.REFUSED, "collection reindex FIRST ALIAS-c --alias ALIAS"));
  }

  @Test
  void aReindexNeitherReplacesAnApplicationsVectorsNorWaitsForARefusedText() {
    run(ExitCode.OK, "collection alter FIRST --remove-embedder");
    String forward =
        "collection reindex FIRST SECOND --alias ALIAS --resume --embedder " + embedder.url();
    assertContains("collection drop", run(ExitCode.FAILED, forward + " --model b-8"));
    run(ExitCode.OK, "collection drop SECOND");
    client.collection(first).insert(text("3", "too long"));
    assertContains("document \"3\"", run(ExitCode.FAILED, forward + " --model b-4"));
    docs.delete("3");
    run(ExitCode.OK, forward + " --model b-4");

    assertContains(
        "exists with embedder",
        run(ExitCode.FAILED, "collection reindex FIRST SECOND --alias ALIAS --model c-4"));
    assertContains(
        "would be replaced",
        run(ExitCode.REFUSED, "collection reindex SECOND FIRST --alias ALIAS --resume"));
  }

  @Test
  void aVersionFromBeforeTheSwitchMatchesOnlyIfItIsCurrent() {
    run(ExitCode.OK, "collection reindex FIRST SECOND --model b-4");
    docs.upsert(text("1", "one"));
    docs.upsert(text("3", "old"));
    docs.upsert(text("3", "new"));

    run(ExitCode.OK, "collection reindex FIRST SECOND --alias ALIAS --resume");

    for (String id : List.of("1", "3")) {
      assertThrows(PreconditionFailedException.class, () -> docs.replace(text(id, "stale"), 1));
      assertEquals(List.of(3L), docs.replace(text(id, "current"), 2).versions());
    }
  }

  @Test
  void anAliasIsNotSwitchedToAnEmbedderThatFails() {
    assertContains(
        "cannot be reached",
        run(
            ExitCode.FAILED,
            "collection reindex FIRST SECOND --alias ALIAS --embedder http://127.0.0.1:1/"));
    assertEquals(first, docs.describe().orElseThrow().name());
  }

  @Test
  void aSourceThatIsCreatedAgainStopsTheCommand() throws Exception {
    var hold = embedder.hold("one");
    var command =
        CompletableFuture.supplyAsync(
            () -> run(ExitCode.FAILED, "collection reindex FIRST SECOND --model b-4 --alias ALIAS"),
            Thread::startVirtualThread);
    hold.arrived().join();
    client.dropAlias(alias);
    client.collection(first).drop();
    client.collection(first).create(embedder.options("a-4"));
    client.setAlias(alias, first);
    hold.release();

    assertContains("was dropped", command.get());
    assertEquals(first, docs.describe().orElseThrow().name());
  }

  @Test
  void theModelOfStoredVectorsChangesOnlyExplicitly() {
    for (String change : List.of("--model b-4", "--embed-field title")) {
      assertContains(
          "collection reindex", run(ExitCode.REFUSED, "collection alter FIRST " + change));
    }
    assertContains(
        "model \"a-4\"",
        run(ExitCode.OK, "collection alter FIRST --embedder " + embedder.url() + "?moved"));
    Path export = cluster.directory().resolve(alias + ".jsonl");
    run(ExitCode.OK, "doc export FIRST " + export);
    run(ExitCode.OK, "collection alter FIRST --model b-4 --same-model");
    assertContains("--exclude-column vector", run(ExitCode.REFUSED, "doc import FIRST " + export));
    run(ExitCode.OK, "collection alter FIRST --remove-embedder");
    run(ExitCode.REFUSED, "collection alter FIRST --model c-4 --embedder " + embedder.url());
  }
}
