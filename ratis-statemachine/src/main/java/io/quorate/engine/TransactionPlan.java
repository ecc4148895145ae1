package io.quorate.engine;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.Results;
import io.quorate.document.DocumentTable;
import io.quorate.kv.KeySource;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionResult;
import io.quorate.store.StateReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The steps that the comparisons of a transaction have selected. The comparisons of all levels are
 * evaluated before the first step runs. Used for both writes and read-only transactions.
 */
final class TransactionPlan {
  /** Runs a step that is not a transaction. */
  @FunctionalInterface
  interface StepExecutor {
    /** Runs a step, after earlier ones have returned {@code usedBytes} of values. */
    OperationResult execute(Operation step, long usedBytes);
  }

  private static final KeyValue ABSENT =
      new KeyValue(Bytes.EMPTY, Bytes.EMPTY, 0, 0, 0, 0, KeyValue.NO_TTL);

  private final Transaction outermost;
  private final KeySource keys;
  private final StateReader state;
  private final List<Operation> steps = new ArrayList<>();

  /** Whether the comparisons hold, for each selected transaction in the order of execution. */
  private final Queue<Boolean> outcomes = new ArrayDeque<>();

  private long usedBytes;

  /** Evaluates the comparisons. The plan is invalid if {@code keys} is exhausted afterward. */
  TransactionPlan(Transaction transaction, KeySource keys, StateReader state) {
    this.outermost = transaction;
    this.keys = keys;
    this.state = state;
    select(transaction);
  }

  private void select(Transaction transaction) {
    boolean succeeded =
        transaction.getComparesList().stream()
            .allMatch(compare -> !keys.isExhausted() && isSatisfied(compare));
    outcomes.add(succeeded);
    for (Operation step : OperationInfo.branch(transaction, succeeded)) {
      if (step.hasTransaction()) {
        select(step.getTransaction());
      } else {
        steps.add(step);
      }
    }
  }

  List<Operation> steps() {
    return steps;
  }

  /**
   * Runs the steps, and may be called once. If a step is rejected, the rejection becomes the
   * result, and the caller must roll back the earlier steps.
   *
   * @param maxBytes the limit on the {@link Results#valueBytes} of the result
   */
  OperationResult run(long maxBytes, StepExecutor executor) {
    return run(outermost, maxBytes, executor);
  }

  private OperationResult run(Transaction transaction, long maxBytes, StepExecutor executor) {
    var results = TransactionResult.newBuilder().setSucceeded(outcomes.remove());
    for (Operation step : OperationInfo.branch(transaction, results.getSucceeded())) {
      OperationResult result;
      if (step.hasTransaction()) {
        result = run(step.getTransaction(), maxBytes, executor);
      } else {
        result = executor.execute(step, usedBytes);
        usedBytes += Results.valueBytes(result);
      }
      if (result.hasRejected()) {
        return result;
      }
      if (usedBytes > maxBytes) {
        return Results.tooLarge(maxBytes);
      }
      results.addResults(result);
    }
    return OperationResult.newBuilder().setTransaction(results).build();
  }

  private boolean isSatisfied(Compare compare) {
    if (!compare.hasDocument()) {
      KeyValue record =
          compare.hasEnd() ? decidingRecord(compare) : keys.get(Bytes.copyOf(compare.getKey()));
      return record == null
          ? !compare.hasValue() && isSatisfied(compare, ABSENT)
          : isSatisfied(compare, record);
    }
    Compare inner = compare.getDocument().getCompare();
    Document found = DocumentTable.find(state, compare.getDocument());

    return isSatisfied(inner, found == null ? ABSENT : asRecord(found));
  }

  /** Returns the first record of a range that fails the comparison, or else its last record. */
  private @Nullable KeyValue decidingRecord(Compare compare) {
    var last = new KeyValue[1];
    keys.visit(
        Bytes.copyOf(compare.getKey()),
        Bytes.copyOf(compare.getEnd()),
        false,
        row -> {
          last[0] = row.load(compare.hasValue());
          return isSatisfied(compare, last[0]);
        });
    return last[0];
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
          case VALUE -> {
            // Copying all of a large operand for each key of a range would be uncounted work.
            int length = Math.min(compare.getValue().size(), record.value().size() + 1);
            yield record.value().compareTo(Bytes.copyOf(compare.getValue().substring(0, length)));
          }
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
