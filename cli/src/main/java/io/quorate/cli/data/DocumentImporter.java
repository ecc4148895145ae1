package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.data.DocumentBatcher.Batch;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.Consistency;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.ErrorCode;
import io.quorate.client.NotFoundException;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import io.quorate.client.TooLargeException;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.server.api.ExceptionMessages;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the documents of one import in batches, several of which are in flight. Not thread-safe.
 *
 * <p>Documents with generated IDs are inserted instead of upserted, so that they cannot replace
 * other data. An existing document that is identical counts as written, because batches that were
 * in flight when an earlier attempt failed may have been applied.
 */
final class DocumentImporter {

  /**
   * Where a document comes from.
   *
   * @param row the number of rows before it in the entire input
   * @param content see {@link DocumentSource.Item#content}
   */
  private record Origin(long row, String position, @Nullable Object content) {}

  private record Row(Document document, Origin origin) {}

  private final DocumentCollection target;

  private final boolean overwrite;
  private final boolean embeds;
  private final @Nullable RejectFile rejects;
  private final LongConsumer progress;
  private final DocumentBatcher<Row, WriteDocumentsResult> batches;
  private boolean generatedIds;

  /** The number of rows that have been read or skipped. */
  private long rows;

  /** The row at which a failed import must resume. */
  private long resumeAt;

  private long imported;
  private long replaced;
  private boolean writeFailed;

  /** Whether a part of a batch may have been written, which {@link #imported} does not count. */
  private boolean partlyWritten;

  /** The number of documents that may have been written, although that was not confirmed. */
  private long uncertain;

  /** The number of documents after {@link #resumeAt} that were written. */
  private long writtenAhead;

  /** False if the collection was dropped, or if the first batch conflicts with other data. */
  private boolean resumable = true;

  /**
   * Creates an importer.
   *
   * @param window the maximum number of batches in flight
   * @param overwrite whether documents with generated IDs may replace existing documents
   * @param embeds whether the collection's embedder computes missing vectors
   * @param rejects receives the invalid rows; if it is null, the first one ends the import
   * @param progress receives the number of documents written so far
   */
  DocumentImporter(
      DocumentCollection target,
      int window,
      boolean overwrite,
      boolean embeds,
      @Nullable RejectFile rejects,
      LongConsumer progress) {
    this.rejects = rejects;
    this.target = embeds ? target.withServerEmbedding() : target;
    this.embeds = embeds;

    this.overwrite = overwrite;
    this.progress = progress;
    // The first insert goes alone, so that nothing is written if its IDs are already in use.
    this.batches =
        new DocumentBatcher<>(
            embeds, () -> inserts() && imported == 0 ? 1 : window, this::send, this::finish);
  }

  /** Returns the number of rows that were read or skipped. */
  long rows() {
    return rows;
  }

  boolean generatedIds() {
    return generatedIds;
  }

  /** Returns how many documents replaced another one, which this import may have written too. */
  long replaced() {
    return replaced;
  }

  private void countReplaced(WriteDocumentsResult result) {
    replaced += result.versions().stream().filter(version -> version > 1).count();
  }

  /**
   * Writes all but the first {@code skip} documents, and returns their number.
   *
   * @throws CommandFailure if reading or writing fails; it says how to resume
   */
  long run(DocumentSource source, long skip) throws IOException {
    while (rows < skip && source.skip()) rows++;
    resumeAt = rows;
    try {
      writeAll(source);
      return imported;
    } catch (CommandFailure e) {
      if (!resumable) throw e;
      batches.inFlight().forEach(this::countAfterFailure);
      throw e.withContext(
          "",
          "%s written%s%s; use --skip %d to resume."
              .formatted(
                  PluralFormatter.of(imported + writtenAhead, "document", "was", "were"),
                  writtenAhead == 0
                      ? ""
                      : ", including %,d from later rows".formatted(writtenAhead),
                  uncertain == 0 ? "" : ", and up to %,d more may have been".formatted(uncertain),
                  resumeAt));
    }
  }

  /** Waits for a batch that was already in flight when an earlier one failed. */
  private void countAfterFailure(Batch<Row, WriteDocumentsResult> write) {
    try {
      var _ = write.written().join();
      writtenAhead += write.changes().size();
    } catch (CompletionException e) {
      if (mayBeApplied(e.getCause())) uncertain += write.changes().size();
    }
  }

  private static boolean wasPartlyApplied(Batch<Row, WriteDocumentsResult> write) {
    return write.written().isCompletedExceptionally()
        && mayBeApplied(write.written().exceptionNow());
  }

  private static boolean mayBeApplied(@Nullable Throwable failure) {
    return failure instanceof QuorateException e && e.outcome() != Outcome.NOT_APPLIED;
  }

  private void writeAll(DocumentSource source) {
    try {
      for (var item = source.next(); item.isPresent(); item = source.next()) {
        var origin = new Origin(rows++, source.position(), item.get().content());
        var problem = item.get().problem();
        if (problem != null) {
          reject(origin, problem);
        } else {
          generatedIds = !item.get().hasId();
          var document = item.get().document();
          var bytes = 4L * document.vector().length + document.metadata().toString().length();
          batches.add(document.id(), new Row(document, origin), bytes);
        }
      }

    } catch (IOException e) {
      throw CommandFailure.failed(ExceptionMessages.of(e));
    } finally {
      // After invalid input, write the preceding documents, so that the import can resume there.
      if (!writeFailed) batches.flush();
    }
  }

  private void reject(Origin origin, CommandFailure problem) {
    if (rejects == null) {
      throw problem.withContext(
          "", "To skip all invalid rows and list them in a file, add --reject-file FILE.");
    }
    rejects.add(origin.position(), problem.getMessage(), origin.content());
  }

  private boolean inserts() {
    return generatedIds && !overwrite;
  }

  private CompletableFuture<WriteDocumentsResult> send(List<Row> batch) {
    var documents = batch.stream().map(Row::document).toList();
    try {
      return inserts() ? target.async().insert(documents) : target.async().upsertAll(documents);
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void finish(Batch<Row, WriteDocumentsResult> oldest) {
    var expected = imported + oldest.changes().size();
    try {
      await(oldest);
    } catch (CommandFailure e) {
      writeFailed = true;
      if (wasPartlyApplied(oldest)) uncertain = expected - imported - 1;
      throw e;
    } catch (QuorateException e) {
      writeFailed = true;
      if (wasPartlyApplied(oldest) || mayBeApplied(e)) uncertain = expected - imported;
      resumable = !(e instanceof NotFoundException);
      throw CommandFailure.ofBatch(
          e, imported > 0 || partlyWritten, batches.inFlight().stream().map(Batch::written));
    }
    progress.accept(imported);
  }

  private void await(Batch<Row, WriteDocumentsResult> write) {
    try {
      join(write);
      imported += write.changes().size();
      resumeAt = write.changes().lastEntry().getValue().origin().row() + 1;
    } catch (QuorateException | IllegalArgumentException e) {
      if (!isInvalid(e)) throw e;
      partlyWritten |= mayBeApplied(e);
      writeSeparately(write);
    }
  }

  private static boolean isInvalid(RuntimeException failure) {
    // A batch that was split and partly written has the same code, but another exception class.
    return failure instanceof IllegalArgumentException
        || (failure instanceof QuorateException e
            && (e.code() == ErrorCode.INVALID_ARGUMENT || e.code() == ErrorCode.TOO_LARGE));
  }

  /** Writes the documents of a rejected batch one at a time, to find the invalid ones. */
  private void writeSeparately(Batch<Row, WriteDocumentsResult> write) {
    for (var row : write.changes().values()) {
      var document = row.document();
      var origin = row.origin();
      try {
        if (inserts()) insertMissing(List.of(document));
        else countReplaced(target.upsert(document));
        imported++;
      } catch (QuorateException | IllegalArgumentException e) {
        if (!isInvalid(e)) throw e;
        var failure =
            e instanceof QuorateException rejection
                ? CommandFailure.of(rejection)
                : CommandFailure.usage(String.valueOf(e.getMessage()));
        reject(
            origin,
            failure.withContext(
                origin.position() + ": ",
                "To skip this document, rerun with --skip %d.".formatted(origin.row() + 1)));
      }
      resumeAt = origin.row() + 1;
    }
  }

  private void join(Batch<Row, WriteDocumentsResult> write) {
    try {
      countReplaced(write.written().join());
    } catch (CompletionException e) {
      if (e.getCause() instanceof IllegalArgumentException invalid) throw invalid;
      if (!(e.getCause() instanceof QuorateException failure)) throw e;
      var rejected =
          failure instanceof PreconditionFailedException || failure instanceof TooLargeException;
      if (!inserts() || !rejected) throw failure;
      insertMissing(write.changes().values().stream().map(Row::document).toList());
    }
  }

  /** Inserts the documents that do not exist yet, in as many writes as the limits require. */
  private void insertMissing(List<Document> documents) {
    var byId = new LinkedHashMap<String, Document>();
    documents.forEach(document -> byId.put(document.id(), document));
    var existing =
        target.withConsistency(Consistency.LINEARIZABLE).getAll(List.copyOf(byId.keySet()));
    for (var stored : existing.documents()) {
      var wanted = byId.remove(stored.id());
      if (wanted == null
          || !isStoredAs(wanted.metadata(), stored.metadata())
          || !hasSameVector(wanted, stored)) {
        throw conflict(stored.id());
      }
    }
    var missing = List.copyOf(byId.values());
    if (missing.isEmpty()) return;
    try {
      target.insert(missing);
      partlyWritten = true;
    } catch (PreconditionFailedException e) {
      // Another client has inserted one of them since the read.
      insertMissing(missing);
    } catch (TooLargeException e) {
      if (missing.size() == 1) throw e;
      insertMissing(missing.subList(0, missing.size() / 2));
      insertMissing(missing.subList(missing.size() / 2, missing.size()));
    }
  }

  private boolean hasSameVector(Document wanted, Document stored) {
    return (embeds && wanted.vector().length == 0)
        ? stored.vector().length > 0
        : Arrays.equals(wanted.vector(), stored.vector());
  }

  /** Compares metadata like {@code equals}, except that the cluster stores -0.0 as 0.0. */
  private static boolean isStoredAs(@Nullable Object value, @Nullable Object stored) {
    return switch (value) {
      case Double number -> Objects.equals(number + 0.0, stored);
      case List<?> list when stored instanceof List<?> other ->
          list.size() == other.size()
              && IntStream.range(0, list.size())
                  .allMatch(i -> isStoredAs(list.get(i), other.get(i)));
      case Map<?, ?> map when stored instanceof Map<?, ?> other ->
          map.keySet().equals(other.keySet())
              && map.entrySet().stream()
                  .allMatch(it -> isStoredAs(it.getValue(), other.get(it.getKey())));
      case null, default -> Objects.equals(value, stored);
    };
  }

  private CommandFailure conflict(String id) {
    resumable = imported > 0;
    return CommandFailure.of(
        ExitCode.FAILED,
        "PRECONDITION_FAILED",
        "the input has no IDs, and the generated ID \"%s\" belongs to another document; use --id-column, --id-prefix to generate other IDs, or --overwrite to replace the documents"
            .formatted(id));
  }
}
