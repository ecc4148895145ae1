package io.quorate.server.api;

import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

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

  /** Returns the reply, or throws a RequestException if the state machine rejected the write. */
  static WriteReply requireAccepted(WriteReply reply) {
    if (!reply.getResult().hasRejected()) {
      return reply;
    }
    var error = RequestException.rejected(reply.getResult().getRejected()).error().toBuilder();
    error.setObservedRevision(reply.getResult().getObservedRevision());
    error.setWrite(reply).getWriteBuilder().getResultBuilder().clearRejected();
    throw new RequestException(error.build());
  }

  /**
   * Returns whether the reply to this write operation may contain stored values, and may therefore
   * be large.
   */
  static boolean returnsValues(Operation operation) {
    for (Operation step : OperationInfo.steps(operation)) {
      if (OperationInfo.of(step).returnsValues()) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the operation asks for vectors from a collection's embedder. */
  static boolean needsEmbedding(Operation operation) {
    for (Operation step : OperationInfo.steps(operation)) {
      if (step.getPutDocuments().getEmbed()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the total number of values in the document metadata and the filters of an operation.
   */
  static int metadataValues(Operation operation) {
    int values = 0;
    for (Operation step : OperationInfo.steps(operation)) {
      values +=
          MetadataValueOrder.count(step.getDeleteDocuments().getFilter())
              + MetadataValueOrder.count(step.getUpdateDocuments().getSet())
              + step.getUpdateDocuments().getUnsetCount();
      for (Document document : step.getPutDocuments().getDocumentsList()) {
        values += MetadataValueOrder.count(document.getMetadata());
      }
    }
    return values;
  }
}
