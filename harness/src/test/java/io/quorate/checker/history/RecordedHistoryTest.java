package io.quorate.checker.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checker.InitialState;
import io.quorate.checker.LinearizabilityChecker;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.Recorder;
import io.quorate.history.RecorderOptions;
import io.quorate.history.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@link History} reads the files that a {@link Recorder} writes. */
class RecordedHistoryTest {
  @TempDir Path directory;

  private Path file() {
    return directory.resolve("history.jsonl");
  }

  @Test
  void readsRecordedOperations() throws IOException {
    try (var recorder = Recorder.open(file(), "s", RecorderOptions.DEFAULTS)) {
      recorder
          .invoke(OperationKind.WRITE, "a\"é", "1")
          .ok(new OperationCompletion(new Version(7, 1), "n1", "3-4", null, null));
      recorder.invoke(OperationKind.WRITE, "b", "2").fail();
      recorder.invoke(OperationKind.WRITE, "c", "3").info(OperationCompletion.NONE.withAttempts(4));
      recorder
          .invoke(OperationKind.READ, "a\"é", null)
          .ok("1", new OperationCompletion(null, "n2", null, "session", 12L));
      recorder
          .invoke(OperationKind.WRITE, "d", "4", new Version(7, 1))
          .fail(OperationCompletion.rejected(new Version(0, 2)));
    }
    var operations = History.read(file()).operations();
    assertEquals(5, operations.size());
    var write = operations.get(0);
    assertEquals("a\"é", write.key());
    assertEquals(new Version(7, 1), write.version());
    assertEquals("s", write.session());
    assertEquals(Outcome.FAIL, operations.get(1).outcome());
    assertEquals(Outcome.INFO, operations.get(2).outcome());
    assertEquals(4L, operations.get(2).details().attempts());
    assertNull(write.details().attempts());
    assertEquals(12L, operations.get(3).details().stalenessMs());
    assertEquals("1", operations.get(3).result());
    assertEquals(new Version(7, 1), operations.get(4).details().expected());
    assertEquals(new Version(0, 2), operations.get(4).version());
  }

  @Test
  void readsLockAndScanDetails() throws IOException {
    try (var recorder = Recorder.open(file(), "", RecorderOptions.DEFAULTS)) {
      recorder
          .invoke(OperationKind.ACQUIRE, "lock", null)
          .ok(7L, OperationCompletion.granted(7, 99));
      recorder
          .invoke(OperationKind.WRITE, "data", "1")
          .ok(OperationCompletion.fenced(7, new Version(3, 1)));
      recorder
          .invoke(OperationKind.SCAN, null, null)
          .ok(List.of("a", "b"), OperationCompletion.page("first", 12, "n1"));
    }
    var operations = History.read(file()).operations();
    assertEquals(7L, operations.get(0).details().fence());
    assertEquals(99L, operations.get(0).details().until());
    assertEquals(7L, operations.get(1).details().fence());
    assertEquals(new Version(3, 1), operations.get(1).version());
    var page = operations.get(2);
    assertEquals(List.of("a", "b"), page.result());
    assertEquals("first", page.details().scan());
    assertEquals(12L, page.details().index());
  }

  @Test
  void manyThreadsRecordALinearizableMap() throws Exception {
    var map = new ConcurrentHashMap<String, String>();
    try (var recorder = Recorder.open(file(), "", RecorderOptions.DEFAULTS)) {
      var threads = Executors.newFixedThreadPool(8);
      for (var thread = 0; thread < 8; thread++) {
        var name = thread;
        threads.execute(() -> {
          for (var i = 0; i < 1_000; i++) {
            var key = "k" + i % 7;
            var value = name + "-" + i;
            var write = recorder.invoke(OperationKind.WRITE, key, value);
            map.put(key, value);
            write.ok(OperationCompletion.NONE);
            var read = recorder.invoke(OperationKind.READ, key, null);
            read.ok(map.get(key), OperationCompletion.NONE);
          }
        });
      }
      threads.shutdown();
      assertTrue(threads.awaitTermination(60, TimeUnit.SECONDS));
    }
    var history = History.read(file());
    assertEquals(16_000, history.operations().size());
    var report = new LinearizabilityChecker(InitialState.ABSENT).check(history);
    assertTrue(report.isValid(), report::toString);
  }

  @Test
  void marksAKeyAsDroppedWhenTheRecorderIsFull() throws IOException {
    Recorder.Statistics statistics;
    try (var recorder = Recorder.open(file(), "", RecorderOptions.DEFAULTS.withCapacity(1))) {
      for (var i = 0; i < 100_000 && recorder.statistics().dropped() == 0; i++) {
        recorder.invoke(OperationKind.WRITE, "a", "v" + i).ok(OperationCompletion.NONE);
      }
      statistics = recorder.statistics();
    }
    assertTrue(statistics.dropped() > 0, statistics::toString);
    var history = History.read(file());
    assertTrue(history.droppedKeys().contains("a"));
    assertFalse(history.byKey().containsKey("a"));
    var report = new LinearizabilityChecker(InitialState.ABSENT).check(history);
    assertFalse(report.isValid());
    assertTrue(report.unknowns().get(0).contains("key a"), report::toString);
  }

  @Test
  void ignoresOperationsAfterClose() throws IOException {
    var recorder = Recorder.open(file(), "", RecorderOptions.DEFAULTS);
    var open = recorder.invoke(OperationKind.WRITE, "a", "1");
    recorder.close();
    recorder.close();
    open.ok(OperationCompletion.NONE);
    assertFalse(recorder.invoke(OperationKind.WRITE, "a", "2").isRecorded());
    assertEquals(Outcome.INFO, History.read(file()).operations().get(0).outcome());
  }
}
