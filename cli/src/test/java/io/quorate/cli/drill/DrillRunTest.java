package io.quorate.cli.drill;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster;
import io.quorate.client.QuorateClient;
import io.quorate.harness.HarnessException;
import io.quorate.harness.drill.Drill;
import io.quorate.harness.drill.DrillLock;
import io.quorate.harness.drill.DrillReport;
import io.quorate.harness.drill.DrillRun;
import io.quorate.harness.fault.Fault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a drill reverts its faults and deletes its keys regardless of how it finishes. */
@Tag("integration")
class DrillRunTest {
  /** The node that the fake cluster reports as safe to stop. */
  private static final String STOPPABLE_NODE = "n3";

  private final FakeCluster cluster = new FakeCluster();
  private final List<String> calls = new ArrayList<>();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    cluster.close();
  }

  /** A fault that records the calls it receives and fails at a chosen step. */
  private final class RecordingFault implements Fault {
    private final String node;
    private final String failsAt;
    private final Optional<String> unsupportedReason;

    RecordingFault(String node, String failsAt, Optional<String> unsupportedReason) {
      this.node = node;
      this.failsAt = failsAt;
      this.unsupportedReason = unsupportedReason;
    }

    private void step(String name) throws IOException {
      calls.add(name);
      if (name.equals(failsAt)) throw new IOException(name + " failed");
    }

    @Override
    public String node() {
      return node;
    }

    @Override
    public Optional<String> unsupportedReason() {
      return unsupportedReason;
    }

    @Override
    public void prepare() throws IOException {
      step("prepare");
    }

    @Override
    public void inject() throws IOException {
      step("inject");
    }

    @Override
    public void undo() throws IOException {
      step("undo");
    }
  }

  private DrillReport run(Fault... faults) throws Exception {
    return DrillRun.of(
        new DrillRun.Config(
            Drill.FOLLOWER_KILL,
            context -> List.of(faults),
            1,
            Duration.ofMinutes(1),
            Duration.ofSeconds(2),
            () -> QuorateClient.builder().endpoints(cluster.endpoints().split(",")),
            Optional.empty(),
            directory.resolve("history.jsonl"),
            List.of(),
            message -> {}));
  }

  private Fault failingAt(String step) {
    return new RecordingFault(STOPPABLE_NODE, step, Optional.empty());
  }

  private String remainingKeys() {
    return cluster.run("kv", "scan", "quorate-drill/").out();
  }

  @Test
  void aSuccessfulDrillRevertsTheFaultOnce() throws Exception {
    var tentative = new AtomicBoolean();
    cluster.failWith(request -> {
      var key = request.getWrite().getOperation().getPut().getKey().toStringUtf8();
      if (key.endsWith("probe") && request.getWrite().getAcceptTentative()) tentative.set(true);
      return Optional.empty();
    });
    var report = run(failingAt("nowhere"));
    assertTrue(report.passed(), report.reasons()::toString);
    assertFalse(tentative.get(), "the probe must not accept tentative acknowledgments");
    assertEquals(List.of("prepare", "inject", "undo"), calls);
    assertEquals("", remainingKeys());
  }

  @Test
  void revertsAPartiallyInjectedFault() {
    assertThrows(IOException.class, () -> run(failingAt("inject")));
    assertEquals(List.of("prepare", "inject", "undo"), calls);
    assertEquals("", remainingKeys());
  }

  @Test
  void revertsAFaultWhosePreparationFailed() {
    assertThrows(IOException.class, () -> run(failingAt("prepare"), failingAt("nowhere")));
    assertEquals(List.of("prepare", "undo"), calls);
    assertEquals("", remainingKeys());
  }

  @Test
  void retriesAFailedUndo() {
    assertThrows(IOException.class, () -> run(failingAt("undo")));
    assertEquals(List.of("prepare", "inject", "undo", "undo"), calls);
    assertEquals("", remainingKeys());
  }

  @Test
  void injectsFaultsSequentially() throws Exception {
    var report = run(failingAt("nowhere"), failingAt("nowhere"));
    assertEquals(2, report.faults().size());
    assertEquals(List.of("prepare", "inject", "undo", "prepare", "inject", "undo"), calls);
  }

  @Test
  void skipsAnUnsafeFaultAndFailsTheDrill() throws Exception {
    var report = run(failingAt("nowhere"), new RecordingFault("n1", "nowhere", Optional.empty()));
    assertEquals(List.of("prepare", "inject", "undo"), calls);
    assertTrue(
        report.reasons().toString().contains("skipped the fault on n1"),
        report.reasons()::toString);
  }

  @Test
  void rejectsAConcurrentDrill() throws Exception {
    assertEquals(0, cluster.run("kv", "put", DrillLock.KEY, "process 1").code());
    var failure = assertThrows(HarnessException.class, () -> run(failingAt("nowhere")));
    assertEquals(HarnessException.Kind.REFUSED, failure.kind());
    assertTrue(failure.getMessage().contains("another drill is running (process 1)"));
    assertTrue(calls.isEmpty());
    assertEquals(0, cluster.run("kv", "delete", DrillLock.KEY).code());
    assertTrue(run(failingAt("nowhere")).passed());
    Files.delete(directory.resolve("history.jsonl"));
    assertTrue(run(failingAt("nowhere")).passed(), "the lock should have been released");
  }

  @Test
  void waitsForARecentlyRestartedNode() throws Exception {
    cluster.admin().rejectOkToStop(3);
    var report = run(failingAt("nowhere"));
    assertTrue(report.passed(), report.reasons()::toString);
  }

  @Test
  void toleratesAnOutdatedStatusFromOneNode() throws Exception {
    cluster.admin().flap("n2");
    var report = run(failingAt("nowhere"));
    assertTrue(report.passed(), report.reasons()::toString);
  }

  @Test
  void rejectsAnUnsupportedFaultBeforeMakingChanges() {
    var unsupported = new RecordingFault(STOPPABLE_NODE, "nowhere", Optional.of("it needs root"));
    var failure =
        assertThrows(HarnessException.class, () -> run(failingAt("nowhere"), unsupported));
    assertEquals(HarnessException.Kind.REFUSED, failure.kind());
    assertTrue(failure.getMessage().contains("it needs root"), failure::getMessage);
    assertTrue(calls.isEmpty());
    assertFalse(directory.resolve("history.jsonl").toFile().exists());
  }
}
