package io.quorate.e2e.documents;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Main;
import io.quorate.cli.Terminal;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.Filter;
import io.quorate.client.Quantization;
import io.quorate.client.QuorateClient;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code doc export} and the import of its output. */
@Timeout(60)
class DocumentExportIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("document-export").inProcess().nodes(1));

  private final ClusterNode node = SHARED.get().node(1);
  private final QuorateClient client = node.client();

  /** Runs a command, checks its exit code, and returns its stderr. */
  private String run(int exitCode, String stdin, OutputStream stdout, String... args) {
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            new ByteArrayInputStream(stdin.getBytes(UTF_8)),
            new PrintStream(stdout, false, UTF_8),
            new PrintStream(err, true, UTF_8),
            Map.of("QUORATE_ENDPOINTS", node.address()),
            false);
    assertEquals(exitCode, Main.run(terminal, args), () -> err.toString(UTF_8));
    return err.toString(UTF_8);
  }

  private String export(String collection) {
    var out = new ByteArrayOutputStream();
    run(ExitCode.OK, "", out, "doc", "export", collection);
    return out.toString(UTF_8);
  }

  private String load(int exitCode, String collection, String lines) {
    return run(exitCode, lines, OutputStream.nullOutputStream(), "doc", "import", collection, "-");
  }

  private DocumentCollection numbered(String name, int count) {
    var collection = client.collection(name);
    collection.create(CollectionOptions.vectors(2, DistanceMetric.DOT));
    collection.upsertAll(
        IntStream.range(0, count)
            .mapToObj(i -> Document.of("d" + i).with("pad", "x".repeat(100)).withVector(1, i))
            .toList());
    return collection;
  }

  private static List<String> documentLines(String export) {
    return export.lines().skip(1).toList();
  }

  @Test
  void anImportRecreatesTheDefinitionAndEveryValue() {
    var options =
        CollectionOptions.vectors(2, DistanceMetric.EUCLIDEAN)
            .withCandidates(50)
            .withQuantization(Quantization.OFF)
            .withIndexes("by.name")
            .withTextFields("text")
            .withLanguage("german")
            .withEmbedder(EmbedderConfig.of("http://127.0.0.1:1/v1/embeddings", "model"));
    var documents =
        List.of(
            // Parsing the first component as a double and then narrowing it gives another float.
            Document.of("floats").withVector(7.038531E-26f, -0f),
            Document.of("extremes").withVector(Float.MIN_VALUE, 1e15f),
            Document.of("numbers")
                .with("doubles", List.of(2.0, 1e18, 0x1p60, 1.2345678901234568E18, 4.9e-324))
                .with("integers", List.of(2L, Long.MIN_VALUE, Long.MAX_VALUE)),
            Document.of("no vector").with("point", List.of(1.5, 2.5)).with("none", null),
            Document.of("\"\n\u2028😀")
                .with("by", Map.of("name", "a\r\nb", "empty", Map.of()))
                .with("id", 1)
                .with("version", 2)
                .with("metadata", List.of()));
    client.collection("original").create(options);
    client.collection("original").upsertAll(documents);

    load(ExitCode.OK, "copy", export("original"));
    var copy = client.collection("copy");
    assertEquals(options, copy.describe().orElseThrow().options());
    assertEquals(documents.size(), copy.count(Filter.all()));
    for (var expected : documents) {
      var found = copy.get(expected.id()).orElseThrow();
      assertEquals(expected.metadata(), found.metadata());
      assertEquals(Arrays.toString(expected.vector()), Arrays.toString(found.vector()));
    }
  }

  @Test
  void writesDuringAnExportDoNotAppearInIt() {
    var collection = numbered("changing", 4_500);
    var before = export("changing");
    assertEquals(4_500, documentLines(before).size());
    var out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            if (size() == 0) {
              // These IDs are on the last page, which has not been requested yet.
              collection.upsert(Document.of("d999").withVector(7, 7));
              collection.insert(Document.of("e"));
              collection.delete("d998");
              collection.drop();
            }
            super.write(bytes, offset, length);
          }
        };
    run(ExitCode.OK, "", out, "doc", "export", "changing");
    assertEquals(documentLines(before), documentLines(out.toString(UTF_8)));
    // The final check would wait for the snapshots, which finished scans keep for 5 s.
    SHARED.get().stop("n1");
    SHARED.get().start("n1");
  }

  @Test
  void anExportThatIsTruncatedOrExtendedIsRejected() {
    numbered("complete", 3);
    client.collection("truncated").create(CollectionOptions.vectors(2, DistanceMetric.DOT));
    var export = export("complete");
    for (var length = 1; length < export.length() - 1; length++) {
      if (length % 40 == 1 || export.charAt(length) == '\n' || export.charAt(length - 1) == '\n') {
        load(ExitCode.USAGE, "truncated", export.substring(0, length));
      }
    }
    var error = load(ExitCode.USAGE, "truncated", export.substring(0, export.indexOf('\n')));
    assertTrue(error.contains("0 of its 3 documents"), error);
    load(ExitCode.USAGE, "truncated", export + export);
    load(ExitCode.USAGE, "truncated", export + "{\"id\":\"extra\"}");
  }

  @Test
  void anExistingCollectionKeepsItsOwnDefinition() {
    numbered("source", 3);
    var target = client.collection("target");
    var options = target.create(CollectionOptions.vectors(2, DistanceMetric.COSINE)).options();
    load(ExitCode.OK, "target", export("source"));
    assertEquals(options, target.describe().orElseThrow().options());
    assertEquals(3, target.count(Filter.all()));
  }

  @Test
  void anExportIsCompressedAsItsNameIndicates(@TempDir Path directory) throws IOException {
    numbered("gzip", 3);
    var file = directory.resolve("a.jsonl.gz");
    var out = OutputStream.nullOutputStream();
    run(ExitCode.OK, "", out, "doc", "export", "gzip", file.toString());
    run(ExitCode.OK, "", out, "doc", "import", "gzip-copy", file.toString());
    var expected = documentLines(export("gzip"));
    assertEquals(expected, documentLines(export("gzip-copy")));
    try (var in = new GZIPInputStream(Files.newInputStream(file))) {
      assertEquals(expected, documentLines(new String(in.readAllBytes(), UTF_8)));
    }
    for (var name : List.of("a.jsonl.zst", "a.csv.gz")) {
      run(ExitCode.USAGE, "", out, "doc", "export", "gzip", directory.resolve(name).toString());
    }
  }

  @Test
  void aDashMeansStdout() {
    numbered("dash", 3);
    var out = new ByteArrayOutputStream();
    run(ExitCode.OK, "", out, "doc", "export", "dash", "-");
    assertEquals(3, documentLines(out.toString(UTF_8)).size());
  }

  @Test
  void aWrongVectorColumnDoesNotTurnVectorsIntoMetadata() {
    numbered("column", 3);
    String[] args = {"doc", "import", "column", "-", "--vector-column", "embedding"};
    var error = run(ExitCode.USAGE, export("column"), OutputStream.nullOutputStream(), args);
    assertTrue(error.contains("has a field named \"embedding\""), error);
  }

  @Test
  void anEmptyCollectionIsRecreated() {
    client.collection("empty").create(CollectionOptions.documents());
    load(ExitCode.OK, "empty-copy", export("empty"));
    assertEquals(0, client.collection("empty-copy").count(Filter.all()));
  }

  @Test
  void aMissingCollectionLeavesTheFileAlone(@TempDir Path directory) throws IOException {
    var file = Files.writeString(directory.resolve("out.jsonl"), "earlier");
    var out = OutputStream.nullOutputStream();
    run(ExitCode.FAILED, "", out, "doc", "export", "missing", file.toString());
    assertEquals("earlier", Files.readString(file));
  }
}
