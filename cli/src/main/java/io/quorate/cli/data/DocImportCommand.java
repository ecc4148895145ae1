package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.AsyncDocumentCollection;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.NotFoundException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description = {
      "Imports documents from a file, replacing existing documents that have the same ID.",
      "After a failure, prints the number of documents written; resume with --skip."
    },
    footer = {
      "",
      "Examples:",
      "  quorate doc import articles articles.jsonl",
      "  quorate doc import articles articles.parquet --id-column url --vector-column embedding",
      "  quorate doc import images train-images-idx3-ubyte"
    })
final class DocImportCommand extends ClientCommand {
  /**
   * The maximum number of documents per write request. Documents are batched because writing a
   * batch costs little more than writing a single document.
   */
  private static final int BATCH_SIZE = 100;

  private static final int BATCH_BYTES = 256 * 1024;

  @Parameters(index = "0", paramLabel = "COLLECTION", description = "Collection name.")
  private String collection = "";

  @Parameters(
      index = "1",
      paramLabel = "FILE",
      description =
          "Input file, or - for stdin. Accepts JSONL with {\"id\",\"metadata\",\"vector\"} on each"
              + " line; Parquet with id and vector columns, where all other columns become"
              + " metadata; or vectors in .npy, .fvecs or IDX format. Records without an ID are"
              + " numbered from 0.")
  private String file = "";

  @Option(
      names = "--format",
      paramLabel = "jsonl|parquet|npy|fvecs|idx",
      description = "Input format (default: inferred from the file name).")
  private DocumentSource.@Nullable Format format;

  @Option(
      names = "--window",
      paramLabel = "N",
      description = "Maximum number of writes in flight (default: 8).")
  private int window = 8;

  @Option(
      names = "--skip",
      paramLabel = "N",
      description = "Skips the first N documents, to resume an earlier import.")
  private long skip;

  @Mixin private DocImportOptions options = new DocImportOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  /**
   * The lower bound on the timeout of each write. It is generous so that an import into a busy
   * cluster slows down instead of failing.
   */
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(60);

  private record PendingWrite(Set<String> ids, CompletableFuture<WriteDocumentsResult> written) {}

  private final ArrayDeque<PendingWrite> inFlight = new ArrayDeque<>();
  private long imported;
  private boolean failed;

  /**
   * Whether the collection was dropped during the import. If so, the documents imported so far have
   * been deleted with the collection.
   */
  private boolean collectionDropped;

  @Override
  protected int run(QuorateClient client) throws IOException {
    if (window < 1 || window > 1000)
      throw usage("--window must be between 1 and 1,000; found " + window);
    var startedAt = System.nanoTime();
    var timeout = root().timeout().compareTo(MIN_TIMEOUT) < 0 ? MIN_TIMEOUT : root().timeout();
    var target = write.applyTo(client.collection(collection)).withTimeout(timeout).async();
    long withoutVector;
    try (var source = open(client.collection(collection).withTimeout(timeout));
        var progress =
            new ProgressLine(
                terminal(), count -> "imported " + PluralFormatter.of(count, "document"))) {
      send(source, target, progress);
      withoutVector = source.withoutVector();
    }
    var seconds = (System.nanoTime() - startedAt) / 1e9;
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("documents", imported)
                  .add("without_vector", withoutVector)
                  .add("seconds", seconds));
    } else {
      output()
          .line(
              "imported %s in %.1f s: %,.0f documents/s"
                  .formatted(
                      PluralFormatter.of(imported, "document"),
                      seconds,
                      imported / Math.max(seconds, 0.001)));
      if (withoutVector > 0) {
        output()
            .note(
                "%s no vector and will not be found by a vector search"
                    .formatted(PluralFormatter.of(withoutVector, "document", "has", "have")));
      }
    }
    return ExitCode.OK;
  }

  private ValidatingDocumentSource open(DocumentCollection target) throws IOException {
    var kind = format == null ? DocumentSource.Format.of(file) : format;
    if (kind != DocumentSource.Format.PARQUET
        && (options.idColumn != null || options.vectorColumn != null)) {
      throw usage("--id-column and --vector-column apply only to Parquet files");
    }
    var schema =
        target
            .describe()
            .orElseThrow(
                () ->
                    CommandFailure.of(
                        ExitCode.FAILED,
                        "NOT_FOUND",
                        "collection " + collection + " does not exist"))
            .options();
    var needsVectors = schema.dimension() > 0 && !options.allowMissingVectors;
    var source =
        file.equals("-")
            ? DocumentSource.of("stdin", terminal().in(), kind)
            : DocumentSource.open(Path.of(file), kind, options, needsVectors);
    return new ValidatingDocumentSource(source, schema, options);
  }

  private void send(DocumentSource source, AsyncDocumentCollection target, ProgressLine progress)
      throws IOException {
    for (var i = 0L; i < skip; i++) source.skip();
    var batch = new ArrayList<Document>();
    try {
      var bytes = 0L;
      for (var next = source.next(); next.isPresent(); next = source.next()) {
        var document = next.get().document();
        bytes += next.get().bytes();
        if (batch.size() == BATCH_SIZE || bytes > BATCH_BYTES || isPending(document, batch)) {
          send(batch, target, progress);
          bytes = next.get().bytes();
        }
        // Concurrent writes may be reordered, so wait for any earlier write of the same ID.
        while (isPending(document, batch)) awaitOldest(progress);
        batch.add(document);
      }
      finish(batch, target, progress);
    } catch (CommandFailure e) {
      // Write the documents that precede the invalid one, so that the import can resume from
      // there.
      if (!failed) finish(batch, target, progress);
      if (collectionDropped) throw e;
      throw e.withContext(
          "",
          "%s written; use --skip %d to resume."
              .formatted(PluralFormatter.of(imported, "document", "was", "were"), skip + imported));
    }
  }

  private void finish(List<Document> last, AsyncDocumentCollection target, ProgressLine progress) {
    send(last, target, progress);
    while (!inFlight.isEmpty()) awaitOldest(progress);
  }

  private boolean isPending(Document document, List<Document> batch) {
    return batch.stream().anyMatch(other -> other.id().equals(document.id()))
        || inFlight.stream().anyMatch(pending -> pending.ids().contains(document.id()));
  }

  private void send(
      List<Document> documents, AsyncDocumentCollection target, ProgressLine progress) {
    if (documents.isEmpty()) return;
    if (inFlight.size() == window) awaitOldest(progress);
    var ids = documents.stream().map(Document::id).collect(Collectors.toSet());
    inFlight.add(new PendingWrite(ids, target.upsertAll(List.copyOf(documents))));
    documents.clear();
  }

  /** Waits for the oldest in-flight write to complete. */
  private void awaitOldest(ProgressLine progress) {
    var oldest = inFlight.remove();
    try {
      oldest.written().join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof QuorateException failure)) throw e;
      failed = true;
      collectionDropped = failure instanceof NotFoundException;
      throw CommandFailure.ofBatch(
          failure, imported > 0, inFlight.stream().map(PendingWrite::written));
    }
    imported += oldest.ids().size();
    progress.show(imported);
  }
}
