package io.quorate.chaos.inprocess;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Await;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.TestScale;
import io.quorate.checker.Violation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Partitions a leader that is serving reads, while the other servers elect a new leader and accept
 * a write. The linearizability checker must find a stale read among Apache Ratis' built-in reads.
 * It must find none among the reads made with Quorate's own LeaderReadIndex implementation.
 */
class StaleReadIT {
  private static final int TRIALS = TestScale.of(2, 25);

  /**
   * The number of reads to send to the old leader after the new leader has acknowledged a write.
   * The count applies separately to Apache Ratis' built-in reads and to Quorate's LeaderReadIndex
   * reads.
   */
  private static final int READS = 50;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(5);

  @Test
  void ratisServesStaleReadsWhereTheReadIndexRejectsThem(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path tempDir) throws Exception {
    var register = new RecordedRegister(tempDir);
    try (var group = InJvmGroup.start(tempDir);
        register) {
      for (var trial = 1; trial <= TRIALS; trial++) {
        trial(group, register, trial);
      }
    }
    var ratis = register.checkRatisReads();
    var ours = register.checkReadIndexReads();
    TestLog.line(
        "%d trials: violations in Ratis' linearizable reads: %s; in read index reads: %s",
        TRIALS,
        ratis.violations().stream().map(Violation::explanation).toList(),
        ours.violations().stream().map(Violation::explanation).toList());
    assertEquals(
        1,
        ratis.violations().size(),
        "inconclusive: expected the checker to find one stale read by Ratis");
    // The reported violation must list two operations: a write, and a later read that still
    // returned the old value.
    var shown = ratis.violations().getFirst().operations();
    assertTrue(shown.getFirst().precedes(shown.getLast()), ratis::toString);
    assertTrue(ours.isValid(), ours::toString);
  }

  private static void trial(InJvmGroup group, RecordedRegister register, int number)
      throws Exception {
    var old = group.leader();
    try (var reader = new ReadIndexReader(group, old)) {
      // This read must return the value that was written during the previous partition.
      awaitReadIndexRead(register, reader);
      assertTrue(
          register.write(old, "old" + number, TIMEOUT), "the leader did not acknowledge a write");
      group.awaitQuiet(old);
      // After this read, Ratis considers its leadership confirmed for the current commit index,
      // and serves later reads at that index without contacting the followers.
      register.ratisRead(old, TIMEOUT);
      awaitReadIndexRead(register, reader);
      group.isolateLeader();
      var written = writeElsewhere(group, register, old, "new" + number);
      readDuringFailover(register, old, reader, written);
    } finally {
      group.heal();
    }
  }

  private static void awaitReadIndexRead(RecordedRegister register, ReadIndexReader reader) {
    Await.value(
        "a read through the read index succeeds",
        TIMEOUT,
        () -> Optional.of(register.readIndexRead(reader).get(1, TimeUnit.SECONDS)),
        () -> "the read was rejected");
  }

  /**
   * Writes {@code value} to another server in the background. The future completes once a new
   * leader has acknowledged the write.
   */
  private static Future<String> writeElsewhere(
      InJvmGroup group, RecordedRegister register, InJvmServer old, String value) {
    var written =
        new FutureTask<String>(
            () -> {
              while (true) {
                for (var other : group.othersThan(old)) {
                  if (other.isReadyLeader()
                      && register.write(other, value, Duration.ofSeconds(1))) {
                    return value;
                  }
                  Thread.onSpinWait();
                }
              }
            });
    var _ = Thread.ofPlatform().daemon().start(written);
    return written;
  }

  // Keeps reading from the old leader until the new leader acknowledges the write, using both
  // Ratis' built-in read and Quorate's LeaderReadIndex. These reads may return either the old or
  // the new value.
  private static void readDuringFailover(
      RecordedRegister register, InJvmServer old, ReadIndexReader reader, Future<String> written)
      throws Exception {
    var readsAfter = 0;
    while (readsAfter < READS) {
      readsAfter += written.isDone() ? 1 : 0;
      var _ = register.readIndexRead(reader);
      register.ratisRead(old, SHORT_TIMEOUT);
    }
    // If the background write has failed, this call throws and fails the test.
    written.get();
  }
}
