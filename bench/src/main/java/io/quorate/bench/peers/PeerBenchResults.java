package io.quorate.bench.peers;

import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.json.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Collects and formats the results of one run of {@code bench/peers}. Not thread-safe. */
final class PeerBenchResults {
  private final Map<String, String> versions = new TreeMap<>();
  private final Map<KeySet, List<StoreComparisonResult>> comparisons = new LinkedHashMap<>();
  private final Map<String, List<Json.Fields>> sections = new LinkedHashMap<>();
  private final List<String> summaries = new ArrayList<>();
  private final List<String> aborts = new ArrayList<>();

  void addVersion(String store, String version) {
    versions.put(store, version);
  }

  void add(KeySet keys, StoreComparisonResult result) {
    var results = comparisons.computeIfAbsent(keys, _ -> new ArrayList<>());
    results.add(result);
    results.sort(Comparator.comparing(StoreComparisonResult::row));
  }

  /**
   * Adds a measurement of one store.
   *
   * @param section the JSON array that it belongs to
   * @param summary its line in the text report
   */
  void add(String section, Json.Fields measurement, String summary) {
    sections.computeIfAbsent(section, _ -> new ArrayList<>()).add(measurement);
    summaries.add(summary);
  }

  /** Records why the remaining measurements of a store are missing. */
  void addAbort(String reason) {
    aborts.add(reason);
  }

  boolean hasComparison() {
    return all().anyMatch(Compared.class::isInstance);
  }

  boolean hasFailure() {
    return !aborts.isEmpty() || all().anyMatch(Failed.class::isInstance);
  }

  private Stream<StoreComparisonResult> all() {
    return comparisons.values().stream().flatMap(List::stream);
  }

  String text() {
    var text = new StringBuilder().append(versions).append('\n');
    comparisons.forEach((keys, results) ->
        text.append('\n').append(keys).append('\n').append(ComparisonTextReport.of(results)));
    summaries.forEach(summary -> text.append(summary).append('\n'));
    aborts.forEach(reason -> text.append("ABORTED: ").append(reason).append('\n'));
    return text.toString();
  }

  Json.Fields json() {
    var rows = new ArrayList<Json.Fields>();
    comparisons.forEach(
        (keys, results) -> results.forEach(it -> rows.add(keys.json().addAll(it.json()))));
    var document = Json.fields().add("versions", versions).add("results", rows);
    sections.forEach(document::add);
    return document.add("aborts", aborts);
  }
}
