package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.OperationResult;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the ranges in writes pass each tombstone about once, and still find every key. */
class EmptyRangesTest {
  private static final int KEYS = 20_000;

  @AutoClose private final Engine engine;

  /** Gives access to RocksDB's counters, which belong to the thread and not to a database. */
  @AutoClose private final RocksStore other;

  private long index;

  EmptyRangesTest(@TempDir Path directory) {
    engine = Engine.open(directory.resolve("engine"), StoreOptions.DEFAULT);
    other = new StateDirectory(directory.resolve("other")).open(StoreOptions.SMALL);
  }

  @Test
  void repeatedRangesDoNotPassTheSameTombstonesAgain() {
    put(0, KEYS);
    // A snapshot keeps compactions from removing the tombstones.
    try (var _ = engine.view()) {
      delete(0, KEYS);
      long before = passedTombstones();
      for (int round = 0; round < 3; round++) {
        put(KEYS / 2 + round, KEYS / 2 + round + 1);
        var transaction =
            TestOperations.of(it -> {
              for (int i = 0; i < 128; i++) {
                it.getTransactionBuilder()
                    .addThenBuilder()
                    .setGetRange(range(i, KEYS - i, i % 2 == 1, 0));
              }
            });
        OperationResult result = apply(List.of(transaction)).getTransaction().getResults(127);
        assertEquals(round + 1, result.getGetRange().getKvsCount());
      }
      long passed = passedTombstones() - before;
      assertTrue(passed >= KEYS / 2 && passed < 2L * KEYS, passed + " tombstones were passed");
    }
  }

  @Test
  @Tag("integration") // slow
  void rangesAgreeWithAModel() {
    var model = new TreeSet<Integer>();
    Seeds.check(
        3,
        random -> {
          for (int step = 0; step < 300; step++) {
            int from = random.nextInt(6000);
            int to = from + 1 + random.nextInt(random.nextBoolean() ? 3 : 4000);
            switch (random.nextInt(6)) {
              case 0 -> {
                put(from, to);
                IntStream.range(from, to).forEach(model::add);
              }
              case 1, 2 -> {
                delete(from, to);
                model.subSet(from, to).clear();
              }
              default -> {
                boolean descending = random.nextBoolean();
                boolean unbounded = random.nextInt(4) == 0;
                int limit = 1 + random.nextInt(20);
                var range = range(from, to, descending, limit).toBuilder();
                var get =
                    TestOperations.of(it -> it.setGetRange(unbounded ? range.clearEnd() : range));
                var keys = model.subSet(from, true, unbounded ? Integer.MAX_VALUE : to, false);
                assertEquals(
                    (descending ? keys.descendingSet() : keys)
                        .stream().limit(limit).map(EmptyRangesTest::key).toList(),
                    apply(List.of(get)).getGetRange().getKvsList().stream()
                        .map(kv -> Bytes.copyOf(kv.getKey()))
                        .toList());
              }
            }
          }
        });
  }

  private long passedTombstones() {
    return other.use("counting", db -> db.getPerfContext().getInternalDeleteSkippedCount());
  }

  private static GetRange range(int from, int to, boolean descending, int limit) {
    return GetRange.newBuilder()
        .setStart(key(from).toByteString())
        .setEnd(key(to).toByteString())
        .setDescending(descending)
        .setLimit(limit)
        .build();
  }

  private void put(int from, int to) {
    for (int first = from; first < to; first += 500) {
      apply(
          IntStream.range(first, Math.min(to, first + 500))
              .mapToObj(i -> TestOperations.put(key(i), Bytes.EMPTY))
              .toList());
    }
  }

  private void delete(int from, int to) {
    for (int first = from; first < to; first += 500) {
      apply(
          IntStream.range(first, Math.min(to, first + 500))
              .mapToObj(i -> TestOperations.delete(key(i)))
              .toList());
    }
  }

  private OperationResult apply(List<? extends Command> commands) {
    index++;
    var entry = new Entry(index, index, commands.stream().map(ProposedCommand::of).toList());
    return engine.apply(1, index, entry).getLast().result();
  }

  private static Bytes key(int number) {
    return Bytes.utf8(String.format(Locale.ROOT, "key%08d", number));
  }
}
