package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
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
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate doc import}. */
@Command(
    name = "import",
    description = {
      "Writes the documents of a file, whether they exist or not.",
      "A failure says how many are written; --skip goes on behind them."
    },
    footer = {
      "",
      "Examples:",
      "  quorate doc import articles articles.jsonl",
      "  quorate doc import articles articles.parquet --id-column url --vector-column embedding",
      "  quorate doc import images train-images-idx3-ubyte"
    })
final class DocImport extends ClientCommand {
  /** A write of many documents costs little more than one of a single one. */
  private static final int TOGETHER = 100;

  private static final int TOGETHER_BYTES = 256 * 1024;

  @Parameters(index = "0", paramLabel = "COLLECTION", description = "Their collection.")
  private String collection = "";

  @Parameters(
      index = "1",
      paramLabel = "FILE",
      description =
          "JSONL with {\"id\",\"metadata\",\"vector\"} in each line, Parquet with columns id and"
              + " vector, all others being metadata, or vectors as .npy, .fvecs or IDX. What has no"
              + " id is numbered from 0. - for stdin.")
  private String file = "";

  @Option(
      names = "--format",
      paramLabel = "jsonl|parquet|npy|fvecs|idx",
      description = "When the file's name does not say it.")
  private DocumentSource.@Nullable Format format;

  @Option(names = "--window", paramLabel = "N", description = "Writes in flight (default: 8).")
  private int window = 8;

  @Option(
      names = "--skip",
      paramLabel = "N",
      description = "Passes over the first documents, which are written already.")
  private long skip;

  @Mixin private ImportOptions options = new ImportOptions();
  @Mixin private WriteOptions write = new WriteOptions();

  /** An import that takes long is better than one that fails on a busy cluster. */
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(60);

  private record Sent(Set<String> ids, CompletableFuture<WriteDocumentsResult> written) {}

  private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
  private long done;
  private boolean failed;

  /** The collection, and with it what was written. */
  private boolean gone;

  @Override
  protected int run(QuorateClient client) throws IOException {
    if (window < 1 || window > 1000) throw usage("--window is 1 to 1,000; found " + window);
    var startedAt = System.nanoTime();
    var timeout = root().timeout().compareTo(MIN_TIMEOUT) < 0 ? MIN_TIMEOUT : root().timeout();
    var into = write.of(client.collection(collection)).withTimeout(timeout).async();
    long withoutVector;
    try (var source = open(client.collection(collection).withTimeout(timeout));
        var progress =
            new ProgressLine(
                terminal(), count -> String.format(Locale.ROOT, "imported %,d documents", count))) {
      send(source, into, progress);
      withoutVector = source.withoutVector();
    }
    var seconds = (System.nanoTime() - startedAt) / 1e9;
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("documents", done)
                  .add("without_vector", withoutVector)
                  .add("seconds", seconds));
    } else {
      output()
          .line(
              "imported %,d documents in %.1f s: %,.0f a second"
                  .formatted(done, seconds, done / Math.max(seconds, 0.001)));
      if (withoutVector > 0) {
        output()
            .note(
                "%,d documents have no vector; a vector search will not find them"
                    .formatted(withoutVector));
      }
    }
    return ExitCode.DONE;
  }

  private CheckedSource open(DocumentCollection target) throws IOException {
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
                        ExitCode.FAILED, "NOT_FOUND", "there is no collection " + collection))
            .options();
    var needsVectors = schema.dimension() > 0 && !options.allowMissingVectors;
    var source =
        file.equals("-")
            ? DocumentSource.of("stdin", terminal().in(), kind)
            : DocumentSource.open(Path.of(file), kind, options, needsVectors);
    return new CheckedSource(source, schema, options);
  }

  private void send(DocumentSource source, AsyncDocumentCollection into, ProgressLine progress)
      throws IOException {
    for (var i = 0L; i < skip; i++) source.skip();
    var together = new ArrayList<Document>();
    try {
      var bytes = 0L;
      for (var next = source.next(); next.isPresent(); next = source.next()) {
        var document = next.get().document();
        bytes += next.get().bytes();
        if (together.size() == TOGETHER
            || bytes > TOGETHER_BYTES
            || isUnderWay(document, together)) {
          send(together, into, progress);
          bytes = next.get().bytes();
        }
        // Writes that are under way together may change places.
        while (isUnderWay(document, together)) collect(progress);
        together.add(document);
      }
      finish(together, into, progress);
    } catch (CommandFailure e) {
      if (!failed) finish(together, into, progress); // a malformed one came after these
      if (gone) throw e;
      throw e.within(
          "", "%,d documents are written; --skip %d goes on there.".formatted(done, skip + done));
    }
  }

  private void finish(List<Document> last, AsyncDocumentCollection into, ProgressLine progress) {
    send(last, into, progress);
    while (!inFlight.isEmpty()) collect(progress);
  }

  private boolean isUnderWay(Document document, List<Document> together) {
    return together.stream().anyMatch(other -> other.id().equals(document.id()))
        || inFlight.stream().anyMatch(sent -> sent.ids().contains(document.id()));
  }

  private void send(List<Document> documents, AsyncDocumentCollection into, ProgressLine progress) {
    if (documents.isEmpty()) return;
    if (inFlight.size() == window) collect(progress);
    var ids = documents.stream().map(Document::id).collect(Collectors.toSet());
    inFlight.add(new Sent(ids, into.upsertAll(List.copyOf(documents))));
    documents.clear();
  }

  /** Waits for the oldest write. */
  private void collect(ProgressLine progress) {
    var oldest = inFlight.remove();
    try {
      oldest.written().join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof QuorateException failure)) throw e;
      failed = true;
      gone = failure instanceof NotFoundException;
      throw CommandFailure.ofBatch(failure, done > 0, inFlight.stream().map(Sent::written));
    }
    done += oldest.ids().size();
    progress.show(done);
  }
}
