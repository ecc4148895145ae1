package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Output;
import io.quorate.client.Bytes;
import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Embedder;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate doc}. */
@Command(
    name = "doc",
    description = "Documents: metadata and vectors.",
    subcommands = {
      DocCommand.Insert.class,
      DocCommand.Upsert.class,
      DocCommand.Update.class,
      DocCommand.Get.class,
      DocCommand.Delete.class,
      DocCommand.Query.class,
      DocCommand.Search.class,
      DocImport.class
    })
public final class DocCommand extends CommandGroup {
  private static final ByteEncodingOptions FORMS = new ByteEncodingOptions();

  /** The vector that an option gives. */
  static final class VectorOption {
    @Option(names = "--vector", paramLabel = "JSON", description = "Numbers: '[0.5, -1, 0]'.")
    private @Nullable String vector;

    @Option(names = "--vector-file", paramLabel = "FILE", description = "Takes them from a file.")
    private @Nullable Path file;

    @Option(
        names = "--embed",
        paramLabel = "TEXT",
        description = "Makes them of a text, by how it is spelt, or by an --embedder.")
    private @Nullable String text;

    @Option(
        names = "--embedder",
        paramLabel = "URL",
        description = "Asked for vectors as OpenAI's /v1/embeddings is.")
    private @Nullable URI embedder;

    @Option(names = "--model", paramLabel = "NAME", description = "That the embedder shall use.")
    private String model = "";

    float @Nullable [] get(DocumentCollection of) throws IOException {
      if (Stream.of(vector, file, text).filter(Objects::nonNull).count() > 1) {
        throw CommandFailure.of(
            ExitCode.USAGE, "USAGE", "--vector, --vector-file and --embed are mutually exclusive");
      }
      if (file != null) return DocumentParser.vector(Files.readString(file));
      if (text != null) return embedder(of).embed(text);
      return vector == null ? null : DocumentParser.vector(vector);
    }

    private Embedder embedder(DocumentCollection of) {
      if (embedder != null) {
        var key = System.getenv("QUORATE_EMBEDDER_KEY");
        return Embedder.http(
            embedder, model, key == null ? Map.of() : Map.of("Authorization", "Bearer " + key));
      }
      var found = of.describe();
      return Embedder.spelling(
          found.map(each -> Math.max(1, each.options().dimension())).orElse(1));
    }
  }

  /** Writes one document. */
  abstract static class Write extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "Its collection.")
    private String collection = "";

    @Parameters(index = "1", paramLabel = "ID", description = "Its id.")
    private String id = "";

    @Option(
        names = "--metadata",
        paramLabel = "JSON",
        description = "Its fields: '{\"lang\": \"en\"}'.")
    private String metadata = "{}";

    @Mixin private VectorOption vector = new VectorOption();
    @Mixin private WriteOptions write = new WriteOptions();

    abstract WriteDocumentsResult write(
        DocumentCollection in, Document document, boolean vectorSpecified);

    @Override
    protected int run(QuorateClient client) throws IOException {
      var numbers = vector.get(client.collection(collection));
      var document =
          Document.of(
              id, numbers == null ? new float[0] : numbers, DocumentParser.metadata(metadata));
      print(
          output(), id, write(write.of(client.collection(collection)), document, numbers != null));
      return ExitCode.DONE;
    }
  }

  private static void print(Output output, String id, WriteDocumentsResult written) {
    if (output.json()) {
      var fields = Json.fields().add("id", id).add("version", written.version());
      output.document(WriteOptions.add(fields, written.write()));
    } else {
      output.line("version " + written.version() + ", " + WriteOptions.text(written.write()));
    }
  }

  @Command(
      name = "insert",
      description = "Writes a new document. Fails when there is one with this id.",
      footer = {
        "",
        "Example:",
        "  quorate doc insert articles a1 --vector '[0.1, 0.9]' --metadata '{\"lang\": \"en\"}'"
      })
  static final class Insert extends Write {
    @Override
    WriteDocumentsResult write(DocumentCollection in, Document document, boolean vectorSpecified) {
      return in.insert(document);
    }
  }

  @Command(
      name = "upsert",
      description = {
        "Creates or replaces a whole document.",
        "If the stored document has a vector, a vector is required; --vector '[]' removes it."
      },
      footer = {
        "",
        "Example:",
        "  quorate doc upsert articles a1 --vector '[0.1, 0.9]' --metadata '{\"lang\": \"de\"}'"
      })
  static final class Upsert extends Write {
    @Override
    WriteDocumentsResult write(DocumentCollection in, Document document, boolean vectorSpecified) {
      if (!vectorSpecified
          && in.get(document.id()).filter(stored -> stored.vector().length > 0).isPresent()) {
        throw CommandFailure.of(
            ExitCode.REFUSED,
            "REFUSED",
            "document \"%s\" has a vector that this upsert would erase; use `quorate doc update` to change only metadata, or pass --vector ('[]' removes it)"
                .formatted(document.id()));
      }
      return in.upsert(document);
    }
  }

  @Command(
      name = "update",
      description = "Changes metadata fields of a document, and keeps its vector and other fields.",
      footer = {
        "",
        "Example:",
        "  quorate doc update articles a1 --metadata '{\"clicks\": 1}' --remove draft"
      })
  static final class Update extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "The collection.")
    private String collection = "";

    @Parameters(index = "1", paramLabel = "ID", description = "The document's ID.")
    private String id = "";

    @Option(names = "--metadata", paramLabel = "JSON", description = "Fields to add or overwrite.")
    private String metadata = "{}";

    @Option(
        names = "--remove",
        paramLabel = "FIELD",
        description = "A field to remove. May be repeated.")
    private List<String> remove = new ArrayList<>();

    @Mixin private WriteOptions write = new WriteOptions();

    @Override
    protected int run(QuorateClient client) {
      var set = DocumentParser.metadata(metadata);
      if (set.isEmpty() && remove.isEmpty()) throw usage("specify --metadata or --remove");
      print(output(), id, write.of(client.collection(collection)).updateMetadata(id, set, remove));
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "get",
      description = "Shows a document, JSON. Exit code 1 when there is none.",
      footer = {"", "Example:", "  quorate doc get articles a1"})
  static final class Get extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "Its collection.")
    private String collection = "";

    @Parameters(index = "1", paramLabel = "ID", description = "Its id.")
    private String id = "";

    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) {
      var found = read.of(client.collection(collection)).get(id);
      found.ifPresentOrElse(
          document -> output().document(DocumentParser.json(document)),
          () -> output().note("quorate: there is no document " + id + " in " + collection));
      return found.isPresent() ? ExitCode.DONE : ExitCode.FAILED;
    }
  }

  @Command(
      name = "delete",
      description = "Deletes documents by id, or all that match a filter.",
      footer = {
        "",
        "Examples:",
        "  quorate doc delete articles a1 a2",
        "  quorate doc delete articles --filter '{\"year\": {\"$lt\": 2000}}'"
      })
  static final class Delete extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "Their collection.")
    private String collection = "";

    @Parameters(index = "1..*", paramLabel = "ID", description = "Their ids.")
    private List<String> ids = new ArrayList<>();

    @Option(names = "--filter", paramLabel = "JSON", description = "Instead of ids.")
    private @Nullable String filter;

    @Option(names = "--all", description = "Deletes every document, and keeps the collection.")
    private boolean all;

    @Mixin private WriteOptions write = new WriteOptions();

    @Override
    protected int run(QuorateClient client) {
      if ((ids.isEmpty() ? 0 : 1) + (filter == null ? 0 : 1) + (all ? 1 : 0) != 1) {
        throw usage("specify exactly one of: document IDs, --filter, --all");
      }
      var which = filter == null ? Filter.all() : DocumentParser.filter(filter);
      var from = write.of(client.collection(collection));
      DeleteDocumentsResult deleted;
      try {
        deleted = ids.isEmpty() ? from.deleteWhere(which) : from.deleteAll(ids);
      } catch (IllegalArgumentException e) {
        throw usage(String.valueOf(e.getMessage()).replace("Filter.all()", "--all"));
      }
      if (output().json()) {
        output().document(Json.fields().add("deleted", deleted.deleted()));
      } else {
        output().line("%,d documents deleted".formatted(deleted.deleted()));
      }
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "query",
      description = {
        "Shows documents that match a filter. $eq $ne $in $nin $gt $gte $lt $lte $exists $all ask a"
            + " field;",
        "$and $or $not join filters."
      },
      footer = {
        "",
        "Examples:",
        "  quorate doc query articles --filter '{\"lang\": \"en\", \"year\": {\"$gte\": 2020}}'",
        "  quorate doc query articles --order-by year --descending --limit 10 -o json"
      })
  static final class Query extends ClientCommand {
    @Parameters(paramLabel = "COLLECTION", description = "Their collection.")
    private String collection = "";

    @Option(names = "--filter", paramLabel = "JSON", description = "Which (default: all).")
    private @Nullable String filter;

    @Option(
        names = "--order-by",
        paramLabel = "FIELD",
        description = "Metadata field (default: their ids).")
    private String orderBy = "";

    @Option(names = "--descending", description = "The highest first.")
    private boolean descending;

    @Option(
        names = "--limit",
        paramLabel = "N",
        description = "Most documents, 1 to 1000 (default: 100); then a page token leads on.")
    private int limit = 100;

    @Option(names = "--page", paramLabel = "TOKEN", description = "Continues an earlier query.")
    private String page = "";

    @Option(names = "--vectors", description = "Shows their vectors, too.")
    private boolean vectors;

    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) {
      var which = filter == null ? Filter.all() : DocumentParser.filter(filter);
      var found =
          read.of(client.collection(collection))
              .query(new DocumentQuery(which, orderBy, descending, limit, page, vectors));
      if (output().json()) {
        output()
            .document(
                Json.fields()
                    .add("documents", found.documents().stream().map(DocumentParser::json).toList())
                    .add("next_page", found.next().orElse(null))
                    .add("evidence", ResponseHeaderJson.of(found.evidence())));
      } else {
        found.documents().forEach(document -> output().document(DocumentParser.json(document)));
        found.next().ifPresent(token -> output().note("more: --page " + token));
      }
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "search",
      description = {
        "Shows the documents that are nearest to a vector, have some words, or both: then their",
        "ranks in both lists count."
      },
      footer = {
        "",
        "Examples:",
        "  quorate doc search articles --vector '[0.1, 0.9]' -k 5 --filter '{\"lang\": \"en\"}'",
        "  quorate doc search pages --text 'leader \"step down\"'"
      })
  static final class Search extends ClientCommand {
    /** Characters of metadata that are shown; {@code doc get} shows all. */
    private static final int LINE = 200;

    @Parameters(paramLabel = "COLLECTION", description = "Their collection.")
    private String collection = "";

    @Option(names = "-k", paramLabel = "K", description = "How many, 1 to 1000 (default: 10).")
    private int k = 10;

    @Option(names = "--filter", paramLabel = "JSON", description = "Which (default: all).")
    private @Nullable String filter;

    @Option(
        names = "--text",
        paramLabel = "WORDS",
        description = "Words, and \"phrases\" in quotes, in the collection's text fields.")
    private String text = "";

    @Option(
        names = "--in",
        paramLabel = "FIELD",
        description = "Looks for them in this text field only. May be repeated.")
    private List<String> fields = new ArrayList<>();

    @Option(names = "--all-words", description = "Each word must be there.")
    private boolean allWords;

    @Option(
        names = "--text-weight",
        paramLabel = "W",
        description = "How much the words count beside a vector (default: 1).")
    private double textWeight = 1;

    @Option(
        names = "--exact",
        description = "Compares with all vectors, without an index that may miss some.")
    private boolean exact;

    @Option(names = "--ids-only", description = "Returns only IDs and scores.")
    private boolean idsOnly;

    @Mixin private VectorOption vector = new VectorOption();
    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) throws IOException {
      var in = read.of(client.collection(collection));
      var numbers = vector.get(in);
      if (numbers == null && text.isEmpty()) {
        throw usage("give a --text, --vector, --vector-file or --embed to search for");
      }
      if (!(textWeight > 0)) throw usage("--text-weight must be over 0");
      var options =
          new SearchOptions(
              k,
              filter == null ? Filter.all() : DocumentParser.filter(filter),
              false,
              exact,
              fields,
              allWords,
              textWeight,
              idsOnly);
      var found = in.search(numbers == null ? new float[0] : numbers, text, options);
      if (output().json()) {
        output()
            .document(
                Json.fields()
                    .add("hits", found.hits().stream().map(this::hitJson).toList())
                    .add("evidence", ResponseHeaderJson.of(found.evidence()))
                    .add("exact", found.exact()));
      } else if (idsOnly) {
        var table = new Table("ID", "SCORE");
        found.hits().forEach(hit -> table.row(id(hit), "%.4f".formatted(hit.score())));
        output().text(table.toString());
      } else {
        var table = new Table("ID", "SCORE", text.isEmpty() ? "METADATA" : "TEXT");
        found
            .hits()
            .forEach(
                hit ->
                    table.row(
                        id(hit),
                        "%.4f".formatted(hit.score()),
                        text.isEmpty() ? metadata(hit) : excerpt(hit)));
        output().text(table.toString());
      }
      return ExitCode.DONE;
    }

    private Json.Fields hitJson(SearchResult.Hit hit) {
      var json =
          Json.fields()
              .add("id", hit.document().id())
              .add("score", hit.score())
              .add("distance", hit.distance());
      return idsOnly
          ? json
          : json.add("metadata", hit.document().metadata())
              .add("excerpts", hit.excerpts().stream().map(Search::json).toList());
    }

    private static String id(SearchResult.Hit hit) {
      return FORMS.keyLine(Bytes.utf8(hit.document().id()));
    }

    private static String metadata(SearchResult.Hit hit) {
      var all = Json.text(hit.document().metadata());
      return all.length() <= LINE ? all : all.substring(0, LINE) + "…";
    }

    /** Of the first field that has one of the words, on one line. */
    private static String excerpt(SearchResult.Hit hit) {
      return hit.excerpts().stream()
          .findFirst()
          .map(each -> each.marked("[", "]").replaceAll("\\s+", " ").strip())
          .orElse("");
    }

    private static Json.Fields json(SearchResult.Excerpt excerpt) {
      return Json.fields()
          .add("field", excerpt.field())
          .add(
              "pieces",
              excerpt.pieces().stream()
                  .map(piece -> Json.fields().add("text", piece.text()).add("match", piece.match()))
                  .toList());
    }
  }
}
