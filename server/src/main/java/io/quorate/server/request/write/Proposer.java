package io.quorate.server.request.write;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.WritePriority;
import io.quorate.proto.internal.v1.ClusterTime;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PutResult;
import io.quorate.retry.SendWindow;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.ThreadProgress;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.rpc.AsyncCalls;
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
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Batches client commands into log entries on the leader. Raft's overhead is mostly per entry
 * rather than per command. Commands that arrive while the maximum number of entries is in flight
 * share the next entry, so batches grow under load, and a command is delayed to fill a batch only
 * if its caller asks for that.
 *
 * <p>How much work a command causes is known only when it is applied. Commands that an entry
 * deferred because its work budget was used up are proposed again, ahead of their clients' later
 * commands.
 *
 * <p>The {@code quorate-proposer} thread drains the queue, timestamps entries and submits them.
 * Results are delivered on an executor that each caller supplies, so caller code never runs on the
 * apply thread. The ticker fails commands whose deadline has passed. The {@link WriteQueue} orders
 * the commands; when it has no room for a client, commands fail immediately with {@code
 * OVERLOADED}.
 */
public final class Proposer implements AutoCloseable {
  /** How long writes wait for a newly elected leader to become ready before they are rejected. */
  static final Duration LEADER_READY_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

  private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(5).toNanos();

  private static final long IDLE_POLL_NANOS = 500_000;

  /** Bounds the delay of a timeout if a scan has missed a command on its way between two queues. */
  private static final Duration DEADLINE_SCAN_INTERVAL = Duration.ofMillis(200);

  private static final Duration MIN_DEADLINE_SCAN_INTERVAL = Duration.ofMillis(10);

  private static final long IDLE_NANOS = Duration.ofMillis(200).toNanos();

  /**
   * The maximum number of uncommitted log entries that the leader may have when it is configured to
   * acknowledge puts before they are committed.
   */
  private static final int MAX_UNCOMMITTED_ENTRIES = 128;

  /** How long the entries in flight may delay the commit of the next one. */
  private static final Duration TARGET_DELAY = Duration.ofMillis(100);

  /** The number of queued commands above which none of them waits for another. */
  private static final int MAX_LINGERING = 64;

  /**
   * The placeholder result of a put that is acknowledged before it is applied. It cannot be
   * mistaken for a real result, because versions start at 1.
   */
  private static final OperationResult TENTATIVE =
      OperationResult.newBuilder().setPut(PutResult.getDefaultInstance()).build();

  /**
   * The outcome of a proposed command: the term and index of its log entry, and the result that the
   * state machine returned.
   *
   * @param operation for a tentative result, the command's position in its entry, starting at 1
   */
  public record ProposalResult(long term, long entryIndex, AppliedCommand applied, int operation) {
    public ProposalResult(long term, long entryIndex, AppliedCommand applied) {
      this(term, entryIndex, applied, 0);
    }

    /** Returns whether the command is on the leader's disk but not yet known to be committed. */
    boolean isTentative() {
      return TENTATIVE.equals(applied.result());
    }
  }

  /**
   * Limits on the proposal queue and on log entries.
   *
   * @param queueCommands the maximum number of unapplied commands in each lane of the queue
   * @param queueBytes the maximum total size of those commands
   * @param entryCommands the maximum number of commands in an entry
   * @param entryBytes the maximum size of an entry
   * @param entriesInFlight the maximum number of submitted entries that are neither applied nor
   *     acknowledged
   */
  public record Bounds(
      int queueCommands, long queueBytes, int entryCommands, int entryBytes, int entriesInFlight) {}

  /** The values for the header of an entry that come from the replicated state. */
  public interface Source {
    /** Returns the newest entry version that all members are known to support. */
    int entryVersion();

    /** Returns the timestamp of the last applied entry. */
    long appliedTimeMs();

    /** Returns the {@link Entry#revisionBase} for an entry with the given term and wall clock. */
    long revisionBase(long term, long wallMs);
  }

  private final Consensus consensus;
  private final Bounds bounds;
  private final Source source;
  private final ClusterClock clock;
  private final LongSupplier nanoTime;
  private final EntryListener listener;
  private final EarlyAckPolicy earlyAckPolicy;
  private final ReplicaPacer pacer;
  private final LargeWriteLimiter largeWrites;
  private final WriteQueue<Item> queue;

  /**
   * The queue for commands that change the set of in-sync replicas or the write quorum. These
   * commands are proposed first, because ordinary writes may be blocked until the change takes
   * effect.
   */
  private final Queue<Item> priorityQueue = new ConcurrentLinkedQueue<>();

  /** Wakes the proposer thread; see {@link #wakeIfReady}. */
  private final Semaphore wakeup = new Semaphore(0);

  private final Semaphore leadershipChanges = new Semaphore(0);
  private final Set<Batch> submitted = ConcurrentHashMap.newKeySet();
  private final Thread drainer;
  private final ThreadProgress.Steps progress = new ThreadProgress.Steps();
  private final BackgroundTask deadlineTask;
  private volatile boolean closed;

  /**
   * Whether puts may be acknowledged before they are committed. The proposer thread sets it once
   * per Raft term.
   */
  private volatile boolean acknowledgesEarly;

  /** The term for which the clock was last started. Only the proposer thread writes it. */
  private volatile long clockTerm = -1;

  // The following two fields need no lock, because only the proposer thread accesses them.
  private long readyWaitTerm = -1;
  private long readyWaitStartNanos;

  /**
   * A listener that is called on the proposer thread for every log entry that is submitted to Raft.
   */
  public interface EntryListener {
    void submitted(int commands, long bytes);
  }

  /** A pending command, with the future that delivers its result to the caller. */
  static final class Item extends WriteQueue.Write {
    final ProposedCommand proposed;
    final boolean isLarge;
    final Deadline deadline;
    final Executor replyExecutor;
    final CompletableFuture<ProposalResult> future = new CompletableFuture<>();
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

    /**
     * Whether the client allows this write to be acknowledged before it is committed. Must be set
     * before the command is proposed.
     */
    boolean acceptsTentative;

    /**
     * The time until which the command waits for another one to share its log entry, or null if it
     * does not wait. Must be set before the command is proposed.
     */
    @Nullable Deadline lingerUntil;

    /** The trace of the write, or null if it has none. Must be set before it is proposed. */
    @Nullable ProposalTrace trace;

    /** The position of this command in the batch of commands that form one log entry. */
    private int offset;

    /** Creates a command that originates on this node. */
    Item(ProposedCommand proposed, int bytes, Deadline deadline, Executor replyExecutor) {
      this(proposed, Caller.SELF, WritePriority.NORMAL, bytes, deadline, replyExecutor);
    }

    /**
     * Creates a pending command.
     *
     * @param bytes the approximate size of the command in the log
     * @param replyExecutor the executor that completes the future; commands that finish together
     *     are completed in a single task
     */
    Item(
        ProposedCommand proposed,
        Caller caller,
        WritePriority priority,
        int bytes,
        Deadline deadline,
        Executor replyExecutor) {
      super(caller, priority, bytes);
      this.proposed = proposed;
      this.isLarge = LargeWriteLimiter.appliesTo(proposed);
      this.deadline = deadline;
      this.replyExecutor = replyExecutor;
    }

    private void complete(@Nullable CommittedEntry result, @Nullable Throwable failure) {
      if (result == null) {
        fail(
            failure == null
                ? new IllegalStateException(
                    "the proposal completed without a result or an exception")
                : failure);
      } else {
        future.complete(
            new ProposalResult(
                result.position().term(), result.position().index(), result.results().get(offset)));
      }
    }

    private void fail(Throwable cause) {
      future.completeExceptionally(ExceptionCauses.of(cause));
    }

    /**
     * Returns whether the command changes the set of in-sync replicas or the write quorum. Such a
     * command gets its own log entry, and no ordinary write is submitted until that entry
     * completes.
     */
    private boolean isExclusive() {
      return proposed.command() instanceof Command.SetReplicas;
    }

    /**
     * Changes the state atomically, so that a command that has already been canceled is never
     * submitted.
     */
    private boolean transition(State from, State to) {
      return state.compareAndSet(from, to);
    }
  }

  /** The commands that are submitted together as one log entry. */
  private static final class Batch {
    final List<Item> items = new ArrayList<>();
    final Map<Executor, List<Item>> byExecutor = new LinkedHashMap<>();
    final List<ProposalTrace> traces = new ArrayList<>();
    final int version;
    long bytes;
    boolean hasLargeWrite;

    /**
     * Whether some commands in this log entry were acknowledged to clients before the commit, as
     * soon as the leader had written the entry to disk.
     */
    volatile boolean acknowledged;

    /**
     * Creates an empty batch of commands, to be encoded as a log entry in the given format version.
     */
    Batch(int version) {
      this.version = version;
    }

    boolean isExclusive() {
      return !items.isEmpty() && items.getFirst().isExclusive();
    }

    void add(Item item) {
      item.offset = items.size();
      hasLargeWrite |= item.isLarge;
      items.add(item);
      byExecutor.computeIfAbsent(item.replyExecutor, executor -> new ArrayList<>()).add(item);
      bytes += item.bytes;
      if (item.trace != null) {
        traces.add(item.trace);
      }
    }
  }

  private enum State {
    WAITING,
    SUBMITTED,
    CANCELED
  }

  /**
   * Creates a proposer and starts its thread, which batches queued commands into Raft log entries.
   *
   * @param nanoTime the clock that limits how long writes wait for a new leader to become ready
   * @param ticker runs the check for expired deadlines
   * @param earlyAckPolicy the policy that selects the puts to acknowledge before they are committed
   */
  public Proposer(
      Consensus consensus,
      Bounds bounds,
      Source source,
      LongSupplier nanoTime,
      EntryListener listener,
      Ticker ticker,
      EarlyAckPolicy earlyAckPolicy,
      ReplicaPacer pacer,
      LargeWriteLimiter largeWrites) {
    this.pacer = pacer;
    this.largeWrites = largeWrites;
    this.earlyAckPolicy = earlyAckPolicy;
    this.nanoTime = nanoTime;
    this.listener = listener;
    this.consensus = consensus;
    this.bounds = bounds;
    this.source = source;
    this.clock = new ClusterClock(System::nanoTime, System::currentTimeMillis);
    this.queue =
        new WriteQueue<>(bounds.queueCommands(), bounds.queueBytes(), TARGET_DELAY, nanoTime);
    consensus.onLeadershipChange(leadershipChanges::release);
    this.deadlineTask = ticker.newTask(this::failExpired);
    this.drainer = NodeThreads.platform().name("quorate-proposer").start(this::drain);
    deadlineTask.every(DEADLINE_SCAN_INTERVAL);
  }

  /**
   * Queues a command that originates on this node, to be appended to the Raft log. Callbacks on the
   * returned future must not block.
   */
  public CompletableFuture<ProposalResult> propose(Command command, Deadline deadline) {
    Item item = new Item(ProposedCommand.of(command), 64, deadline, AsyncCalls.REPLIES);
    propose(List.of(item));
    return item.future;
  }

  /**
   * Queues several commands at once and in order, so that they share one log entry if they fit. If
   * they were queued one by one, the first command would be submitted in an entry of its own. That
   * would be wasteful, because the fixed overhead of an entry equals the cost of about 100
   * commands.
   */
  void propose(List<Item> items) {
    List<Item> writes = new ArrayList<>(items.size());
    items.forEach(item -> (item.isExclusive() ? priorityQueue : writes).add(item));
    List<Item> rejected = queue.addAll(writes);
    items.forEach(item -> scanBy(item.deadline));
    wakeIfReady();
    for (Item item : rejected) {
      item.fail(
          RequestException.overloaded(
              50,
              "the proposal queue is full: %d writes are waiting; retry later, or send fewer at once"
                  .formatted(queue.size())));
    }
    if (closed) {
      rejectWaiting();
    }
  }

  /**
   * Wakes the proposer thread if a command is waiting and there may be room for another entry. Call
   * this after changing either condition: of two concurrent callers, at least one then sees both
   * changes.
   */
  private void wakeIfReady() {
    boolean hasRoom = submitted.size() < bounds.entriesInFlight() || acknowledgesEarly;
    if (!priorityQueue.isEmpty() || (hasRoom && queue.size() > 0)) {
      wakeup.release();
    }
  }

  /**
   * Returns the current time of the clock that timestamps log entries. The value is meaningful only
   * while this node is the leader.
   */
  public long clusterTimeMs() {
    return clock.now();
  }

  /** Returns {@link #clusterTimeMs}, with the term in which it is valid or 0 if there is none. */
  public ClusterTime clusterTime() {
    return ClusterTime.newBuilder().setTerm(Math.max(0, clockTerm)).setTimeMs(clock.now()).build();
  }

  /** Returns the newest log entry version that all members are known to support. */
  public int entryVersion() {
    return source.entryVersion();
  }

  /** Blocks until all queued commands have completed, or until the deadline. */
  public void awaitIdle(Deadline deadline) {
    while (!queue.isIdle() && !deadline.isPast()) {
      LockSupport.parkNanos(IDLE_POLL_NANOS);
    }
  }

  /** Returns the progress of the proposer thread, which takes a step at least every 200 ms. */
  public ThreadProgress progress() {
    return progress;
  }

  public int queued() {
    return queue.size();
  }

  private void drain() {
    try {
      while (!closed) {
        progress.begin();
        wakeup.drainPermits();
        long idleNanos = pacer.poll() ? POLL_INTERVAL_NANOS : IDLE_NANOS;
        long lingerNanos = priorityQueue.isEmpty() ? lingerNanos() : 0;
        if (lingerNanos == 0) {
          awaitLeaderReady();
        }
        List<Item> next = lingerNanos == 0 ? next() : List.of();
        if (next.isEmpty()) {
          long nanos = lingerNanos == 0 ? idleNanos : Math.min(idleNanos, lingerNanos);
          var _ = wakeup.tryAcquire(nanos, TimeUnit.NANOSECONDS);
        } else {
          submit(pack(next));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      // Fail the queued commands here as well as in close(), which returns without waiting for this
      // thread if it is interrupted.
      rejectWaiting();
    }
  }

  /** Returns how long all queued commands can still wait, or 0 if one of them is due. */
  private long lingerNanos() {
    if (queue.size() > MAX_LINGERING) {
      return 0;
    }
    long nanos = IDLE_NANOS;
    for (Item item : queue.waiting()) {
      if (item.lingerUntil == null || item.lingerUntil.isPast()) {
        return 0;
      }
      nanos = Math.min(nanos, item.lingerUntil.remaining().toNanos());
    }
    return nanos;
  }

  private List<Item> next() {
    Item exclusive = priorityQueue.poll();
    boolean canSubmit =
        (submitted.size() < bounds.entriesInFlight() || (acknowledgesEarly && mayRunAhead()))
            && submitted.stream().noneMatch(Batch::isExclusive);
    if (exclusive != null) {
      return List.of(exclusive);
    }
    if (!canSubmit) {
      return List.of();
    }
    boolean admitsLarge =
        largeWrites.admits(submitted.stream().filter(batch -> batch.hasLargeWrite).count());
    return queue.take(
        bounds.entryCommands(), bounds.entryBytes(), item -> admitsLarge || !item.isLarge);
  }

  private boolean mayRunAhead() {
    return submitted.size() < MAX_UNCOMMITTED_ENTRIES
        && submitted.stream().filter(batch -> !batch.acknowledged).count()
            < bounds.entriesInFlight();
  }

  /**
   * Blocks while this node is a newly elected leader that has not yet applied the first log entry
   * of its term, and therefore cannot serve writes. Rejecting writes instead would make all clients
   * retry repeatedly, which would slow down the new leader.
   */
  private void awaitLeaderReady() throws InterruptedException {
    while (consensus.isBecomingLeader() && !isOverdue(consensus.leadership().term())) {
      progress.begin();
      leadershipChanges.drainPermits();
      if (consensus.isBecomingLeader()) {
        var _ = leadershipChanges.tryAcquire(POLL_INTERVAL_NANOS, TimeUnit.NANOSECONDS);
      }
    }
  }

  /**
   * Returns whether writes have waited too long for this newly elected leader to become ready to
   * serve. The time is measured from when the first write in the given Raft term started waiting.
   */
  private boolean isOverdue(long term) {
    if (term != readyWaitTerm) {
      readyWaitTerm = term;
      readyWaitStartNanos = nanoTime.getAsLong();
    }
    return nanoTime.getAsLong() - readyWaitStartNanos >= LEADER_READY_TIMEOUT.toNanos();
  }

  private Batch pack(List<Item> items) {
    Batch batch = new Batch(source.entryVersion());
    for (Item item : items) {
      if (item.transition(State.WAITING, State.SUBMITTED)) {
        if (item.proposed.command().minEntryVersion() <= batch.version) {
          batch.add(item);
        } else {
          queue.finish(List.of(item), false);
          fail(Stream.of(item), Proposer::unsupportedByMembers);
        }
      }
    }
    return batch;
  }

  private static RequestException unsupportedByMembers() {
    return RequestException.unavailable(
        "this operation requires a version of Quorate that not all members are known to run; start"
            + " or upgrade the remaining members");
  }

  private void submit(Batch batch) {
    if (batch.items.isEmpty()) {
      return;
    }
    submitted.add(batch);
    listener.submitted(batch.items.size(), batch.bytes);
    batch.traces.forEach(trace -> trace.onSubmitted(batch.items.size()));
    CompletableFuture<CommittedEntry> committed;
    try {
      Entry entry = stamp(batch);
      committed = acknowledgesEarly ? proposeEarly(batch, entry) : consensus.propose(entry);
    } catch (RuntimeException e) {
      committed = CompletableFuture.failedFuture(e);
    }
    NodeThreads.whenDone(
        committed,
        (result, failure) -> {
          if (result != null) {
            batch.traces.forEach(trace -> trace.onApplied(result));
            requeueDeferred(batch, result.results());
            pace(batch, result);
          }
          batch.byExecutor.values().forEach(items -> queue.finish(items, result != null));
          submitted.remove(batch);
          wakeIfReady();
          batch.byExecutor.forEach((replyExecutor, items) ->
              AsyncCalls.executeOrRun(
                  replyExecutor, () -> items.forEach(item -> item.complete(result, failure))));
        });
  }

  /** Passes the permits of an entry's normal writes to the pacer, and reports its lock writes. */
  private void pace(Batch batch, CommittedEntry entry) {
    var permits = new ArrayList<SendWindow.Permit>();
    for (List<Item> items : batch.byExecutor.values()) {
      queue.takeNormalPermits(items, permits);
      for (Item item : items) {
        OperationResult result = entry.results().get(item.offset).result();
        if (item.priority == WritePriority.URGENT
            && LockWrites.needsMajority(item.proposed.operation(), result)
            && pacer.onLockWrite()) {
          // The window has grown to the speed of the primary's own disk.
          queue.resetWindows();
        }
      }
    }
    if (pacer.onCommitted(entry.position().term(), entry.position().index(), permits)) {
      wakeup.release();
    }
  }

  /**
   * Queues the commands again that the state machine skipped. The state machine limits the work
   * that it does per log entry, and skips the remaining commands once that limit is reached.
   */
  private void requeueDeferred(Batch batch, List<AppliedCommand> results) {
    Predicate<Item> isDeferred = item -> Results.DEFERRED.equals(results.get(item.offset).result());
    List<Item> retries = batch.items.stream().filter(isDeferred).toList();
    if (retries.isEmpty()) {
      return;
    }
    batch.byExecutor.values().forEach(items -> items.removeIf(isDeferred));
    for (Item item : retries) {
      if (!item.transition(State.SUBMITTED, State.WAITING)) {
        // The command has timed out.
        queue.finish(List.of(item), false);
      }
    }
    // Without a limit, each retry would append all skipped commands to the log again, although only
    // a few of them can be applied.
    queue.retry(retries, 2 * Math.max(1, batch.items.size() - retries.size()));
    if (closed) {
      rejectWaiting();
    }
  }

  private CompletableFuture<CommittedEntry> proposeEarly(Batch batch, Entry entry) {
    long term = clockTerm;
    AtomicBoolean applied = new AtomicBoolean();
    BitSet eligible = earlyAckPolicy.eligibleCommands(entry, applied::get);
    List<Item> early =
        batch.items.stream()
            .filter(item -> item.acceptsTentative && eligible.get(item.offset))
            .toList();
    CompletableFuture<CommittedEntry> committed =
        early.isEmpty()
            ? consensus.propose(entry)
            : consensus.propose(
                entry,
                position -> {
                  // Acknowledge the writes before the commit only if the Raft term has not
                  // changed. Otherwise the decision that they will succeed may have overlooked log
                  // entries from another leader.
                  if (position.term() == term) {
                    acknowledge(batch, early, position.index(), term);
                  }
                });
    return committed.whenComplete((result, _) -> applied.set(result != null));
  }

  private void acknowledge(Batch batch, List<Item> early, long index, long term) {
    batch.acknowledged = true;
    wakeIfReady();
    var tentative = new AppliedCommand(TENTATIVE, index, false);
    dispatch(
        early.stream(),
        item -> item.future.complete(new ProposalResult(term, index, tentative, item.offset + 1)));
  }

  private Entry stamp(Batch batch) {
    Leadership leadership = consensus.leadership();
    if (leadership.ready() && leadership.term() != clockTerm) {
      clock.startFrom(source.appliedTimeMs());
      clockTerm = leadership.term();
      acknowledgesEarly = earlyAckPolicy.beginTerm();
    }
    long wallMs = System.currentTimeMillis();
    return new Entry(
        batch.version,
        timestampMs(leadership),
        wallMs,
        batch.items.stream().map(item -> item.proposed).toList(),
        acknowledgesEarly,
        source.revisionBase(leadership.term(), wallMs));
  }

  /**
   * Returns the timestamp for a new entry. It must be valid even if this node is not a ready
   * leader, because the node may become one before the entry is submitted. A lease expires early if
   * its entry is behind the cluster's clock, or if a later entry is ahead of it.
   */
  private long timestampMs(Leadership leadership) {
    if (leadership.term() == clockTerm) {
      return clock.now();
    }
    // The clock of an earlier term may be ahead of the times that other leaders have logged since.
    // This term's clock will start from the applied time or, in a new cluster, from the wall clock.
    long appliedMs = source.appliedTimeMs();
    if (appliedMs == 0) {
      throw leadership.isLeader()
          ? RequestException.unavailable("the leader is not ready yet")
          : RequestException.notLeader(consensus.leaderAddress(), "this node is not the leader");
    }
    return appliedMs;
  }

  private void failExpired() {
    fail(
        waiting().filter(item -> item.deadline.isPast() && cancel(item)),
        () ->
            RequestException.timeout(
                Outcome.NOT_APPLIED,
                "the deadline passed while the write was in the proposal queue"));
    fail(
        submitted.stream()
            .flatMap(batch -> batch.items.stream())
            .filter(
                item -> item.deadline.isPast() && item.transition(State.SUBMITTED, State.CANCELED)),
        () ->
            RequestException.timeout(
                Outcome.UNKNOWN,
                "the write was submitted, but its commit was not confirmed within the deadline"));

    Stream.concat(waiting(), submitted.stream().flatMap(batch -> batch.items.stream()))
        .filter(item -> !item.future.isDone())
        .map(item -> item.deadline)
        .reduce(Deadline::orEarlier)
        .ifPresent(this::scanBy);
  }

  private void scanBy(Deadline deadline) {
    deadlineTask.wakeBy(deadline.orLater(Deadline.after(MIN_DEADLINE_SCAN_INTERVAL)));
  }

  private Stream<Item> waiting() {
    return Stream.concat(priorityQueue.stream(), queue.waiting().stream());
  }

  private boolean cancel(Item item) {
    if (!item.transition(State.WAITING, State.CANCELED)) {
      return false;
    }
    priorityQueue.remove(item);
    queue.finish(List.of(item), false);
    // The command may have held back a release, or smaller commands.
    wakeIfReady();
    return true;
  }

  private static void fail(Stream<Item> items, Supplier<RequestException> cause) {
    dispatch(items, item -> item.fail(cause.get()));
  }

  /**
   * Runs the action for each command, on the executor that the command's caller supplied. Commands
   * with the same executor are handled in a single task.
   */
  private static void dispatch(Stream<Item> items, Consumer<Item> action) {
    items
        .collect(Collectors.groupingBy(item -> item.replyExecutor))
        .forEach((replyExecutor, group) ->
            AsyncCalls.executeOrRun(replyExecutor, () -> group.forEach(action)));
  }

  @Override
  public void close() {
    closed = true;
    deadlineTask.close();
    drainer.interrupt();
    try {
      drainer.join(SHUTDOWN_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    rejectWaiting();
  }

  private void rejectWaiting() {
    fail(
        waiting().filter(this::cancel), () -> RequestException.unavailable("the node is stopping"));
  }
}
