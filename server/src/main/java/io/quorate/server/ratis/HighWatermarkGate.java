package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.raft.SyncQuorum;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays applying an entry on the primary until it is replicated to the write quorum. An entry on
 * fewer members may be lost together with the primary, so clients must not observe it. Ratis
 * commits an entry of a single voter as soon as that voter has stored it, and considers it applied
 * once it is handed to the state machine, so the entry waits here.
 *
 * <p>The first primary of a later epoch has entries in its log that may or may not have reached the
 * earlier write quorum. It applies none of them until the epoch's first entry, which defines the
 * in-sync set, has reached its own write quorum and so many members that every later promotion must
 * see it.
 *
 * <p>An elected leader in sync mode also keeps its own writes here, until the {@link SyncQuorum}
 * has stored them or an entry of a later term is committed
 * (docs/development/design/primary-replica.md).
 *
 * <p>Ratis' state machine updater thread offers entries in log order and applies those that are
 * already sufficiently replicated. The {@code quorate-watermark} thread applies those that had to
 * wait. The two never apply concurrently. Any thread that sees a member's match index advance calls
 * {@link #onReplicationProgress}.
 */
final class HighWatermarkGate implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HighWatermarkGate.class);

  private static final long NO_TERM = -1;

  /**
   * A log entry that is waiting to be applied.
   *
   * @param syncTerm the leader term during which the entry must wait for the additional replicas
   *     that sync mode requires, or {@link #NO_TERM} if it need not wait for them
   */
  private record QueuedEntry(
      long index, long syncTerm, @Nullable ReplicaSet replicas, Runnable apply) {}

  /**
   * The epoch that this node is in.
   *
   * @param follower whether this node can apply committed entries without checking the write quorum
   *     itself. This is true after a promotion if another member is the primary or the leader is
   *     elected, because the commit index then covers only entries that have reached the quorum.
   * @param previousSets the in-sync sets that may have been in effect at the promotion
   */
  private record Epoch(
      long number,
      boolean elected,
      boolean firstPrimary,
      boolean follower,
      List<ReplicaSet> previousSets) {}

  private final String self;
  private final LongFunction<Set<String>> replicasWithEntry;
  private final Runnable onRelease;
  private final Runnable onInSyncSetChange;

  @GuardedBy("this")
  private final Deque<QueuedEntry> queue = new ArrayDeque<>();

  /** The queued entries that change the in-sync set or write quorum and are not in effect yet. */
  @GuardedBy("this")
  private final Deque<QueuedEntry> changes = new ArrayDeque<>();

  @GuardedBy("this")
  private @Nullable Thread thread;

  /**
   * Whether the background thread is currently applying a log entry, in which case {@link #close}
   * must wait for it.
   */
  @GuardedBy("this")
  private boolean applying;

  @GuardedBy("this")
  private boolean open;

  /**
   * The Raft term of the last committed log entry that Ratis handed over to be applied (see {@link
   * #offer}).
   */
  @GuardedBy("this")
  private long lastTerm;

  private volatile Supplier<SyncQuorum> syncQuorum = () -> SyncQuorum.NONE;
  private volatile boolean hasQueuedEntries;
  private volatile @Nullable ReplicaSet replicas;

  /**
   * The oldest proposed in-sync replica set that has not taken effect yet, or null if no change is
   * pending.
   */
  private volatile @Nullable ReplicaSet nextReplicas;

  private volatile Epoch epoch = new Epoch(1, false, false, false, List.of());
  private volatile long lastAppliedIndex = -1;
  private volatile @Nullable Thread lastApplier;

  /**
   * Creates a gate that stays closed until {@link #opened} is called.
   *
   * @param history the history of the current epoch, or null in the first epoch
   * @param replicasWithEntry a function that returns the other members that have persisted the
   *     entry at an index
   * @param onRelease the callback to run whenever {@link #lastAppliedIndex} advances; must not
   *     block
   * @param onInSyncSetChange the callback to run when {@link #replicas} changes; must not block
   */
  HighWatermarkGate(
      String self,
      @Nullable EpochHistory history,
      LongFunction<Set<String>> replicasWithEntry,
      Runnable onRelease,
      Runnable onInSyncSetChange) {
    this.self = self;
    this.replicasWithEntry = replicasWithEntry;
    this.onRelease = onRelease;
    this.onInSyncSetChange = onInSyncSetChange;
    if (history != null) {
      enterEpoch(history);
    }
  }

  /**
   * Switches to the epoch of a newly promoted primary. Entries that are waiting to be applied stay
   * queued.
   */
  synchronized void enterEpoch(EpochHistory history) {
    ReplicaSet initial = history.initialSet();
    boolean firstPrimary = !initial.elected() && initial.primary().equals(self);
    epoch =
        new Epoch(
            initial.epoch(),
            initial.elected(),
            firstPrimary,
            !firstPrimary,
            history.previousSets());
  }

  void require(Supplier<SyncQuorum> quorum) {
    syncQuorum = quorum;
  }

  /**
   * Returns whether an elected leader must replicate each write to more members than a Raft
   * majority, as sync mode can require.
   */
  boolean hasSyncQuorum() {
    return syncQuorum.get().members() > 0;
  }

  /**
   * Returns whether an entry that Ratis has committed cannot be applied until more members have
   * stored it. Takes no lock.
   */
  boolean isBlocked() {
    return hasQueuedEntries;
  }

  /** Returns whether no committed log entry is waiting to be applied or is being applied. */
  synchronized boolean isIdle() {
    return queue.isEmpty() && !applying;
  }

  /**
   * Returns whether all log entries that have reached the write quorum have been applied. Other
   * entries may still be waiting for replicas.
   */
  synchronized boolean isSettled() {
    return !applying && (!open || queue.isEmpty() || !mayApply(queue.getFirst()));
  }

  /**
   * Allows entries to be applied again, after the state machine has been opened with all entries up
   * to the given index applied.
   */
  synchronized void opened(long applied, Optional<ReplicaSet> inSyncSet) {
    open = true;
    lastAppliedIndex = applied;
    replicas = inSyncSet.orElse(null);
  }

  /**
   * Returns whether this node has been promoted to primary, but its first log entry has not reached
   * enough members to take effect yet.
   */
  boolean isStartingEpoch() {
    ReplicaSet current = replicas;
    Epoch entered = epoch;
    return entered.firstPrimary && (current == null || current.epoch() < entered.number);
  }

  /**
   * Returns whether this newly promoted primary still has to append its first entry, which defines
   * the initial in-sync set. Returns false if the log already has that entry, because appending it
   * again after a restart would undo later changes to the in-sync set.
   */
  synchronized boolean needsEpochStartEntry() {
    return isStartingEpoch()
        && changes.stream()
            .noneMatch(change -> Objects.requireNonNull(change.replicas).epoch() == epoch.number);
  }

  /** Returns the in-sync set that is in effect, or empty if the group commits by Raft majority. */
  Optional<ReplicaSet> replicas() {
    return epoch.elected ? Optional.empty() : Optional.ofNullable(replicas);
  }

  /**
   * Returns the oldest change to the in-sync set that is not in effect yet, or empty if there is
   * none.
   */
  Optional<ReplicaSet> nextReplicas() {
    return epoch.elected ? Optional.empty() : Optional.ofNullable(nextReplicas);
  }

  /**
   * Returns the in-sync sets of the current epoch: the set in effect, followed by any pending ones.
   */
  synchronized List<ReplicaSet> possibleInSyncSets() {
    return Stream.concat(replicas().stream(), changes.stream().map(QueuedEntry::replicas))
        .filter(set -> !epoch.elected && set != null && set.epoch() == epoch.number)
        .toList();
  }

  /** Returns the index of the last entry that has been applied or is being applied. */
  long lastAppliedIndex() {
    return lastAppliedIndex;
  }

  /** Returns the thread that has applied that entry or is applying it, or null if there is none. */
  @Nullable Thread lastApplier() {
    return lastApplier;
  }

  /**
   * Applies a committed log entry immediately if it has reached the write quorum, and otherwise
   * queues it until it has. Called by Ratis' state machine updater thread.
   *
   * @param ownWrite whether this node proposed the entry and clients can observe its effect
   */
  void offer(TermIndex position, boolean ownWrite, @Nullable ReplicaSet next, Runnable apply) {
    long syncTerm = ownWrite && hasSyncQuorum() ? position.term() : NO_TERM;
    QueuedEntry entry = new QueuedEntry(position.index(), syncTerm, next, apply);
    synchronized (this) {
      if (!open) {
        return;
      }
      lastTerm = position.term();
      if (next != null) {
        changes.add(entry);
      }
      if (applying || !queue.isEmpty() || !mayApply(entry)) {
        queue.add(entry);
        hasQueuedEntries = true;
        if (thread == null) {
          thread = NodeThreads.platform().name("quorate-watermark").start(this::run);
        }
        notifyAll();
        return;
      }
    }
    apply(entry);
  }

  private void apply(QueuedEntry entry) {
    lastApplier = Thread.currentThread();
    lastAppliedIndex = entry.index;
    try {
      onRelease.run();
    } catch (RuntimeException e) {
      // The notification can fail while Ratis is closing the log. Apply the entry anyway.
      LOG.debug(
          "cannot notify followers that entry {} is committed: {}", entry.index, e.toString());
    }
    entry.apply.run();
  }

  /**
   * Checks whether any waiting log entries have now reached the write quorum and can be applied.
   * Called after a member's match index has advanced. Thread-safe.
   */
  void onReplicationProgress() {
    if (hasQueuedEntries) {
      synchronized (this) {
        notifyAll();
      }
    }
  }

  private void run() {
    for (QueuedEntry next = awaitNext(); next != null; next = awaitNext()) {
      apply(next);
    }
  }

  /**
   * Blocks until the oldest queued entry may be applied, and returns it. Returns null if the gate
   * is closed.
   */
  private synchronized @Nullable QueuedEntry awaitNext() {
    applying = false;
    // Wake close(), which waits until no entry is being applied.
    notifyAll();
    try {
      while (open) {
        QueuedEntry first = queue.peek();
        if (first != null && mayApply(first)) {
          applying = true;
          queue.remove();
          hasQueuedEntries = !queue.isEmpty();
          return first;
        }
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    thread = null;
    return null;
  }

  @GuardedBy("this")
  private boolean mayApply(QueuedEntry first) {
    activateChanges();
    // Do not apply a change to the in-sync set until enough members have stored it for it to take
    // effect. A member that has applied the change uses the new write quorum to decide whether a
    // promotion is safe.
    if (isStartingEpoch() || (!changes.isEmpty() && changes.getFirst().index <= first.index)) {
      return false;
    }
    if (first.syncTerm == lastTerm && !syncQuorum.get().isMetBy(storedOn(first.index))) {
      return false;
    }
    ReplicaSet current = replicas;
    // Only the primary checks the write quorum, because a replica learns that an entry is committed
    // only after the entry has reached that quorum.
    return epoch.follower
        || current == null
        || !current.primary().equals(self)
        || current.writeQuorum() == 1
        || QuorumCalculator.meetsWriteQuorum(current, storedOn(first.index));
  }

  /**
   * Puts into effect the queued in-sync set changes that enough members have stored. The new write
   * quorum then also applies to the entries queued before the change, because any member that has
   * stored the change has those entries too.
   */
  @GuardedBy("this")
  private void activateChanges() {
    // A forced change that removes unreachable members must not wait for an earlier change, which
    // may need acknowledgments from those same members.
    List<QueuedEntry> all = List.copyOf(changes);
    for (int i = all.size() - 1; i > 0; i--) {
      if (Objects.requireNonNull(all.get(i).replicas).forced()
          && isInEffect(all.get(i))
          && supersedes(all.get(i), all.subList(0, i))) {
        changes.removeAll(all.subList(0, i));
        break;
      }
    }
    for (QueuedEntry next; (next = changes.peek()) != null && isInEffect(next); ) {
      changes.remove();
      replicas = next.replicas;
      onInSyncSetChange.run();
    }
    nextReplicas = changes.isEmpty() ? null : changes.getFirst().replicas;
  }

  /**
   * Returns whether this change to the in-sync set may take effect ahead of the earlier pending
   * changes. Some members may already have applied an earlier change and could attempt a promotion
   * based on it. This change must therefore be stored on enough members to block any such
   * promotion.
   */
  @GuardedBy("this")
  private boolean supersedes(QueuedEntry change, List<QueuedEntry> earlier) {
    ReplicaSet next = Objects.requireNonNull(change.replicas);
    return !next.primary().equals(self)
        || earlier.stream()
            .map(previous -> Objects.requireNonNull(previous.replicas))
            .filter(previous -> previous.epoch() == next.epoch())
            .allMatch(
                previous -> QuorumCalculator.isInEffect(next, previous, storedOn(change.index)));
  }

  @GuardedBy("this")
  private boolean isInEffect(QueuedEntry change) {
    ReplicaSet next = Objects.requireNonNull(change.replicas);
    if (isStartingEpoch()) {
      return next.epoch() < epoch.number || isEpochEstablished(next, storedOn(change.index));
    }
    return epoch.follower
        || !next.primary().equals(self)
        || QuorumCalculator.isInEffect(next, replicas, storedOn(change.index));
  }

  @GuardedBy("this")
  private boolean isEpochEstablished(ReplicaSet initialSet, Set<String> storedOn) {
    return QuorumCalculator.meetsWriteQuorum(initialSet, storedOn)
        && (initialSet.forced()
            || epoch.previousSets.stream()
                .allMatch(previous -> QuorumCalculator.isInEffect(initialSet, previous, storedOn)));
  }

  private Set<String> storedOn(long index) {
    Set<String> storedOn = new HashSet<>(replicasWithEntry.apply(index));
    storedOn.add(self);
    return storedOn;
  }

  /**
   * Discards the queued entries and waits for an entry that is being applied. No further entry is
   * applied until {@link #opened} is called.
   */
  @Override
  public synchronized void close() {
    open = false;
    queue.clear();
    changes.clear();
    nextReplicas = null;
    hasQueuedEntries = false;
    notifyAll();
    boolean interrupted = false;
    while (applying) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
