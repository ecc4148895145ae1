package io.quorate.server.etcd;

import com.google.common.collect.Iterables;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.Sets;
import com.google.common.collect.TreeRangeSet;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Rejects the requests that etcd rejects without reading any data, in the same order. */
record KvValidator(int maxOperations, int maxRequestBytes) {

  static void checkKey(ByteString key) {
    require(!key.isEmpty(), EtcdError.EMPTY_KEY);
  }

  void checkWriteSize(Message request) {
    require(request.getSerializedSize() <= maxRequestBytes, EtcdError.REQUEST_TOO_LARGE);
  }

  static void check(PutRequest put) {
    checkKey(put.getKey());
    require(!put.getIgnoreValue() || put.getValue().isEmpty(), EtcdError.VALUE_PROVIDED);
    require(!put.getIgnoreLease() || put.getLease() == 0, EtcdError.LEASE_PROVIDED);
  }

  void check(TxnRequest txn) {
    require(
        checkSteps(txn, maxOperations) <= Limits.TRANSACTION_OPERATIONS, EtcdError.TOO_MANY_OPS);
    new WriteSet().addBranch(txn.getSuccessList());
    new WriteSet().addBranch(txn.getFailureList());
  }

  /** Returns the number of comparisons and steps, including nested ones. */
  private static int checkSteps(TxnRequest txn, int allowed) {
    int longest = Ints.max(txn.getCompareCount(), txn.getSuccessCount(), txn.getFailureCount());
    require(longest <= allowed, EtcdError.TOO_MANY_OPS);
    txn.getCompareList().forEach(compare -> checkKey(compare.getKey()));
    int total = txn.getCompareCount();
    for (RequestOp step : Iterables.concat(txn.getSuccessList(), txn.getFailureList())) {
      total++;
      switch (step.getRequestCase()) {
        case REQUEST_RANGE -> checkKey(step.getRequestRange().getKey());
        case REQUEST_PUT -> check(step.getRequestPut());
        case REQUEST_DELETE_RANGE -> checkKey(step.getRequestDeleteRange().getKey());
        case REQUEST_TXN -> total += checkSteps(step.getRequestTxn(), allowed - longest);
        case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
      }
    }
    return total;
  }

  static void require(boolean condition, EtcdError otherwise) {
    if (!condition) {
      throw otherwise.exception();
    }
  }

  /**
   * The keys that a branch may write. Like etcd, it accepts a put that overlaps a delete without an
   * upper bound, and a nested put that overlaps a delete in a later nested transaction.
   */
  private static final class WriteSet {
    private final Set<ByteString> puts = new HashSet<>();
    private final RangeSet<Bytes> deletes = TreeRangeSet.create();

    void addBranch(List<RequestOp> steps) {
      steps.stream()
          .filter(RequestOp::hasRequestDeleteRange)
          .forEach(step -> addDelete(step.getRequestDeleteRange()));
      steps.stream()
          .filter(RequestOp::hasRequestTxn)
          .forEach(step -> addNested(step.getRequestTxn()));
      steps.stream()
          .filter(RequestOp::hasRequestPut)
          .forEach(step -> addPut(step.getRequestPut().getKey()));
    }

    private void addNested(TxnRequest txn) {
      var success = new WriteSet();
      var failure = new WriteSet();
      success.addBranch(txn.getSuccessList());
      failure.addBranch(txn.getFailureList());
      Sets.union(success.puts, failure.puts).forEach(this::addPut);
      deletes.addAll(success.deletes);
      deletes.addAll(failure.deletes);
    }

    private void addPut(ByteString key) {
      require(puts.add(key) && !deletes.contains(Bytes.copyOf(key)), EtcdError.DUPLICATE_KEY);
    }

    private void addDelete(DeleteRangeRequest delete) {
      Bytes start = Bytes.copyOf(delete.getKey());
      Bytes end =
          delete.getRangeEnd().isEmpty() ? start.successor() : Bytes.copyOf(delete.getRangeEnd());
      if (start.compareTo(end) < 0) {
        deletes.add(Range.closedOpen(start, end));
      }
    }
  }
}
