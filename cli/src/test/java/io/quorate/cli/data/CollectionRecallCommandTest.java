package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.JsonDocument;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.QuorateClient;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the input and output of {@code collection recall}, on nodes without a vector index. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CollectionRecallCommandTest {
  private final FakeCluster cluster = new FakeCluster();
  private final QuorateClient client = QuorateClient.connect(cluster.endpoints());

  /** Only every tenth document has a vector, whose second component is the document's number. */
  @BeforeAll
  void fill() {
    var options = CollectionOptions.vectors(2, DistanceMetric.EUCLIDEAN);
    client.collection("empty").create(options);
    cluster.run("collection", "create", "plain");
    client.collection("points").create(options);
    client
        .collection("points")
        .upsertAll(
            IntStream.range(0, 3000)
                .mapToObj(i -> {
                  var document = Document.of("%04d".formatted(i));
                  return i % 10 == 0 ? document.withVector(1, i) : document;
                })
                .toList());
  }

  @AfterAll
  void close() {
    client.close();
    cluster.close();
  }

  private String recall(int exitCode, String stdin, String... args) {
    var words = Stream.concat(Stream.of("collection", "recall"), Stream.of(args));
    var result = cluster.run(stdin.getBytes(UTF_8), words.toArray(String[]::new));
    assertEquals(exitCode, result.code(), result::toString);
    return result.out() + result.err();
  }

  @Test
  void theSampleCoversAllPagesAndOnlyDocumentsWithVectors() {
    var sample = RecallQuery.sample(client.collection("points"), 60, _ -> {});
    assertEquals(60, sample.size());
    var perPage = new int[3];
    sample.forEach(query -> perPage[(int) query.vector()[1] / 1000]++);
    for (var count : perPage) assertTrue(count >= 10, () -> "a page has only " + count);
  }

  @Test
  void saysThatASmallCollectionIsSearchedExactly() {
    var text = recall(ExitCode.OK, "", "points", "--samples", "3");
    assertTrue(text.contains(": 3,000 documents, 3 stored vectors"), text);
    assertTrue(text.contains("\nEvery search was exact"), text);
  }

  @Test
  void measuresTheChosenNode() {
    var json = recall(ExitCode.OK, "", "points", "--samples", "3", "--node", "n3", "-o", "json");
    assertEquals("n3", JsonDocument.of(json).text("node"));
    assertEquals("3", JsonDocument.of(json).text("exact.methods.exact_scan"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"float32.npy", "vectors.parquet"})
  void readsQueriesFromAFile(String name) throws Exception {
    var file = Path.of(Objects.requireNonNull(getClass().getResource(name)).toURI());
    var text = recall(ExitCode.OK, "", "points", "--queries", file.toString(), "--samples", "2");
    assertTrue(text.contains("2 vectors from " + file), text);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | missing | | does not exist
          2 | plain | | has no vectors
          2 | empty | | collection empty contains no vectors
          2 | points --limit 1000 | | --limit must be from 1 to 999
          2 | points --samples 0 | | --samples must be from
          2 | points --candidates 50,0 | | --candidates must be from
          2 | points --node n9 | | known nodes [n1, n2, n3]
          2 | points --filter {"a":1} | | no vectors that match the filter
          2 | points --vector-column v | | need --queries
          2 | points --queries absent.npy | | no such file
          2 | points --queries - | | the input contains no vectors
          2 | points --queries - | {"v":[1,2]} | stdin:1: the query has no vector
          2 | points --queries - --vector-column v | {"v":[1]} | stdin:1: the query has a vector of 1
          """)
  void rejectsInvalidInput(int exitCode, String args, String stdin, String message) {
    var text = recall(exitCode, Objects.requireNonNullElse(stdin, ""), args.split(" ", -1));
    assertTrue(text.contains(message), text);
  }
}
