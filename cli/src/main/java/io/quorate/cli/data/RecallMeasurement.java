package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.ProgressBar;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.SearchExplanation;
import io.quorate.client.SearchExplanation.Method;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.SearchResult.Hit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiFunction;

/**
 * Compares approximate searches with exact searches on one node, one search at a time. Not
 * thread-safe.
 *
 * <p>The first pass measures recall, and runs all searches for a query back to back so that they
 * read nearly the same data. It also warms up the node. The second pass times the approximate
 * searches in random order, so that no value of {@code candidates} benefits from the caches more
 * than another.
 */
final class RecallMeasurement {
  /**
   * The results for one kind of search.
   *
   * @param candidates the number of candidates, or 0 for an exact search
   * @param vectorsCompared the average per search
   * @param methods the number of searches that used each method
   * @param reason the node's reason for the method of the last search
   */
  record Row(
      int candidates,
      boolean isDefault,
      double recall,
      double p50Ms,
      double p95Ms,
      long vectorsCompared,
      Map<Method, Integer> methods,
      String reason) {}

  /** The results of a run. {@code rows} is ordered by the number of candidates. */
  record Report(String node, List<Row> rows, Row exact) {}

  private final BiFunction<float[], SearchOptions, SearchResult> searcher;
  private final SearchOptions options;
  private final int k;
  private final List<RecallQuery> queries;
  private String node = "";

  /**
   * Creates a measurement.
   *
   * @param options the options of the default search, with an explanation and at least k hits
   * @param queries at least one query
   */
  RecallMeasurement(
      BiFunction<float[], SearchOptions, SearchResult> searcher,
      SearchOptions options,
      int k,
      List<RecallQuery> queries) {
    this.searcher = searcher;
    this.options = options;
    this.k = k;
    this.queries = queries;
  }

  /**
   * Measures the default search and the given numbers of candidates. If the node scans all vectors
   * for every query, that scan is the only result.
   */
  Report run(List<Integer> candidates, Terminal terminal) {
    var probe = new Series(options);
    try (var progress = progress(terminal, "timing searches", queries.size())) {
      while (probe.time(queries.get(probe.millis.size())).exact()) {
        if (probe.millis.size() == queries.size()) return new Report(node, List.of(), probe.row());
        progress.show(probe.millis.size());
      }
    }

    var defaultCount = probe.explanations.getLast().candidates();
    var all = new ArrayList<>(List.of(new Series(options)));
    candidates.stream()
        .map(count -> Math.max(count, options.limit()))
        .distinct()
        .filter(count -> count != defaultCount)
        .forEach(count -> all.add(new Series(options.withCandidates(count))));
    var exact = new Series(options.withExactSearch());
    var timed = new ArrayList<Runnable>();
    try (var progress = progress(terminal, "measuring recall", queries.size())) {
      for (var query : queries) {
        var results = all.stream().map(series -> search(query, series.request)).toList();
        var truth = query.neighbors(exact.time(query), k);
        for (var i = 0; i < all.size(); i++) {
          var series = all.get(i);
          series.compare(query, results.get(i), truth);
          timed.add(() -> series.time(query));
        }
        progress.show(exact.millis.size());
      }
    }
    Collections.shuffle(timed, new Random(0));
    try (var progress = progress(terminal, "timing searches", timed.size())) {
      for (var i = 0; i < timed.size(); i++) {
        timed.get(i).run();
        progress.show(i + 1L);
      }
    }
    var rows = all.stream().map(Series::row).sorted(Comparator.comparingInt(Row::candidates));
    return new Report(node, rows.toList(), exact.row());
  }

  private static ProgressLine progress(Terminal terminal, String phase, int steps) {
    var bar = new ProgressBar();
    return new ProgressLine(terminal, done -> bar.text((double) done / steps) + phase);
  }

  private SearchResult search(RecallQuery query, SearchOptions request) {
    var result = searcher.apply(query.vector(), request);
    if (node.isEmpty()) node = result.header().node();
    if (!node.equals(result.header().node())) {
      throw CommandFailure.failed(
          "both %s and %s answered at one address, but each node has its own index; choose one with --node"
              .formatted(node, result.header().node()));
    }
    return result;
  }

  /** Collects the results of all queries for one set of search options. */
  private final class Series {
    private final SearchOptions request;
    private final List<Double> millis = new ArrayList<>();
    private final List<SearchExplanation> explanations = new ArrayList<>();
    private long expected;
    private long matched;

    Series(SearchOptions request) {
      this.request = request;
    }

    SearchResult time(RecallQuery query) {
      var start = System.nanoTime();
      var result = search(query, request);
      millis.add((System.nanoTime() - start) / 1e6);
      explanations.add(result.explanation().orElseThrow());
      return result;
    }

    /** Counts the hits of a later exact search that a search matched. Ties count as matches. */
    void compare(RecallQuery query, SearchResult result, List<Hit> truth) {
      // The search could not have found a document that was written after it.
      var findable =
          truth.stream()
              .filter(hit -> hit.document().revision() <= result.header().revision())
              .toList();
      if (findable.isEmpty()) return;
      expected += findable.size();
      matched +=
          query.neighbors(result, findable.size()).stream()
              .filter(hit -> hit.score() >= findable.getLast().score())
              .count();
    }

    Row row() {
      var sorted = millis.stream().sorted().toList();
      var methods = new TreeMap<Method, Integer>();
      explanations.forEach(each -> methods.merge(each.method(), 1, Integer::sum));
      var used = explanations.stream().mapToInt(SearchExplanation::candidates).max().orElseThrow();
      return new Row(
          Math.max(used, request.candidates()),
          request.equals(options),
          expected == 0 ? 1 : (double) matched / expected,
          sorted.get(sorted.size() / 2),
          sorted.get(sorted.size() * 95 / 100),
          explanations.stream().mapToLong(SearchExplanation::vectorsCompared).sum() / sorted.size(),
          methods,
          explanations.getLast().reason());
    }
  }
}
