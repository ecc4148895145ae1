package io.quorate.cli.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.Terminal;
import io.quorate.cli.data.RecallMeasurement.Report;
import io.quorate.client.Bytes;
import io.quorate.client.Document;
import io.quorate.client.SearchExplanation.Method;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.SearchResult.Hit;
import io.quorate.client.internal.Results;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the computation of recall@2, and the advice, with scripted search results. */
class RecallMeasurementTest {
  private static final long REVISION = 7;

  /** Returns hits such as "a9", whose digit is the score. An ID that starts with "new" is newer. */
  private static SearchResult result(String node, Method method, String hits) {
    var token = new Results.ConsistencyToken(Bytes.utf8("0123456789abcdef"), 1, 1, 1, 0, 0);
    var header =
        new Results.ResponseHeader(
            node,
            "leader",
            1,
            1,
            1,
            OptionalLong.empty(),
            "local",
            Optional.empty(),
            token,
            REVISION);
    return new Results.SearchResult(
        Stream.of(hits.split(" ", -1)).map(RecallMeasurementTest::hit).toList(),
        method == Method.EXACT_SCAN,
        Optional.of(
            new Results.SearchExplanation(
                method, "", 1, method == Method.EXACT_SCAN ? 0 : 30, Optional.empty())),
        header);
  }

  private static Hit hit(String id) {
    var revision = id.startsWith("new") ? REVISION + 1 : REVISION;
    var document = Document.stored(id, new float[0], Map.of(), 1, revision, revision);
    return new Results.Hit(document, id.charAt(id.length() - 1) - '0', 0, List.of());
  }

  /** Measures one query, whose vector is that of the document "self9". */
  private static Report measure(String exact, Function<SearchOptions, SearchResult> approximate) {
    var measurement =
        new RecallMeasurement(
            (_, options) ->
                options.equals(options.withExactSearch())
                    ? result("n1", Method.EXACT_SCAN, exact)
                    : approximate.apply(options),
            SearchOptions.nearest(3),
            2,
            List.of(new RecallQuery(new float[1], "self9")));
    return measurement.run(
        List.of(10, 30, 100, 200),
        new Terminal(System.in, System.out, System.err, Map.of(), false));
  }

  private static double recall(String exact, String approximate) {
    return measure(exact, _ -> result("n1", Method.GRAPH, approximate)).rows().getFirst().recall();
  }

  /** Returns the advice if searches need the given number of candidates, and the default is 30. */
  private static String advice(int needed, Method method) {
    var report =
        measure(
            "a8 b7 c6",
            options -> {
              var candidates = options.candidates() == 0 ? 30 : options.candidates();
              return candidates == 100 && needed == 100
                  ? result("n1", Method.EXACT_SCAN, "a8 b7 c6")
                  : result("n1", method, candidates >= needed ? "a8 b7 c6" : "a8 c6 d5");
            });
    return CollectionRecallCommand.advice("c", report);
  }

  @Test
  void theQuerysOwnDocumentDoesNotCount() {
    assertEquals(0, recall("self9 a8 b7", "self9 c6 d5"));
    assertEquals(1, recall("self9 a8 b7", "a8 b7 c6"));
    assertEquals(0.5, recall("a8 b7 c6", "a8 c6 d5"));
  }

  @Test
  void aTieCountsAsAMatch() {
    assertEquals(1, recall("self9 a8 b7", "a8 c7 d7"));
  }

  @Test
  void aConcurrentWriteIsNotAMiss() {
    assertEquals(1, recall("self9 new8 a7", "self9 a7 b6"));
    assertEquals(0, recall("self9 new8 a7", "self9 b6 c5"));
  }

  @Test
  void aRequestedNumberThatEqualsTheDefaultHasOneRow() {
    var rows = measure("a8", _ -> result("n1", Method.GRAPH, "a8")).rows();
    assertEquals(4, rows.size(), rows::toString);
    assertEquals(1, rows.stream().filter(RecallMeasurement.Row::isDefault).count());
  }

  @Test
  void failsIfTwoNodesAnswer() {
    assertThrows(CommandFailure.class, () -> measure("a8", _ -> result("n2", Method.GRAPH, "a8")));
  }

  @Test
  void advisesTheSmallestSufficientChange() {
    assertTrue(advice(30, Method.GRAPH).contains("no change is needed"));
    assertTrue(advice(50, Method.GRAPH).contains("alter c --candidates 100`"));
    assertTrue(advice(100, Method.GRAPH).contains("alter c --candidates 100`"));
    assertTrue(advice(500, Method.GRAPH).endsWith("try higher --candidates or exact searches."));
    assertTrue(advice(500, Method.QUANTIZED_GRAPH).contains("--quantization off"));
  }
}
