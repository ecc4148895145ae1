package io.quorate.chaos.workload;

import io.quorate.client.KeyValue;
import io.quorate.client.Outcome;
import io.quorate.client.PutResult;
import io.quorate.client.QuorateException;
import io.quorate.client.ResponseHeader;
import io.quorate.history.OperationCompletion;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Version;
import java.util.Optional;

/**
 * Records the results and exceptions of client calls as completion events in a Jepsen-style
 * operation history.
 */
final class OutcomeRecorder {
  private OutcomeRecorder() {}

  /**
   * Records a failed write as {@code fail} if it was definitely not applied, and as {@code info}
   * (indeterminate) otherwise.
   */
  static void failed(RecordedOperation write, QuorateException failure) {
    if (failure.outcome() == Outcome.NOT_APPLIED) {
      write.fail();
    } else {
      write.info();
    }
  }

  static OperationCompletion written(PutResult put) {
    return new OperationCompletion(
        version(put), put.write().node(), put.write().operationId().toString(), null, null);
  }

  static Version version(PutResult put) {
    return new Version(put.createRevision(), put.version());
  }

  static OperationCompletion read(
      Optional<KeyValue> found, ResponseHeader header, String consistency) {
    return new OperationCompletion(
        found.map(kv -> new Version(kv.createRevision(), kv.version())).orElse(null),
        header.node(),
        null,
        consistency,
        null);
  }
}
