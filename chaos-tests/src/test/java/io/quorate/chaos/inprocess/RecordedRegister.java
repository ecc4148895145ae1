package io.quorate.chaos.inprocess;

import io.quorate.chaos.Await;
import io.quorate.checker.CheckResult;
import io.quorate.checker.InitialState;
import io.quorate.checker.LinearizabilityChecker;
import io.quorate.checker.history.History;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Recorder;
import io.quorate.history.RecorderOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.protocol.RaftClientReply;

/**
 * Records the operations on a replicated register in three histories: writes, Apache Ratis'
 * built-in linearizable reads, and reads with Quorate's own LeaderReadIndex implementation. Each
 * kind of read is checked separately against all writes.
 */
final class RecordedRegister implements AutoCloseable {
  private static final String KEY = "register";

  /**
   * Recorder options with a large buffer, so that no event is dropped when reads arrive faster than
   * the disk can record them.
   */
  private static final RecorderOptions LARGE_BUFFER =
      RecorderOptions.DEFAULTS.withCapacity(1 << 20);

  private final Path directory;
  private final Recorder writes;
  private final Recorder ratisReads;
  private final Recorder readIndexReads;
  private final AtomicInteger inFlight = new AtomicInteger();

  /** Records to three new files in {@code directory}. */
  RecordedRegister(Path directory) throws IOException {
    this.directory = directory;
    this.writes = Recorder.open(file("writes"), "", LARGE_BUFFER);
    this.ratisReads = Recorder.open(file("ratis-reads"), "", LARGE_BUFFER);
    this.readIndexReads = Recorder.open(file("our-reads"), "", LARGE_BUFFER);
  }

  private Path file(String part) {
    return directory.resolve(part + ".jsonl");
  }

  /**
   * Writes the value and returns whether the write was acknowledged. An unacknowledged write may
   * still take effect.
   */
  boolean write(InJvmServer server, String value, Duration timeout) throws InterruptedException {
    var write = writes.invoke(OperationKind.WRITE, KEY, value);
    var acknowledged = reply(server.write(value), timeout).isPresent();
    if (acknowledged) {
      write.ok(OperationCompletion.NONE);
    } else {
      write.info();
    }
    return acknowledged;
  }

  /**
   * Performs and records a read with Ratis' built-in linearizable read. A read without a response
   * is recorded as failed, which is not a violation.
   */
  void ratisRead(InJvmServer server, Duration timeout) throws InterruptedException {
    var read = ratisReads.invoke(OperationKind.READ, KEY, null);
    reply(server.ratisRead(), timeout)
        .map(reply -> reply.getMessage().getContent().toStringUtf8())
        .ifPresentOrElse(value -> recordResult(read, value), read::fail);
  }

  /**
   * Reads the register with Quorate's LeaderReadIndex implementation and records the read. The
   * future fails if the read fails.
   */
  CompletableFuture<String> readIndexRead(ReadIndexReader reader) {
    var read = readIndexReads.invoke(OperationKind.READ, KEY, null);
    inFlight.incrementAndGet();
    return reader
        .read()
        .whenComplete(
            (value, failure) -> {
              if (failure == null) {
                recordResult(read, value);
              } else {
                read.fail();
              }
              inFlight.decrementAndGet();
            });
  }

  private static void recordResult(RecordedOperation read, String value) {
    // The state machine's initial value is the empty string, which the history represents as an
    // absent key.
    read.ok(value.isEmpty() ? null : value, OperationCompletion.NONE);
  }

  private static Optional<RaftClientReply> reply(
      CompletableFuture<RaftClientReply> call, Duration timeout) throws InterruptedException {
    try {
      return Optional.of(call.get(timeout.toMillis(), TimeUnit.MILLISECONDS))
          .filter(RaftClientReply::isSuccess);
    } catch (ExecutionException | TimeoutException e) {
      return Optional.empty();
    }
  }

  /** Checks Ratis' reads for linearizability. Call this only after {@link #close}. */
  CheckResult checkRatisReads() throws IOException {
    return check("ratis-reads");
  }

  /**
   * Checks that the reads made with Quorate's LeaderReadIndex implementation were linearizable.
   * Call this method only after {@link #close}.
   */
  CheckResult checkReadIndexReads() throws IOException {
    return check("our-reads");
  }

  private CheckResult check(String reads) throws IOException {
    var history = History.read(file("writes"), file(reads));
    return new LinearizabilityChecker(InitialState.ABSENT).check(history);
  }

  /**
   * Waits for in-flight reads to finish and closes the recorders. The wait is short, because a read
   * completes or fails when its round of leadership confirmation ends.
   */
  @Override
  public void close() throws IOException {
    Await.until(
        "all reads have completed",
        Duration.ofSeconds(10),
        () -> inFlight.get() == 0,
        () -> inFlight.get() + " are in flight");
    writes.close();
    ratisReads.close();
    readIndexReads.close();
  }
}
