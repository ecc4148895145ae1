package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.data.DocumentSource.Format;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressBar;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description = {
      "Imports documents from files, replacing existing documents that have the same ID. If an ID"
          + " appears twice, the last row wins. The collection's embedder, if any, computes missing"
          + " vectors.",
      "Rows without IDs are numbered from 0 across all files, and replace no other documents unless"
          + " you pass --overwrite. The output of `doc export` creates the collection if"
          + " necessary.",
      "After a failure, prints the number of documents written; resume with --skip."
    },
    footer = {
      "",
      "Examples:",
      "  quorate doc import articles articles.jsonl",
      "  quorate doc import articles articles.parquet --id-column url --vector-column embedding",
      "  quorate doc import articles shards/ --id-prefix train- --exclude-column image",
      "  quorate doc import shops shops.csv.gz --string-column zip",
      "  quorate doc import posts posts.jsonl --reject-file rejected.jsonl",
      "  quorate doc import images train-images-idx3-ubyte"
    })
final class DocImportCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "COLLECTION", description = "Collection name.")
  private String collection = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "FILE",
      description =
          "Input files or directories, or - for stdin. Accepts JSONL, JSON arrays, CSV, TSV and"
              + " Parquet with id and vector columns, where all other columns become metadata; or"
              + " vectors in .npy, .fvecs or IDX format. All but Parquet may be compressed with"
              + " gzip.")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "Input format: jsonl, json, csv, tsv, parquet, npy, fvecs or idx (default: inferred from"
              + " the file name).")
  private @Nullable Format format;

  @Option(
      names = "--window",
      paramLabel = "N",
      description = "Maximum number of writes in flight (default: 8).")
  @InRange(max = 1000)
  private int window = 8;

  @Option(
      names = "--skip",
      paramLabel = "N",
      description = "Skips the first N documents, to resume an earlier import.")
  private @Nullable Long resumeAt;

  @Option(
      names = "--overwrite",
      description = "Lets documents with generated IDs replace existing documents.")
  private boolean overwrite;

  @Option(
      names = "--reject-file",
      paramLabel = "FILE",
      description =
          "Skips invalid rows instead of stopping, and lists them in FILE with the reasons.")
  private @Nullable Path rejectFile;

  @Mixin private DocImportOptions options = new DocImportOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  /**
   * The lower bound on the timeout of each write. It is generous so that an import into a busy
   * cluster slows down instead of failing.
   */
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(60);

  @Override
  protected int run(QuorateClient client) throws IOException {
    var startedAt = System.nanoTime();
    var inputs = inputs();
    long skip = Objects.requireNonNullElse(resumeAt, 0L);
    var timeout = root().timeout().compareTo(MIN_TIMEOUT) < 0 ? MIN_TIMEOUT : root().timeout();
    var target =
        client.collection(collection).withWriteConcern(write.importConcern()).withTimeout(timeout);
    var existing = target.describe();
    var needsVectors =
        !options.allowMissingVectors
            && existing
                .map(CollectionInfo::options)
                .filter(it -> it.dimension() > 0 && it.embedder().isEmpty())
                .isPresent();
    var bar = new ProgressBar();
    try (var input = new DocumentFiles(inputs, terminal().in(), options, needsVectors);
        var rejects =
            rejectFile == null ? null : new RejectFile(rejectFile, resumeAt != null, inputs)) {
      input.checkColumnsOfPipe();
      var schema = existing.orElseGet(() -> create(target, input)).options();
      if (restoresVectors(input)) checkModel(input, schema);
      var source = new ValidatingDocumentSource(input, schema, options);
      var embeds =
          schema.embedder().isPresent() && !options.allowMissingVectors && !restoresVectors(input);
      DocumentImporter importer;
      long imported;
      try (var progress =
          new ProgressLine(terminal(), count -> bar.text(input.fractionRead()) + summary(count))) {
        importer = new DocumentImporter(target, window, overwrite, embeds, rejects, progress::show);
        imported = importer.run(source, skip);
      }
      var seconds = (System.nanoTime() - startedAt) / 1e9;
      var rejected = rejects == null ? 0 : rejects.count();
      if (skip == 0 && imported == 0 && rejected > 0) {
        throw CommandFailure.usage("no row is valid; " + rejectFile + " has the reasons");
      }
      report(
          imported,
          rejected,
          importer,
          Math.min(imported, source.withoutVector()),
          embeds,
          seconds);
    }
    return ExitCode.OK;
  }

  /** Returns whether the input is an export with vectors, whose documents are copied unchanged. */
  private boolean restoresVectors(DocumentSource input) {
    return input.header().filter(header -> header.dimension() > 0).isPresent()
        && !options.excluded.contains(options.vectorColumn());
  }

  private void checkModel(DocumentSource input, CollectionOptions schema) {
    var exported = input.header().flatMap(header -> header.toOptions().embedder()).orElse(null);
    var embedder = schema.embedder().orElse(null);
    if (exported != null
        && embedder != null
        && !CollectionCommand.isSameModel(exported, embedder)) {

      throw CommandFailure.refused(
          "the export's vectors are from model \"%s\" and field %s, but collection %s embeds field %s with \"%s\"; pass --exclude-column vector to embed the documents again, or remove the first line if the vectors are the same"
              .formatted(
                  exported.model(),
                  exported.field(),
                  collection,
                  embedder.field(),
                  embedder.model()));
    }
  }

  private List<DocumentFiles.Input> inputs() throws IOException {
    var inputs =
        DocumentFiles.resolve(
            files,
            format,
            file -> output().note("ignoring " + file + ", which is not a data file"));
    for (var input : inputs) {
      var isCsv = input.format() == Format.CSV || input.format() == Format.TSV;
      if (!options.stringColumns.isEmpty() && !isCsv) {
        throw usage("--string-column applies only to CSV and TSV, not to " + input.name());
      }
      if (options.quoting != null && !isCsv) {
        throw usage("--quoting applies only to CSV and TSV, not to " + input.name());
      }
      if (options.separator != null && !isCsv) {
        throw usage("--separator applies only to CSV and TSV, not to " + input.name());
      }
      var hasColumns = isCsv || input.format() == Format.JSONL || input.format() == Format.PARQUET;
      if (!options.namedColumns().isEmpty() && !hasColumns) {
        throw usage(
            input.name() + " has no columns for --id-column, --vector-column or --exclude-column");
      }
    }
    DocumentFiles.checkColumns(inputs, options);
    return inputs;
  }

  private CollectionInfo create(DocumentCollection target, DocumentSource input) {
    var header =
        input
            .header()
            .orElseThrow(() ->
                CommandFailure.notFound(
                    "collection %1$s does not exist; create it with `quorate collection create %1$s`, adding --dimension for vector search and --text-field for full-text search"
                        .formatted(collection)));
    var created = target.createIfAbsent(header.toOptions());
    output().note("created collection " + collection);
    return created;
  }

  private static String summary(long count) {
    return "imported " + PluralFormatter.of(count, "document");
  }

  private void report(
      long imported,
      long rejected,
      DocumentImporter importer,
      long withoutVector,
      boolean embeds,
      double seconds) {
    var replaced = importer.replaced();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("documents", imported)
                  .add("replaced", replaced)
                  .add("rejected", rejected)
                  .add("embedded", embeds ? withoutVector : 0)
                  .add("without_vector", embeds ? 0 : withoutVector)
                  .add("generated_ids", importer.generatedIds())
                  .add("seconds", seconds));
      return;
    }
    var counts =
        replaced == 0 ? "" : " (%,d new, %,d replaced)".formatted(imported - replaced, replaced);
    output()
        .line(
            "%s%s in %.1f s: %,.0f documents/s"
                .formatted(
                    summary(imported), counts, seconds, imported / Math.max(seconds, 0.001)));
    if (rejected > 0) {
      output()
          .note(
              "skipped %s; see %s"
                  .formatted(PluralFormatter.of(rejected, "invalid row"), rejectFile));
    }
    if (importer.generatedIds()) {
      output()
          .note(
              "the input has no IDs, so the documents were numbered from %s%d to %s%d"
                  .formatted(
                      options.idPrefix,
                      Objects.requireNonNullElse(resumeAt, 0L),
                      options.idPrefix,
                      importer.rows() - 1));
    }
    if (withoutVector > 0) {
      var vector =
          embeds
              ? " a vector from the collection's embedder"
              : " no vector and will not be found by a vector search";
      output().note(PluralFormatter.of(withoutVector, "document", "has", "have") + vector);
    }
  }
}
