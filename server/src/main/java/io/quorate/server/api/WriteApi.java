package io.quorate.server.api;

import io.quorate.command.MetadataValueOrder;
import io.quorate.command.Results;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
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
  /** The size up to which a result is delivered however little memory is free. */
  int SMALL_RESULT_BYTES = 16 << 10;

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

  /** Estimates the heap of a reply, which exceeds its encoded size if it has many small records. */
  static long heapBytes(WriteReply reply) {
    return Math.max(reply.getSerializedSize(), Results.valueBytes(reply.getResult()));
  }

  /** Returns the error that replaces the reply to a write whose result cannot be delivered. */
  static RequestException resultDropped(WriteReply reply, String reason) {
    return new RequestException(
        Error.newBuilder()
            .setCode(ErrorCode.RESULT_TOO_LARGE)
            .setOutcome(Outcome.APPLIED)
            .setMessage(
                "the write was applied, but its result of %d bytes %s"
                    .formatted(reply.getSerializedSize(), reason))
            .setIndex(reply.getToken().getIndex())
            .build());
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
