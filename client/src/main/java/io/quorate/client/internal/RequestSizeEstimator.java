package io.quorate.client.internal;

import io.quorate.client.Bytes;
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
    return transaction.compares().stream().mapToLong(compare -> compare.key().size()).sum()
        + transaction.then().stream().mapToLong(RequestSizeEstimator::of).sum()
        + transaction.otherwise().stream().mapToLong(RequestSizeEstimator::of).sum();
  }

  private static long of(Op op) {
    if (op instanceof Op.PutDocuments put) {
      return DocumentCodec.put(put.collection(), put.documents()).getSerializedSize();
    }
    if (op instanceof Op.UpdateDocuments update) {
      return DocumentCodec.update(update).getSerializedSize();
    }
    return op instanceof Op.Put put ? put.key().size() + put.value().size() : 64;
  }
}
