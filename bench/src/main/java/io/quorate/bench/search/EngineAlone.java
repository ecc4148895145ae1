package io.quorate.bench.search;

import io.quorate.bench.micro.ServerDefaults;
import io.quorate.bench.turns.Say;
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
 * Searches of one thread without a server: by the engine, and by Lucene alone over the same files.
 */
final class EngineAlone {
  private static final String NAME = "documents";
  private static final int TOGETHER = 250;
  private static final int ROUNDS = 9;
  private static final int WARM_UP = 3;

  /** What a search by Lucene alone may do more of in the same processor time. */
  private static final double WANTED = 0.85;

  /** Finds the nearest. */
  private interface Finder {
    int find(float[] question) throws IOException;
  }

  private final Path folder;
  private final int dimension;
  private final Corpus corpus;

  EngineAlone(Path folder, Corpus corpus) {
    this.folder = folder;
    this.dimension = corpus.dimension();
    this.corpus = corpus;
  }

  /** Prints both, and answers whether the ratio is reached. */
  boolean isReached() throws Exception {
    var vectors = corpus.vectors;
    var questions = corpus.questions;
    try (var engine = Engine.open(folder.resolve("state"), ServerDefaults.store())) {
      load(engine, vectors);
      engine.flush();
      var replica = new EngineReplica(engine);
      Say.line("engine: making an index");
      try (var indexes = open(replica)) {
        await(engine, indexes, vectors.size());
      }
      try (var indexes = open(replica);
          var files = FSDirectory.open(index());
          var reader = DirectoryReader.open(files)) {
        await(engine, indexes, vectors.size());
        System.out.printf(
            "engine     recall@%d %.3f%n",
            Corpus.K, corpus.recall(each -> search(engine, indexes, each)));
        var times = new long[2][ROUNDS];
        var lucene = new IndexSearcher(reader);
        for (var round = -WARM_UP; round < ROUNDS; round++) {
          var ours = nanos(questions, question -> search(engine, indexes, question).size());
          var alone = nanos(questions, question -> search(lucene, question));
          if (round >= 0) {
            times[0][round] = ours;
            times[1][round] = alone;
          }
        }
        return print(times, questions.size(), reader.leaves().size());
      }
    }
  }

  private static boolean print(long[][] times, int searches, int segments) {
    var names = List.of("engine", "lucene");
    var medians = new double[2];
    for (var i = 0; i < 2; i++) {
      Arrays.sort(times[i]);
      medians[i] = times[i][ROUNDS / 2] / 1e3 / searches;
      System.out.printf("%-10s %.0f us of a processor each search%n", names.get(i), medians[i]);
    }
    var ratio = medians[1] / medians[0];
    System.out.printf(
        "ratio      %.2f x Lucene alone (%d segments), wanted %.2f x%n", ratio, segments, WANTED);
    return ratio >= WANTED;
  }

  private SearchIndexes open(EngineReplica replica) {
    return new SearchIndexes(
        folder,
        replica,
        () -> false,
        damage -> {
          throw damage;
        });
  }

  /** The folder of the one index of vectors. */
  private Path index() throws IOException {
    try (var found = Files.list(folder.resolve("vectors"))) {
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
    for (var from = 0; from < vectors.size(); from += TOGETHER) {
      var documents =
          IntStream.range(from, Math.min(vectors.size(), from + TOGETHER))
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
        "all vectors are in an index",
        Duration.ofMinutes(30),
        () -> {
          try (var view = engine.view()) {
            var collection = view.read(IndexedContent::all).getFirst().collection();
            return indexes.of(1).progress(collection).stream()
                .anyMatch(each -> each.getDocuments() == documents && each.getRemainingMs() == 0);
          }
        },
        () -> "");
    Idle.await(() -> ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos());
  }

  private List<Integer> search(Engine engine, SearchIndexes indexes, float[] question) {
    var request = SearchDocuments.newBuilder().setCollection(NAME).setK(Corpus.K);
    for (var each : question) {
      request.addVector(each);
    }
    try (var view = engine.view()) {
      return view.search(request.build(), indexes.of(1), () -> {}).getHitsList().stream()
          .map(hit -> Integer.valueOf(hit.getDocument().getId()))
          .toList();
    }
  }

  /** With as many candidates; then only the keys of the best ones are looked up. */
  private int search(IndexSearcher lucene, float[] question) throws IOException {
    var found =
        lucene.search(
            new KnnFloatVectorQuery(
                "vector", question, SearchIndex.VectorSnapshot.candidates(dimension)),
            Corpus.K);
    var keys = MultiDocValues.getBinaryValues(lucene.getIndexReader(), "key");
    var documents = Arrays.stream(found.scoreDocs).mapToInt(each -> each.doc).sorted().toArray();
    var bytes = 0;
    for (var document : documents) {
      bytes += keys.advanceExact(document) ? keys.binaryValue().length : 0;
    }
    return bytes;
  }

  /** Of this thread's processor time, for all questions. */
  private static long nanos(List<float[]> questions, Finder finder) throws IOException {
    var threads = ManagementFactory.getThreadMXBean();
    var began = threads.getCurrentThreadCpuTime();
    for (var question : questions) {
      var _ = finder.find(question);
    }
    return threads.getCurrentThreadCpuTime() - began;
  }
}
