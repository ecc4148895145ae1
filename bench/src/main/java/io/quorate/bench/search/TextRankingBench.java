package io.quorate.bench.search;

import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProductionCluster;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.ReadPreference;
import io.quorate.client.SearchOptions;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Compares the nDCG@10 of full-text search with plain Lucene's, and the hits of all nodes with each
 * other.
 */
final class TextRankingBench {
  private static final double MAX_DEFICIT = 0.015;
  private static final int MAX_QUERY_WORDS = 256;
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final String BODY = "body";
  private static final String SPARSE = "sparse";

  /** The content of a second text field, which only some documents have. */
  private enum SparseField {
    NONE("none", 0),
    SOME_TITLES("title in 10%", 10),
    FEW_TITLES("title in 2%", 50),
    UNRELATED("unrelated in 2%", 50);

    private final String label;
    private final int interval;

    SparseField(String label, int interval) {
      this.label = label;
      this.interval = interval;
    }

    Map<String, Map<String, String>> documents(JudgedCollection judged) {
      var documents = new LinkedHashMap<String, Map<String, String>>();
      for (var each : judged.documents()) {
        var body =
            each.text().startsWith(each.title()) ? each.text() : each.title() + "\n" + each.text();
        var second = this == UNRELATED ? "This is a copy of the original." : each.title();
        var hasSecond = this != NONE && documents.size() % interval == 0;
        documents.put(
            each.id(), hasSecond ? Map.of(BODY, body, SPARSE, second) : Map.of(BODY, body));
      }
      return documents;
    }
  }

  private record Hit(String id, double score) {}

  private final Cluster cluster;
  private final List<Json.Fields> results = new ArrayList<>();

  private TextRankingBench(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Measures every judged collection, and returns whether all checks passed. */
  static boolean run(Path directory, SearchBenchOptions options) throws Exception {
    var collections = new ArrayList<JudgedCollection>();
    for (var path : options.judged) collections.add(JudgedCollection.read(path));
    try (var cluster =
        ProductionCluster.in(directory.resolve("quorate")).nodes(options.nodes).build()) {
      cluster.nodes().forEach(ClusterNode::start);
      cluster.awaitWritable(TIMEOUT);
      var bench = new TextRankingBench(cluster);
      var report = Json.fields().add("results", bench.results);
      report.addAll(ResultFile.header(options.command, MachineInfo.of(directory)));
      System.out.println(
          "collection   language  sparse field     quorate  lucene  difference  check");
      var passed = true;
      for (var judged : collections) {
        for (var english : List.of(false, true)) {
          for (var sparse : SparseField.values()) {
            passed &= bench.measure(judged, english, sparse);
            if (options.json != null) ResultFile.write(options.json, report);
          }
        }
      }
      return passed;
    }
  }

  private boolean measure(JudgedCollection judged, boolean english, SparseField sparse)
      throws IOException {
    var documents = sparse.documents(judged);
    var queries = judged.queries().stream().map(query -> plainWords(query.text())).toList();
    var collection = load(documents, english);
    var byNode = cluster.nodes().stream().map(node -> search(node, collection, queries)).toList();
    collection.drop();
    var quorate = 0.0;
    var lucene = 0.0;
    try (var baseline = new LuceneBaseline(documents, english)) {
      for (var i = 0; i < queries.size(); i++) {
        var query = judged.queries().get(i);
        quorate +=
            query.ndcg(byNode.getFirst().get(i).stream().map(Hit::id).toList()) / queries.size();
        lucene += query.ndcg(baseline.search(queries.get(i), BODY, SPARSE)) / queries.size();
      }
    }
    var language = english ? "english" : "neutral";
    var identical = new HashSet<>(byNode).size() == 1;
    var check = !identical ? "nodes differ" : quorate < lucene - MAX_DEFICIT ? "too low" : "ok";
    System.out.printf(
        Locale.ROOT,
        "%-12s %-9s %-16s %7.3f %7.3f %+11.3f  %s%n",
        judged.name(),
        language,
        sparse.label,
        quorate,
        lucene,
        quorate - lucene,
        check);
    results.add(
        Json.fields()
            .add("collection", judged.name())
            .add("language", language)
            .add("sparse_field", sparse.label)
            .add("queries", queries.size())
            .add("quorate_ndcg_at_10", quorate)
            .add("lucene_ndcg_at_10", lucene)
            .add("nodes_identical", identical));
    return check.equals("ok");
  }

  /** Removes quotes, which would mark phrases, and the words beyond Quorate's limit. */
  private static String plainWords(String query) {
    return Arrays.stream(query.split("(?U)[\\s\"]+", -1))
        .limit(MAX_QUERY_WORDS)
        .collect(Collectors.joining(" "));
  }

  private DocumentCollection load(Map<String, Map<String, String>> documents, boolean english) {
    var collection = cluster.client().collection("judged-" + results.size()).withTimeout(TIMEOUT);
    var options = CollectionOptions.documents().withTextFields(BODY, SPARSE);
    var _ = collection.create(english ? options.withLanguage("english") : options);
    var _ =
        collection.upsertAll(
            documents.entrySet().stream()
                .map(each -> Document.of(each.getKey(), new float[0], each.getValue()))
                .toList());
    return collection;
  }

  /** Returns one node's hits for each query. */
  private List<List<Hit>> search(
      ClusterNode node, DocumentCollection collection, List<String> queries) {
    var token = collection.search(queries.getFirst(), 1).header().token();
    var builder = cluster.clientBuilder().endpoints(node.address()).discover(false);
    try (var client = builder.readPreference(ReadPreference.NEAREST).build()) {
      var local =
          client
              .collection(collection.name())
              .withConsistency(Consistency.atLeast(token))
              .withTimeout(TIMEOUT);
      var hits = new ArrayList<List<Hit>>();
      for (var query : queries) {
        var result = local.search(query, SearchOptions.nearest(JudgedCollection.K).withIdsOnly());
        if (!result.header().node().equals(node.name())) {
          throw new AssertionError(result.header().node() + " served a search sent to " + node);
        }
        hits.add(
            result.hits().stream().map(hit -> new Hit(hit.document().id(), hit.score())).toList());
      }
      return hits;
    }
  }
}
