package io.quorate.cli.data;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.JsonDocument;
import io.quorate.json.Json;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Request;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataCommandsTest {
  private final FakeCluster cluster = new FakeCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  private static String withoutRevisions(String json) {
    return json.replaceAll(",\"(create_)?revision\":\"\\d+\"", "");
  }

  private CliResult runOk(String... args) {
    var result = cluster.run(args);
    assertEquals(ExitCode.OK, result.code(), result::toString);
    return result;
  }

  private static JsonDocument json(CliResult result) {
    return JsonDocument.of(result.out());
  }

  @Test
  void putReportsTheAcknowledgingNodes() {
    var put = json(runOk("kv", "put", "user:1", "Ada", "-o", "json"));
    assertEquals(1L, put.get("version"));
    assertEquals(List.of("n1", "n2"), put.get("acknowledged_by"));
    assertTrue(put.get("token") instanceof String, put::toString);
  }

  @Test
  void scanAddsUpThePagesOfACount() {
    for (int i = 0; i < 12; i++) runOk("kv", "put", "counted/" + i, "v");
    assertEquals("12\n", runOk("kv", "scan", "counted/", "--count-only").out());
    var capped = runOk("kv", "scan", "counted/", "--count-only", "--limit=11", "-o", "json");
    assertEquals(11L, json(capped).get("count"));
    assertEquals(ExitCode.USAGE, cluster.run("kv", "scan", "--count-only", "--page=x").code());
  }

  @Test
  void getPrintsTheValueAndResponseHeader() {
    runOk("kv", "put", "user:1", "Ada");
    assertEquals("Ada\n", runOk("kv", "get", "user:1").out());
    assertEquals("Ada", runOk("kv", "get", "user:1", "--raw").out());
    var get = json(runOk("-o", "json", "kv", "get", "user:1"));
    assertEquals("Ada", get.get("value"));
    assertEquals(1L, get.get("version"));
    var headerFields = "node role epoch term applied_index method revision token";
    for (var name : headerFields.split(" ", -1)) get.get("header." + name);
  }

  @Test
  void exitsWith1ForAMissingKey() {
    var table = cluster.run("kv", "get", "nobody");
    assertEquals(ExitCode.FAILED, table.code());
    assertEquals("", table.out());
    var json = cluster.run("kv", "get", "nobody", "-o", "json");
    assertEquals(ExitCode.FAILED, json.code());
    assertEquals("", json.out());
    assertEquals("NOT_FOUND", JsonDocument.of(json.err()).get("code"));
  }

  @Test
  void roundTripsBinaryKeysAndValues(@TempDir Path directory) throws Exception {
    runOk("kv", "put", "k", "00ff", "--hex");
    assertEquals("00ff\n", runOk("kv", "get", "k", "--hex").out());
    assertEquals("AP8=\n", runOk("kv", "get", "k", "--base64").out());
    var get = json(runOk("kv", "get", "k", "-o", "json"));
    assertEquals("AP8=", get.get("value_base64"));
    var file = Files.write(directory.resolve("v"), new byte[] {1, -2, 3});
    runOk("kv", "put", "f", "--value-file", file.toString());
    assertEquals("01fe03\n", runOk("kv", "get", "f", "--hex").out());
    assertEquals(ExitCode.OK, cluster.run(new byte[] {'x', '\n'}, "kv", "put", "s", "-").code());
    assertEquals("x\n", runOk("kv", "get", "s", "--raw").out());
    runOk("kv", "put", "--key-hex", "fffe", "v");
    assertEquals(
        "\"//4=\"",
        Json.text(
            json(runOk("kv", "get", "--key-base64", "//4=", "-o", "json")).get("key_base64")));
  }

  @Test
  void exitsWith1IfAPreconditionFails() {
    runOk("kv", "put", "k", "v");
    var result = cluster.run("kv", "put", "k", "w", "--if-absent");
    assertEquals(ExitCode.FAILED, result.code(), result::toString);
    assertTrue(result.err().contains("version 1"), result::toString);
    var json = cluster.run("kv", "put", "k", "w", "--if-version", "7", "-o", "json");
    assertEquals(ExitCode.FAILED, json.code());
    assertEquals("PRECONDITION_FAILED", JsonDocument.of(json.err()).get("code"));
    assertEquals("NOT_APPLIED", JsonDocument.of(json.err()).get("outcome"));
    assertEquals(1L, JsonDocument.of(json.err()).get("current_version"));
    runOk("kv", "put", "k", "w", "--if-version", "1");
  }

  @Test
  void comparesRevisionsAndSetsATimeToLive() {
    var put = JsonDocument.of(runOk("kv", "put", "k", "v", "--ttl", "1m", "-o", "json").out());
    var revision = (String) put.get("revision");
    var get = JsonDocument.of(runOk("kv", "get", "k", "-o", "json").out());
    assertEquals(revision, get.get("revision"));
    assertTrue(get.get("ttl_ms") instanceof Long ttlMs && ttlMs > 59_000, get::toString);
    runOk("kv", "put", "k", "w", "--if-revision", String.valueOf(revision));
    var stale = cluster.run("kv", "delete", "k", "--if-revision", String.valueOf(revision));
    assertEquals(ExitCode.FAILED, stale.code(), stale::toString);
    assertTrue(stale.err().contains("at revision " + revision), stale::toString);
    assertEquals(ExitCode.USAGE, cluster.run("kv", "put", "k", "v", "--ttl", "0s").code());
    assertEquals(ExitCode.USAGE, cluster.run("kv", "put", "k", "v", "--if-revision", "0").code());
  }

  @Test
  void deleteSucceedsWhetherOrNotTheKeyExists() {
    runOk("kv", "put", "k", "v");
    var delete = json(runOk("kv", "delete", "k", "--return-previous", "-o", "json"));
    assertEquals(true, delete.get("deleted"));
    assertEquals("v", delete.get("previous.value"));
    assertEquals(false, json(runOk("kv", "delete", "k", "-o", "json")).get("deleted"));
  }

  @Test
  void rangesAreDeleted() {
    for (var i = 0; i < 9; i++) runOk("kv", "put", "k" + i, "v");
    assertEquals(3L, json(runOk("kv", "delete", "k0", "--end", "k3", "-o", "json")).get("deleted"));
    assertEquals(6L, json(runOk("kv", "delete", "--prefix", "k", "-o", "json")).get("deleted"));
  }

  @Test
  void scansAPrefixInPages() {
    for (var i = 10; i < 30; i++) runOk("kv", "put", "k" + i, "v" + i);
    runOk("kv", "put", "other", "x");
    assertEquals(20, runOk("kv", "scan", "k").out().lines().count());
    assertEquals("k10\tv10", runOk("kv", "scan", "k").out().lines().findFirst().orElseThrow());
    assertEquals("k10", runOk("kv", "scan", "--keys-only").out().lines().findFirst().orElseThrow());
    var first = json(runOk("kv", "scan", "k", "--limit", "15", "-o", "json"));

    assertEquals(15, first.size("items"));
    var token = first.get("next_page").toString();
    var second = json(runOk("kv", "scan", "k", "--limit", "15", "--page", token, "-o", "json"));
    assertEquals(5, second.size("items"));
    assertFalse(second.toString().contains("next_page"), second::toString);
    assertEquals(20, json(runOk("kv", "scan", "k", "-o", "json")).size("items"));
    assertEquals(0, json(runOk("kv", "scan", "absent", "-o", "json")).size("items"));
    assertEquals("", cluster.run("kv", "scan", "k", "--page", "zzzz", "-o", "json").out());
    assertEquals(0, json(runOk("kv", "scan", "none", "-o", "json")).size("items"));
  }

  @Test
  void grantsRenewsAndRevokesALease() {
    var lease = json(runOk("lease", "grant", "30s", "-o", "json"));
    assertEquals(30_000L, lease.get("ttl_ms"));
    var id = lease.get("lease_id").toString();
    runOk("kv", "put", "k", "v", "--lease-id", id);
    assertTrue(runOk("lease", "list").out().contains(id));
    assertEquals(
        lease.get("lease_id"),
        json(runOk("lease", "keep-alive", id, "-o", "json")).get("lease_id"));
    assertEquals(1L, json(runOk("lease", "revoke", id, "-o", "json")).get("keys_deleted"));
    assertEquals(ExitCode.FAILED, cluster.run("lease", "keep-alive", id).code());
    assertEquals(0, json(runOk("lease", "list", "-o", "json")).size("items"));
  }

  @Test
  void rejectsADuplicateLeaseId() {
    runOk("lease", "grant", "30s", "--lease-id", "5");
    var rejected = cluster.run("lease", "grant", "30s", "--lease-id", "5");
    assertEquals(ExitCode.FAILED, rejected.code());
    assertEquals("quorate: lease 5 already exists\n", rejected.err());
  }

  @Test
  void transactionRunsExactlyOneBranch() {
    runOk("kv", "put", "stock", "3");
    var text =
        """
        {"compares":[{"key":"stock","value":"3"}],
         "then":[{"put":{"key":"stock","value":"2"}}],
         "otherwise":[{"get":{"key":"stock"}}]}
        """
            .getBytes(StandardCharsets.UTF_8);
    assertEquals(true, json(cluster.run(text, "txn", "-", "-o", "json")).get("succeeded"));
    var second = json(cluster.run(text, "txn", "-", "-o", "json"));
    assertEquals(false, second.get("succeeded"));
    assertEquals("2", second.get("results.0.get.value"));
    assertEquals(2L, second.get("results.0.get.version"));
  }

  @Test
  void documentsAreWrittenFoundAndDeleted() {
    runOk("collection", "create", "c", "--dimension", "2", "--index", "lang");
    runOk("doc", "insert", "c", "a", "--vector", "[1,0]", "--metadata", "{\"lang\":\"en\"}");
    assertEquals(
        ExitCode.FAILED, cluster.run("doc", "insert", "c", "a", "--vector", "[1,0]").code());
    var lines =
        """
        {"id":"b","vector":[0,1],"metadata":{"lang":"de","tags":["x",5,0.5,true,null]}}

        {"id":"c","metadata":{"lang":"en"}}
        """
            .getBytes(StandardCharsets.UTF_8);
    var imported = cluster.run(lines, "doc", "import", "c", "-", "-o", "json");
    assertEquals(2L, json(imported).get("documents"), imported::toString);
    var hits = json(runOk("doc", "search", "c", "--vector", "[1,1]", "--limit", "1", "-o", "json"));
    assertTrue(Json.text(hits.get("hits")).startsWith("[{\"id\":\"a\""), hits::toString);
    var found = runOk("doc", "query", "c", "--filter", "{\"tags\":5}", "--vectors").out().strip();
    assertEquals(
        "{\"id\":\"b\",\"metadata\":{\"lang\":\"de\",\"tags\":[\"x\",5,0.5,true,null]},\"vector\":[0.0,1.0],\"version\":1}",
        withoutRevisions(found));
    var text =
        """
        {"compares":[{"collection":"c","key":"a","exists":true}],
         "then":[{"put_documents":{"collection":"c","documents":[{"id":"d"}]}},
                 {"delete_documents":{"collection":"c","ids":["a"]}}]}
        """
            .getBytes(StandardCharsets.UTF_8);
    assertEquals(true, json(cluster.run(text, "txn", "-", "-o", "json")).get("succeeded"));
    assertEquals(ExitCode.FAILED, cluster.run("doc", "get", "c", "a").code());
    assertEquals(
        1L,
        json(runOk("doc", "delete", "c", "--filter", "{\"lang\":\"de\"}", "-o", "json"))
            .get("deleted"));
    assertEquals(
        2L, json(runOk("collection", "drop", "c", "--yes", "-o", "json")).get("documents"));
    assertEquals(0, json(runOk("collection", "list", "-o", "json")).size("collections"));
  }

  @Test
  void searchesAreTunedAndExplained() {
    runOk("collection", "create", "c", "--dimension=2", "--candidates=50");
    assertEquals(
        "c: 0 documents, 2 dimensions, cosine, 50 candidates, quantization off",
        runOk("collection", "alter", "c", "--quantization=off").out().strip());
    assertEquals(
        "off", json(runOk("collection", "describe", "c", "-o", "json")).get("quantization"));
    runOk("doc", "insert", "c", "a", "--vector=[1,0]");
    var explained = runOk("doc", "search", "c", "--vector=[1,0]", "--explain").out();
    assertTrue(explained.contains("method: exact scan, 1 vector compared\nreason: "), explained);
    assertEquals(
        "exact_scan",
        json(runOk("doc", "search", "c", "--vector=[1,0]", "--explain", "-o", "json"))
            .get("explanation.method"));
    for (var invalid : List.of("--candidates=-1", "--candidates=10001")) {
      assertEquals(
          ExitCode.USAGE, cluster.run("doc", "search", "c", "--vector=[1,0]", invalid).code());
      assertEquals(ExitCode.USAGE, cluster.run("collection", "alter", "c", invalid).code());
    }
  }

  @Test
  void queriesCountsAndSearchFiltersAreExplained() {
    runOk("collection", "create", "c", "--dimension=1");
    runOk("doc", "insert", "c", "a", "--vector=[1]", "--metadata={\"n\":1}");
    var filter = "--filter={\"n\":1}";
    for (var command : List.of("query", "count")) {
      var explained = runOk("doc", command, "c", filter, "--explain");
      assertEquals(runOk("doc", command, "c", filter).out(), explained.out());
      assertEquals(
          "plan: collection scan; examined 1 document and 0 index entries",
          explained.err().strip());
      assertEquals(
          1L,
          json(runOk("doc", command, "c", filter, "--explain", "-o", "json"))
              .get("explanation.documents_examined"));
      assertFalse(runOk("doc", command, "c", "-o", "json").out().contains("explanation"));
    }
    var search = runOk("doc", "search", "c", "--vector=[1]", filter, "--explain").out();
    assertTrue(search.contains("\nfilter: "), search);
  }

  @Test
  void searchesSkipHitsAndOmitLowScores() {
    runOk("collection", "create", "c", "--dimension=1", "--metric=euclidean");
    for (var n = 0; n < 3; n++) {
      runOk("doc", "insert", "c", "d" + n, "--vector=[" + n + "]");
    }
    var found = runOk("doc", "search", "c", "--vector=[0]", "--offset=1", "--min-score", "-1.5");
    assertEquals(List.of("ID", "d1"), found.out().lines().map(row -> row.substring(0, 2)).toList());
    for (var invalid : List.of("--offset=-1", "--offset=991", "--min-score=NaN")) {
      assertEquals(
          ExitCode.USAGE, cluster.run("doc", "search", "c", "--vector=[0]", invalid).code());
    }
  }

  @Test
  void nestedDocumentsAreUpdatedCountedAndIndexed() {
    runOk("collection", "create", "c", "--dimension", "2", "--embedder", "http://localhost:1/v1");
    runOk(
        "doc", "insert", "c", "a", "--vector", "[1,0]", "--metadata", "{\"by\":{\"name\":\"A\"}}");
    runOk("doc", "update", "c", "a", "--set", "{\"by.age\":3}");
    var update =
        """
        {"then":[{"update_documents":{"collection":"c","ids":["a"],"set":{"n":1},"unset":["by.name"]}}]}
        """;
    assertEquals(
        ExitCode.OK, cluster.run(update.getBytes(StandardCharsets.UTF_8), "txn", "-").code());
    assertEquals(
        "{\"by\":{\"age\":3},\"n\":1}",
        Json.text(json(runOk("doc", "get", "c", "a")).get("metadata")));
    var described = runOk("collection", "describe", "c").out();
    assertTrue(described.contains("embedder: http://localhost:1/v1"), described);
    var altered =
        runOk("collection", "alter", "c", "--add-index", "by.age", "--remove-embedder", "--wait");
    assertTrue(
        altered.out().lines().findFirst().orElseThrow().endsWith("indexes on by.age"),
        altered::toString);
    assertFalse(altered.out().contains("embedder"), altered::toString);
    assertEquals("1", runOk("doc", "count", "c", "--filter", "{\"by.age\":3}").out().strip());
    assertEquals(ExitCode.USAGE, cluster.run("collection", "alter", "c").code());
    for (var depth : new int[] {18, 2_000}) {
      var deep = "{\"a\":".repeat(depth) + "1" + "}".repeat(depth);
      assertEquals(
          ExitCode.USAGE, cluster.run("doc", "insert", "c", "b", "--metadata", deep).code());
    }
  }

  @Test
  void importsVectorFilesAndRejectsTruncatedOnes() {
    var fvecs = ByteBuffer.allocate(24).order(ByteOrder.LITTLE_ENDIAN);
    fvecs.putInt(2).putFloat(1).putFloat(2).putInt(2).putFloat(3).putFloat(200);
    var idx =
        ByteBuffer.allocate(16)
            .putInt(0x802)
            .putInt(2)
            .putInt(2)
            .put(new byte[] {1, 2, 3, (byte) 200});
    Map.of("fvecs", fvecs.array(), "idx", idx.array())
        .forEach((format, complete) -> {
          runOk("collection", "create", format, "--dimension", "2");
          var words = new String[] {"doc", "import", format, "-", "--format", format};
          var truncated = cluster.run(Arrays.copyOf(complete, complete.length - 1), words);
          assertEquals(ExitCode.USAGE, truncated.code(), truncated::toString);
          assertTrue(truncated.err().contains("ends within a vector"), truncated::toString);
          assertEquals(ExitCode.OK, cluster.run(complete, words).code());
          var second = runOk("doc", "get", format, "1");
          assertTrue(second.out().contains("\"vector\":[3.0,200.0]"), second::toString);
        });
  }

  /**
   * The Parquet test files were written by pyarrow and are compressed with Snappy and Zstandard.
   */
  @Test
  void importsParquetColumnsAsDocumentFields() throws Exception {
    runOk("collection", "create", "c", "--dimension", "2");
    runOk("doc", "import", "c", resource("documents.parquet"));
    assertEquals(
        """
        {"id":"a","metadata":{"at":"2024-02-29T12:00:00.005000000Z","day":"2024-02-29","draft":true,"lang":"en",\
        "score":0.5,"tags":["x","y"],"year":2024},"vector":[1.0,0.5],"version":1}
        {"id":"b","metadata":{"draft":false,"score":2.0,"tags":[],"year":-1},"version":1}
        """,
        withoutRevisions(runOk("doc", "query", "c", "--vectors").out()));
    runOk("doc", "import", "c", resource("vectors.parquet"));
    var second = runOk("doc", "get", "c", "1");
    assertTrue(second.out().contains("\"vector\":[3.0,4.0]"), second::toString);
    var piped = cluster.run(new byte[0], "doc", "import", "c", "-", "--format", "parquet");
    assertEquals(ExitCode.USAGE, piped.code(), piped::toString);
  }

  @Test
  void importsParquetLosslesslyOrRejectsIt() throws Exception {
    runOk("collection", "create", "c");
    runOk("doc", "import", "c", resource("numbers.parquet"));
    assertEquals(
        """
        {"id":"1","metadata":{"at":"2024-02-29T12:00:00.000000000Z","small":1},"version":1}
        {"id":"18446744073709551615","metadata":{"at":"2024-02-29T12:00:00.005000000Z",\
        "local":"2024-02-29T12:00:00.000000000","small":4294967295},"version":1}
        """,
        withoutRevisions(runOk("doc", "query", "c").out()));
    var rejected =
        Map.of(
            "large", "field \"n\" is 9223372036854775808",
            "twice", "has two columns with the name n",
            "binary", "has binary data in column id",
            "brotli", "compressed with BROTLI; write it with one of [UNCOMPRESSED, SNAPPY");
    for (var entry : rejected.entrySet()) {
      var result = cluster.run("doc", "import", "c", resource(entry.getKey() + ".parquet"));
      assertEquals(ExitCode.USAGE, result.code(), result::toString);
      assertTrue(result.err().contains(entry.getValue()), result::toString);
    }
  }

  private static String resource(String name) throws URISyntaxException {
    return Path.of(Objects.requireNonNull(DataCommandsTest.class.getResource(name)).toURI())
        .toString();
  }

  @Test
  void malformedInputStopsAnImportWithAResumeHint() {
    runOk("collection", "create", "c");
    var lines = "{\"id\":\"a\"}\n{\"id\":\"b\",\"metadata\":[1]}\n";
    var result = cluster.run(lines.getBytes(StandardCharsets.UTF_8), "doc", "import", "c", "-");
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains("stdin:2:"), result::toString);
    assertTrue(result.err().contains("--skip 1 "), result::toString);
    runOk("doc", "get", "c", "a");
  }

  @Test
  void unknownOutcomeExitsWith4AndCanBeResolved() {
    cluster.failWith(DataCommandsTest::failPuts);
    var result = cluster.run("kv", "put", "k", "v", "--timeout", "500ms", "-o", "json");
    assertEquals(ExitCode.UNKNOWN, result.code(), result::toString);
    assertEquals("UNKNOWN", JsonDocument.of(result.err()).get("outcome"));
    var id = JsonDocument.of(result.err()).get("operation_id").toString();
    cluster.failWith(request -> Optional.empty());
    var resolved = json(runOk("resolve", id, "-o", "json"));
    assertEquals(false, resolved.get("applied"));
    assertEquals("NOT_APPLIED", resolved.get("outcome"));
    cluster.failWith(request -> {
      var failure = failPuts(request);
      if (failure.isPresent()) cluster.apply(request.getWrite());
      return failure;
    });
    result = cluster.run("kv", "put", "k", "v", "--timeout", "500ms", "-o", "json");
    id = JsonDocument.of(result.err()).get("operation_id").toString();
    resolved = json(runOk("resolve", id, "-o", "json"));
    assertEquals(true, resolved.get("applied"));
    assertEquals(1L, resolved.get("result.put.version"));
  }

  private static Optional<Error> failPuts(Request request) {
    if (!request.getWrite().getOperation().hasPut()) return Optional.empty();
    return Optional.of(
        Error.newBuilder()
            .setCode(ErrorCode.LEADERSHIP_LOST)
            .setOutcome(Outcome.UNKNOWN)
            .setMessage("the leader changed")
            .build());
  }

  @Test
  void exitsWith5IfASafetyCheckFails() {
    cluster.failWith(request ->
        Optional.of(
            Error.newBuilder()
                .setCode(ErrorCode.REFUSED)
                .setOutcome(Outcome.NOT_APPLIED)
                .setMessage("too few members are in touch")
                .build()));
    var result = cluster.run("kv", "get", "k");
    assertEquals(ExitCode.REFUSED, result.code(), result::toString);
    assertTrue(result.err().contains("too few members"), result::toString);
  }

  @Test
  void controlCharactersDoNotReachATerminal() {
    runOk("kv", "put", "\u001b[2J", "a\u009b1m\tb");
    assertEquals("\\x1b[2J\ta\\xc2\\x9b1m\\tb\n", runOk("kv", "scan").out());
    assertEquals("a\u009b1m\tb\n", runOk("kv", "get", "\u001b[2J").out());
  }

  @Test
  void reportsADirectoryGivenAsAFile(@TempDir Path directory) {
    var result = cluster.run("kv", "put", "k", "--value-file", directory.toString());
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.err().contains(directory + " is a directory"), result::toString);
    var export = cluster.run("kv", "export", directory.toString());
    assertFalse(export.err().contains("Exception"), export::toString);
  }

  @Test
  void valuesAreWrittenByteForByte() {
    var value = new byte[256];
    for (var i = 0; i < 256; i++) value[i] = (byte) i;
    assertEquals(ExitCode.OK, cluster.run(value, "kv", "put", "all", "-").code());
    var hex = runOk("kv", "get", "all", "--hex", "--raw").out();
    assertArrayEquals(value, java.util.HexFormat.of().parseHex(hex));
  }

  @Test
  void acceptsTheVocabularyOfEtcdctl() {
    for (var key : List.of("user:1", "user:2", "other")) runOk("kv", "put", key, "v");
    runOk("kv", "delete", "user:2");
    assertEquals("user:1\tv\n", runOk("kv", "scan", "user:").out());
    assertEquals("user:1\tv\n", runOk("kv", "get", "user:", "--prefix").out());
    assertEquals(ExitCode.USAGE, cluster.run("kv", "get", "user:", "--prefix", "--raw").code());
    var urls = "http://" + cluster.address(0) + "/, http://" + cluster.address(1);
    assertEquals("v\n", runOk("kv", "get", "other", "--endpoints", urls).out());
  }

  @Test
  void operatorSelectsWhetherAllSearchTermsMustMatch() {
    runOk("collection", "create", "c");
    var matchAll = new CopyOnWriteArrayList<Boolean>();
    cluster.failWith(request -> {
      if (!request.getRead().hasSearchDocuments()) return Optional.empty();
      matchAll.add(request.getRead().getSearchDocuments().getAllTerms());
      return Optional.of(Error.newBuilder().setCode(ErrorCode.NOT_FOUND).build());
    });
    for (var option : List.of("--all-terms", "--exact")) {
      var _ = cluster.run("doc", "search", "c", "--text", "a b", option);
    }
    assertEquals(List.of(true, false), matchAll);
  }
}
