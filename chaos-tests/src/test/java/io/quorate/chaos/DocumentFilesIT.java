package io.quorate.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code doc import} and {@code doc export} as processes with a heap of 256 MiB. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DocumentFilesIT {
  private static final Path PYTHON = Path.of("target", "pyarrow", "bin", "python");
  private static final int DIMENSION = 384;

  @Test
  void parquetShardsSurviveAnExportToAnotherCluster(@TempDir Path directory) throws Exception {
    moveShards(directory, 2_500, name -> Cluster.named(name).inProcess());
  }

  @Test
  @Tag(Tier.STORAGE)
  void aLargeDataSetIsMovedWithASmallHeap(@TempDir Path directory) throws Exception {
    moveShards(directory, 100_000, Cluster::named);
  }

  private static void moveShards(
      Path directory, int count, Function<String, ClusterBuilder> builder) throws Exception {
    Privileged.require(
        "Parquet imports",
        Files.isExecutable(PYTHON) ? Optional.empty() : Optional.of(PYTHON + " is missing"));
    run(
        PYTHON.toString(),
        "src/test/python/write_shards.py",
        directory.toString(),
        Integer.toString(count),
        Long.toString(TestSeed.random("shards").nextLong()));
    var options =
        CollectionOptions.vectors(DIMENSION, DistanceMetric.DOT).withIndexes("source.page");
    builder
        .apply("files-source")
        .nodes(1)
        .run(cluster -> {
          cluster.client().collection("c").create(options);
          runCli(cluster, directory, "doc", "import", "c", "shards");
          runCli(cluster, directory, "doc", "export", "c", "c.jsonl");
          // The final checks would wait for the vector index, which the target builds too.
          cluster.client().collection("c").drop();
        });
    builder
        .apply("files-target")
        .nodes(1)
        .run(cluster -> {
          runCli(cluster, directory, "doc", "import", "c", "c.jsonl");
          var copy = cluster.client().collection("c");
          assertEquals(options, copy.describe().orElseThrow().options());
          var bytes = ByteBuffer.wrap(Files.readAllBytes(directory.resolve("vectors")));
          var vectors = bytes.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
          readAll(
              copy,
              document -> {
                var row = vectors.position() / DIMENSION;
                var vector = new float[DIMENSION];
                vectors.get(vector);
                assertEquals(String.format(Locale.ROOT, "doc-%06d", row), document.id());
                assertEquals(metadata(row), document.metadata());
                assertArrayEquals(vector, document.vector());
              });
          assertEquals(count * DIMENSION, vectors.position());
        });
  }

  private static Map<String, Object> metadata(long row) {
    return Map.of(
        "text", ("line " + row + "\n\"é\" ").repeat(20),
        "score", row / 7.0,
        "source", Map.of("page", row, "tags", List.of("a", Long.toString(row))));
  }

  /** The imports read from pipes, so that they cannot finish before the leader is killed. */
  @Test
  @Tag(Tier.CONSENSUS)
  void killingTheLeaderDuringAnImportLosesAndDuplicatesNothing(@TempDir Path directory)
      throws Exception {
    var count = 6_000;
    Cluster.named("files-failover")
        .run(cluster -> {
          var leader = cluster.leader();
          var given = startImport(cluster, directory, "given");
          var generated = startImport(cluster, directory, "generated");
          try (var withIds = Files.newBufferedWriter(directory.resolve("given"), UTF_8);
              var withoutIds = Files.newBufferedWriter(directory.resolve("generated"), UTF_8)) {
            for (var row = 0; row < count; row++) {
              var fields = "\"row\":" + row + ",\"pad\":\"" + "x".repeat(500) + "\"}\n";
              withIds.write("{\"id\":" + row + "," + fields);
              withoutIds.write("{" + fields);
              if (row == count / 2) leader.kill();
            }
          }
          assertEquals(0, given.waitFor(), Files.readString(directory.resolve("given.err")));
          assertEquals(
              0, generated.waitFor(), Files.readString(directory.resolve("generated.err")));
          leader.start();
          cluster.awaitAllServing();
          for (var name : List.of("given", "generated")) {
            var collection = cluster.client().collection(name);
            assertEquals(count, collection.count(Filter.all()));
            readAll(
                collection,
                document -> {
                  assertEquals(Long.valueOf(document.id()), document.get("row"));
                  assertEquals(1, document.version(), document::toString);
                });
          }
        });
  }

  private static Process startImport(Cluster cluster, Path directory, String name)
      throws Exception {
    cluster.client().collection(name).create(CollectionOptions.documents());
    run("mkfifo", directory.resolve(name).toString());
    var out = directory.resolve(name + ".out").toFile();
    var err = directory.resolve(name + ".err").toFile();
    var process = cli(cluster, directory).start(out, err, "doc", "import", name, name);
    cluster.onClose(process::destroyForcibly);
    return process;
  }

  /** Reads with queries, so that the check does not share the export's code. */
  private static void readAll(DocumentCollection collection, Consumer<Document> check) {
    var query = DocumentQuery.where(Filter.all()).withLimit(1_000).withVectors();
    for (var next = Optional.of(""); next.isPresent(); ) {
      var page = collection.query(query.after(next.get()));
      page.documents().forEach(check);
      next = page.next();
    }
  }

  private static CliRunner cli(Cluster cluster, Path directory) {
    var endpoints =
        cluster.nodes().stream().map(ClusterNode::address).collect(Collectors.joining(","));
    return new CliRunner(
        directory, Map.of("QUORATE_ENDPOINTS", endpoints, "JAVA_TOOL_OPTIONS", "-Xmx256m"));
  }

  private static void runCli(Cluster cluster, Path directory, String... args) {
    var start = System.nanoTime();
    cli(cluster, directory).run(args).expect(0);
    System.out.printf("%s: %.1f s%n", String.join(" ", args), (System.nanoTime() - start) / 1e9);
  }

  private static void run(String... command) throws IOException, InterruptedException {
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
  }
}
