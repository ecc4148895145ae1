package io.quorate.server.replication.consistency;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.digest.RangeDigest;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.ReadRange;
import io.quorate.proto.internal.v1.Release;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.ThreadPriority;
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
 * Performs this node's part of a scrub, which is a full comparison of the members' data ({@link
 * StateComparison}). It pins a snapshot of the state at one log index and serves checksums of that
 * snapshot. The work runs on a low-priority thread, so that it uses mostly idle CPU time.
 */
public final class ScrubParticipant implements BackgroundTask.Work, AutoCloseable {
  static final ScrubReport RUNNING = ScrubReport.newBuilder().setResult("running").build();

  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(20);
  private static final long STEP_NANOS = Duration.ofMillis(50).toNanos();
  private static final long ABANDONED_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

  private final LocalState state;
  private final Predicate<String> halt;
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          NodeThreads.platform().name("quorate-scrub-reader").factory());

  /**
   * The snapshots of the state that are held open for comparison with the other members, keyed by
   * applied index.
   */
  @GuardedBy("this")
  private final SortedMap<Long, StateView> views = new TreeMap<>();

  /** Whether a scrub is in progress. */
  @GuardedBy("this")
  private boolean active;

  /**
   * Whether the leader has named the log index at which to compare, so that snapshots at other
   * indexes can be released.
   */
  @GuardedBy("this")
  private boolean markKnown;

  /**
   * The generation number of the local state under comparison, which changes when that state is
   * replaced, or -1 before the first comparison. Accessed only by the comparison thread.
   */
  private long generation = -1;

  /**
   * The files whose checksums remain to be verified, or null if they have not been listed yet.
   * Accessed only by the comparison thread.
   */
  private @Nullable Deque<Path> files;

  private volatile long lastRequestNanos;
  private volatile long releasedNanos = System.nanoTime();
  private volatile ScrubReport report = ScrubReport.getDefaultInstance();

  /**
   * Creates an idle participant.
   *
   * @param halt halts this node with the given reason; see {@link ConsistencyChecker}
   */
  public ScrubParticipant(LocalState state, Predicate<String> halt) {
    this.state = state;
    this.halt = halt;
  }

  /** Executes one request of the leader's scrub on a background thread. Thread-safe. */
  public CompletableFuture<CompareReply> handle(CompareRequest request) {
    lastRequestNanos = System.nanoTime();
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return step(request).build();
          } catch (CorruptStateException damage) {
            // Report the corruption instead of halting, because only the leader knows whether a
            // majority of the voters would remain without this node.
            throw RequestException.corrupt(String.valueOf(damage.getMessage()));
          } catch (StateReplacedException e) {
            throw RequestException.unavailable("the node's data has just been replaced");
          }
        },
        thread);
  }

  private CompareReply.Builder step(CompareRequest request) {
    return switch (request.getStepCase()) {
      case PIN -> hold();
      case READ -> read(request.getRead());
      case VERIFY -> verify(request.getVerify().getIndex());
      case RELEASE -> release(request.getRelease());
      case STEP_NOT_SET ->
          throw RequestException.invalid("the comparison request specifies no step");
    };
  }

  private CompareReply.Builder hold() {
    ThreadPriority.lower();
    releaseSnapshots();
    String halted = state.haltReason();
    if (halted != null) {
      throw RequestException.unavailable("it has halted");
    }
    generation = state.generation();
    synchronized (this) {
      active = true;
      markKnown = false;
    }
    withEngine(engine -> {
      engine.setMarkListener(this::onSnapshot);
      return true;
    });
    return CompareReply.newBuilder();
  }

  private synchronized void onSnapshot(StateView view) {
    if (active && !markKnown) {
      views.put(view.applied().index(), view);
    } else {
      view.close();
    }
  }

  private synchronized void releaseSnapshots() {
    active = false;
    files = null;
    views.values().forEach(StateView::close);
    views.clear();
    var _ =
        state.query(engine -> {
          engine.setMarkListener(null);
          return true;
        });
  }

  private CompareReply.Builder read(ReadRange range) {
    RangeDigest read =
        view(range.getIndex())
            .digest(
                ColumnFamily.valueOf(range.getColumnFamily()),
                bytes(range.getStart()),
                bytes(range.getEnd()),
                range.getMaxBytes(),
                range.getList());
    CompareReply.Builder reply =
        CompareReply.newBuilder()
            .setEnd(ByteString.copyFrom(read.end().array()))
            .setRecords(read.records())
            .setBytes(read.bytes())
            .setDigest(ByteString.copyFrom(read.sum().bytes()));
    for (RangeDigest.RecordHash listed : read.listed()) {
      reply
          .addListedBuilder()
          .setKey(ByteString.copyFrom(listed.key().array()))
          .setDigest(ByteString.copyFrom(listed.hash().bytes()))
          .setCorrupt(!listed.intact());
    }
    return reply;
  }

  private static Bytes bytes(ByteString from) {
    return Bytes.wrap(from.toByteArray());
  }

  private StateView view(long index) {
    try {
      state.awaitApplied(index).get(CATCH_UP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw RequestException.unavailable("the node is too far behind the leader");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RequestException.unavailable("the node is stopping");
    }
    synchronized (this) {
      StateView view = views.get(index);
      if (view == null) {
        throw RequestException.unavailable("the node's data has just been replaced");
      }
      if (!markKnown) {
        markKnown = true;
        views.values().stream().filter(other -> other != view).forEach(StateView::close);
        views.keySet().retainAll(Set.of(index));
      }
      return view;
    }
  }

  private CompareReply.Builder verify(long index) {
    // Selecting the snapshot to compare also releases the snapshots at all other log indexes.
    var _ = view(index);
    Deque<Path> remaining = files;
    if (remaining == null) {
      remaining = new ArrayDeque<>(withEngine(Engine::files));
      files = remaining;
    }
    long startNanos = System.nanoTime();
    while (!remaining.isEmpty() && System.nanoTime() - startNanos < STEP_NANOS) {
      Path file = remaining.remove();
      withEngine(engine -> {
        engine.verifyChecksums(file);
        return true;
      });
    }
    return CompareReply.newBuilder().setMore(!remaining.isEmpty());
  }

  @CanIgnoreReturnValue
  private <T> T withEngine(Function<Engine, T> query) {
    return state
        .query(query)
        .orElseThrow(() -> RequestException.unavailable("the node's state store is not open"));
  }

  private CompareReply.Builder release(Release end) {
    report = end.getReport();
    releasedNanos = System.nanoTime();
    releaseSnapshots();
    // Halt if the comparison found this node's data to be wrong, unless a resync has replaced that
    // data in the meantime.
    if (!end.getDivergent().isEmpty() && generation == state.generation()) {
      var _ = halt.test(end.getDivergent());
    }
    return CompareReply.newBuilder();
  }

  /**
   * Returns the {@link System#nanoTime} at which the last scrub ended, or the node's startup time
   * if there has been none. Thread-safe.
   */
  public long releasedNanos() {
    return releasedNanos;
  }

  /**
   * Returns the report of the last scrub, even if a previous leader ran it. While a scrub is in
   * progress, the result is "running". Thread-safe.
   */
  public ScrubReport report() {
    return isActive() ? RUNNING : report;
  }

  /**
   * Releases the pinned snapshots if the leader has stopped sending requests, for example because
   * it crashed.
   */
  @Override
  public void run() {
    if (System.nanoTime() - lastRequestNanos > ABANDONED_AFTER_NANOS && isActive()) {
      thread.execute(this::releaseSnapshots);
    }
  }

  private synchronized boolean isActive() {
    return active;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
