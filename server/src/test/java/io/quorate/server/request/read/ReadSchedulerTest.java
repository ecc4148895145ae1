package io.quorate.server.request.read;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.command.Bytes;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ReadSchedulerTest {
  private static final int CPUS = 2;
  private static final int LARGE = 2 * ReadScheduler.SMALL_READ_UNITS;

  private final AtomicLong appliedIndex = new AtomicLong();
  private final AtomicLong nanos = new AtomicLong();
  private final ReadScheduler scheduler = new ReadScheduler(CPUS, appliedIndex::get, nanos::get);
  private final CompletableFuture<Void> unblock = new CompletableFuture<>();
  private final AtomicInteger blocked = new AtomicInteger();
  private EngineReplica replica;

  @BeforeEach
  void open(@TempDir Path directory) {
    replica = new EngineReplica(directory);
    replica.put(1, 1, "key", "value");
  }

  @AfterEach
  void close() {
    unblock.complete(null);
    scheduler.close();
    assertEquals(0, scheduler.largeReads());
    replica.close();
  }

  private static RequestContext from(String client) {
    return new RequestContext(
        Deadline.after(Duration.ofHours(1)), new Caller(Caller.Origin.CLIENT, client));
  }

  private static RequestContext impatient(String client) {
    return from(client).withDeadline(Deadline.after(Duration.ofMillis(200)));
  }

  private CompletableFuture<Long> read(RequestContext call, long records, Runnable then) {
    return scheduler.submit(
        call,
        meter -> {
          try (StateView view = replica.view()) {
            StateView metered = meter.apply(view);
            for (long i = 0; i < records; i++) {
              metered.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 100, true);
            }
            then.run();
            return records;
          }
        });
  }

  private CompletableFuture<Long> read(RequestContext call, long records) {
    return read(call, records, () -> {});
  }

  /** Starts reads that keep their turn once they have done their work. */
  private List<CompletableFuture<Long>> block(int reads, long records) {
    Runnable wait =
        () -> {
          blocked.incrementAndGet();
          unblock.join();
        };
    return IntStream.range(0, reads).mapToObj(_ -> read(from("noisy"), records, wait)).toList();
  }

  @Test
  void excessLargeReadsAreRejectedWhileSmallOnesAndOtherClientsAreAdmitted() {
    var reads = block(116, LARGE);
    assertEquals(
        ErrorCode.OVERLOADED,
        Failures.of(CompletableFuture.anyOf(reads.toArray(CompletableFuture[]::new))).getCode());
    read(from("noisy"), 10).join();
    var other = read(from("quiet"), LARGE);
    await().until(() -> scheduler.largeReads() == 116 && blocked.get() == CPUS);
    unblock.complete(null);
    other.join();
  }

  @Test
  void aLargeReadGetsTurnsNextToEndlessOnes() {
    var endless =
        IntStream.range(0, 10).mapToObj(_ -> read(from("noisy"), Long.MAX_VALUE)).toList();
    await().until(() -> scheduler.largeReads() == 10);
    var other = read(from("quiet"), LARGE);
    await().until(() -> nanos.addAndGet(Duration.ofMillis(10).toNanos()) > 0 && other.isDone());
    other.join();
    assertFalse(endless.stream().anyMatch(CompletableFuture::isDone));
  }

  @Test
  void waitingReadsObserveTheirDeadlines() {
    var _ = block(CPUS, LARGE);
    await().until(() -> blocked.get() == CPUS);
    assertEquals(ErrorCode.TIMEOUT, Failures.of(read(impatient("quiet"), LARGE)).getCode());
    var _ = block(100, 1);
    assertEquals(ErrorCode.TIMEOUT, Failures.of(read(impatient("noisy"), 1)).getCode());
    read(from("quiet"), 1).join();
  }

  @Test
  void canceledReadsStopWhetherTheyRunOrWait() {
    var canceled = new AtomicBoolean();
    var call = from("noisy").withCancellation(canceled::get);
    var reads = IntStream.range(0, 10).mapToObj(_ -> read(call, Long.MAX_VALUE)).toList();
    await().until(() -> scheduler.largeReads() == 10);
    canceled.set(true);
    reads.forEach(read -> assertEquals(ErrorCode.UNAVAILABLE, Failures.of(read).getCode()));
  }

  @Test
  void largeReadsLeaveACpuWhileEntriesAreApplied() {
    appliedIndex.incrementAndGet();
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    var _ = block(1, LARGE);
    await().until(() -> blocked.get() == 1);
    assertEquals(ErrorCode.TIMEOUT, Failures.of(read(impatient("quiet"), LARGE)).getCode());
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    read(from("quiet"), LARGE).join();
  }

  @Test
  void aReadThatWaitsInsideAScanLetsTheStoreClose() {
    var _ = block(CPUS, LARGE);
    await().until(() -> blocked.get() == CPUS);
    var waiting = read(from("quiet"), LARGE);
    await().until(() -> scheduler.largeReads() == CPUS + 1);
    replica.close();
    assertThrows(CompletionException.class, waiting::join);
  }
}
