package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.ElectionDetails;
import io.quorate.command.Entry;
import io.quorate.command.KeyValue;
import io.quorate.command.ProposedCommand;
import io.quorate.store.StateReplacedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateViewTest {
  @TempDir Path directory;

  @Test
  void aViewDoesNotSeeLaterWrites() {
    try (var driver = new Driver(directory)) {
      driver.put("a", "1");
      driver.put("b", "1");
      try (StateView view = driver.engine.view()) {
        driver.put("a", "2");
        driver.run(TestOperations.delete(Bytes.utf8("b")));
        driver.run(TestOperations.grantLease(5, 10_000));
        driver.engine.flush();
        assertEquals(Bytes.utf8("1"), view.get(Bytes.utf8("a")).orElseThrow().value());
        assertEquals(2, view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 1000, false).records().size());
        assertEquals(2, view.applied().index());
        assertTrue(view.lease(5).isEmpty());
        assertEquals(2, view.operations());
        assertTrue(view.scrub().isClean(), "the view matches the digest at its position");
      }
    }
  }

  @Test
  void readsSeveralKeysInOneCall() {
    try (var driver = new Driver(directory)) {
      driver.put("a", "1");
      driver.put("b", "2");
      try (StateView view = driver.engine.view()) {
        driver.put("c", "3");
        List<Bytes> keys = List.of(Bytes.utf8("b"), Bytes.utf8("c"), Bytes.utf8("a"));
        // Call getAll before get, so that getAll reads from the store rather than from the cache.
        List<Optional<KeyValue>> found = view.getAll(keys);
        assertEquals(Bytes.utf8("2"), found.getFirst().orElseThrow().value());
        assertTrue(found.get(1).isEmpty());
        assertEquals(keys.stream().map(view::get).toList(), found);
      }
    }
  }

  /**
   * Checks a multi-key read that needs several batched lookups and in which some keys are already
   * cached.
   */
  @Test
  void readsAHundredKeysInOneCall() {
    try (var driver = new Driver(directory)) {
      List<Bytes> keys = IntStream.range(0, 100).mapToObj(i -> Bytes.utf8("k" + i)).toList();
      for (int i = 0; i < 100; i += 3) {
        driver.put("k" + i, "v" + i);
      }
      try (StateView view = driver.engine.view()) {
        keys.subList(40, 50).forEach(view::get);
        List<Optional<KeyValue>> found = view.getAll(keys);
        for (int i = 0; i < 100; i++) {
          assertEquals(
              i % 3 == 0 ? Optional.of(Bytes.utf8("v" + i)) : Optional.empty(),
              found.get(i).map(KeyValue::value));
        }
      }
    }
  }

  @Test
  void closedViewRejectsReads() {
    try (var driver = new Driver(directory)) {
      driver.put("a", "1");
      StateView view = driver.engine.view();
      assertEquals(1, driver.engine.openViews());
      view.close();
      view.close();
      assertEquals(0, driver.engine.openViews());
      assertThrows(StateReplacedException.class, () -> view.get(Bytes.utf8("a")));
      assertThrows(
          StateReplacedException.class, () -> view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 1000, false));
      assertEquals(1, view.applied().index());
    }
  }

  /**
   * A caller that has been notified of a result must be able to read it, even if the entry has not
   * been written yet.
   */
  @Test
  void newViewWaitsForAnEntryWhoseResultsWereReported() {
    try (var driver = new Driver(directory)) {
      driver.put("a", "1");
      var read = new CompletableFuture<Optional<KeyValue>>();
      Command put =
          TestOperations.put(Bytes.utf8("a"), Bytes.utf8("2"), TestOperations.NONE, 0, false);
      driver.engine.apply(
          1,
          driver.index + 1,
          new Entry(driver.timeMs, driver.timeMs, List.of(ProposedCommand.of(put))),
          results -> {
            assertEquals(2, results.getFirst().result().getPut().getVersion());
            Thread reader =
                Thread.ofPlatform()
                    .start(() -> {
                      try (StateView view = driver.engine.view()) {
                        read.complete(view.get(Bytes.utf8("a")));
                      } catch (RuntimeException e) {
                        read.completeExceptionally(e);
                      }
                    });
            // Wait until the reader thread blocks while opening the view. If the read completes
            // instead, it did not wait for the write.
            while (reader.getState() != Thread.State.BLOCKED && !read.isDone()) {
              Thread.onSpinWait();
            }
          });
      assertEquals(Bytes.utf8("2"), read.join().orElseThrow().value());
    }
  }

  @Test
  void viewsOutliveTheirEngineSafely() {
    var driver = new Driver(directory);
    driver.put("a", "1");
    StateView view = driver.engine.view();
    driver.close();
    driver.close();
    assertThrows(StateReplacedException.class, () -> view.get(Bytes.utf8("a")));
    assertThrows(StateReplacedException.class, driver.engine::view);
    assertThrows(StateReplacedException.class, driver.engine::flush);
    assertThrows(StateReplacedException.class, driver.engine::verifyChecksums);
    assertThrows(StateReplacedException.class, () -> driver.put("b", "1"));
    view.close();
  }

  @Test
  void readersNeverAccessFreedMemoryWhileTheEngineCloses() throws InterruptedException {
    for (int round = 0; round < 10; round++) {
      var driver = new Driver(directory.resolve("round" + round));
      for (int i = 0; i < 20; i++) {
        driver.put("k" + i, "v");
      }
      var failure = new AtomicReference<@Nullable Throwable>();
      var running = new CountDownLatch(3);
      var threads = new ArrayList<Thread>();
      for (int i = 0; i < 3; i++) {
        threads.add(
            Thread.ofPlatform().start(() -> readUntilReplaced(driver.engine, running, failure)));
      }
      running.await();
      driver.close();
      for (Thread thread : threads) {
        thread.join();
      }
      assertNull(failure.get());
    }
  }

  private static void readUntilReplaced(
      Engine engine, CountDownLatch running, AtomicReference<@Nullable Throwable> failure) {
    try (StateView longLivedView = engine.view()) {
      while (true) {
        try (StateView view = engine.view()) {
          assertEquals(20, view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 1 << 20, false).records().size());
          assertTrue(longLivedView.get(Bytes.utf8("k1")).isPresent());
        }
        running.countDown();
      }
    } catch (StateReplacedException expected) {
      // This is expected: a read that races with close must throw instead of crashing the JVM.
    } catch (Throwable e) {
      failure.set(e);
    }
  }

  @Test
  void scanStopsAtItsLimitsAndReturnsAResumeKey() {
    try (var driver = new Driver(directory)) {
      for (String key : new String[] {"a", "b", "c", "d"}) {
        driver.put(key, "12345");
      }
      try (StateView view = driver.engine.view()) {
        var two = view.scan(Bytes.utf8("a"), Bytes.utf8("d"), 2, 1000, false);
        assertEquals(Bytes.utf8("c"), two.resume());
        var rest = view.scan(two.resume(), Bytes.utf8("d"), 2, 1000, false);
        assertEquals(1, rest.records().size());
        assertTrue(rest.resume().isEmpty());
        var few = view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 7, false);
        assertEquals(2, few.records().size());
        assertEquals(Bytes.utf8("c"), few.resume());
        assertEquals(
            1,
            view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 0, false).records().size(),
            "a scan always makes progress");
        KeyValue keyOnly = view.scan(Bytes.EMPTY, Bytes.EMPTY, 1, 1000, true).records().getFirst();
        assertEquals(
            new KeyValue(Bytes.utf8("a"), Bytes.EMPTY, 1, 0, 2, 2, KeyValue.NO_TTL), keyOnly);
      }
    }
  }

  @Test
  void exposesNodesElectionsAndSettings() {
    try (var driver = new Driver(directory)) {
      var node = new Command.RegisterNode("id1", "n1", "g", "r", "h", "0.1", "voter", false);
      driver.run(node);
      driver.run(new Command.RegisterNode("id2", "n2", "g", "r", "h", "0.1", "voter", false));
      driver.run(new Command.ForgetNode("id2", false));
      for (int term = 1; term <= 3; term++) {
        driver.run(election(term));
      }
      driver.run(new Command.Configure(0, 0, 0, 5_000, 0, 0));
      assertEquals(5_000, driver.run(TestOperations.openSession("c")).getSession().getTtlMs());
      try (StateView view = driver.engine.view()) {
        assertEquals(List.of(node), view.nodes());
        assertEquals(List.of(election(3), election(2)), view.elections(2));
        assertEquals(5_000, view.settings().sessionTtlMs());
        assertEquals(4096, view.settings().sessionMaxResults());
        assertEquals(1, view.epoch());
        assertEquals(1, view.generation());
      }
    }
  }

  @Test
  void aRemovedNodeIsRememberedAndAForgottenOneIsNot() {
    try (var driver = new Driver(directory)) {
      for (String id : List.of("removed", "forgotten", "staying")) {
        driver.run(new Command.RegisterNode(id, "n", "g", "r", "h", "0.1", "voter", false));
      }
      driver.run(new Command.ForgetNode("removed", true));
      driver.run(new Command.ForgetNode("forgotten", false));
      driver.run(new Command.ForgetNode("never registered", true));
      try (StateView view = driver.engine.view()) {
        assertEquals(List.of("staying"), view.nodes().stream().map(node -> node.id()).toList());
        assertTrue(view.isRemoved("removed"));
        assertTrue(view.isRemoved("never registered"));
        assertFalse(view.isRemoved("forgotten"));
        assertFalse(view.isRemoved("staying"));
        assertFalse(view.isRemoved("remove"));
      }
      driver.engine.flush();
    }
    try (var driver = new Driver(directory);
        StateView view = driver.engine.view()) {
      assertTrue(view.isRemoved("removed"), "after a restart");
    }
  }

  @Test
  void aRemovedNodeThatRegistersAgainStaysRemoved() {
    try (var driver = new Driver(directory)) {
      driver.run(new Command.ForgetNode("id", true));
      driver.run(new Command.RegisterNode("id", "n", "g", "r", "h", "0.1", "voter", true));
      driver.run(new Command.ForgetNode("id", false));
      try (StateView view = driver.engine.view()) {
        assertTrue(view.isRemoved("id"));
      }
    }
  }

  @Test
  void onlyTheLastRemovedNodesAreRemembered() {
    try (var driver = new Driver(directory)) {
      for (int i = 0; i < 1005; i++) {
        // Use descending IDs, so that key order differs from removal order.
        driver.run(new Command.ForgetNode("id" + (9999 - i), true));
      }
      try (StateView view = driver.engine.view()) {
        assertFalse(view.isRemoved("id9999"));
        assertFalse(view.isRemoved("id9995"), "the fifth removed node is forgotten");
        assertTrue(view.isRemoved("id9994"), "the sixth removed node is remembered");
        assertTrue(view.isRemoved("id8995"), "the last removed node is remembered");
      }
    }
  }

  @Test
  void aLaterRecordOfATermAmendsTheEarlierOne() {
    try (Driver driver = new Driver(directory)) {
      driver.run(election(3));
      driver.run(election(4));
      var amended =
          new Command.RecordElection(
              1,
              3,
              "a",
              "b",
              "timeout",
              "b stalled",
              -1,
              2,
              3,
              new ElectionDetails("pause", 2, 5, 7, true));
      driver.run(amended);
      try (StateView view = driver.engine.view()) {
        assertEquals(List.of(election(4), amended), view.elections(10));
        assertEquals(List.of(election(4)), view.elections(1));
      }
    }
  }

  @Test
  void onlyTheLastElectionsAreKept() {
    try (var driver = new Driver(directory)) {
      for (int term = 1; term <= 1005; term++) {
        driver.run(election(term));
      }
      try (StateView view = driver.engine.view()) {
        assertEquals(1000, view.elections(5000).size());
        assertEquals(1005, view.elections(1).getFirst().term());
      }
    }
  }

  private static Command.RecordElection election(long term) {
    return new Command.RecordElection(
        1, term, "a", "b", "timeout", "why", -1, 2, 3, ElectionDetails.NONE);
  }
}
