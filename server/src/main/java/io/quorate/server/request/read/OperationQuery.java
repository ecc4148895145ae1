package io.quorate.server.request.read;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.command.Bytes;
import io.quorate.command.OperationValidator;
import io.quorate.document.SearchIndex;
import io.quorate.engine.ReadMeter;
import io.quorate.engine.StateView;
import io.quorate.kv.KeySource;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.server.api.RecordSink;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** Serves a range read or a read-only transaction, with the same code that a write would use. */
record OperationQuery(Operation operation, @Nullable RecordSink sink) implements ReadQuery {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * The largest result whose copies fit in the memory for requests. That memory's limiter is not
   * enough, because it lets a single request grow without bound.
   */
  private static final long MAX_RESULT_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 16, MAX_BYTES, 1L << 30);

  static OperationQuery of(Operation.Builder operation, @Nullable RecordSink sink) {
    return new OperationQuery(OperationValidator.validateRead(operation.build()), sink);
  }

  @Override
  public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
    OperationResult result;
    if (sink == null) {
      result = view.evaluate(operation, MAX_RESULT_BYTES);
    } else {
      sink.clear();
      result =
          view.evaluate(operation, MAX_RESULT_BYTES, record -> add(record, sink, view.meter()));
    }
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

  private static void add(KeyValue record, RecordSink target, ReadMeter meter) {
    if (target.bytes() == 0) {
      // Become a large read first, because those can wait for other reads that need the sink's
      // turn.
      meter.work(ReadScheduler.SMALL_READ_UNITS + 1);
    }
    for (var ready = target.ready(); !ready.isDone(); ready = target.ready()) {
      meter.idle();
      var done = new CountDownLatch(1);
      NodeThreads.whenDone(ready, (_, _) -> done.countDown());
      var _ = Uninterruptibles.awaitUninterruptibly(done, POLL_INTERVAL);
    }
    target.add(record);
  }

  @Override
  public boolean isLongRunning() {
    GetRange range = operation.getGetRange();
    return !operation.hasGetRange()
        || range.getAtRevision() != 0
        || !KeySource.isSingleKey(Bytes.copyOf(range.getStart()), Bytes.copyOf(range.getEnd()));
  }
}
