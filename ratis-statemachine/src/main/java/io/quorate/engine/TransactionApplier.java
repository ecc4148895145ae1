package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.Limits;
import io.quorate.command.Results;
import io.quorate.document.DocumentTable;
import io.quorate.kv.KvTable;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionResult;
import io.quorate.store.WorkBudget;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies one transaction: evaluates its comparisons, then executes one of its two branches. If a
 * step is rejected, the rejection becomes the transaction's result.
 */
final class TransactionApplier {
  private static final KeyValue ABSENT =
      new KeyValue(Bytes.EMPTY, Bytes.EMPTY, 0, 0, 0, 0, KeyValue.NO_TTL);

  private final Transaction transaction;
  private final WorkBudget budget;
  private final KvTable kv;
  private final DocumentTable documents;
  private int remainingDeletes = Limits.KEYS_PER_CHUNK;

  TransactionApplier(
      Transaction transaction, WorkBudget budget, KvTable kv, DocumentTable documents) {
    this.transaction = transaction;
    this.budget = budget;
    this.kv = kv;
    this.documents = documents;
  }

  /**
   * Evaluates the comparisons, and deletes those of their keys that have expired. Returns whether
   * all of them hold, or null if the work limit was reached first.
   */
  private @Nullable Boolean evaluate() {
    for (Compare compare : transaction.getComparesList()) {
      if (budget.isExhausted()) {
        return null;
      }
      if (!isSatisfied(compare)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Deletes the expired keys that the transaction will compare, read or write. It reads only
   * records that the transaction itself will read, because others could exhaust the work limit of a
   * valid transaction.
   *
   * @return false if the work limit was reached before all keys were checked
   */
  boolean expireKeys() {
    Boolean succeeded = evaluate();
    return succeeded != null && kv.expireKeysOf(OperationInfo.branch(transaction, succeeded));
  }

  /**
   * Applies the transaction. If it is rejected, the caller must roll back the batch.
   *
   * @param executor applies one step
   */
  OperationResult apply(Function<Operation, OperationResult> executor) {
    Boolean succeeded = evaluate();
    if (succeeded == null) {
      return budget.rejection();
    }
    var results = TransactionResult.newBuilder().setSucceeded(succeeded);
    long valueBytes = 0;
    for (Operation step : OperationInfo.branch(transaction, succeeded)) {
      if (budget.isExhausted()) {
        return budget.rejection();
      }
      OperationResult result =
          step.hasDeleteRange() ? deleteRange(step.getDeleteRange()) : executor.apply(step);
      if (result.hasRejected()) {
        return result;
      }
      valueBytes += Results.valueBytes(result);
      if (valueBytes > Limits.TRANSACTION_BYTES) {
        return Results.rejected(
            ErrorCode.INVALID_ARGUMENT,
            "the values that the transaction reads exceed the limit of "
                + Limits.TRANSACTION_BYTES
                + " bytes");
      }
      results.addResults(result);
    }
    return OperationResult.newBuilder().setTransaction(results).build();
  }

  /**
   * The range deletes in a transaction remove at most {@link Limits#KEYS_PER_CHUNK} keys in total,
   * and each reports whether keys remain in its range.
   */
  private OperationResult deleteRange(DeleteRange range) {
    int limit = Math.min(range.getLimit(), remainingDeletes);
    OperationResult result = kv.deleteRange(range.toBuilder().setLimit(limit).build());
    int deleted = result.getDeleteRange().getDeleted();
    remainingDeletes -= deleted;
    return result.getDeleteRange().getMore() && deleted < limit ? budget.rejection() : result;
  }

  private boolean isSatisfied(Compare compare) {
    if (!compare.hasDocument()) {
      KeyValue record = kv.getOrExpire(Bytes.copyOf(compare.getKey()));
      return record == null
          ? !compare.hasValue() && isSatisfied(compare, ABSENT)
          : isSatisfied(compare, record);
    }
    Compare inner = compare.getDocument().getCompare();
    Document found =
        documents.find(compare.getDocument().getCollection(), inner.getKey().toStringUtf8());
    return isSatisfied(inner, found == null ? ABSENT : asRecord(found));
  }

  private static KeyValue asRecord(Document document) {
    return new KeyValue(
        Bytes.EMPTY,
        Bytes.EMPTY,
        document.getVersion(),
        0,
        document.getRevision(),
        document.getCreateRevision(),
        KeyValue.NO_TTL);
  }

  private static boolean isSatisfied(Compare compare, KeyValue record) {
    int order =
        switch (compare.getTargetCase()) {
          case VERSION -> Long.compare(record.version(), compare.getVersion());
          case REVISION -> Long.compare(record.revision(), compare.getRevision());
          case CREATE_REVISION ->
              Long.compare(record.createRevision(), compare.getCreateRevision());
          case LEASE_ID -> Long.compare(record.leaseId(), compare.getLeaseId());
          case EXISTS -> Boolean.compare(record.version() != 0, compare.getExists());
          case VALUE -> record.value().compareTo(Bytes.copyOf(compare.getValue()));
          case DOCUMENT, TARGET_NOT_SET -> throw new AssertionError("comparison was not validated");
        };
    return switch (compare.getRelation()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
      case UNRECOGNIZED -> throw new AssertionError("comparison was not validated");
    };
  }
}
