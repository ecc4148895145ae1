package io.quorate.bench.search;

import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.micro.ServerDefaults;
import io.quorate.chaos.Await;
import io.quorate.command.Command;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.Precondition;
import io.quorate.command.ProposedCommand;
import io.quorate.document.IndexedContent;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.server.storage.index.SearchIndexes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.MultiDocValues;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.KnnFloatVectorQuery;
import org.apache.lucene.store.FSDirectory;

/**
 * Measures the overhead of Quorate's vector search over plain Lucene. Both search the same index
 * files on a single thread, and Quorate's storage engine is called directly, without a server.
 */
final class EngineSearchBench {
  private static final String NAME = "documents";
  private static final int BATCH_SIZE = 250;
  private static final int ROUNDS = 9;
  private static final int WARM_UP = 3;

  /**
   * The benchmark's pass threshold: Quorate's storage engine must perform at least this fraction of
   * plain Lucene's vector searches per CPU second.
   */
  private static final double TARGET_RATIO = 0.85;

  /** A nearest-neighbor search to be timed. */
  private interface Finder {
    int find(float[] query) throws IOException;
  }

  private final Path directory;
  private final int dimension;
  private final VectorDataSet corpus;

  EngineSearchBench(Path directory, VectorDataSet corpus) {
    this.directory = directory;
    this.dimension = corpus.dimension();
    this.corpus = corpus;
  }

  /**
   * Measures and prints the search time of Quorate's engine and of plain Lucene, and returns
   * whether the engine meets the target ratio.
   */
  boolean run() throws Exception {
    var vectors = corpus.vectors;
    var queries = corpus.queries;
    try (var engine = Engine.open(directory.resolve("state"), ServerDefaults.store())) {
      load(engine, vectors);
      engine.flush();
      var replica = new ReadOnlyStateAccess(engine);
      ProgressLog.line("engine: building the index");
      try (var indexes = open(replica)) {
        await(engine, indexes, vectors.size());
      }
      try (var indexes = open(replica);
          var files = FSDirectory.open(index());
          var reader = DirectoryReader.open(files)) {
        await(engine, indexes, vectors.size());
        System.out.printf(
            "engine     recall@%d %.3f%n",
            VectorDataSet.K, corpus.recall(each -> search(engine, indexes, each)));
        var times = new long[2][ROUNDS];
        var lucene = new IndexSearcher(reader);
        for (var round = -WARM_UP; round < ROUNDS; round++) {
          var engineNanos = nanos(queries, query -> search(engine, indexes, query).size());
          var luceneNanos = nanos(queries, query -> search(lucene, query));
          if (round >= 0) {
            times[0][round] = engineNanos;
            times[1][round] = luceneNanos;
          }
        }
        return print(times, queries.size(), reader.leaves().size());
      }
    }
  }

  private static boolean print(long[][] times, int searches, int segments) {
    var names = List.of("engine", "lucene");
    var medians = new double[2];
    for (var i = 0; i < 2; i++) {
      Arrays.sort(times[i]);
      medians[i] = times[i][ROUNDS / 2] / 1e3 / searches;
      System.out.printf("%-10s %.0f us of CPU time per search%n", names.get(i), medians[i]);
    }
    var ratio = medians[1] / medians[0];
    System.out.printf(
        "ratio      %.2f x plain Lucene (%d segments), target %.2f x%n",
        ratio, segments, TARGET_RATIO);
    return ratio >= TARGET_RATIO;
  }

  private SearchIndexes open(ReadOnlyStateAccess replica) {
    return new SearchIndexes(
        directory,
        replica,
        () -> false,
        damage -> {
          throw damage;
        });
  }

  /** Returns the directory of the only vector index. */
  private Path index() throws IOException {
    try (var found = Files.list(directory.resolve("vectors"))) {
      return found.findFirst().orElseThrow();
    }
  }

  private void load(Engine engine, List<float[]> vectors) {
    var index = 1L;
    var options =
        Collection.newBuilder()
            .setName(NAME)
            .setDimension(dimension)
            .setMetric(DistanceMetric.COSINE);
    apply(engine, index++, new DocumentOperation.CreateCollection(options.build()));
    for (var from = 0; from < vectors.size(); from += BATCH_SIZE) {
      var documents =
          IntStream.range(from, Math.min(vectors.size(), from + BATCH_SIZE))
              .mapToObj(i -> document(i, vectors.get(i)))
              .toList();
      apply(engine, index++, new DocumentOperation.Put(NAME, documents, Precondition.NONE));
    }
  }

  private static Document document(int number, float[] vector) {
    var document = Document.newBuilder().setId(Integer.toString(number));
    for (var each : vector) {
      document.addVector(each);
    }
    return document.build();
  }

  private static void apply(Engine engine, long index, Command command) {
    var _ = engine.apply(1, index, new Entry(1, 1, List.of(ProposedCommand.of(command))));
  }

  private static void await(Engine engine, SearchIndexes indexes, int documents) {
    Await.until(
        "all vectors are indexed",
        Duration.ofMinutes(30),
        () -> {
          try (var view = engine.view()) {
            var collection = view.read(IndexedContent::all).getFirst().collection();
            return indexes.of(1).progress(collection).stream()
                .anyMatch(each -> each.getDocuments() == documents && each.getRemainingMs() == 0);
          }
        },
        () -> "");
    IndexBuildWaiter.await(
        () -> ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos());
  }

  private List<Integer> search(Engine engine, SearchIndexes indexes, float[] query) {
    var request = SearchDocuments.newBuilder().setCollection(NAME).setK(VectorDataSet.K);
    for (var each : query) {
      request.addVector(each);
    }
    try (var view = engine.view()) {
      return view.search(request.build(), indexes.of(1), () -> {}).getHitsList().stream()
          .map(hit -> Integer.valueOf(hit.getDocument().getId()))
          .toList();
    }
  }

  /**
   * Runs a vector search with plain Lucene and reads only the keys of the top hits. The search
   * examines as many candidates as Quorate's own search does.
   */
  private int search(IndexSearcher lucene, float[] query) throws IOException {
    var found =
        lucene.search(
            new KnnFloatVectorQuery(
                "vector", query, SearchIndex.VectorSnapshot.candidates(dimension)),
            VectorDataSet.K);
    var keys = MultiDocValues.getBinaryValues(lucene.getIndexReader(), "key");
    var documents = Arrays.stream(found.scoreDocs).mapToInt(each -> each.doc).sorted().toArray();
    var bytes = 0;
    for (var document : documents) {
      bytes += keys.advanceExact(document) ? keys.binaryValue().length : 0;
    }
    return bytes;
  }

  /** Returns the CPU time, in nanoseconds, that this thread needs to run all queries. */
  private static long nanos(List<float[]> queries, Finder finder) throws IOException {
    var threads = ManagementFactory.getThreadMXBean();
    var began = threads.getCurrentThreadCpuTime();
    for (var query : queries) {
      var _ = finder.find(query);
    }
    return threads.getCurrentThreadCpuTime() - began;
  }
}
