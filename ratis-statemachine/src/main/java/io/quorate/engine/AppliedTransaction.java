package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.command.Compare;
import io.quorate.command.DocumentOperation;
import io.quorate.command.KeyValue;
import io.quorate.command.KvOperation;
import io.quorate.command.Limits;
import io.quorate.command.Result;
import io.quorate.document.DocumentTable;
import io.quorate.kv.KvTable;
import io.quorate.proto.v1.Document;
import io.quorate.store.Batch;
import io.quorate.store.WorkBudget;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Compare, then one branch or the other, all or nothing: a step that is refused takes back those
 * before it, and the refusal is the result of the whole.
 */
final class AppliedTransaction {
  private final Batch batch;
  private final KvTable kv;
  private final DocumentTable documents;
  private int deletesLeft = Limits.KEYS_PER_CHUNK;
  private long resultBytesLeft = Limits.TRANSACTION_BYTES;

  private AppliedTransaction(Batch batch, KvTable kv, DocumentTable documents) {
    this.batch = batch;
    this.kv = kv;
    this.documents = documents;
  }

  /**
   * The delete-ranges of one transaction together delete at most {@link Limits#KEYS_PER_CHUNK}
   * keys; their results say what remains. If the result is a rejection, the caller must roll the
   * batch back.
   */
  static Result apply(
      KvOperation.Transaction transaction, Batch batch, KvTable kv, DocumentTable documents) {
    return new AppliedTransaction(batch, kv, documents).apply(transaction);
  }

  private Result apply(KvOperation.Transaction transaction) {
    WorkBudget budget = batch.budget();
    boolean succeeded = true;
    for (Compare compare : transaction.compares()) {
      if (budget.isExhausted()) {
        return budget.rejection();
      }
      if (!holds(compare)) {
        succeeded = false;
        break;
      }
    }
    var results = new ArrayList<Result>();
    for (KvOperation.Step step : succeeded ? transaction.then() : transaction.otherwise()) {
      Result result = budget.isExhausted() ? budget.rejection() : apply(step);
      if (result instanceof Result.Rejected) {
        return result;
      }
      results.add(result);
    }
    return new Result.TransactionDone(succeeded, results);
  }

  private Result apply(KvOperation.Step step) {
    Result result =
        switch (step) {
          case KvOperation.Put put -> kv.put(put);
          case KvOperation.Delete delete -> kv.delete(delete);
          case KvOperation.DeleteRange range -> {
            Result.RangeDeleted done = kv.deleteRange(range, deletesLeft);
            boolean overBudget =
                done.more() && done.deleted() < Math.min(range.limit(), deletesLeft);
            deletesLeft -= done.deleted();
            yield overBudget ? batch.budget().rejection() : done;
          }
          case KvOperation.Get get -> new Result.Found(kv.get(get.key()));
          case DocumentOperation.Put put -> documents.put(put);
          case DocumentOperation.Delete delete -> documents.delete(delete, false);
        };
    resultBytesLeft -= valueBytes(result);
    return resultBytesLeft >= 0
        ? result
        : new Result.Rejected(
            Result.Reason.INVALID,
            "the values that the transaction reads are over "
                + Limits.TRANSACTION_BYTES
                + " bytes in all",
            0);
  }

  /** Returns the size of the stored values that a result contains. */
  static long valueBytes(Result result) {
    return switch (result) {
      case Result.PutDone put -> size(put.previous());
      case Result.Deleted deleted -> size(deleted.previous());
      case Result.Found found -> size(found.record());
      case Result.TransactionDone done ->
          done.results().stream().mapToLong(AppliedTransaction::valueBytes).sum();
      case Result.Resolved(_, Result recorded, _) when recorded != null -> valueBytes(recorded);
      default -> 0;
    };
  }

  private static long size(@Nullable KeyValue record) {
    return record == null ? 0 : record.value().size();
  }

  private boolean holds(Compare compare) {
    if (!compare.collection().isEmpty()) {
      Document document = documents.find(compare.collection(), compare.key().utf8());
      return document == null
          ? holds(compare, 0, 0, 0, 0)
          : holds(
              compare,
              document.getVersion(),
              document.getCreateIndex(),
              document.getModifyIndex(),
              0);
    }
    KeyValue record = kv.get(compare.key());
    if (compare.target() == Compare.Target.VALUE) {
      Bytes expected = compare.requiredValue();
      return record != null && holds(compare.relation(), record.value().compareTo(expected));
    }
    return record == null
        ? holds(compare, 0, 0, 0, 0)
        : holds(
            compare,
            record.version(),
            record.createIndex(),
            record.modifyIndex(),
            record.leaseId());
  }

  /** Of a record with these; all are 0 when there is none. */
  private static boolean holds(
      Compare compare, long version, long createIndex, long modifyIndex, long leaseId) {
    long found =
        switch (compare.target()) {
          case VERSION -> version;
          case CREATE_INDEX -> createIndex;
          case MODIFY_INDEX -> modifyIndex;
          case LEASE -> leaseId;
          case EXISTS -> version == 0 ? 0 : 1;
          case VALUE -> throw new IllegalArgumentException("a value is not a number");
        };
    return holds(compare.relation(), Long.compare(found, compare.number()));
  }

  private static boolean holds(Compare.Relation relation, int order) {
    return switch (relation) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
    };
  }
}
