package io.quorate.server.request.write;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Result;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Causes;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.transport.rpc.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Packs the commands of many clients into log entries, on the leader. What costs in Raft is the
 * entry, not the command in it: what comes while as many entries are under way as may be shares the
 * next one, so under load entries grow, and a lone command does not wait for company.
 *
 * <p>How much work a command causes is known only when it is applied. Commands that an entry
 * deferred because its work budget was used up are proposed again, ahead of the queue.
 *
 * <p>Threads: {@code quorate-proposer} drains the queue, stamps and submits; each caller hears of
 * its commands on a thread that it names, so that the apply thread never runs its code; the ticker
 * fails what waited too long. The queue is bounded by commands and bytes: past that a caller gets
 * {@code OVERLOADED} at once.
 */
public final class Proposer implements AutoCloseable {
  /** How long a leader may take to take over before it refuses writes. */
  static final Duration TAKE_OVER = Duration.ofSeconds(2);

  private static final Duration GOODBYE = Duration.ofSeconds(1);

  private static final int LOOK_MS = 5;

  /** How far a leader that acknowledges before the commit may be ahead of it. */
  private static final int AHEAD_ENTRIES = 128;

  private static final long AHEAD_BYTES = 16L << 20;

  /** Of a put that is not applied yet: versions begin at 1. */
  private static final Result TENTATIVE = new Result.PutDone(0, 0, null);

  /** Where a command ended up. */
  public record Placed(long term, long entryIndex, AppliedCommand applied) {
    /** It is on this node's disk, and not known to be committed. */
    boolean isTentative() {
      return TENTATIVE.equals(applied.result());
    }
  }

  /**
   * What may wait and how large entries grow.
   *
   * @param queueCommands and {@code queueBytes}: what may wait
   * @param entryCommands and {@code entryBytes}: the largest entry
   * @param entriesInFlight submitted and neither applied nor acknowledged, at most
   */
  public record Bounds(
      int queueCommands, long queueBytes, int entryCommands, int entryBytes, int entriesInFlight) {}

  private final Consensus replicator;
  private final Bounds bounds;
  private final IntSupplier entryVersion;
  private final ClusterClock clock;
  private final LongSupplier wallMs;
  private final LongSupplier nanoTime;
  private final LongSupplier lastLoggedMs;
  private final EntryListener listener;
  private final EarlyAckPolicy forecast;
  private final LinkedBlockingQueue<Item> queue;

  /** What says who must hold the others: it overtakes all, which may wait for nothing else. */
  private final Queue<Item> first = new ConcurrentLinkedQueue<>();

  /** Commands that an entry deferred, oldest first. */
  private final Queue<Item> deferred = new ConcurrentLinkedQueue<>();

  /** Wakes the drainer when something has entered the queue, or an entry is done. */
  private final Semaphore entered = new Semaphore(0);

  private final AtomicLong queuedBytes = new AtomicLong();
  private final Semaphore leadershipChanges = new Semaphore(0);
  private final Set<Batch> submitted = ConcurrentHashMap.newKeySet();
  private final Thread drainer;
  private final Ticker.Look sweeping;
  private volatile boolean closed;

  /** Taken from the queue by the drainer, which waits until it can submit it. */
  private volatile @Nullable Item held;

  // Only touched by the proposer thread.
  private long clockTerm = -1;
  private boolean answersEarly; // in that term
  private long takeOverTerm = -1;
  private long takeOverSince;

  /** Hears of every entry that is submitted, on the proposer thread. */
  public interface EntryListener {
    void submitted(int commands, long bytes);
  }

  /** A command and its caller. */
  static final class Item {
    final ProposedCommand proposed;
    final int bytes;
    final Deadline deadline;
    final Executor answering;
    final CompletableFuture<Placed> future = new CompletableFuture<>();
    private final AtomicReference<Fate> fate = new AtomicReference<>(Fate.WAITING);

    /** Its caller takes an answer before the commit. Set before it is proposed. */
    boolean acceptsTentative;

    /**
     * 0 until it is deferred; then the most commands that its next entry may have. Without this
     * limit, a backlog of expensive commands would be logged again and again, once for each of
     * them.
     */
    private int retryBatchSize;

    /** Place in its entry. */
    private int place;

    /**
     * @param bytes about what the command takes in the log
     * @param answering completes the future; whatever ends together in one task
     */
    Item(ProposedCommand proposed, int bytes, Deadline deadline, Executor answering) {
      this.proposed = proposed;
      this.bytes = bytes;
      this.deadline = deadline;
      this.answering = answering;
    }

    private void complete(@Nullable CommittedEntry result, @Nullable Throwable failure) {
      if (result == null) {
        fail(failure == null ? new IllegalStateException("neither result nor failure") : failure);
      } else {
        future.complete(
            new Placed(
                result.position().term(), result.position().index(), result.results().get(place)));
      }
    }

    private void fail(Throwable why) {
      future.completeExceptionally(Causes.of(why));
    }

    /** It says who must hold what follows, so nothing follows before that is settled. */
    private boolean isAlone() {
      return proposed.command() instanceof Command.SetReplicas;
    }

    /** Whoever decides first has decided: what was given up is never submitted. */
    private boolean turns(Fate from, Fate to) {
      return fate.compareAndSet(from, to);
    }
  }

  /** What goes into one entry. */
  private static final class Batch {
    final List<Item> items = new ArrayList<>();
    final Map<Executor, List<Item>> byCaller = new LinkedHashMap<>();
    final int version;
    long bytes;

    /** On this node's disk, and some of it was answered for that. */
    volatile boolean acknowledged;

    /** For an entry of this version. */
    Batch(int version) {
      this.version = version;
    }

    boolean isAlone() {
      return !items.isEmpty() && items.getFirst().isAlone();
    }

    void add(Item item) {
      item.place = items.size();
      items.add(item);
      byCaller.computeIfAbsent(item.answering, caller -> new ArrayList<>()).add(item);
      bytes += item.bytes;
    }
  }

  private enum Fate {
    WAITING,
    SUBMITTED,
    GIVEN_UP
  }

  /**
   * @param entryVersion of the next entry
   * @param lastLoggedMs entry time of the last applied entry
   * @param ticker fails what waited too long
   */
  public Proposer(
      Consensus replicator,
      Bounds bounds,
      IntSupplier entryVersion,
      LongSupplier lastLoggedMs,
      LongSupplier wallMs,
      EntryListener listener,
      Ticker ticker) {
    this(
        replicator,
        bounds,
        entryVersion,
        lastLoggedMs,
        wallMs,
        System::nanoTime,
        listener,
        ticker,
        EarlyAckPolicy.none());
  }

  /**
   * @param nanoTime by which a take-over is bounded
   * @param forecast of the puts that are answered before their commit
   */
  public Proposer(
      Consensus replicator,
      Bounds bounds,
      IntSupplier entryVersion,
      LongSupplier lastLoggedMs,
      LongSupplier wallMs,
      LongSupplier nanoTime,
      EntryListener listener,
      Ticker ticker,
      EarlyAckPolicy forecast) {
    this.forecast = forecast;
    this.nanoTime = nanoTime;
    this.listener = listener;
    this.replicator = replicator;
    this.bounds = bounds;
    this.entryVersion = entryVersion;
    this.lastLoggedMs = lastLoggedMs;
    this.wallMs = wallMs;
    this.clock = new ClusterClock(System::nanoTime, wallMs);
    this.queue = new LinkedBlockingQueue<>(bounds.queueCommands());
    replicator.onLeadershipChange(leadershipChanges::release);
    this.drainer = NodeThreads.platform().name("quorate-proposer").start(this::drain);
    this.sweeping = ticker.each(this::sweep);
  }

  /** Proposes a command of the node itself. What follows on the future must not block. */
  public CompletableFuture<Placed> propose(Command command, Deadline deadline) {
    Item item = new Item(ProposedCommand.of(command), 64, deadline, Futures.ANSWERS);
    propose(List.of(item));
    return item.future;
  }

  /**
   * Lets them wait for an entry, in their order. They share one if there is room: the first would
   * go out alone otherwise while the others are still being read, and an entry costs as much as a
   * hundred commands in it.
   */
  void propose(List<Item> items) {
    List<Item> refused = items.stream().filter(item -> !enqueue(item)).toList();
    entered.release();
    refused.forEach(
        item ->
            item.future.completeExceptionally(
                RequestException.overloaded(
                    50,
                    "the proposal queue is full: "
                        + queue.size()
                        + " operations, "
                        + queuedBytes
                        + " bytes")));
    if (closed) {
      refuseWaiting();
    }
  }

  private boolean enqueue(Item item) {
    boolean fits = queuedBytes.addAndGet(item.bytes) <= bounds.queueBytes() || queue.isEmpty();
    if (item.isAlone() ? first.add(item) : fits && queue.offer(item)) {
      return true;
    }
    queuedBytes.addAndGet(-item.bytes);
    return false;
  }

  /** The cluster's time now, while this node leads. */
  public long clusterTimeMs() {
    return clock.now();
  }

  public int queued() {
    return queue.size() + deferred.size();
  }

  private void drain() {
    try {
      while (!closed) {
        entered.drainPermits();
        Item next = next();
        if (next == null) {
          var _ = entered.tryAcquire(200, TimeUnit.MILLISECONDS);
          continue;
        }
        held = next;
        awaitTakeOver();
        Batch batch = pack(next);
        held = null;
        submit(batch);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      refuseWaiting(); // also when whoever closes it was interrupted and did not wait for this
    }
  }

  private @Nullable Item next() {
    Item alone = first.poll();
    boolean free =
        (submitted.size() < bounds.entriesInFlight() || (answersEarly && mayRunAhead()))
            && submitted.stream().noneMatch(Batch::isAlone);
    if (alone != null || !free) {
      return alone;
    }
    Item retried = deferred.poll();
    return retried != null ? retried : queue.poll();
  }

  private boolean mayRunAhead() {
    return submitted.size() < AHEAD_ENTRIES
        && submitted.stream().mapToLong(batch -> batch.bytes).sum() < AHEAD_BYTES
        && submitted.stream().filter(batch -> !batch.acknowledged).count()
            < bounds.entriesInFlight();
  }

  /**
   * What arrives between the election and the first applied entry waits here: to refuse it would
   * make all clients ask again and again in the moment in which every processor is needed.
   */
  private void awaitTakeOver() throws InterruptedException {
    while (replicator.isTakingOver() && !isOverdue(replicator.leadership().term())) {
      leadershipChanges.drainPermits();
      if (replicator.isTakingOver()) {
        var _ = leadershipChanges.tryAcquire(LOOK_MS, TimeUnit.MILLISECONDS);
      }
    }
  }

  /** Since the first write that waited in this term. */
  private boolean isOverdue(long term) {
    if (term != takeOverTerm) {
      takeOverTerm = term;
      takeOverSince = nanoTime.getAsLong();
    }
    return nanoTime.getAsLong() - takeOverSince >= TAKE_OVER.toNanos();
  }

  private Batch pack(Item first) {
    Batch batch = new Batch(entryVersion.getAsInt());
    for (Item item = first; item != null; item = following(batch, first.retryBatchSize)) {
      queuedBytes.addAndGet(-item.bytes);
      if (item.turns(Fate.WAITING, Fate.SUBMITTED)) {
        if (item.proposed.command().since() <= batch.version) {
          batch.add(item);
        } else {
          fail(Stream.of(item), Proposer::tooNew);
        }
      }
    }
    return batch;
  }

  private static RequestException tooNew() {
    return RequestException.unavailable(
        "not all members are known to run a version of Quorate that has this operation: start or"
            + " upgrade them");
  }

  private @Nullable Item following(Batch batch, int retryBatchSize) {
    Queue<Item> source = retryBatchSize > 0 ? deferred : queue;
    int limit =
        retryBatchSize > 0
            ? Math.min(retryBatchSize, bounds.entryCommands())
            : bounds.entryCommands();
    Item head = source.peek();
    if (head == null
        || batch.isAlone()
        || batch.items.size() >= limit
        || (!batch.items.isEmpty() && batch.bytes + head.bytes > bounds.entryBytes())) {
      return null;
    }
    return source.poll();
  }

  private void submit(Batch batch) {
    if (batch.items.isEmpty()) {
      return;
    }
    submitted.add(batch);
    listener.submitted(batch.items.size(), batch.bytes);
    CompletableFuture<CommittedEntry> committed;
    try {
      Entry entry = stamp(batch);
      committed = answersEarly ? proposeEarly(batch, entry) : replicator.propose(entry);
    } catch (RuntimeException e) {
      committed = CompletableFuture.failedFuture(e);
    }
    NodeThreads.whenDone(
        committed,
        (result, failure) -> {
          submitted.remove(batch);
          if (result != null) {
            requeueDeferred(batch, result.results());
          }
          entered.release();
          batch.byCaller.forEach(
              (answering, items) ->
                  Futures.answer(
                      answering, () -> items.forEach(item -> item.complete(result, failure))));
        });
  }

  /** Moves the commands that the entry deferred from the batch back into the queue. */
  private void requeueDeferred(Batch batch, List<AppliedCommand> results) {
    Predicate<Item> isDeferred =
        item -> Result.Rejected.DEFERRED.equals(results.get(item.place).result());
    List<Item> again = batch.items.stream().filter(isDeferred).toList();
    if (again.isEmpty()) {
      return;
    }
    batch.byCaller.values().forEach(items -> items.removeIf(isDeferred));
    for (Item item : again) {
      item.retryBatchSize = 2 * Math.max(1, batch.items.size() - again.size());
      if (item.turns(Fate.SUBMITTED, Fate.WAITING)) { // otherwise it has timed out
        queuedBytes.addAndGet(item.bytes);
        deferred.add(item);
      }
    }
    if (closed) {
      refuseWaiting();
    }
  }

  private CompletableFuture<CommittedEntry> proposeEarly(Batch batch, Entry entry) {
    long term = clockTerm;
    AtomicBoolean applied = new AtomicBoolean();
    BitSet certain = forecast.certain(entry, applied::get);
    List<Item> early =
        batch.items.stream()
            .filter(item -> item.acceptsTentative && certain.get(item.place))
            .toList();
    CompletableFuture<CommittedEntry> committed =
        early.isEmpty()
            ? replicator.propose(entry)
            : replicator.propose(
                entry,
                position -> {
                  if (position.term() == term) { // else the forecast has missed entries
                    acknowledge(batch, early, position.index(), term);
                  }
                });
    return committed.whenComplete((result, _) -> applied.set(result != null));
  }

  private void acknowledge(Batch batch, List<Item> early, long index, long term) {
    batch.acknowledged = true;
    entered.release();
    Placed placed = new Placed(term, index, new AppliedCommand(TENTATIVE, index, false));
    answer(early.stream(), item -> item.future.complete(placed));
  }

  private Entry stamp(Batch batch) {
    Leadership leadership = replicator.leadership();
    if (leadership.ready() && leadership.term() != clockTerm) {
      clock.lead(lastLoggedMs.getAsLong());
      clockTerm = leadership.term();
      answersEarly = forecast.beginTerm();
    }
    return new Entry(
        batch.version,
        // The clock of an earlier term may be ahead of what others have logged since.
        leadership.ready() ? clock.now() : lastLoggedMs.getAsLong(),
        wallMs.getAsLong(),
        batch.items.stream().map(item -> item.proposed).toList(),
        answersEarly && batch.version >= Entry.BOUNDED_WORK);
  }

  private void sweep() {
    fail(
        waiting().filter(item -> item.deadline.isPast() && giveUp(item)),
        () ->
            RequestException.timeout(
                Outcome.NOT_APPLIED, "waited in the proposal queue until the deadline"));
    fail(
        submitted.stream()
            .flatMap(batch -> batch.items.stream())
            .filter(item -> item.deadline.isPast() && item.turns(Fate.SUBMITTED, Fate.GIVEN_UP)),
        () ->
            RequestException.timeout(
                Outcome.UNKNOWN, "submitted, and not known to be committed within the deadline"));
  }

  private Stream<Item> waiting() {
    return Stream.of(first.stream(), deferred.stream(), queue.stream(), Stream.ofNullable(held))
        .flatMap(Function.identity());
  }

  private boolean giveUp(Item item) {
    if (!item.turns(Fate.WAITING, Fate.GIVEN_UP)) {
      return false;
    }
    if (queue.remove(item)
        || first.remove(item)
        || deferred.remove(item)) { // else the drainer has it, and counts it
      queuedBytes.addAndGet(-item.bytes);
    }
    return true;
  }

  private static void fail(Stream<Item> items, Supplier<RequestException> why) {
    answer(items, item -> item.fail(why.get()));
  }

  /** In one task for each caller. */
  private static void answer(Stream<Item> items, Consumer<Item> answer) {
    items
        .collect(Collectors.groupingBy(item -> item.answering))
        .forEach((answering, theirs) -> Futures.answer(answering, () -> theirs.forEach(answer)));
  }

  @Override
  public void close() {
    closed = true;
    sweeping.close();
    drainer.interrupt();
    try {
      drainer.join(GOODBYE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    refuseWaiting();
  }

  private void refuseWaiting() {
    fail(
        waiting().filter(this::giveUp), () -> RequestException.unavailable("the node is stopping"));
  }
}
