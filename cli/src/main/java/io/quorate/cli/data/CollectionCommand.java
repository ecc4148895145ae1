package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Groups the {@code quorate collection} subcommands. */
@Command(
    name = "collection",
    description = "Manages document collections.",
    subcommands = {
      CollectionCommand.CollectionCreateCommand.class,
      CollectionCommand.CollectionListCommand.class,
      CollectionCommand.CollectionDescribeCommand.class,
      CollectionCommand.CollectionDropCommand.class
    })
public final class CollectionCommand extends CommandGroup {

  @Command(
      name = "create",
      description = "Creates a collection.",
      footer = {
        "",
        "Examples:",
        "  quorate collection create articles --dimension 384 --index lang --index year",
        "  quorate collection create pages --text title --text body",
        "  quorate collection create settings"
      })
  static final class CollectionCreateCommand extends ClientCommand {
    @Parameters(
        paramLabel = "NAME",
        description = "Collection name. May contain letters, digits, '_', '-' and '.'.")
    private String name = "";

    @Option(
        names = "--dimension",
        paramLabel = "D",
        description = "Number of vector dimensions, 1 to 4096 (default: no vectors).")
    private int dimension;

    @Option(
        names = "--metric",
        paramLabel = "cosine|dot|euclidean",
        description = "Distance metric for vector search (default: cosine).")
    private DistanceMetric metric = DistanceMetric.COSINE;

    @Option(
        names = "--index",
        paramLabel = "FIELD",
        description = "Metadata field to index for faster filtering. May be repeated.")
    private List<String> indexes = new ArrayList<>();

    @Option(
        names = "--text",
        paramLabel = "FIELD",
        description = "Metadata field to index for full-text search. May be repeated.")
    private List<String> texts = new ArrayList<>();

    @Option(
        names = "--if-not-exists",
        description = "Succeeds if the collection already exists with the same options.")
    private boolean ifNotExists;

    @Override
    protected int run(QuorateClient client) {
      var collection = client.collection(name);
      var options = new CollectionOptions(dimension, metric, indexes, texts);
      print(
          output(), ifNotExists ? collection.createIfAbsent(options) : collection.create(options));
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
        output().document(all.stream().map(DocumentParser::json).toList());
      } else {
        var table = new Table("COLLECTION", "DOCUMENTS", "DIMENSION", "METRIC", "INDEXES", "TEXT");
        all.forEach(
            info ->
                table.row(
                    info.name(),
                    info.documents(),
                    info.options().dimension() == 0 ? "-" : info.options().dimension(),
                    info.options().dimension() == 0 ? "-" : metric(info),
                    String.join(", ", info.options().indexes()),
                    String.join(", ", info.options().textFields())));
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
      var found = client.collection(name).describe();
      found.ifPresentOrElse(
          collection -> print(output(), collection),
          () -> output().note("quorate: collection " + name + " does not exist"));
      return found.isPresent() ? ExitCode.OK : ExitCode.FAILED;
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
      var documents = client.collection(name).describe().map(CollectionInfo::documents).orElse(0L);
      if (documents > 0 && !yes) {
        ConfirmationPrompt.require(
            terminal(), "This deletes " + PluralFormatter.of(documents, "document") + ".");
      }
      var dropped = client.collection(name).drop();
      if (output().json()) output().document(DocumentParser.json(dropped));
      else output().line(name + " dropped, " + PluralFormatter.of(dropped.documents(), "document"));
      return ExitCode.OK;
    }
  }

  private static String metric(CollectionInfo collection) {
    return collection.options().metric().name().toLowerCase(Locale.ROOT);
  }

  private static void print(Output output, CollectionInfo collection) {
    if (output.json()) {
      output.document(DocumentParser.json(collection));
      return;
    }
    var options = collection.options();
    output.line(
        "%s: %s, %s%s%s"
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
                options.indexes().isEmpty()
                    ? ""
                    : ", indexes on " + String.join(", ", options.indexes()),
                options.textFields().isEmpty()
                    ? ""
                    : ", text in %s (text analyzer version %d)"
                        .formatted(
                            String.join(", ", options.textFields()), collection.analyzer())));
    for (var index : collection.indexing()) {
      if (index.documents() < collection.documents()) {
        output.line(
            "%s: %s indexed on the responding node%s"
                .formatted(
                    index.content(),
                    PluralFormatter.of(index.documents(), "document"),
                    index.remaining().isZero()
                        ? ""
                        : ", complete in about %,d s"
                            .formatted(1 + index.remaining().toSeconds())));
      }
    }
  }
}
