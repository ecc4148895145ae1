package io.quorate.server.request.write;

import io.quorate.proto.WritePriority;
import io.quorate.retry.SendWindow;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.FairLimit;
import io.quorate.server.concurrent.FairQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which writes the proposer or the forwarder sends next. See
 * docs/development/design/isolation.md.
 *
 * <p>Urgent and normal writes have separate lanes. Each lane has its own capacity and its own
 * window of bytes in flight, and its clients take turns. A release enters the urgent lane once its
 * connection's earlier normal writes have finished. Thread-safe.
 */
final class WriteQueue<T extends WriteQueue.Write> {
  /** The cost of a write apart from its size, in bytes. */
  private static final int FIXED_COST = 256;

  /** A write from the time it is added until it has finished. Its state is guarded by the queue. */
  abstract static class Write implements FairQueue.Request {
    final int bytes;
    final WritePriority priority;
    private final ClientKey client;
    private final String connection;
    private long sequence;
    private SendWindow.@Nullable Permit permit;
    private int retries;
    private int batchLimit = Integer.MAX_VALUE;
    private boolean pending;

    Write(Caller caller, WritePriority priority, int bytes) {
      this.client = caller.client();
      this.connection = caller.clientAddress();
      this.priority = priority;
      this.bytes = bytes;
    }

    @Override
    public ClientKey client() {
      return client;
    }

    @Override
    public long sequence() {
      return sequence;
    }

    /** Urgent writes have equal costs, so that a claim does not overtake the release before it. */
    @Override
    public long cost() {
      return FIXED_COST + (priority == WritePriority.NORMAL ? bytes : 0L);
    }
  }

  private final class Lane {
    final FairQueue<T> queue = new FairQueue<>();
    final FairLimit capacity;
    SendWindow window = newWindow.get();

    /**
     * The write whose turn it is. It keeps its turn until it fits, or small ones would starve it.
     */
    @Nullable T head;

    Lane(long maxBytes) {
      this.capacity = new FairLimit(maxBytes);
    }

    @Nullable T peek(Predicate<T> isEligible) {
      if (head != null && !isEligible.test(head)) {
        queue.add(head);
        head = null;
      }
      if (head == null) {
        head = queue.poll(isEligible);
      }
      return head != null && window.hasRoom(head.bytes) ? head : null;
    }
  }

  private final Supplier<SendWindow> newWindow;
  private final Lane urgent;
  private final Lane normal;
  private final long minWeight;
  private final Set<T> waiting = new LinkedHashSet<>();

  /**
   * Each connection's unfinished normal writes and the releases behind them, in order of arrival.
   */
  private final Map<String, SequencedSet<T>> ordered = new HashMap<>();

  private long arrivals;
  private boolean normalFirst;

  /**
   * Creates a queue. The limits apply to the unfinished writes of each lane.
   *
   * @param targetDelay how long the writes in flight may delay an urgent one
   */
  WriteQueue(int maxWrites, long maxBytes, Duration targetDelay, LongSupplier nanoTime) {
    newWindow = () -> new SendWindow(targetDelay, nanoTime);
    minWeight = Math.max(1, maxBytes / maxWrites);
    urgent = new Lane(maxBytes);
    normal = new Lane(maxBytes);
  }

  private Lane lane(Write write) {
    return write.priority == WritePriority.NORMAL ? normal : urgent;
  }

  private long weight(Write write) {
    return Math.max(minWeight, write.bytes);
  }

  /** Adds writes in order, and returns those for which their clients have no room. */
  synchronized List<T> addAll(List<T> writes) {
    List<T> rejected = new ArrayList<>(0);
    for (T write : writes) {
      FairLimit capacity = lane(write).capacity;
      if (capacity.used() == 0 || capacity.hasRoom(write.client(), weight(write))) {
        capacity.add(write.client(), weight(write));
        add(write);
      } else {
        rejected.add(write);
      }
    }
    return rejected;
  }

  private void add(T write) {
    Write state = write;
    state.sequence = arrivals++;
    state.pending = true;
    waiting.add(write);
    boolean held = write.priority == WritePriority.RELEASE && ordered.containsKey(state.connection);
    if (held || write.priority == WritePriority.NORMAL) {
      ordered.computeIfAbsent(state.connection, _ -> new LinkedHashSet<>()).add(write);
    }
    if (!held) {
      lane(write).queue.add(write);
    }
  }

  /**
   * Takes the writes that may be sent now. The caller must finish or retry each of them. While both
   * lanes are busy, they take turns at the start of the batch.
   *
   * @param maxBytes the size limit, which does not apply to a batch of one write
   */
  List<T> take(int maxWrites, long maxBytes) {
    return take(maxWrites, maxBytes, _ -> true);
  }

  /** Like {@link #take(int, long)}, but an ineligible write holds back its client's lane. */
  synchronized List<T> take(int maxWrites, long maxBytes, Predicate<T> isEligible) {
    List<T> batch = new ArrayList<>();
    long count = maxWrites;
    // Two batches fit in the window, so one can be sent while the other is being completed.
    long halfWindow = Math.max(SendWindow.MIN_BYTES, normal.window.limit() / 2);
    long room = maxBytes;
    for (Lane lane : normalFirst ? List.of(normal, urgent) : List.of(urgent, normal)) {
      while (batch.size() < count) {
        T next = lane.peek(isEligible);
        if (next == null || (next.bytes > room && !batch.isEmpty())) {
          break;
        }
        Write write = next;
        count = Math.min(count, (long) batch.size() + write.batchLimit);
        room = Math.min(halfWindow, room - write.bytes);
        write.permit = lane.window.acquire(write.bytes);
        lane.head = null;
        waiting.remove(next);
        batch.add(next);
      }
    }
    if (!batch.isEmpty()) {
      normalFirst =
          batch.getFirst().priority != WritePriority.NORMAL && normal.peek(isEligible) != null;
    }
    // The engine defers the end of an expensive batch, so no write may always come last.
    batch.sort(Comparator.comparingInt((Write write) -> -write.retries));
    return batch;
  }

  /**
   * Queues writes again that were taken but had no effect, ahead of their clients' later writes.
   *
   * @param batchLimit the maximum number of writes from any one of them to the end of its batch
   */
  synchronized void retry(List<T> writes, int batchLimit) {
    for (T next : writes) {
      Write write = next;
      if (write.pending) {
        leaveWindow(write, false);
        write.retries++;
        write.batchLimit = batchLimit;
        Lane lane = lane(write);
        if (lane.head != null && lane.head.client().equals(write.client)) {
          lane.queue.add(lane.head);
          lane.head = null;
        }
        lane.queue.add(next);
        waiting.add(next);
      }
    }
  }

  /** Stops counting all writes as in flight, and measures the receiver's speed again. */
  synchronized void resetWindows() {
    urgent.window = newWindow.get();
    normal.window = newWindow.get();
  }

  /** Stops counting a write as in flight; see {@link SendWindow.Permit#release}. */
  synchronized void leaveWindow(Write write, boolean completed) {
    if (write.permit != null) {
      write.permit.release(completed);
    }
  }

  /** Moves the permits of the normal writes to a list. The caller must release them. */
  synchronized void takeNormalPermits(List<T> writes, List<SendWindow.Permit> permits) {
    for (Write write : writes) {
      if (write.priority == WritePriority.NORMAL && write.permit != null) {
        permits.add(write.permit);
        write.permit = null;
      }
    }
  }

  /**
   * Removes writes, whether they are waiting or have been taken. Ignores any others.
   *
   * @param completed whether they were sent and succeeded
   */
  synchronized void finish(List<T> writes, boolean completed) {
    for (T write : writes) {
      leaveWindow(write, completed);
      remove(write);
    }
  }

  /** Removes a write, which counts as in flight until {@link #leaveWindow} is called. */
  synchronized void remove(T next) {
    Write write = next;
    if (!write.pending) {
      return;
    }
    write.pending = false;
    Lane lane = lane(write);
    lane.capacity.add(write.client, -weight(write));
    if (waiting.remove(next) && !lane.queue.remove(next) && next.equals(lane.head)) {
      lane.head = null;
    }
    SequencedSet<T> own = ordered.get(write.connection);
    if (own != null && own.remove(next)) {
      while (!own.isEmpty() && own.getFirst().priority == WritePriority.RELEASE) {
        urgent.queue.add(own.removeFirst());
      }
      if (own.isEmpty()) {
        ordered.remove(write.connection);
      }
    }
  }

  /** Returns whether all writes have finished. */
  synchronized boolean isIdle() {
    return urgent.capacity.used() == 0 && normal.capacity.used() == 0;
  }

  /** Returns the number of writes that have not been taken. */
  synchronized int size() {
    return waiting.size();
  }

  /** Returns the writes that have not been taken. */
  synchronized List<T> waiting() {
    return List.copyOf(waiting);
  }
}
