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
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies one transaction atomically: evaluates its comparisons, then executes one of its two
 * branches. If a step is rejected, the earlier steps are rolled back and the rejection becomes the
 * transaction's result.
 */
final class TransactionApplier {
  private final Batch batch;
  private final KvTable kv;
  private final DocumentTable documents;
  private int remainingDeletes = Limits.KEYS_PER_CHUNK;
  private long remainingResultBytes = Limits.TRANSACTION_BYTES;

  private TransactionApplier(Batch batch, KvTable kv, DocumentTable documents) {
    this.batch = batch;
    this.kv = kv;
    this.documents = documents;
  }

  /**
   * Applies a transaction. The range deletes in a transaction remove at most {@link
   * Limits#KEYS_PER_CHUNK} keys in total, and each reports whether keys remain in its range. If the
   * transaction is rejected, the caller must roll back the batch.
   */
  static Result apply(
      KvOperation.Transaction transaction, Batch batch, KvTable kv, DocumentTable documents) {
    return new TransactionApplier(batch, kv, documents).apply(transaction);
  }

  /**
   * Deletes the expired keys that a transaction will compare, read or write. It must be called
   * before {@link #apply} whenever a key may have expired. It reads only records that the
   * transaction itself will read, because others could exhaust the work limit of a valid
   * transaction.
   *
   * @return false if the work limit was reached before all keys were checked
   */
  static boolean expireKeys(
      KvOperation.Transaction transaction, Batch batch, KvTable kv, DocumentTable documents) {
    return new TransactionApplier(batch, kv, documents).expireKeys(transaction);
  }

  private boolean expireKeys(KvOperation.Transaction transaction) {
    List<KvOperation.Step> branch = transaction.then();
    for (Compare compare : transaction.compares()) {
      if (batch.budget().isExhausted()) {
        return false;
      }
      // Evaluating a comparison deletes its key if that has expired.
      if (!isSatisfied(compare)) {
        branch = transaction.otherwise();
        break;
      }
    }
    var checked = new HashSet<Bytes>();
    for (KvOperation.Step step : branch) {
      Bytes key =
          switch (step) {
            case KvOperation.Put put -> put.key();
            case KvOperation.Delete delete -> delete.key();
            case KvOperation.Get get -> get.key();
            default -> null;
          };
      if (key != null && checked.add(key)) {
        if (batch.budget().isExhausted()) {
          return false;
        }
        kv.expireIfDue(key);
      }
    }
    return true;
  }

  private Result apply(KvOperation.Transaction transaction) {
    WorkBudget budget = batch.budget();
    boolean succeeded = true;
    for (Compare compare : transaction.compares()) {
      if (budget.isExhausted()) {
        return budget.rejection();
      }
      if (!isSatisfied(compare)) {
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
            Result.RangeDeleted done = kv.deleteRange(range, remainingDeletes);
            boolean overBudget =
                done.more() && done.deleted() < Math.min(range.limit(), remainingDeletes);
            remainingDeletes -= done.deleted();
            yield overBudget ? batch.budget().rejection() : done;
          }
          case KvOperation.Get get -> new Result.Found(kv.get(get.key()));
          case DocumentOperation.Put put -> documents.put(put);
          case DocumentOperation.Delete delete -> documents.delete(delete, false);
          case DocumentOperation.Update update -> documents.update(update);
        };
    remainingResultBytes -= valueBytes(result);
    return remainingResultBytes >= 0
        ? result
        : new Result.Rejected(
            Result.Reason.INVALID,
            "the values that the transaction reads exceed the limit of "
                + Limits.TRANSACTION_BYTES
                + " bytes",
            0);
  }

  /** Returns the size of the stored values that a result contains. */
  static long valueBytes(Result result) {
    return switch (result) {
      case Result.PutDone put -> size(put.previous());
      case Result.Deleted deleted -> size(deleted.previous());
      case Result.Found found -> size(found.record());
      case Result.TransactionDone done ->
          done.results().stream().mapToLong(TransactionApplier::valueBytes).sum();
      case Result.Resolved(_, Result recorded, _, _) when recorded != null -> valueBytes(recorded);
      default -> 0;
    };
  }

  private static long size(@Nullable KeyValue record) {
    return record == null ? 0 : record.value().size();
  }

  private boolean isSatisfied(Compare compare) {
    if (!compare.collection().isEmpty()) {
      Document document = documents.find(compare.collection(), compare.key().utf8());
      return document == null
          ? isSatisfied(compare, 0, 0, 0, 0)
          : isSatisfied(
              compare,
              document.getVersion(),
              document.getRevision(),
              document.getCreateRevision(),
              0);
    }
    KeyValue record = kv.getOrExpire(compare.key());
    if (compare.target() == Compare.Target.VALUE) {
      Bytes expected = compare.requiredValue();
      return record != null && isSatisfied(compare.relation(), record.value().compareTo(expected));
    }
    return record == null
        ? isSatisfied(compare, 0, 0, 0, 0)
        : isSatisfied(
            compare,
            record.version(),
            record.revision(),
            record.createRevision(),
            record.leaseId());
  }

  /**
   * Evaluates a comparison against a record's attributes, which are all 0 if the record does not
   * exist.
   */
  private static boolean isSatisfied(
      Compare compare, long version, long revision, long createRevision, long leaseId) {
    long found =
        switch (compare.target()) {
          case VERSION -> version;
          case REVISION -> revision;
          case CREATE_REVISION -> createRevision;
          case LEASE -> leaseId;
          case EXISTS -> version == 0 ? 0 : 1;
          case VALUE -> throw new IllegalArgumentException("a value is not a number");
        };
    return isSatisfied(compare.relation(), Long.compare(found, compare.number()));
  }

  private static boolean isSatisfied(Compare.Relation relation, int order) {
    return switch (relation) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
    };
  }
}
