import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Embedder;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Exports each JDK type as a searchable document that contains the type's name, its Javadoc, and a
 * vector embedding of that text.
 */
class SearchTheJdk {
  private static final int DIMENSION = 256;
  private static final Pattern COMMENT = Pattern.compile("/\\*\\*(.*?)\\*/", Pattern.DOTALL);

  static void main(String[] arguments) throws Exception {
    if (arguments[0].equals("export")) {
      export(Path.of(arguments[1]));
    } else {
      recall(arguments[1]);
    }
  }

  private static void export(Path output) throws Exception {
    var json = new ObjectMapper();
    var embedder = Embedder.hashing(DIMENSION);
    int count = 0;
    try (var sources = new ZipFile(System.getProperty("java.home") + "/lib/src.zip");
        var lines = Files.newBufferedWriter(output)) {
      for (ZipEntry entry : Collections.list(sources.entries())) {
        // Entry names have the form module/package/Type.java, so split off the module name.
        String[] path = entry.getName().split("/", 2);
        if (path.length < 2 || !path[1].endsWith(".java") || path[1].endsWith("-info.java")) {
          continue;
        }
        String name = path[1].substring(0, path[1].length() - 5).replace('/', '.');
        String source =
            new String(sources.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8);
        String comment = comment(name.substring(name.lastIndexOf('.') + 1), source);
        if (!comment.isEmpty()) {
          var metadata = Map.of("module", path[0], "name", name, "comment", comment);
          float[] vector = embedder.embed(name + " " + comment);
          lines.write(
              json.writeValueAsString(Map.of("id", name, "metadata", metadata, "vector", vector)));
          lines.newLine();
          count++;
        }
      }
    }
    System.out.printf("%,d types%n", count);
  }

  /** Returns the last Javadoc comment before the type's declaration, as plain text. */
  private static String comment(String type, String source) {
    Matcher declared =
        Pattern.compile("\\b(class|interface|enum|record)\\s+" + Pattern.quote(type) + "\\b")
            .matcher(source);
    String comment = "";
    int end = -1;
    while (declared.find()) {
      Matcher comments = COMMENT.matcher(source).region(0, declared.start());
      while (comments.find()) {
        comment = comments.group(1);
        end = comments.end();
      }
      // Accept the match only if there is no semicolon between it and the preceding Javadoc
      // comment. This skips text inside comments that merely looks like the type's declaration.
      if (end >= 0 && source.substring(end, declared.start()).indexOf(';') < 0) {
        break;
      }
      comment = "";
    }
    return comment
        .replaceAll("(?m)^\\s*\\*", "")
        .replaceAll("\\{@\\w+\\s+([^}]*)}", "$1")
        .replaceAll("<[^>]*>", " ")
        .replaceAll("\\s+", " ")
        .strip();
  }

  private static void recall(String name) {
    try (var client = QuorateClient.connect("quorate://" + System.getenv("QUORATE_ENDPOINTS"))) {
      DocumentCollection types = client.collection(name);
      var sample =
          types.query(DocumentQuery.where(Filter.all()).withLimit(200).withVectors()).documents();
      int found = 0;
      int expected = 0;
      boolean exact = true;
      for (var doc : sample) {
        SearchResult near = types.search(doc.vector(), 10);
        exact &= near.exact();
        var nearest =
            new HashSet<>(
                ids(types.search(doc.vector(), SearchOptions.nearest(10).withExactSearch())));
        expected += nearest.size();
        nearest.retainAll(ids(near));
        found += nearest.size();
      }
      System.out.printf(
          "%s: %.1f%% recall compared with exact search%n",
          exact ? "without an index" : "with the index", 100.0 * found / expected);
    }
  }

  private static List<String> ids(SearchResult result) {
    return result.hits().stream().map(hit -> hit.document().id()).toList();
  }
}
