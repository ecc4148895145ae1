import dev.langchain4j.data.embedding.Embedding;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.model.embedding.onnx.allminilml6v2q.AllMiniLmL6V2QuantizedEmbeddingModel;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.Embedder;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchResult;
import io.quorate.client.TextCollection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Indexes Markdown pages with a real embedding model, answers questions about them, and repeats the
 * searches until the leader has changed: {@code SemanticSearch ENDPOINTS DIRECTORY [QUESTION...]}.
 */
class SemanticSearch {
  private static final List<String> QUESTIONS =
      List.of(
          "I deleted something by accident, can I go back to yesterday?",
          "How much RAM does it need?");

  public static void main(String[] arguments) throws IOException {
    var questions =
        arguments.length > 2 ? List.of(arguments).subList(2, arguments.length) : QUESTIONS;
    var model = new AllMiniLmL6V2QuantizedEmbeddingModel();
    Embedder embedder =
        texts ->
            model.embedAll(texts.stream().map(TextSegment::from).toList()).content().stream()
                .map(Embedding::vector)
                .toList();

    try (var client = QuorateClient.connect(arguments[0] + "?timeout=30s")) {
      var collection = client.collection("documentation");
      collection.createIfAbsent(
          CollectionOptions.vectors(model.dimension(), DistanceMetric.COSINE));
      var texts = collection.withEmbeddings(embedder, "text");
      var paragraphs = paragraphs(Path.of(arguments[1]));
      System.out.printf("Embedding %d paragraphs ...%n", paragraphs.size());
      for (var start = 0; start < paragraphs.size(); start += 100) {
        // A batch is atomic, so an earlier run has stored all of it or none.
        if (collection.get(paragraphs.get(start).id()).isEmpty()) {
          texts.insertAll(paragraphs.subList(start, Math.min(start + 100, paragraphs.size())));
        }
      }

      for (var question : questions) {
        System.out.printf("%n%s%n", question);
        for (var hit : texts.search(question, 3).hits()) {
          System.out.printf("  %.2f  %s%n", hit.score(), hit.document().get("source"));
        }
      }
      searchUntilFailover(texts, questions.getFirst());
    }
  }

  /**
   * Returns the prose paragraphs of the guides and concept pages. The model reads only the first
   * 126 tokens of a text, so a whole section would be too long.
   */
  private static List<Document> paragraphs(Path directory) throws IOException {
    var documents = new ArrayList<Document>();
    for (var section : List.of("guides", "concepts")) {
      try (var pages = Files.newDirectoryStream(directory.resolve(section), "*.md")) {
        for (var page : pages) {
          var heading = "";
          for (var block : Files.readString(page).replaceAll("(?s)```.*?```", "").split("\n\n")) {
            var text = block.replaceAll("]\\([^)]*\\)|[\\[`*]", "").strip();
            if (text.startsWith("#")) {
              heading = text.replaceFirst("#+ ", "");
            } else if (text.length() > 100 && !text.startsWith("|")) {
              var source = directory.relativize(page) + ": " + heading;
              var metadata = Map.of("source", source, "text", heading + ". " + text);
              documents.add(Document.of("p" + documents.size(), new float[0], metadata));
            }
          }
        }
      }
    }
    return documents;
  }

  /** Searches are linearizable by default, so the leader serves them. The client retries them. */
  private static void searchUntilFailover(TextCollection texts, String question) {
    var before = texts.search(question, 1);
    var leader = before.header().node();
    System.out.printf("%nRepeating the first search while %s leads ...%n", leader);
    var deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    var slowest = 0L;
    var count = 0;
    SearchResult result;
    do {
      var start = System.nanoTime();
      if (start > deadline) throw new IllegalStateException(leader + " is still the leader");
      result = texts.search(question, 1);
      slowest = Math.max(slowest, System.nanoTime() - start);
      count++;
      if (!bestMatch(result).equals(bestMatch(before))) {
        throw new IllegalStateException("the answer changed to " + bestMatch(result));
      }
    } while (result.header().node().equals(leader));
    System.out.printf(
        "%s took over. All %d searches returned the same answer, and the slowest took %d ms.%n",
        result.header().node(), count, slowest / 1_000_000);
  }

  private static String bestMatch(SearchResult result) {
    return result.hits().getFirst().document().id();
  }
}
