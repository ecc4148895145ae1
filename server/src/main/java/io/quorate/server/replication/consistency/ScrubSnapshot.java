package io.quorate.server.replication.consistency;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.digest.RangeDigest;
import io.quorate.engine.Engine;
import io.quorate.engine.View;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.ReadRange;
import io.quorate.proto.internal.v1.Release;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.Niceness;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StateReplacedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * This node's part in a {@link StateComparison}: it holds its state as of one entry and says what
 * is in it, on a thread that takes what others leave of the processors.
 */
public final class ScrubSnapshot implements PeriodicTask.Task, AutoCloseable {
  static final ScrubReport RUNNING = ScrubReport.newBuilder().setResult("running").build();

  private static final Duration CATCH_UP = Duration.ofSeconds(20);
  private static final long STEP_NANOS = Duration.ofMillis(50).toNanos();
  private static final long FORGOTTEN_NANOS = Duration.ofMinutes(1).toNanos();

  private final LocalState state;
  private final Predicate<String> giveUp;
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(NodeThreads.platform().name("quorate-compare").factory());

  /** By the index that each is of. */
  @GuardedBy("this")
  private final SortedMap<Long, View> views = new TreeMap<>();

  /** A comparison is under way. */
  @GuardedBy("this")
  private boolean holds;

  /** Its mark is known, and others do not count. */
  @GuardedBy("this")
  private boolean isFound;

  /** Of the state that is compared; -1 = none is. Only touched by the thread. */
  private long generation = -1;

  /** Not verified yet; null = not listed. Only touched by the thread. */
  private @Nullable Deque<Path> files;

  private volatile long askedNanos;
  private volatile long releasedNanos = System.nanoTime();
  private volatile ScrubReport report = ScrubReport.getDefaultInstance();

  /**
   * @param giveUp see {@link ConsistencyChecker}
   */
  public ScrubSnapshot(LocalState state, Predicate<String> giveUp) {
    this.state = state;
    this.giveUp = giveUp;
  }

  /** Any thread. */
  public CompletableFuture<CompareReply> answer(CompareRequest request) {
    askedNanos = System.nanoTime();
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return step(request).build();
          } catch (
              CorruptStateException damage) { // the leader knows whether this node can be spared
            throw RequestException.corrupt(String.valueOf(damage.getMessage()));
          } catch (StateReplacedException replaced) {
            throw RequestException.unavailable("its data has just been replaced");
          }
        },
        thread);
  }

  private CompareReply.Builder step(CompareRequest request) {
    return switch (request.getStepCase()) {
      case HOLD -> hold();
      case READ -> read(request.getRead());
      case VERIFY -> verify(request.getVerify().getIndex());
      case RELEASE -> release(request.getRelease());
      case STEP_NOT_SET -> throw RequestException.invalid("no step of a comparison is named");
    };
  }

  private CompareReply.Builder hold() {
    Niceness.lower();
    forget();
    String halted = state.haltedBecause();
    if (halted != null) {
      throw RequestException.unavailable("it has halted");
    }
    generation = state.generation();
    synchronized (this) {
      holds = true;
      isFound = false;
    }
    engine(
        engine -> {
          engine.viewMarks(this::take);
          return true;
        });
    return CompareReply.newBuilder();
  }

  private synchronized void take(View view) {
    if (holds && !isFound) {
      views.put(view.applied().index(), view);
    } else {
      view.close();
    }
  }

  private synchronized void forget() {
    holds = false;
    files = null;
    views.values().forEach(View::close);
    views.clear();
    var _ =
        state.ask(
            engine -> {
              engine.viewMarks(null);
              return true;
            });
  }

  private CompareReply.Builder read(ReadRange range) {
    RangeDigest read =
        view(range.getIndex())
            .digest(
                ColumnFamily.valueOf(range.getSpace()),
                bytes(range.getStart()),
                bytes(range.getEnd()),
                range.getMostBytes(),
                range.getList());
    CompareReply.Builder reply =
        CompareReply.newBuilder()
            .setEnd(ByteString.copyFrom(read.end().array()))
            .setRecords(read.records())
            .setBytes(read.bytes())
            .setDigest(ByteString.copyFrom(read.sum().bytes()));
    for (RangeDigest.ReadRecord each : read.listed()) {
      reply
          .addListedBuilder()
          .setKey(ByteString.copyFrom(each.key().array()))
          .setDigest(ByteString.copyFrom(each.hash().bytes()))
          .setUnsound(!each.sound());
    }
    return reply;
  }

  private static Bytes bytes(ByteString from) {
    return Bytes.wrap(from.toByteArray());
  }

  private View view(long index) {
    try {
      state.awaitApplied(index).get(CATCH_UP.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw RequestException.unavailable("it is behind");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RequestException.unavailable("it stops");
    }
    synchronized (this) {
      View view = views.get(index);
      if (view == null) {
        throw RequestException.unavailable("its data has just been replaced");
      }
      if (!isFound) {
        isFound = true;
        views.values().stream().filter(other -> other != view).forEach(View::close);
        views.keySet().retainAll(Set.of(index));
      }
      return view;
    }
  }

  private CompareReply.Builder verify(long index) {
    var _ = view(index); // from here on only this state is kept
    Deque<Path> left = files;
    if (left == null) {
      left = new ArrayDeque<>(engine(Engine::files));
      files = left;
    }
    long began = System.nanoTime();
    while (!left.isEmpty() && System.nanoTime() - began < STEP_NANOS) {
      Path file = left.remove();
      engine(
          engine -> {
            engine.verifyChecksums(file);
            return true;
          });
    }
    return CompareReply.newBuilder().setMore(!left.isEmpty());
  }

  @CanIgnoreReturnValue
  private <T> T engine(Function<Engine, T> question) {
    return state
        .ask(question)
        .orElseThrow(() -> RequestException.unavailable("its state is not open"));
  }

  private CompareReply.Builder release(Release end) {
    report = end.getReport();
    releasedNanos = System.nanoTime();
    forget();
    if (!end.getWrong().isEmpty() && generation == state.generation()) { // it may be healed already
      var _ = giveUp.test(end.getWrong());
    }
    return CompareReply.newBuilder();
  }

  /** When the last comparison ended, or this node started. Any thread. */
  public long releasedNanos() {
    return releasedNanos;
  }

  /** Of the last comparison, whoever led; "running" while one is under way. Any thread. */
  public ScrubReport report() {
    return isHolding() ? RUNNING : report;
  }

  /** Gives up what a leader that is gone has asked for. */
  @Override
  public void run() {
    if (System.nanoTime() - askedNanos > FORGOTTEN_NANOS && isHolding()) {
      thread.execute(this::forget);
    }
  }

  private synchronized boolean isHolding() {
    return holds;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
