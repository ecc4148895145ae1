package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.CollectionChanges;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.DocumentCollection;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.Quantization;
import io.quorate.client.QuorateClient;
import io.quorate.command.Limits;
import io.quorate.document.DocumentTable;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import io.quorate.server.security.EmbedderUrls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "collection",
    description = "Manages document collections.",
    subcommands = {
      CollectionCommand.CollectionCreateCommand.class,
      CollectionCommand.CollectionAlterCommand.class,
      CollectionCommand.CollectionListCommand.class,
      CollectionCommand.CollectionDescribeCommand.class,
      CollectionRecallCommand.class,
      CollectionCommand.CollectionAliasCommand.class,
      CollectionReindexCommand.class,
      CollectionCommand.CollectionDropCommand.class
    })
public final class CollectionCommand extends CommandGroup {

  @Command(
      name = "create",
      description =
          "Creates a collection. By default, it has no vectors, the metric is cosine, and full-text"
              + " search is language-neutral.",
      footer = {
        "",
        "Examples:",
        "  quorate collection create articles --dimension 384 --index lang --index year",
        "  quorate collection create pages --text-field title --text-field body --language english",
        "  quorate collection create notes --dimension 384 \\",
        "      --embedder http://127.0.0.1:11434/v1/embeddings --model all-minilm",
        "  quorate collection create settings"
      })
  static final class CollectionCreateCommand extends ClientCommand {
    @Parameters(
        paramLabel = "NAME",
        description = "Collection name. May contain letters, digits, '_', '-' and '.'.")
    private String name = "";

    @Option(
        names = "--if-not-exists",
        description = "Succeeds if the collection already exists with these options.")
    private boolean ifNotExists;

    @Mixin private Definition definition = new Definition();

    @Override
    protected int run(QuorateClient client) {
      var collection = client.collection(name);
      var options = definition.applyTo(CollectionOptions.documents());

      print(
          output(), ifNotExists ? collection.createIfAbsent(options) : collection.create(options));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "alter",
      description = {
        "Changes the indexes, search settings or embedder of a collection.",
        "Indexes are built in the background, while reads and writes continue."
      },
      footer = {
        "",
        "Examples:",
        "  quorate collection alter articles --add-index author.name --drop-index year --wait",
        "  quorate collection alter articles --candidates 400 --quantization off"
      })
  static final class CollectionAlterCommand extends ClientCommand {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    @Parameters(paramLabel = "NAME", description = "Collection name.")
    private String name = "";

    @Option(
        names = "--add-index",
        paramLabel = "FIELD",
        description = "Metadata field to index. May be repeated.")
    private List<String> add = new ArrayList<>();

    @Option(
        names = "--drop-index",
        paramLabel = "FIELD",
        description = "Metadata field whose index is dropped. May be repeated.")
    private List<String> drop = new ArrayList<>();

    @Mixin private SearchSettings search = new SearchSettings();
    @Mixin private EmbedderOptions embedder = new EmbedderOptions();

    @Option(
        names = "--same-model",
        description =
            "Confirms that the new embedder produces the stored vectors, for example because its"
                + " model was only renamed. To change the model, use `collection reindex`.")
    private boolean sameModel;

    @Option(names = "--remove-embedder", description = "Removes the embedder.")
    private boolean removeEmbedder;

    @Option(names = "--wait", description = "Waits until the added indexes are built.")
    private boolean wait;

    @Override
    protected int run(QuorateClient client) throws InterruptedException {
      if (removeEmbedder && embedder.isSet()) {
        throw usage("--embedder and --remove-embedder are mutually exclusive");
      }
      if (sameModel && !embedder.isSet()) {
        throw usage("--same-model needs --embedder, --model or --embed-field");
      }
      var collection = client.collection(name);
      var changes =
          CollectionChanges.NONE
              .withAddedIndexes(add.toArray(String[]::new))
              .withDroppedIndexes(drop.toArray(String[]::new));
      if (removeEmbedder) {

        changes = changes.withoutEmbedder();
      }
      if (embedder.isSet()) {
        var current = describe(collection).options().embedder();
        changes = changes.withEmbedder(requireVisible(embedder.applyTo(current).orElseThrow()));
        changes = sameModel ? changes.withSameModel() : changes;
      }
      changes = search.quantization().map(changes::withQuantization).orElse(changes);
      if (search.candidates().isPresent()) {
        changes = changes.withCandidates(search.candidates().getAsInt());
      }
      if (changes.equals(CollectionChanges.NONE)) {
        throw usage(
            "specify --add-index, --drop-index, --candidates, --quantization, --embedder or"
                + " --remove-embedder");
      }
      var altered = collection.alter(changes);
      while (wait && !Collections.disjoint(add, altered.buildingIndexes())) {
        Thread.sleep(POLL_INTERVAL);
        altered =
            collection
                .describe()
                .orElseThrow(() -> CommandFailure.notFound("collection " + name + " was dropped"));
      }
      print(output(), altered);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "list",
      description = "Lists the collections.",
      footer = {"", "Example:", "  quorate collection list"})
  static final class CollectionListCommand extends ClientCommand {
    @Override
    protected int run(QuorateClient client) {
      var all = client.collections();
      if (output().json()) {
        output().response(Map.of("collections", all.stream().map(ApiRecords::collection).toList()));
      } else {
        var table =
            new Table(
                "COLLECTION", "DOCUMENTS", "DIMENSION", "METRIC", "INDEXES", "TEXT", "ALIASES");
        all.forEach(info ->
            table.row(
                info.name(),
                info.documents(),
                info.options().dimension() == 0 ? "-" : info.options().dimension(),
                info.options().dimension() == 0 ? "-" : metric(info),
                indexes(info),
                String.join(", ", info.options().textFields()),
                String.join(", ", info.aliases())));
        output().text(table.toString());
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "describe",
      description =
          "Shows a collection's options and size. Exits with 1 if the collection does not exist.",
      footer = {"", "Example:", "  quorate collection describe articles -o json"})
  static final class CollectionDescribeCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "Collection name.")
    private String name = "";

    @Override
    protected int run(QuorateClient client) {
      print(output(), describe(client.collection(name)));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "drop",
      description = "Deletes a collection and all its documents.",
      footer = {"", "Example:", "  quorate collection drop articles --yes"})
  static final class CollectionDropCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "Collection name.")
    private String name = "";

    @Option(names = "--yes", description = "Skips the confirmation prompt.")
    private boolean yes;

    @Override
    protected int run(QuorateClient client) throws IOException {
      // The cluster refuses to drop a collection that has an alias, so there is nothing to confirm.
      var found = client.collection(name).describe().filter(info -> info.aliases().isEmpty());
      var documents = found.map(CollectionInfo::documents).orElse(0L);
      if (documents > 0 && !yes) {
        ConfirmationPrompt.require(
            terminal(), "This deletes " + PluralFormatter.of(documents, "document") + ".");
      }
      var dropped = client.collection(name).drop();
      if (output().json()) output().response(ApiRecords.collection(dropped));
      else output().line(name + " dropped, " + PluralFormatter.of(dropped.documents(), "document"));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "alias",
      description = {
        "Creates an alias of a collection, switches it atomically, or drops it.",
        "An alias can replace its collection's name in every read and write of documents."
      },
      footer = {
        "",
        "Examples:",
        "  quorate collection alias notes notes-v1",
        "  quorate collection alias notes --drop"
      })
  static final class CollectionAliasCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "ALIAS", description = "Name of the alias.")
    private String alias = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "COLLECTION",
        description = "Collection that the alias refers to.")
    private @Nullable String collection;

    @Option(names = "--drop", description = "Drops the alias, and keeps its collection.")
    private boolean drop;

    @Override
    protected int run(QuorateClient client) {
      if (drop == (collection != null)) throw usage("specify either COLLECTION or --drop");
      var previous =
          collection == null
              ? Optional.of(client.dropAlias(alias))
              : client.setAlias(alias, collection);
      if (output().json()) {
        output().document(Json.fields().add("alias", alias).add("previous", previous.orElse(null)));
      } else {
        output()
            .line(
                "alias "
                    + alias
                    + (drop ? " dropped" : " refers to " + collection)
                    + previous
                        .filter(it -> !it.equals(collection))
                        .map(" (was %s)"::formatted)
                        .orElse(""));
      }
      return ExitCode.OK;
    }
  }

  static CollectionInfo describe(DocumentCollection collection) {
    return collection
        .describe()
        .orElseThrow(
            () -> CommandFailure.notFound("collection " + collection.name() + " does not exist"));
  }

  static boolean isSameModel(EmbedderConfig one, EmbedderConfig other) {
    // Two hidden URLs may differ.
    return DocumentTable.isSameModel(ApiRecords.encode(one), ApiRecords.encode(other))
        && !(one.model().isEmpty() && one.url().equals(EmbedderUrls.HIDDEN));
  }

  /** Rejects an embedder whose URL was copied from a description that hides it. */
  static EmbedderConfig requireVisible(EmbedderConfig embedder) {
    if (embedder.url().equals(EmbedderUrls.HIDDEN)) {
      throw CommandFailure.of(
          ExitCode.FAILED,
          "PERMISSION_DENIED",
          "only a cluster administrator can set an embedder; ask one to create or alter the"
              + " collection");
    }
    return embedder;
  }

  private static String metric(CollectionInfo collection) {
    return collection.options().metric().name().toLowerCase(Locale.ROOT);
  }

  private static String indexes(CollectionInfo collection) {
    return collection.options().indexes().stream()
        .map(field -> collection.buildingIndexes().contains(field) ? field + " (building)" : field)
        .collect(Collectors.joining(", "));
  }

  private static void print(Output output, CollectionInfo collection) {
    if (output.json()) {
      output.response(ApiRecords.collection(collection));
      return;
    }
    var options = collection.options();
    output.line(
        "%s: %s, %s%s%s%s%s"
            .formatted(
                collection.name(),
                PluralFormatter.of(collection.documents(), "document"),
                options.dimension() == 0
                    ? "no vectors"
                    : "%d dimension%s, %s"
                        .formatted(
                            options.dimension(),
                            options.dimension() == 1 ? "" : "s",
                            metric(collection)),
                options.candidates() == 0
                    ? ""
                    : ", " + PluralFormatter.of(options.candidates(), "candidate"),
                options.quantization() == Quantization.OFF ? ", quantization off" : "",
                options.indexes().isEmpty() ? "" : ", indexes on " + indexes(collection),
                options.textFields().isEmpty()
                    ? ""
                    : ", text in %s (%stext analyzer version %d)"
                        .formatted(
                            String.join(", ", options.textFields()),
                            options.language().map(language -> language + ", ").orElse(""),
                            collection.analyzer())));
    if (!collection.aliases().isEmpty()) {
      output.line("aliases: " + String.join(", ", collection.aliases()));
    }
    options
        .embedder()
        .ifPresent(embedder ->
            output.line(
                "embedder: %s, model \"%s\", field %s"
                    .formatted(embedder.url(), embedder.model(), embedder.field())));
    collection
        .recall()
        .ifPresent(recall ->
            output.line(
                String.format(
                    Locale.ROOT,
                    "recall: %.3f in %s on the responding node",
                    recall.value(),
                    PluralFormatter.of(recall.samples(), "sample"))));
    for (var index : collection.indexing()) {
      if (index.documents() < collection.documents()) {
        output.line(
            "%s: %s indexed on the responding node%s"
                .formatted(
                    index.kind(),
                    PluralFormatter.of(index.documents(), "document"),
                    index.remaining().isZero()
                        ? ""
                        : ", complete in about %,d s"
                            .formatted(1 + index.remaining().toSeconds())));
      }
    }
  }

  /** The options that define a collection. */
  static final class Definition {
    @Option(
        names = "--dimension",
        paramLabel = "D",
        description = "Number of vector dimensions, 1 to 4096, or 0 for none.")
    @InRange(min = 0, max = Limits.DIMENSION)
    private @Nullable Integer dimension;

    @Option(
        names = "--metric",
        paramLabel = "cosine|dot|euclidean",
        description = "Distance metric for vector search.")
    private @Nullable DistanceMetric metric;

    @Option(
        names = "--index",
        paramLabel = "FIELD",
        description = "Metadata field to index for faster filtering. May be repeated.")
    private List<String> indexes = new ArrayList<>();

    @Option(
        names = "--text-field",
        paramLabel = "FIELD",
        description = "Metadata field to index for full-text search. May be repeated.")
    private List<String> texts = new ArrayList<>();

    @Option(
        names = "--language",
        paramLabel = "NAME",
        description =
            "Language of the text fields, such as english, for stemming and stop words, or '' for"
                + " none.")
    private @Nullable String language;

    @Mixin private SearchSettings search = new SearchSettings();
    @Mixin private EmbedderOptions embedder = new EmbedderOptions();

    /** Returns the given options, with the defaults in place of the others. */
    CollectionOptions applyTo(CollectionOptions defaults) {
      int size = Objects.requireNonNullElse(dimension, defaults.dimension());
      var forVectors = size == 0 ? CollectionOptions.documents() : defaults;
      var options =
          CollectionOptions.vectors(size, Objects.requireNonNullElse(metric, defaults.metric()))
              .withIndexes(
                  (indexes.isEmpty() ? defaults.indexes() : indexes).toArray(String[]::new))
              .withTextFields(
                  (texts.isEmpty() ? defaults.textFields() : texts).toArray(String[]::new))
              .withLanguage(Objects.requireNonNullElse(language, defaults.language().orElse("")))
              .withCandidates(search.candidates().orElse(forVectors.candidates()))
              .withQuantization(search.quantization().orElse(forVectors.quantization()));
      return embedder.applyTo(forVectors.embedder()).map(options::withEmbedder).orElse(options);
    }
  }

  /** The options that tune the vector searches of a collection. */
  static final class SearchSettings {
    @Option(
        names = "--candidates",
        paramLabel = "N",
        description =
            "Default of `doc search --candidates`, at most 10000. With 0, the initial value, the"
                + " server chooses.")
    @InRange(min = 0, max = Limits.CANDIDATES)
    private @Nullable Integer candidates;

    @Option(
        names = "--quantization",
        paramLabel = "auto|off",
        description =
            "Whether the vector index may compress vectors to one byte per dimension (initially"
                + " auto).")
    private @Nullable Quantization quantization;

    OptionalInt candidates() {
      return candidates == null ? OptionalInt.empty() : OptionalInt.of(candidates);
    }

    Optional<Quantization> quantization() {
      return Optional.ofNullable(quantization);
    }
  }

  /** The options that set the embedder of a collection. */
  static final class EmbedderOptions {
    @Option(
        names = "--embedder",
        paramLabel = "URL",
        description =
            "Endpoint compatible with OpenAI's /v1/embeddings, which the nodes call to compute"
                + " vectors from text. Needs the admin permission on the cluster.")
    private @Nullable String url;

    @Option(
        names = "--model",
        paramLabel = "NAME",
        description = "Model to request from --embedder.")
    private @Nullable String model;

    @Option(
        names = "--embed-field",
        paramLabel = "FIELD",
        description = "Metadata field that contains the text to embed (default: text).")
    private @Nullable String field;

    boolean isSet() {
      return url != null || model != null || field != null;
    }

    /** Returns the given options, with those of an existing embedder in place of the others. */
    Optional<EmbedderConfig> applyTo(Optional<EmbedderConfig> existing) {
      if (!isSet()) return existing;
      if (url == null && existing.isEmpty()) {
        throw CommandFailure.usage("--model and --embed-field need --embedder");
      }
      var defaults = existing.orElseGet(() -> EmbedderConfig.of(Objects.requireNonNull(url), ""));
      return Optional.of(
          EmbedderConfig.of(
                  Objects.requireNonNullElse(url, defaults.url()),
                  Objects.requireNonNullElse(model, defaults.model()))
              .withField(Objects.requireNonNullElse(field, defaults.field())));
    }
  }
}
