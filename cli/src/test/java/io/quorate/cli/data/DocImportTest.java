package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.JsonDocument;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;

/**
 * The document commands either keep the user's data or reject it. The input files are written by
 * make_import_files.py.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DocImportTest {
  private final FakeCluster cluster = new FakeCluster();
  private String collection = "";

  @BeforeEach
  void create(TestInfo test) {
    collection = test.getTestMethod().orElseThrow().getName();
    cluster.run("collection", "create", collection, "--dimension", "2");
  }

  @AfterAll
  void close() {
    cluster.close();
  }

  /** Runs a verb on the test's collection, and returns stdout followed by stderr. */
  private String doc(int exitCode, byte[] stdin, String verb, String... args) {
    var words = Stream.concat(Stream.of("doc", verb, collection), Stream.of(args));
    var ran = cluster.run(stdin, words.toArray(String[]::new));
    assertEquals(exitCode, ran.code(), ran::toString);
    return ran.out() + ran.err();
  }

  private String doc(int exitCode, String verb, String... args) {
    return doc(exitCode, new byte[0], verb, args);
  }

  private String done(String verb, String... args) {
    return doc(ExitCode.DONE, verb, args);
  }

  private String importLines(int exitCode, String lines, String... args) {
    var words = Stream.concat(Stream.of("-"), Stream.of(args)).toArray(String[]::new);
    return doc(exitCode, lines.replace('\'', '"').getBytes(UTF_8), "import", words);
  }

  private String all() {
    return done("query", "--vectors", "--limit", "1000").replace('"', '\'');
  }

  private static String file(String name) throws Exception {
    return Path.of(Objects.requireNonNull(DocImportTest.class.getResource(name)).toURI())
        .toString();
  }

  private static void assertContains(String expected, String actual) {
    assertTrue(actual.contains(expected), actual);
  }

  @Test
  void parquetWithoutAVectorColumnIsRejected() throws Exception {
    var file = file("embedding.parquet");
    assertContains("--vector-column embedding", doc(ExitCode.USAGE, "import", file));
    assertContains("key, embedding", doc(ExitCode.USAGE, "import", file, "--id-column", "x"));
    assertEquals("", all());
    done("import", file, "--vector-column", "embedding", "--id-column", "key");
    assertContains("{'id':'b','metadata':{},'version':1,'vector':[3.0,4.0]}", all());
    assertContains("2 documents have no vector", done("import", file, "--allow-missing-vectors"));
  }

  @Test
  void vectorInJsonMetadataIsRejected() {
    var line = "{'id':'a','metadata':{'embedding':[0.5,1]}}";
    assertContains("\"embedding\"", importLines(ExitCode.USAGE, line));
    var imported = importLines(ExitCode.DONE, line, "--allow-missing-vectors", "-o", "json");
    assertEquals(1L, JsonDocument.of(imported).get("without_vector"));
  }

  @Test
  void float32MetadataKeepsItsDecimalValue() throws Exception {
    cluster.run("collection", "create", "plain32");
    collection = "plain32";
    done("import", file("float32.parquet"));
    assertContains("'price':0.1}", all());
  }

  @Test
  void float16VectorsAreRead() throws Exception {
    done("import", file("float16.parquet"));
    assertContains("{'id':'b','metadata':{},'version':1,'vector':[-2.0,4.0]}", all());
  }

  @Test
  void npyIsRead() throws Exception {
    for (var name : List.of("float16.npy", "float32.npy", "float64.npy")) {
      done("import", file(name));
      assertContains("'vector':[3.0,0.5]", all());
      assertContains("2 documents deleted", done("delete", "0", "1"));
    }
    assertContains("Fortran", doc(ExitCode.USAGE, "import", file("fortran.npy")));
    var whole = Files.readAllBytes(Path.of(file("float32.npy")));
    for (var length : List.of(0, 20, whole.length - 1, whole.length + 1)) {
      doc(ExitCode.USAGE, Arrays.copyOf(whole, length), "import", "-", "--format", "npy");
    }
  }

  @Test
  void dataAfterTheLastIdxVectorIsNotIgnored() {
    var idx = ByteBuffer.allocate(16).putInt(0x802).putInt(1).putInt(2).putInt(0x01020304);
    doc(ExitCode.USAGE, idx.array(), "import", "-", "--format", "idx");
  }

  @Test
  void unknownFormatListsTheFormats() {
    assertContains("npy", doc(ExitCode.USAGE, new byte[] {(byte) 0x93, 1, 2}, "import", "-"));
    assertContains("npy", importLines(ExitCode.USAGE, "id,vector\n"));
  }

  @Test
  void nanNamesItsRowAndCanBeSkipped() throws Exception {
    cluster.run("collection", "create", "plainNan");
    collection = "plainNan";
    var file = file("nan.parquet");
    var failure = doc(ExitCode.USAGE, "import", file);
    assertContains("row 250", failure);
    assertContains("\"score\"", failure);
    assertContains("--skip 251", failure);
    assertEquals(250, all().lines().count());
    done("import", file, "--skip", "251");
    assertEquals(299, all().lines().count());
    done("import", file, "--nan-as-missing");
    assertContains("{'id':'250','metadata':{},", all());
  }

  @Test
  void invalidLineNamesItselfAndCanBeSkipped() {
    for (var invalid :
        List.of("{'id':'b','vector':[1]}", "{'id':'b','vector':[0,0]}", "{'id':'b',")) {
      var lines = "{'id':'a','vector':[1,2]}\n" + invalid + "\n{'id':'c','vector':[1,2]}";
      assertContains("stdin:2:", importLines(ExitCode.USAGE, lines));
      importLines(ExitCode.DONE, lines, "--skip", "2");
      assertContains("2 documents deleted", done("delete", "a", "b", "c"));
    }
  }

  @Test
  void metadataStructIsRead() throws Exception {
    cluster.run("collection", "create", "plainStruct");
    collection = "plainStruct";
    done("import", file("struct.parquet"));
    assertEquals(
        """
        {'id':'a','metadata':{'id':7,'lang':'en','tags':['x','y']},'version':1}
        {'id':'b','metadata':{},'version':1}
        {'id':'c','metadata':{},'version':1}
        {'id':'d','metadata':{'id':8,'lang':'de','tags':['z']},'version':1}
        """,
        all());
  }

  @Test
  void parquetTypesAreNotReinterpreted() throws Exception {
    cluster.run("collection", "create", "plainTypes");
    collection = "plainTypes";
    doc(ExitCode.USAGE, "import", file("float-id.parquet"));
    done("import", file("time.parquet"));
    assertContains("'at':'12:30:00.005000000'", all());
  }

  @Test
  void jsonThatWouldLoseDataIsRejected() {
    for (var metadata :
        List.of("{'n':1,'n':2}", "{'n':1e-400}", "{'n':0.12345678901234567890123}")) {
      importLines(ExitCode.USAGE, "{'id':'a','vector':[1,2],'metadata':" + metadata + "}");
    }
    importLines(
        ExitCode.DONE,
        "{'id':'a','vector':[1,0.12345678901234567890123],"
            + "'metadata':{'n':[9007199254740993.0,2.0,1.000000000000000056e-01]}}");
    assertContains("[9007199254740993,2.0,0.1]", all());
  }

  @Test
  void upsertRemovesAVectorOnlyWhenAskedTo() {
    done("insert", "a", "--vector", "[1,2]");
    assertContains("doc update", doc(ExitCode.REFUSED, "upsert", "a", "--metadata", "{\"n\":1}"));
    var withoutVersion = done("query").replace(",\"version\":1", "");
    assertContains("--vectors", importLines(ExitCode.USAGE, withoutVersion));
    assertContains("'vector':[1.0,2.0]", all());
    done("upsert", "a", "--vector", "[]");
    done("upsert", "a", "--metadata", "{\"n\":1}");
    assertEquals("{'id':'a','metadata':{'n':1},'version':3}\n", all());
  }

  @Test
  void conflictingVectorOptionsAreRejected() {
    doc(ExitCode.USAGE, "insert", "a", "--vector", "[1,2]", "--embed", "text");
  }

  @Test
  void updateKeepsTheVector() {
    done("insert", "a", "--vector", "[1,2]", "--metadata", "{\"x\":1,\"y\":2}");
    done("update", "a", "--metadata", "{\"z\":3}", "--remove", "x");
    assertEquals("{'id':'a','metadata':{'y':2,'z':3},'version':2,'vector':[1.0,2.0]}\n", all());
    doc(ExitCode.FAILED, "update", "b", "--remove", "x");
  }

  @Test
  void searchCanReturnIdsOnly() {
    done("insert", "a", "--vector", "[1,2]", "--metadata", "{\"lang\":\"en\"}");
    var hits = done("search", "--vector", "[1,2]", "--ids-only", "-o", "json");
    assertContains("\"id\":\"a\"", hits);
    assertFalse(hits.contains("metadata"), hits);
  }

  @Test
  void onlyAllDeletesEverything() {
    done("insert", "a", "--metadata", "{\"n\":1}");
    for (var filter :
        List.of(
            "{'n':{'$nin':[]}}",
            "{'$not':{'n':{'$in':[]}}}",
            "{'$and':[{}]}",
            "{'n':2,'n':{'$exists':true}}",
            "{}",
            "null",
            "")) {
      doc(ExitCode.USAGE, "delete", "--filter", filter.replace('\'', '"'));
    }
    doc(ExitCode.USAGE, "delete");
    doc(ExitCode.USAGE, "delete", "a", "--all");
    assertContains("1 documents deleted", done("delete", "--all"));
  }

  @Test
  void createIfNotExistsComparesTheOptions() {
    var same = cluster.run("collection", "create", collection, "--if-not-exists", "--dimension=2");
    assertEquals(ExitCode.DONE, same.code(), same::toString);
    var other = cluster.run("collection", "create", collection, "--if-not-exists");
    assertEquals(ExitCode.FAILED, other.code(), other::toString);
  }
}
