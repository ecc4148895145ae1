package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.GetRangeResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Transaction;
import io.quorate.testing.TestSeed;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares random ranges and nested transactions, as writes and as reads, with a sorted map. */
@Tag("integration") // slow
class RangeModelTest extends EngineFixture {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final long LEASE = 1;

  private final long seed = TestSeed.value();
  private final Random random = new Random(seed);
  private TreeMap<ByteString, KeyValue> model = new TreeMap<>(ORDER);
  private long revision;
  private boolean changed;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void matchesTheModel(boolean largeOperations) {
    driver.run(new Command.Configure(0, 0, 0, 0, 0, 0).withFlags(false, false, largeOperations));
    var grant = ProposedCommand.of(TestOperations.grantLease(LEASE, 1_000_000_000));
    revision = driver.entry(grant).getFirst().result().getObservedRevision();
    for (int round = 0; round < 2000; round++) {
      // With several commands in an entry, ranges must merge the batch with the store.
      var commands =
          Stream.generate(() -> ProposedCommand.of(new ClientOperation(operation(0, true))))
              .limit(1 + random.nextInt(5))
              .toArray(ProposedCommand[]::new);
      var applied = driver.entry(commands);
      for (int i = 0; i < commands.length; i++) {
        checkWrite(commands[i].operation(), applied.get(i).result());
      }
      checkRead(operation(0, false));
    }
  }

  private void checkWrite(Operation operation, OperationResult actual) {
    var before = new TreeMap<>(model);
    changed = false;
    OperationResult expected = run(operation, before);
    if (expected.hasRejected()) {
      model = before;
    } else if (changed) {
      assertEquals(++revision, actual.getRevision(), "seed " + seed);
    }
    check(operation, expected, actual);
  }

  private void checkRead(Operation operation) {
    OperationResult expected = run(operation, model);
    long bytes = Results.valueBytes(expected);
    try (StateView view = driver.engine.view()) {
      check(operation, expected, view.evaluate(operation, Long.MAX_VALUE));
      if (operation.hasGetRange() && !operation.getGetRange().getKeysOnly()) {
        check(operation, expected, view.evaluate(operation, bytes));
      }
      if (bytes > 0) {
        check(operation, rejected(ErrorCode.TOO_LARGE), view.evaluate(operation, bytes - 1));
      }
    }
  }

  private void check(Operation operation, OperationResult expected, OperationResult actual) {
    assertEquals(
        expected,
        actual.hasRejected()
            ? rejected(Driver.reason(actual))
            : TestResults.withoutRevision(actual),
        () -> "seed " + seed + ": " + operation);
  }

  private static OperationResult rejected(ErrorCode code) {
    return Results.rejected(code, "");
  }

  private OperationResult run(Operation operation, Map<ByteString, KeyValue> before) {
    var result = OperationResult.newBuilder();
    if (operation.hasPut()) {
      return put(operation.getPut());
    } else if (operation.hasGetRange()) {
      result.setGetRange(getRange(operation.getGetRange()));
    } else if (operation.hasDeleteRange()) {
      DeleteRange range = operation.getDeleteRange();
      List<KeyValue> deleted = within(model, range.getStart(), range.getEnd());
      changed |= model.values().removeAll(deleted);
      result
          .getDeleteRangeBuilder()
          .setDeleted(deleted.size())
          .addAllPrevious(range.getReturnPrevious() ? deleted : List.of());
    } else {
      Transaction transaction = operation.getTransaction();
      boolean holds = transaction.getComparesList().stream().allMatch(each -> holds(each, before));
      var results = result.getTransactionBuilder().setSucceeded(holds);
      for (Operation step : holds ? transaction.getThenList() : transaction.getOtherwiseList()) {
        OperationResult stepResult = run(step, before);
        if (stepResult.hasRejected()) {
          return stepResult;
        }
        results.addResults(stepResult);
      }
    }
    return result.build();
  }

  private OperationResult put(Put put) {
    KeyValue old = model.getOrDefault(put.getKey(), KeyValue.getDefaultInstance());
    if (old.getVersion() == 0 && (put.getKeepValue() || put.getKeepLease())) {
      return rejected(ErrorCode.PRECONDITION_FAILED);
    }
    var record =
        KeyValue.newBuilder()
            .setKey(put.getKey())
            .setValue(put.getKeepValue() ? old.getValue() : put.getValue())
            .setLeaseId(put.getKeepLease() ? old.getLeaseId() : put.getLeaseId())
            .setVersion(old.getVersion() + 1)
            .setRevision(revision + 1)
            .setCreateRevision(old.getVersion() == 0 ? revision + 1 : old.getCreateRevision());
    model.put(put.getKey(), record.build());
    changed = true;
    var result = OperationResult.newBuilder();
    result
        .getPutBuilder()
        .setVersion(record.getVersion())
        .setCreateRevision(record.getCreateRevision());
    return result.build();
  }

  private GetRangeResult.Builder getRange(GetRange range) {
    List<KeyValue> all = within(model, range.getStart(), range.getEnd());
    Comparator<KeyValue> order =
        switch (range.getOrder()) {
          case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
          case CREATE_REVISION -> Comparator.comparingLong(KeyValue::getCreateRevision);
          case REVISION -> Comparator.comparingLong(KeyValue::getRevision);
          case VALUE -> Comparator.comparing(KeyValue::getValue, ORDER);
          default -> Comparator.comparing(KeyValue::getKey, ORDER);
        };
    List<KeyValue> matches =
        all.stream()
            .filter(_ -> !range.getCountOnly())
            .filter(kv -> kv.getRevision() >= range.getMinRevision())
            .filter(kv -> kv.getRevision() <= orUnlimited(range.getMaxRevision()))
            .filter(kv -> kv.getCreateRevision() >= range.getMinCreateRevision())
            .filter(kv -> kv.getCreateRevision() <= orUnlimited(range.getMaxCreateRevision()))
            .sorted(range.getDescending() ? order.reversed() : order)
            .map(kv -> range.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv)
            .toList();
    return GetRangeResult.newBuilder()
        .setKeysOnly(range.getKeysOnly())
        .addAllKvs(matches.stream().limit(orUnlimited(range.getLimit())).toList())
        .setMore(matches.size() > orUnlimited(range.getLimit()))
        .setCount(range.getCount() || range.getCountOnly() ? all.size() : 0);
  }

  private static long orUnlimited(long limit) {
    return limit == 0 ? Long.MAX_VALUE : limit;
  }

  private static boolean holds(Compare compare, Map<ByteString, KeyValue> state) {
    List<KeyValue> records =
        compare.hasEnd()
            ? within(state, compare.getKey(), compare.getEnd())
            : state.values().stream().filter(kv -> kv.getKey().equals(compare.getKey())).toList();
    return records.isEmpty()
        ? !compare.hasValue() && holds(compare, KeyValue.getDefaultInstance())
        : records.stream().allMatch(record -> holds(compare, record));
  }

  private static boolean holds(Compare compare, KeyValue record) {
    int order =
        compare.hasValue()
            ? ORDER.compare(record.getValue(), compare.getValue())
            : Long.compare(record.getVersion(), compare.getVersion());
    return List.of(order == 0, order != 0, order < 0, order > 0).get(compare.getRelationValue());
  }

  private static List<KeyValue> within(
      Map<ByteString, KeyValue> state, ByteString start, ByteString end) {
    return state.values().stream()
        .filter(kv -> ORDER.compare(kv.getKey(), start) >= 0)
        .filter(kv -> end.isEmpty() || ORDER.compare(kv.getKey(), end) < 0)
        .toList();
  }

  private Operation operation(int depth, boolean writes) {
    var operation = Operation.newBuilder();
    if (depth < 3 && oneIn(3)) {
      var transaction = operation.getTransactionBuilder();
      var compare =
          transaction.addComparesBuilder().setKey(key()).setRelationValue(random.nextInt(4));
      var _ = oneIn(2) ? compare.setValue(value()) : compare.setVersion(random.nextInt(3));
      if (oneIn(2)) {
        compare.setEnd(bound());
      }
      for (int i = random.nextInt(4); i > 0; i--) {
        transaction
            .addThen(operation(depth + 1, writes))
            .addOtherwise(operation(depth + 1, writes));
      }
    } else if (!writes || oneIn(3)) {
      operation
          .getGetRangeBuilder()
          .setStart(bound())
          .setEnd(bound())
          .setLimit(random.nextInt(4))
          .setOrderValue(random.nextInt(5))
          .setDescending(oneIn(2))
          .setKeysOnly(oneIn(4))
          .setCount(oneIn(2))
          .setCountOnly(oneIn(8))
          .setMinRevision(filter())
          .setMaxRevision(filter())
          .setMinCreateRevision(filter())
          .setMaxCreateRevision(filter());
    } else if (oneIn(10)) {
      ByteString start = key();
      operation
          .getDeleteRangeBuilder()
          .setStart(start)
          .setEnd(oneIn(4) ? ByteString.EMPTY : start.concat(key()))
          .setComplete(oneIn(2))
          .setReturnPrevious(oneIn(2));
    } else {
      var put = operation.getPutBuilder().setKey(key());
      var _ = oneIn(8) ? put.setKeepValue(true) : put.setValue(value());
      var _ = oneIn(8) ? put.setKeepLease(true) : put.setLeaseId(oneIn(2) ? LEASE : 0);
    }
    return operation.build();
  }

  private long filter() {
    return oneIn(6) ? Math.max(0, revision - random.nextInt(30)) : 0;
  }

  private ByteString bound() {
    return oneIn(3) ? ByteString.EMPTY : key();
  }

  private ByteString key() {
    byte[] key = new byte[1 + random.nextInt(2)];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) random.nextInt(-1, 3);
    }
    return ByteString.copyFrom(key);
  }

  private ByteString value() {
    return ByteString.copyFromUtf8((oneIn(2) ? "a" : "é").repeat(100 * random.nextInt(3)));
  }

  private boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }
}
