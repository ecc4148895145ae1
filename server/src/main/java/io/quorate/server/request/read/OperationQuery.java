package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.command.OperationValidator;
import io.quorate.document.SearchIndex;
import io.quorate.engine.StateView;
import io.quorate.kv.KeySource;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.server.api.RequestException;

/** Serves a range read or a read-only transaction, with the same code that a write would use. */
record OperationQuery(Operation operation) implements ReadQuery {
  /**
   * The largest result whose copies fit in the memory for requests. That memory's limiter is not
   * enough, because it lets a single request grow without bound.
   */
  private static final long MAX_RESULT_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 16, MAX_BYTES, 1L << 30);

  static OperationQuery of(Operation.Builder operation) {
    return new OperationQuery(OperationValidator.validateRead(operation.build()));
  }

  @Override
  public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
    OperationResult result = view.evaluate(operation, MAX_RESULT_BYTES);
    if (result.hasRejected()) {
      throw RequestException.of(
          ErrorCode.RESULT_TOO_LARGE, Outcome.NOT_APPLIED, result.getRejected().getMessage());
    } else if (result.hasGet()) {
      reply.setGet(result.getGet());
    } else if (result.hasTransaction()) {
      reply.setTransaction(result.getTransaction());
    } else {
      reply.setGetRange(result.getGetRange());
    }
  }

  @Override
  public boolean isLongRunning() {
    GetRange range = operation.getGetRange();
    return !operation.hasGetRange()
        || range.getAtRevision() != 0
        || !KeySource.isSingleKey(Bytes.copyOf(range.getStart()), Bytes.copyOf(range.getEnd()));
  }
}
