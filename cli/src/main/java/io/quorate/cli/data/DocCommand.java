package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.Bytes;
import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Embedder;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchExplanation;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.command.Limits;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import io.quorate.server.http.v1.DocumentReadRoutes.DocumentPage;
import io.quorate.server.http.v1.DocumentReadRoutes.QueryExplanation;
import io.quorate.server.http.v1.DocumentReadRoutes.SearchHits;
import io.quorate.server.http.v1.DocumentWriteRoutes.DocumentWritten;
import io.quorate.server.http.v1.TransactionRoutes.DeletedDocumentCount;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "doc",
    description = "Reads, writes and searches documents.",
    subcommands = {
      DocCommand.DocInsertCommand.class,
      DocCommand.DocUpsertCommand.class,
      DocCommand.DocUpdateCommand.class,
      DocCommand.DocGetCommand.class,
      DocCommand.DocDeleteCommand.class,
      DocCommand.DocQueryCommand.class,
      DocCommand.DocCountCommand.class,
      DocCommand.DocSearchCommand.class,
      DocImportCommand.class,
      DocExportCommand.class
    })
public final class DocCommand extends CommandGroup {
  private static final ByteEncodingOptions ENCODING = new ByteEncodingOptions();
  private static final String EMBED =
      "Computes the vector from TEXT, using --embedder, the collection's embedder, or else a"
          + " built-in embedder that considers only spelling.";
  private static final String EXPLAIN =
      "Reports the plan, and the number of documents and index entries examined.";

  /**
   * The options that supply a vector. The vector can be given inline, read from a file, or computed
   * as the embedding of a text.
   */
  static final class VectorOption {
    @Option(
        names = "--vector",
        paramLabel = "JSON",
        description = "Vector as a JSON array, such as '[0.5, -1, 0]'.")
    private @Nullable String vector;

    @Option(
        names = "--vector-file",
        paramLabel = "FILE",
        description = "Reads the vector from a JSON file.")
    private @Nullable Path file;

    @Option(
        names = "--embedder",
        paramLabel = "URL",
        description = "Embedding endpoint compatible with OpenAI's /v1/embeddings.")
    private @Nullable URI embedder;

    @Option(
        names = "--model",
        paramLabel = "NAME",
        description = "Model to request from --embedder.")
    private String model = "";

    /** A text for the cluster to embed, and the metadata field that stores such texts. */
    record ServerText(String text, String field) {}

    /** Returns the text if the collection's own embedder should compute the vector. */
    Optional<ServerText> serverText(DocumentCollection collection, @Nullable String text) {
      if (text == null || embedder != null || vector != null || file != null) {
        return Optional.empty();
      }
      return collection
          .describe()
          .flatMap(found -> found.options().embedder())
          .map(config -> new ServerText(text, config.field()));
    }

    float @Nullable [] get(DocumentCollection collection, @Nullable String text)
        throws IOException {
      if (Stream.of(vector, file, text).filter(Objects::nonNull).count() > 1) {
        throw CommandFailure.usage(
            "--vector, --vector-file and a text to embed are mutually exclusive");
      }
      if (file != null) return DocumentParser.vector(Files.readString(file));
      if (text != null) return embedder(collection).embed(text);
      return vector == null ? null : DocumentParser.vector(vector);
    }

    private Embedder embedder(DocumentCollection collection) {
      if (embedder != null) {
        var key = System.getenv("QUORATE_EMBEDDER_KEY");
        return Embedder.http(
            embedder, model, key == null ? Map.of() : Map.of("Authorization", "Bearer " + key));
      }
      var found = collection.describe();
      return Embedder.hashing(found.map(each -> Math.max(1, each.options().dimension())).orElse(1));
    }
  }

  /** Base class for commands that write one document. */
  abstract static class Write extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "Collection name.")
    private String collection = "";

    @Parameters(index = "1", paramLabel = "ID", description = "Document ID.")
    private String id = "";

    @Option(
        names = "--metadata",
        paramLabel = "JSON",
        description = "Metadata as a JSON object, such as '{\"lang\": \"en\"}'.")
    private String metadata = "{}";

    @Option(names = "--text", paramLabel = "TEXT", description = EMBED)
    private @Nullable String text;

    @Mixin private VectorOption vector = new VectorOption();
    @Mixin private WriteOptions write = new WriteOptions();

    abstract WriteDocumentsResult write(
        DocumentCollection target, Document document, boolean vectorSpecified);

    @Override
    protected int run(QuorateClient client) throws IOException {
      var target = write.applyTo(client.collection(collection));
      var document = Document.of(id, new float[0], DocumentParser.metadata(metadata));
      var serverText = vector.serverText(target, text).orElse(null);
      if (serverText != null) {
        document = document.with(serverText.field(), serverText.text());
        print(output(), id, write(target.withServerEmbedding(), document, true));
      } else {
        var numbers = vector.get(target, text);
        if (numbers != null) document = document.withVector(numbers);
        print(output(), id, write(target, document, numbers != null));
      }
      return ExitCode.OK;
    }
  }

  private static String summarize(QueryExplanation explanation) {
    long entries = explanation.indexEntriesExamined();
    return String.format(
        Locale.ROOT,
        "%s; examined %s and %,d index %s",
        explanation.plan(),
        PluralFormatter.of(explanation.documentsExamined(), "document"),
        entries,
        entries == 1 ? "entry" : "entries");
  }

  private static void print(Output output, String id, WriteDocumentsResult written) {
    if (output.json()) {
      var receipt = ApiRecords.receipt(written.write());
      output.response(new DocumentWritten(id, written.version().orElse(0), receipt));
    } else {
      var version = written.version().isPresent() ? written.version().getAsLong() : "not known yet";
      output.line("version " + version + ", " + WriteOptions.text(written.write()));
    }
  }

  @Command(
      name = "insert",
      description = "Inserts a document. Fails if a document with the same ID exists.",
      footer = {
        "",
        "Example:",
        "  quorate doc insert articles a1 --vector '[0.1, 0.9]' --metadata '{\"lang\": \"en\"}'"
      })
  static final class DocInsertCommand extends Write {
    @Override
    WriteDocumentsResult write(
        DocumentCollection target, Document document, boolean vectorSpecified) {
      return target.insert(document);
    }
  }

  @Command(
      name = "upsert",
      description = {
        "Creates or replaces an entire document.",
        "If the stored document has a vector, a vector is required; --vector '[]' removes it."
      },
      footer = {
        "",
        "Example:",
        "  quorate doc upsert articles a1 --vector '[0.1, 0.9]' --metadata '{\"lang\": \"de\"}'"
      })
  static final class DocUpsertCommand extends Write {
    @Override
    WriteDocumentsResult write(
        DocumentCollection target, Document document, boolean vectorSpecified) {
      if (!vectorSpecified
          && target.get(document.id()).filter(stored -> stored.vector().length > 0).isPresent()) {
        throw CommandFailure.refused(
            "document \"%s\" has a vector that this upsert would erase; use `quorate doc update` to change only metadata, or pass --vector ('[]' removes it)"
                .formatted(document.id()));
      }
      return target.upsert(document);
    }
  }

  @Command(
      name = "update",
      description = "Changes metadata fields of a document, and keeps its vector and other fields.",
      footer = {
        "",
        "Examples:",
        "  quorate doc update articles a1 --set '{\"clicks\": 1}' --unset draft",
        "  quorate doc update articles a1 --set '{\"author.name\": \"Ada\"}'"
      })
  static final class DocUpdateCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "Collection name.")
    private String collection = "";

    @Parameters(index = "1", paramLabel = "ID", description = "Document ID.")
    private String id = "";

    @Option(
        names = "--set",
        paramLabel = "JSON",
        description = "Fields to add or overwrite. A dotted name sets a nested field.")
    private String metadata = "{}";

    @Option(
        names = "--unset",
        paramLabel = "FIELD",
        description = "A field or dotted path to remove. May be repeated.")
    private List<String> remove = new ArrayList<>();

    @Mixin private WriteOptions write = new WriteOptions();

    @Override
    protected int run(QuorateClient client) {
      var set = DocumentParser.metadata(metadata);
      if (set.isEmpty() && remove.isEmpty()) throw usage("specify --set or --unset");
      print(
          output(),
          id,
          write.applyTo(client.collection(collection)).updateMetadata(id, set, remove));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "get",
      description = "Prints a document as JSON. Exits with 1 if the document does not exist.",
      footer = {"", "Example:", "  quorate doc get articles a1"})
  static final class DocGetCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "Collection name.")
    private String collection = "";

    @Parameters(index = "1", paramLabel = "ID", description = "Document ID.")
    private String id = "";

    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) {
      var found = read.applyTo(client.collection(collection)).get(id);
      var document =
          found.orElseThrow(
              () -> CommandFailure.notFound("document " + id + " not found in " + collection));
      output().response(ApiRecords.document(document));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      description = "Deletes documents by ID or by filter.",
      footer = {
        "",
        "Examples:",
        "  quorate doc delete articles a1 a2",
        "  quorate doc delete articles --filter '{\"year\": {\"$lt\": 2000}}'"
      })
  static final class DocDeleteCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "Collection name.")
    private String collection = "";

    @Parameters(index = "1..*", paramLabel = "ID", description = "IDs of the documents to delete.")
    private List<String> ids = new ArrayList<>();

    @Option(
        names = "--filter",
        paramLabel = "JSON",
        description = "Deletes the documents that match this filter.")
    private @Nullable String filter;

    @Option(names = "--all", description = "Deletes every document but keeps the collection.")
    private boolean all;

    @Mixin private WriteOptions write = new WriteOptions();

    @Override
    protected int run(QuorateClient client) {
      if ((ids.isEmpty() ? 0 : 1) + (filter == null ? 0 : 1) + (all ? 1 : 0) != 1) {
        throw usage("specify exactly one of: document IDs, --filter, --all");
      }
      var predicate = filter == null ? Filter.all() : DocumentParser.filter(filter);
      var target = write.applyTo(client.collection(collection));
      DeleteDocumentsResult deleted;
      try {
        deleted = ids.isEmpty() ? target.deleteWhere(predicate) : target.deleteAll(ids);
      } catch (IllegalArgumentException e) {
        throw usage(String.valueOf(e.getMessage()).replace("Filter.all()", "--all"));
      }
      if (output().json()) {
        output().response(new DeletedDocumentCount(deleted.deleted()));
      } else {
        output().line(PluralFormatter.of(deleted.deleted(), "document") + " deleted");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "query",
      description = {
        "Lists the documents that match a filter.",
        "Field operators: $eq $ne $in $nin $gt $gte $lt $lte $exists $all $contains.",
        "Logical operators: $and $or $not."
      },
      footer = {
        "",
        "Examples:",
        "  quorate doc query articles --filter '{\"lang\": \"en\", \"year\": {\"$gte\": 2020}}'",
        "  quorate doc query articles --order-by year --descending --limit 10 -o json"
      })
  static final class DocQueryCommand extends ClientCommand {
    @Parameters(paramLabel = "COLLECTION", description = "Collection name.")
    private String collection = "";

    @Option(
        names = "--filter",
        paramLabel = "JSON",
        description = "Metadata filter (default: all documents).")
    private @Nullable String filter;

    @Option(
        names = "--order-by",
        paramLabel = "FIELD",
        description = "Metadata field to sort by (default: document ID).")
    private String orderBy = "";

    @Option(names = "--descending", description = "Sorts in descending order.")
    private boolean descending;

    @Option(
        names = "--limit",
        paramLabel = "N",
        description =
            "Maximum number of documents, 1 to 1000 (default: 100). Prints a page token if more"
                + " remain.")
    @InRange(max = Limits.DOCUMENTS)
    private int limit = 100;

    @Option(
        names = "--page",
        paramLabel = "TOKEN",
        description = "Continues a previous query from its page token.")
    private String page = "";

    @Option(names = "--vectors", description = "Includes vectors in the output.")
    private boolean vectors;

    @Option(names = "--explain", description = EXPLAIN)
    private boolean explain;

    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) {
      var predicate = filter == null ? Filter.all() : DocumentParser.filter(filter);
      var query = DocumentQuery.where(predicate).withLimit(limit).after(page);
      query = descending ? query.descending(orderBy) : query.ascending(orderBy);
      if (vectors) query = query.withVectors();
      if (explain) query = query.withExplanation();
      var found = read.applyTo(client.collection(collection)).query(query);
      var explanation = found.explanation().map(ApiRecords::explanation).orElse(null);
      var documents = found.documents().stream().map(ApiRecords::document).toList();
      if (output().json()) {
        var header = ApiRecords.header(found.header());
        output()
            .response(new DocumentPage(documents, found.next().orElse(null), explanation, header));
      } else {
        documents.forEach(output()::response);
        found.next().ifPresent(token -> output().note("more: --page " + token));
        if (explanation != null) output().note("plan: " + summarize(explanation));
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "search",
      description = {
        "Searches documents by vector similarity, by full-text search, or both.",
        "With both a vector and --text, the two rankings are combined."
      },
      footer = {
        "",
        "Examples:",
        "  quorate doc search articles --vector '[0.1, 0.9]' --limit 5 --filter '{\"lang\":"
            + " \"en\"}'",
        "  quorate doc search pages --text 'leader \"step down\"'"
      })
  static final class DocSearchCommand extends ClientCommand {
    /**
     * The maximum number of metadata characters shown for each search result. Users can see the
     * full metadata with {@code doc get}.
     */
    private static final int MAX_METADATA_CHARS = 200;

    @Parameters(paramLabel = "COLLECTION", description = "Collection name.")
    private String collection = "";

    @Option(
        names = "--limit",
        paramLabel = "N",
        description = "Number of results, 1 to 1000 (default: 10).")
    @InRange(max = Limits.DOCUMENTS)
    private int limit = 10;

    @Option(
        names = "--offset",
        paramLabel = "N",
        description = "Number of best results to skip, at most 1000 minus --limit (default: 0).")
    @InRange(min = 0, max = Limits.DOCUMENTS - 1)
    private int offset;

    @Option(
        names = "--min-score",
        paramLabel = "SCORE",
        description = "Omits the results with a lower score (default: no minimum).")
    private @Nullable Double minScore;

    @Option(
        names = "--filter",
        paramLabel = "JSON",
        description = "Metadata filter (default: all documents).")
    private @Nullable String filter;

    @Option(
        names = "--text",
        paramLabel = "TERMS",
        description = "Terms and quoted \"phrases\" to search for in the collection's text fields.")
    private String text = "";

    @Option(
        names = "--text-field",
        paramLabel = "FIELD",
        description = "Restricts full-text search to this field. May be repeated.")
    private List<String> fields = new ArrayList<>();

    @Option(names = "--all-terms", description = "Requires every search term, not just one.")
    private boolean allTerms;

    @Option(
        names = "--text-weight",
        paramLabel = "W",
        description = "Weight of the text ranking relative to the vector ranking (default: 1).")
    private double textWeight = 1;

    @Option(
        names = "--exact",
        description = "Compares against every vector instead of using the approximate index.")
    private boolean exact;

    @Option(
        names = "--candidates",
        paramLabel = "N",
        description =
            "Size of the candidate list of a graph search (HNSW's ef), at most 10000. More improve"
                + " recall and take longer (default: the collection's).")
    @InRange(min = 0, max = Limits.CANDIDATES)
    private int candidates;

    @Option(
        names = "--explain",
        description = "Reports how the search and its filter were executed.")
    private boolean explain;

    @Option(names = "--ids-only", description = "Returns only IDs and scores.")
    private boolean idsOnly;

    @Option(names = "--query", paramLabel = "TEXT", description = EMBED)
    private @Nullable String query;

    @Mixin private VectorOption vector = new VectorOption();
    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) throws IOException {
      var target = read.applyTo(client.collection(collection));
      var serverText = vector.serverText(target, query).orElse(null);
      var numbers = serverText == null ? vector.get(target, query) : null;
      if (serverText == null && numbers == null && text.isEmpty()) {
        throw usage("specify --text, --vector, --vector-file or --query");
      }
      if (!(textWeight > 0)) throw usage("--text-weight must be greater than 0");
      var options =
          SearchOptions.nearest(limit)
              .where(filter == null ? Filter.all() : DocumentParser.filter(filter))
              .withTextFields(fields.toArray(String[]::new))
              .withTextWeight(textWeight)
              .withCandidates(candidates)
              .withOffset(offset);
      if (exact) options = options.withExactSearch();
      if (allTerms) options = options.withAllTerms();
      if (idsOnly) options = options.withIdsOnly();
      if (explain) options = options.withExplanation();
      if (minScore != null) options = options.withMinScore(minScore);
      var found =
          serverText != null
              ? target.searchSimilar(serverText.text(), text, options)
              : target.search(numbers == null ? new float[0] : numbers, text, options);
      if (output().json()) {
        var hits = found.hits().stream().map(ApiRecords::hit).toList();
        var explanation = found.explanation().map(ApiRecords::explanation).orElse(null);
        output()
            .response(
                new SearchHits(
                    hits, found.exact(), explanation, ApiRecords.header(found.header())));
        return ExitCode.OK;
      }
      if (idsOnly) {
        var table = new Table("ID", "SCORE");
        found.hits().forEach(hit -> table.row(id(hit), "%.4f".formatted(hit.score())));
        output().text(table.toString());
      } else {
        var table = new Table("ID", "SCORE", text.isEmpty() ? "METADATA" : "TEXT");
        found
            .hits()
            .forEach(hit ->
                table.row(
                    id(hit),
                    "%.4f".formatted(hit.score()),
                    text.isEmpty() ? metadata(hit) : excerpt(hit)));
        output().text(table.toString());
      }
      found.explanation().ifPresent(this::print);
      return ExitCode.OK;
    }

    private void print(SearchExplanation explanation) {
      output()
          .line(
              "method: %s%s, %s compared"
                  .formatted(
                      explanation.method().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                      explanation.candidates() == 0
                          ? ""
                          : ", " + PluralFormatter.of(explanation.candidates(), "candidate"),
                      PluralFormatter.of(explanation.vectorsCompared(), "vector")));
      output().line("reason: " + explanation.reason());
      explanation
          .filter()
          .map(ApiRecords::explanation)
          .ifPresent(plan -> output().line("filter: " + summarize(plan)));
    }

    private static String id(SearchResult.Hit hit) {
      return ENCODING.keyLine(Bytes.utf8(hit.document().id()));
    }

    private static String metadata(SearchResult.Hit hit) {
      var all = Json.text(hit.document().metadata());
      return all.length() <= MAX_METADATA_CHARS ? all : all.substring(0, MAX_METADATA_CHARS) + "…";
    }

    /**
     * Returns the text excerpt of a full-text search result as a single line. If several fields
     * matched, the first one is used.
     */
    private static String excerpt(SearchResult.Hit hit) {
      return hit.highlights().stream()
          .findFirst()
          .map(each -> each.format("[", "]").replaceAll("\\s+", " ").strip())
          .orElse("");
    }
  }

  @Command(
      name = "count",
      description = "Prints the number of documents that match a filter.",
      footer = {
        "",
        "Example:",
        "  quorate doc count articles --filter '{\"author.name\": \"Ada\"}'"
      })
  static final class DocCountCommand extends ClientCommand {
    record Count(long count, @Nullable QueryExplanation explanation) {}

    @Parameters(paramLabel = "COLLECTION", description = "Collection name.")
    private String collection = "";

    @Option(
        names = "--filter",
        paramLabel = "JSON",
        description = "Metadata filter (default: all documents).")
    private String filter = "{}";

    @Option(names = "--explain", description = EXPLAIN)
    private boolean explain;

    @Mixin private ReadOptions read = new ReadOptions();

    @Override
    protected int run(QuorateClient client) {
      var target = read.applyTo(client.collection(collection));
      var predicate = DocumentParser.filter(filter);
      var explained = explain ? target.explainCount(predicate) : null;
      long count = explained == null ? target.count(predicate) : explained.count();
      var explanation = explained == null ? null : ApiRecords.explanation(explained.explanation());
      if (output().json()) {
        output().response(new Count(count, explanation));
      } else {
        output().line(Long.toString(count));
        if (explanation != null) output().note("plan: " + summarize(explanation));
      }
      return ExitCode.OK;
    }
  }
}
