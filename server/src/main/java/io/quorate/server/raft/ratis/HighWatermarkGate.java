package io.quorate.server.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.Quorums;
import io.quorate.server.raft.SyncQuorum;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a primary apply only what as many members hold as its rule demands: what fewer hold may
 * vanish with it, and nobody shall have seen that. To Ratis, an entry of a lone voter is committed
 * as soon as that voter has it, and applied when it was given to us; it waits here.
 *
 * <p>Who founds a later epoch has entries in its log that may or may not have been held before. It
 * applies none of them until the epoch's first entry, which says who belongs to it, is held itself
 * and known to so many that nobody can take over without it.
 *
 * <p>An elected leader in mode sync also keeps its own writes here, until the {@link SyncQuorum}
 * has stored them or an entry of a later term is committed (design 038).
 *
 * <p>Threads: Ratis' updater gives entries, in their order, and applies what is held already; what
 * had to wait is applied by {@code quorate-held}, never both at once. Who hears that a member has
 * got further calls {@link #advanced}.
 */
final class HighWatermarkGate implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HighWatermarkGate.class);

  private static final long NO_TERM = -1;

  /**
   * @param syncTerm the term during which the entry needs the sync quorum, or {@link #NO_TERM}
   */
  private record Waiting(
      long index, long syncTerm, @Nullable ReplicaSet replicas, Runnable apply) {}

  private final String self;
  private volatile long epoch = 1;
  private volatile boolean founder;

  /**
   * Of a later epoch that another member has founded, or whose leader is elected: it is told of
   * nothing that is not held.
   */
  private volatile boolean follower;

  private volatile boolean elected;

  private final LongFunction<Set<String>> others;
  private final Runnable released;
  private final Runnable changed;

  @GuardedBy("this")
  private final Deque<Waiting> waiting = new ArrayDeque<>();

  /** Of those that wait: what says who must hold entries, and is not in force yet. */
  @GuardedBy("this")
  private final Deque<Waiting> changes = new ArrayDeque<>();

  @GuardedBy("this")
  private @Nullable Thread thread;

  /** The thread applies one now. */
  @GuardedBy("this")
  private boolean busy;

  @GuardedBy("this")
  private boolean open;

  /** The term of the last entry that was offered. */
  @GuardedBy("this")
  private long lastTerm;

  private volatile SyncQuorum syncQuorum = SyncQuorum.NONE;
  private volatile boolean anyWaits;
  private volatile @Nullable ReplicaSet replicas;

  /** The first of {@link #changes}. */
  private volatile @Nullable ReplicaSet nextReplicas;

  /** What may have counted when this node founded the epoch. */
  private volatile List<ReplicaSet> before = List.of();

  private volatile long last = -1;

  /**
   * @param lineage of the epoch; null in the first one
   * @param others index of an entry → the other members that have it on disk
   * @param released called whenever {@link #last} has moved on; must not block
   * @param changed called when {@link #replicas} have; must not block
   */
  HighWatermarkGate(
      String self,
      @Nullable EpochHistory lineage,
      LongFunction<Set<String>> others,
      Runnable released,
      Runnable changed) {
    this.self = self;
    this.others = others;
    this.released = released;
    this.changed = changed;
    if (lineage != null) {
      begin(lineage);
    }
  }

  /** The node is in a later epoch from now on, with all that it has. */
  synchronized void begin(EpochHistory lineage) {
    epoch = lineage.founding().epoch();
    elected = lineage.founding().elected();
    founder = !elected && lineage.founding().primary().equals(self);
    follower = !founder;
    before = lineage.before();
  }

  void require(SyncQuorum quorum) {
    syncQuorum = quorum;
  }

  /** Returns whether an elected leader must wait for more than the Raft majority. */
  boolean hasSyncQuorum() {
    return syncQuorum.members() > 0;
  }

  /** Returns whether a committed entry is waiting for more members. Takes no lock. */
  boolean isBlocked() {
    return anyWaits;
  }

  /** Nothing waits. */
  synchronized boolean isIdle() {
    return waiting.isEmpty() && !busy;
  }

  /** Whatever may be applied has been. */
  synchronized boolean isSettled() {
    return !busy && (!open || waiting.isEmpty() || !mayApply(waiting.getFirst()));
  }

  /** The state is open: it has applied all up to the index. */
  synchronized void opened(long applied, Optional<ReplicaSet> asOfThen) {
    open = true;
    last = applied;
    replicas = asOfThen.orElse(null);
  }

  /** This node has founded an epoch whose first entry does not count yet. */
  boolean isFounding() {
    ReplicaSet now = replicas;
    return founder && (now == null || now.epoch() < epoch);
  }

  /**
   * Whether the epoch's first entry has yet to be logged, as far as entries were offered. Logged
   * again after a restart it would undo the changes that followed it.
   */
  synchronized boolean lacksFounding() {
    return isFounding()
        && changes.stream()
            .noneMatch(each -> Objects.requireNonNull(each.replicas).epoch() == epoch);
  }

  /** Who belongs to the group, as far as it is in force; empty = it decides by majority. */
  Optional<ReplicaSet> replicas() {
    return elected ? Optional.empty() : Optional.ofNullable(replicas);
  }

  /** The first change that is not in force yet. */
  Optional<ReplicaSet> nextReplicas() {
    return elected ? Optional.empty() : Optional.ofNullable(nextReplicas);
  }

  /** Returns the replica sets of the current epoch: the one in force, and those that wait. */
  synchronized List<ReplicaSet> inDoubt() {
    return Stream.concat(replicas().stream(), changes.stream().map(Waiting::replicas))
        .filter(set -> !elected && set != null && set.epoch() == epoch)
        .toList();
  }

  /** Of the last entry that was applied, or is being applied. */
  long last() {
    return last;
  }

  /** For Ratis' updater: applies the entry now or later. */
  void offer(long index, @Nullable ReplicaSet next, Runnable apply) {
    offer(new TermIndex(0, index), false, next, apply);
  }

  /**
   * Applies the entry now or later.
   *
   * @param ownWrite whether this node proposed the entry and clients can observe its effect
   */
  void offer(TermIndex position, boolean ownWrite, @Nullable ReplicaSet next, Runnable apply) {
    long syncTerm = ownWrite && hasSyncQuorum() ? position.term() : NO_TERM;
    Waiting entry = new Waiting(position.index(), syncTerm, next, apply);
    synchronized (this) {
      if (!open) {
        return;
      }
      lastTerm = position.term();
      if (next != null) {
        changes.add(entry);
      }
      if (busy || !waiting.isEmpty() || !mayApply(entry)) {
        waiting.add(entry);
        anyWaits = true;
        if (thread == null) {
          thread = NodeThreads.platform().name("quorate-held").start(this::run);
        }
        notifyAll();
        return;
      }
    }
    apply(entry);
  }

  private void apply(Waiting entry) {
    last = entry.index;
    try {
      released.run();
    } catch (RuntimeException e) { // Ratis is closing the log
      LOG.debug("nobody is told of entry {}: {}", entry.index, e.toString());
    }
    entry.apply.run();
  }

  /** A member has got further. Any thread. */
  void advanced() {
    if (anyWaits) {
      synchronized (this) {
        notifyAll();
      }
    }
  }

  private void run() {
    for (Waiting next = await(); next != null; next = await()) {
      apply(next);
    }
  }

  /** Null = closed. */
  private synchronized @Nullable Waiting await() {
    busy = false;
    notifyAll(); // close() waits for that
    try {
      while (open) {
        Waiting first = waiting.peek();
        if (first != null && mayApply(first)) {
          busy = true;
          waiting.remove();
          anyWaits = !waiting.isEmpty();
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
  private boolean mayApply(Waiting first) {
    learnChanges();
    // Who applies a change takes it for in force, and takes over by its rule.
    if (isFounding() || (!changes.isEmpty() && changes.getFirst().index <= first.index)) {
      return false;
    }
    if (first.syncTerm == lastTerm && !syncQuorum.isMetBy(holders(first.index))) {
      return false;
    }
    ReplicaSet now = replicas;
    return follower
        || now == null
        || !now.primary().equals(self) // who follows is told of nothing that is not held
        || now.rule() == 1
        || Quorums.isHeld(now, holders(first.index));
  }

  /** A change counts for what waits before it as well: its holders have all of that. */
  @GuardedBy("this")
  private void learnChanges() {
    // One by which members are given up does not wait for another one that needs them.
    List<Waiting> all = List.copyOf(changes);
    for (int i = all.size() - 1; i > 0; i--) {
      if (Objects.requireNonNull(all.get(i).replicas).forced()
          && isInForce(all.get(i))
          && replaces(all.get(i), all.subList(0, i))) {
        changes.removeAll(all.subList(0, i));
        break;
      }
    }
    for (Waiting next; (next = changes.peek()) != null && isInForce(next); ) {
      changes.remove();
      replicas = next.replicas;
      changed.run();
    }
    nextReplicas = changes.isEmpty() ? null : changes.getFirst().replicas;
  }

  /** Whether nobody can take over by one of the earlier changes, which some may have applied. */
  @GuardedBy("this")
  private boolean replaces(Waiting change, List<Waiting> earlier) {
    ReplicaSet next = Objects.requireNonNull(change.replicas);
    return !next.primary().equals(self)
        || earlier.stream()
            .map(each -> Objects.requireNonNull(each.replicas))
            .filter(each -> each.epoch() == next.epoch())
            .allMatch(each -> Quorums.isInForce(next, each, holders(change.index)));
  }

  @GuardedBy("this")
  private boolean isInForce(Waiting change) {
    ReplicaSet next = Objects.requireNonNull(change.replicas);
    if (isFounding()) {
      return next.epoch() < epoch || isFounded(next, holders(change.index));
    }
    return follower
        || !next.primary().equals(self)
        || Quorums.isInForce(next, replicas, holders(change.index));
  }

  @GuardedBy("this")
  private boolean isFounded(ReplicaSet founding, Set<String> holders) {
    return Quorums.isHeld(founding, holders)
        && (founding.forced()
            || before.stream().allMatch(each -> Quorums.isInForce(founding, each, holders)));
  }

  private Set<String> holders(long index) {
    Set<String> holders = new HashSet<>(others.apply(index));
    holders.add(self);
    return holders;
  }

  /** Nothing is applied any more until {@link #opened}; what waits is given up. */
  @Override
  public synchronized void close() {
    open = false;
    waiting.clear();
    changes.clear();
    nextReplicas = null;
    anyWaits = false;
    notifyAll();
    boolean interrupted = false;
    while (busy) {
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
