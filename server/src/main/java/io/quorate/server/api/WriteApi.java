package io.quorate.server.api;

import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.TransactionOperation;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * Accepts client writes on any node, whether or not it is the leader. Failures are reported as
 * {@link RequestException}. Thread-safe; never blocks.
 */
public interface WriteApi {
  /**
   * Submits a batch of writes, which share one log entry if they fit. Returns one future for each
   * write, in request order. A write's own timeout applies if it expires before the deadline of the
   * batch.
   *
   * @param replyExecutor the executor that completes the futures; writes that finish together are
   *     completed in one task
   */
  List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor);

  /**
   * Returns whether the reply to this write operation may contain stored values, and may therefore
   * be large.
   */
  static boolean returnsValues(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> operation.getPut().getReturnPrevious();
      case DELETE -> operation.getDelete().getReturnPrevious();
      case TRANSACTION ->
          Stream.of(
                  operation.getTransaction().getThenList(),
                  operation.getTransaction().getOtherwiseList())
              .flatMap(List::stream)
              .anyMatch(
                  step ->
                      step.hasGet()
                          || step.getPut().getReturnPrevious()
                          || step.getDelete().getReturnPrevious());
      case RESOLVE -> true;
      case DELETE_RANGE,
          LEASE_GRANT,
          LEASE_KEEP_ALIVE,
          LEASE_REVOKE,
          OPEN_SESSION,
          CLOSE_SESSION,
          CREATE_COLLECTION,
          DROP_COLLECTION,
          PUT_DOCUMENTS,
          DELETE_DOCUMENTS,
          UPDATE_DOCUMENTS,
          ALTER_COLLECTION,
          KIND_NOT_SET ->
          false;
    };
  }

  /** Returns whether the operation asks for vectors from a collection's embedder. */
  static boolean needsEmbedding(Operation operation) {
    if (!operation.hasTransaction()) {
      return operation.getPutDocuments().getEmbed();
    }
    return Stream.of(
            operation.getTransaction().getThenList(), operation.getTransaction().getOtherwiseList())
        .flatMap(List::stream)
        .anyMatch(step -> step.getPutDocuments().getEmbed());
  }

  /**
   * Returns the total number of values in the document metadata and the filters of an operation.
   */
  static int metadataValues(Operation operation) {
    int values =
        metadataValues(
            operation.getPutDocuments(),
            operation.getDeleteDocuments(),
            operation.getUpdateDocuments());
    if (operation.hasTransaction()) {
      for (var branch :
          List.of(
              operation.getTransaction().getThenList(),
              operation.getTransaction().getOtherwiseList())) {
        for (TransactionOperation step : branch) {
          values +=
              metadataValues(
                  step.getPutDocuments(), step.getDeleteDocuments(), step.getUpdateDocuments());
        }
      }
    }
    return values;
  }

  private static int metadataValues(
      PutDocuments put, DeleteDocuments delete, UpdateDocuments update) {
    int values =
        MetadataValueOrder.count(delete.getFilter())
            + MetadataValueOrder.count(update.getSet())
            + update.getUnsetCount();
    for (Document document : put.getDocumentsList()) {
      values += MetadataValueOrder.count(document.getMetadata());
    }
    return values;
  }
}
