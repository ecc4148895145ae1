package io.quorate.bench.search;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Documents, queries and relevance judgments in the file layout of the BEIR benchmark. */
record JudgedCollection(String name, List<Text> documents, List<JudgedQuery> queries) {
  static final int K = 10;

  private static final String CORPUS = "corpus.jsonl";
  private static final ObjectMapper JSON = new ObjectMapper();

  record Text(String id, String title, String text) {}

  /** A query, and the positive relevance grades by document ID. */
  record JudgedQuery(String text, Map<String, Integer> grades) {
    /** Returns the nDCG@10 of a ranking, with linear gains as in {@code trec_eval}. */
    double ndcg(List<String> ranking) {
      return dcg(ranking.stream().map(id -> grades.getOrDefault(id, 0)).toList())
          / dcg(grades.values().stream().sorted(Comparator.reverseOrder()).toList());
    }

    private static double dcg(List<Integer> gains) {
      var sum = 0.0;
      for (var i = 0; i < Math.min(K, gains.size()); i++) sum += gains.get(i) / Math.log(i + 2.0);
      return sum;
    }
  }

  /** Returns the directory and those of its subdirectories that contain a collection. */
  static List<Path> find(Path directory) {
    try (var paths = Files.walk(directory.toRealPath(), 1)) {
      var found = paths.filter(path -> Files.exists(path.resolve(CORPUS))).sorted().toList();
      if (found.isEmpty()) {
        throw new IllegalArgumentException(
            "neither %s nor its subdirectories contain %s".formatted(directory, CORPUS));
      }
      return found;
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "--judged must be a readable directory; got " + directory, e);
    }
  }

  /** Reads a collection, without the queries that have no relevant document. */
  static JudgedCollection read(Path directory) throws IOException {
    var grades = new HashMap<String, Map<String, Integer>>();
    var judgments = directory.resolve("qrels/test.tsv");
    for (var line : Files.readAllLines(judgments)) {
      if (line.isBlank() || line.startsWith("query-id")) continue;
      var columns = line.split("\t", -1);
      if (columns.length != 3 || !columns[2].matches("-?\\d{1,9}")) {
        throw new IOException(
            "%s: expected query-id, corpus-id and score, separated by tabs; got \"%s\""
                .formatted(judgments, line));
      }
      var grade = Integer.parseInt(columns[2]);
      if (grade > 0)
        grades.computeIfAbsent(columns[0], _ -> new HashMap<>()).put(columns[1], grade);
    }
    var queries = new ArrayList<JudgedQuery>();
    for (var query : texts(directory.resolve("queries.jsonl"))) {
      var judged = grades.get(query.id());
      if (judged != null) queries.add(new JudgedQuery(query.text(), judged));
    }
    if (queries.isEmpty()) throw new IOException(judgments + " judges none of the queries");
    return new JudgedCollection(
        String.valueOf(directory.getFileName()), texts(directory.resolve(CORPUS)), queries);
  }

  private static List<Text> texts(Path file) throws IOException {
    var texts = new ArrayList<Text>();
    for (var line : Files.readAllLines(file)) {
      if (line.isBlank()) continue;
      var json = JSON.readTree(line);
      if (!json.has("_id") || !json.has("text")) {
        throw new IOException(
            "%s: record %d needs \"_id\" and \"text\"".formatted(file, texts.size() + 1));
      }
      texts.add(
          new Text(
              json.path("_id").asText(),
              json.path("title").asText(""),
              json.path("text").asText()));
    }
    return texts;
  }
}
