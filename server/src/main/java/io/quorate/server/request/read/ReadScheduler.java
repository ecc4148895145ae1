package io.quorate.server.request.read;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.engine.ReadMeter;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.FairLimit;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestTrace;
import io.quorate.server.concurrent.FairSemaphore;
import io.quorate.server.concurrent.FairSemaphore.Permit;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the reads whose cost is not known in advance, so that small ones never wait for large ones.
 *
 * <p>Every read starts as a small one. After {@link #SMALL_READ_UNITS} of work, it gives up its
 * place among the small reads, and continues in time slices that rotate between clients. It keeps
 * its thread while it waits, so no work is repeated. See docs/development/design/isolation.md.
 * Thread-safe.
 */
final class ReadScheduler implements AutoCloseable {
  /** The work after which a read is large, in the units of {@link ReadMeter#work}. */
  static final int SMALL_READ_UNITS = 1024;

  private static final int CHECK_INTERVAL_UNITS = 128;
  private static final long SLICE_NANOS = Duration.ofMillis(10).toNanos();

  /** How long large reads leave a quarter of the CPUs unused after a log entry was applied. */
  private static final long REPLICATION_NANOS = Duration.ofMillis(100).toNanos();

  /** How often a waiting read checks whether it should stop. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private static final int RETRY_AFTER_MS = 100;

  /** Platform threads, because a virtual thread inside RocksDB would pin its carrier. */
  private final ExecutorService threads =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          1,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          NodeThreads.platform().name("quorate-read-", 0).factory());

  /** The reads that wait for this semaphore are limited by their request memory. */
  private final FairSemaphore smallReads;

  /** Lets only a few reads of each client proceed, so that they do not all finish late. */
  private final FairSemaphore activeReads;

  private final FairSemaphore slices;

  @GuardedBy("this")
  private final FairLimit largeReads;

  private final int cpus;
  private final LongSupplier appliedIndex;
  private final LongSupplier nanoTime;
  private volatile boolean closed;

  // Guarded by slices.
  private long lastIndex;
  private long lastCheckNanos;
  private boolean replicating;

  ReadScheduler(int cpus, LongSupplier appliedIndex, LongSupplier nanoTime) {
    this.cpus = cpus;
    this.appliedIndex = appliedIndex;
    this.nanoTime = nanoTime;
    this.lastCheckNanos = nanoTime.getAsLong();
    int perClient = Math.max(4, cpus);
    smallReads = new FairSemaphore(() -> 4 * perClient, 2 * perClient);
    activeReads = new FairSemaphore(() -> Integer.MAX_VALUE, perClient);
    slices = new FairSemaphore(this::usableCpus, cpus);
    largeReads = new FairLimit(128 + 8L * cpus);
  }

  private int usableCpus() {
    long now = nanoTime.getAsLong();
    if (now - lastCheckNanos >= REPLICATION_NANOS) {
      long index = appliedIndex.getAsLong();
      replicating = index != lastIndex;
      lastIndex = index;
      lastCheckNanos = now;
    }
    return replicating ? Math.max(1, cpus * 3 / 4) : cpus;
  }

  /**
   * Runs a read on another thread.
   *
   * @param read receives a function that meters a view. Reading from the metered view may block,
   *     and throws a {@link RequestException} if the read must stop
   */
  <T> CompletableFuture<T> submit(RequestContext call, Function<UnaryOperator<StateView>, T> read) {
    var task = new Task(call);
    var result = new CompletableFuture<T>();
    NodeThreads.whenDone(
        task.place.granted().orTimeout(call.deadline().remaining().toNanos(), TimeUnit.NANOSECONDS),
        (_, _) -> {
          Runnable run = () -> task.run(read, result);
          // A read that can only fail needs no platform thread.
          AsyncCalls.executeOrRun(
              closed || task.hasExpiredInQueue() ? AsyncCalls.VIRTUAL_THREADS : threads, run);
        });
    return result;
  }

  /** Returns the number of large reads that are running or waiting. */
  synchronized long largeReads() {
    return largeReads.used();
  }

  private synchronized void countLargeRead(ClientKey client, int delta) {
    if (delta > 0 && !largeReads.hasRoom(client, delta)) {
      throw new LimitExceededException(
          RETRY_AFTER_MS,
          "this node is serving %d large reads, %d of them for this client; retry later, or send fewer at once"
              .formatted(largeReads.used(), largeReads.heldBy(client)));
    }
    largeReads.add(client, delta);
  }

  /** One read. Confined to its thread once it has started. */
  private final class Task implements ReadMeter {
    private final RequestContext call;
    private final ClientKey client;

    /** The permit of {@link #smallReads}, and later that of {@link #activeReads}. */
    private Permit place;

    private @Nullable Permit slice;
    private @Nullable StateView view;
    private boolean large;
    private boolean active;
    private long unitsUntilCheck = SMALL_READ_UNITS;
    private long sliceStartNanos;
    private final long submittedNanos = nanoTime.getAsLong();
    private long pausedNanos;
    private long totalUnits;

    /** When {@link #idle} was last called, or null if the read has worked since. */
    private @Nullable Long idleSinceNanos;

    Task(RequestContext call) {
      this.call = call;
      this.client = call.caller().client();
      this.place = smallReads.request(client);
    }

    boolean hasExpiredInQueue() {
      return place.granted().isCompletedExceptionally();
    }

    <T> void run(Function<UnaryOperator<StateView>, T> read, CompletableFuture<T> result) {
      try {
        // Completing the future may encode a large response, which counts as part of the read.
        result.complete(measure(read));
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
      } finally {
        if (slice != null) {
          slice.close();
        }
        place.close();
        countLargeRead(client, large ? -1 : 0);
      }
    }

    private <T> T measure(Function<UnaryOperator<StateView>, T> read) {
      long queuedNanos = nanoTime.getAsLong() - submittedNanos;
      try {
        checkWanted();
        return read.apply(opened -> {
          view = opened;
          return opened.metered(this);
        });
      } finally {
        endIdleTime();
        RequestTrace trace = call.trace();
        if (trace != null) {
          trace.onScheduledRead(queuedNanos, pausedNanos, totalUnits);
        }
      }
    }

    @Override
    public void reserve(long heapBytes) {
      call.memory().grow(heapBytes);
    }

    @Override
    public void work(long units) {
      endIdleTime();
      totalUnits += units;
      unitsUntilCheck -= units;
      if (unitsUntilCheck < 0) {
        unitsUntilCheck = CHECK_INTERVAL_UNITS;
        awaitTurn();
      }
    }

    @Override
    public void idle() {
      endIdleTime();
      idleSinceNanos = nanoTime.getAsLong();
      becomeLarge();
      if (slice != null) {
        slice.close();
        slice = null;
      }
    }

    private void endIdleTime() {
      if (idleSinceNanos != null) {
        pausedNanos += nanoTime.getAsLong() - idleSinceNanos;
        idleSinceNanos = null;
      }
    }

    private void becomeLarge() {
      checkWanted();
      if (!large) {
        countLargeRead(client, 1);
        large = true;
        place.close();
      }
    }

    private void awaitTurn() {
      becomeLarge();
      if (!active) {
        active = true;
        place = activeReads.request(client);
        await(place);
      }
      Permit previous = slice;
      if (previous == null || nanoTime.getAsLong() - sliceStartNanos >= SLICE_NANOS) {
        // Join the queue first, or a client with several reads would get two turns in a row.
        Permit next = slices.request(client);
        slice = next;
        if (previous != null) {
          previous.close();
        }
        await(next);
        sliceStartNanos = nanoTime.getAsLong();
      }
    }

    private void await(Permit permit) {
      var granted = new CountDownLatch(1);
      NodeThreads.whenDone(permit.granted(), (_, _) -> granted.countDown());
      long start = nanoTime.getAsLong();
      try {
        while (!Uninterruptibles.awaitUninterruptibly(granted, POLL_INTERVAL)) {
          checkWanted();
        }
      } finally {
        pausedNanos += nanoTime.getAsLong() - start;
      }
    }

    private void checkWanted() {
      if (closed) {
        throw RequestException.unavailable("the node is stopping");
      }
      if (call.canceled().getAsBoolean()) {
        throw RequestException.unavailable("the client canceled the read");
      }
      if (call.deadline().isPast() || hasExpiredInQueue()) {
        throw RequestException.timeout(
            Outcome.NOT_APPLIED,
            large
                ? "the deadline passed during a large read (this node is serving %d); read less, add an index, or use a longer timeout"
                    .formatted(largeReads())
                : "the deadline passed while the read was waiting for other reads");
      }
      if (view != null) {
        // The store cannot close while this read is inside a scan.
        view.checkOpen();
      }
    }
  }

  /** Stops all reads, and waits for those that have started. */
  @Override
  public void close() {
    closed = true;
    threads.close();
  }
}
