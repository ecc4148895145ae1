package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.Op;
import io.quorate.client.Transaction;
import java.util.List;

/** Estimates the size in bytes of the keys and values in a call, for {@link InFlightLimiter}. */
final class RequestSizeEstimator {
  private RequestSizeEstimator() {}

  static long of(List<Bytes> keys) {
    return keys.stream().mapToLong(Bytes::size).sum();
  }

  static long of(Transaction transaction) {
    return transaction.compares().stream().mapToLong(RequestSizeEstimator::of).sum()
        + transaction.then().stream().mapToLong(RequestSizeEstimator::of).sum()
        + transaction.otherwise().stream().mapToLong(RequestSizeEstimator::of).sum();
  }

  private static long of(Compare compare) {
    return (long) compare.key().size()
        + compare.end().map(Bytes::size).orElse(0)
        + (compare.operand() instanceof Compare.Operand.Value value ? value.value().size() : 0);
  }

  private static long of(Op op) {
    return switch (op.kind()) {
      case PUT -> ((Op.Put) op).key().size() + ((Op.Put) op).value().size();
      case PUT_DOCUMENTS, UPDATE_DOCUMENTS -> ProtoEncoder.op(op).getSerializedSize();
      case NESTED -> of(((Op.Nested) op).transaction());
      case DELETE, DELETE_RANGE, GET, GET_RANGE, DELETE_DOCUMENTS -> 64;
    };
  }
}
