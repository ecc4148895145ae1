package io.quorate.server.etcd;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Transaction;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/** Translates etcd's validated requests into native operations; see also {@link KvResponses}. */
final class KvRequests {
  static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private KvRequests() {}

  /** Returns the exclusive end of a range, which is empty if the range has no upper bound. */
  static ByteString end(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return key.concat(ZERO);
    }
    return rangeEnd.equals(ZERO) ? ByteString.EMPTY : rangeEnd;
  }

  /** Returns a get or a range read at the given revision, where 0 is the current one. */
  static Operation range(RangeRequest range, long revision) {
    if (range.getRangeEnd().isEmpty() && revision == 0 && !hasFilter(range)) {
      return Operation.newBuilder().setGet(Get.newBuilder().setKey(range.getKey())).build();
    }
    int limit = Math.clamp(range.getLimit(), 0, Integer.MAX_VALUE - 1);
    boolean matchesNothing = range.getMaxModRevision() < 0 || range.getMaxCreateRevision() < 0;
    var get =
        GetRange.newBuilder()
            .setStart(range.getKey())
            .setEnd(end(range.getKey(), range.getRangeEnd()))
            .setAtRevision(revision)
            .setCount(true)
            .setCountOnly(range.getCountOnly() || matchesNothing)
            .setMinRevision(Math.max(0, range.getMinModRevision()))
            .setMaxRevision(Math.max(0, range.getMaxModRevision()))
            .setMinCreateRevision(Math.max(0, range.getMinCreateRevision()))
            .setMaxCreateRevision(Math.max(0, range.getMaxCreateRevision()));
    if (sortsAfterLimit(range)) {
      get.setLimit(limit + 1)
          .setKeysOnly(
              range.getKeysOnly() && range.getSortTarget() != RangeRequest.SortTarget.VALUE);
    } else {
      get.setLimit(limit)
          .setKeysOnly(range.getKeysOnly())
          .setDescending(range.getSortOrder() == RangeRequest.SortOrder.DESCEND)
          .setOrder(
              switch (range.getSortTarget()) {
                case KEY, UNRECOGNIZED -> GetRange.Order.KEY;
                case VERSION -> GetRange.Order.VERSION;
                case CREATE -> GetRange.Order.CREATE_REVISION;
                case MOD -> GetRange.Order.REVISION;
                case VALUE -> GetRange.Order.VALUE;
              });
    }
    return Operation.newBuilder().setGetRange(get).build();
  }

  /**
   * Returns whether etcd sorts only the first {@code limit + 1} keys, instead of the whole range.
   */
  static boolean sortsAfterLimit(RangeRequest range) {
    return range.getLimit() > 0
        && range.getSortOrder() == RangeRequest.SortOrder.NONE
        && range.getSortTarget() != RangeRequest.SortTarget.KEY
        && !hasFilter(range);
  }

  private static boolean hasFilter(RangeRequest range) {
    return range.getMinModRevision() != 0
        || range.getMaxModRevision() != 0
        || range.getMinCreateRevision() != 0
        || range.getMaxCreateRevision() != 0;
  }

  static Operation put(PutRequest request) {
    var put =
        Put.newBuilder()
            .setKey(request.getKey())
            .setValue(request.getValue())
            .setLeaseId(request.getLease())
            .setReturnPrevious(request.getPrevKv())
            .setKeepValue(request.getIgnoreValue())
            .setKeepLease(request.getIgnoreLease());
    return Operation.newBuilder().setPut(put).build();
  }

  static Operation delete(DeleteRangeRequest request) {
    ByteString key = request.getKey();
    ByteString end = end(key, request.getRangeEnd());
    var operation = Operation.newBuilder();
    if (request.getRangeEnd().isEmpty()) {
      operation.getDeleteBuilder().setKey(key).setReturnPrevious(request.getPrevKv());
    } else if (!end.isEmpty() && ORDER.compare(end, key) <= 0) {
      // A native delete rejects an empty range. Reading it has the same effect as deleting it.
      operation.getGetRangeBuilder().setStart(key).setEnd(end);
    } else {
      operation
          .getDeleteRangeBuilder()
          .setStart(key)
          .setEnd(end)
          .setUnbounded(end.isEmpty())
          .setComplete(true)
          .setReturnPrevious(request.getPrevKv());
    }
    return operation.build();
  }

  /**
   * Translates a transaction step by step.
   *
   * @param revisions maps the revision that a range requests to the one at which it is read
   */
  static Operation transaction(TxnRequest txn, LongUnaryOperator revisions) {
    var transaction =
        Transaction.newBuilder()
            .addAllThen(branch(txn.getSuccessList(), revisions))
            .addAllOtherwise(branch(txn.getFailureList(), revisions));
    txn.getCompareList().forEach(compare -> transaction.addCompares(compare(compare)));
    return Operation.newBuilder().setTransaction(transaction).build();
  }

  /** Returns the steps of both branches. */
  static Stream<RequestOp> steps(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream());
  }

  private static List<Operation> branch(List<RequestOp> steps, LongUnaryOperator revisions) {
    return steps.stream().map(step -> step(step, revisions)).toList();
  }

  private static Operation step(RequestOp step, LongUnaryOperator revisions) {
    return switch (step.getRequestCase()) {
      case REQUEST_RANGE ->
          range(
              step.getRequestRange(), revisions.applyAsLong(step.getRequestRange().getRevision()));
      case REQUEST_PUT -> put(step.getRequestPut());
      case REQUEST_DELETE_RANGE -> delete(step.getRequestDeleteRange());
      case REQUEST_TXN -> transaction(step.getRequestTxn(), revisions);
      case REQUEST_NOT_SET -> throw new IllegalArgumentException("the step was not validated");
    };
  }

  /** As in etcd, an operand that does not belong to the target counts as zero or empty. */
  private static Compare.Builder compare(io.quorate.etcd.proto.Compare request) {
    var compare = Compare.newBuilder().setKey(request.getKey());
    if (!request.getRangeEnd().isEmpty()) {
      compare.setEnd(end(request.getKey(), request.getRangeEnd()));
    }
    switch (request.getTarget()) {
      case VERSION, UNRECOGNIZED -> compare.setVersion(request.getVersion());
      case CREATE -> compare.setCreateRevision(request.getCreateRevision());
      case MOD -> compare.setRevision(request.getModRevision());
      case VALUE -> compare.setValue(request.getValue());
      case LEASE -> compare.setLeaseId(request.getLease());
    }
    Relation relation = Relation.valueOf(request.getResult().name());
    if (Longs.min(
            compare.getVersion(),
            compare.getCreateRevision(),
            compare.getRevision(),
            compare.getLeaseId())
        >= 0) {
      return compare.setRelation(relation);
    }
    // Every stored number is greater than a negative one. The key's permission is still checked.
    boolean holds = relation == Relation.GREATER || relation == Relation.NOT_EQUAL;
    return compare.setRelation(Relation.LESS).setVersion(holds ? Long.MAX_VALUE : 0);
  }
}
