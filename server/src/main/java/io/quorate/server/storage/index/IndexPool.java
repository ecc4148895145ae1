package io.quorate.server.storage.index;

import io.quorate.server.admission.FileDescriptorBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which indexes of one kind are open. An index is open, or waiting for a turn because it
 * has work to do, or closed and current. See docs/development/design/documents.md. Only used by the
 * indexer.
 */
final class IndexPool<I extends CollectionIndex<?>> {
  /** The time that a search has to acquire the index that was opened for it. */
  private static final long MIN_OPEN_NANOS = Duration.ofMillis(50).toNanos();

  /** The maximum number of open indexes, and how long an unused one stays open. */
  record Capacity(int indexes, Duration idleTimeout) {
    /** Allows one index per 8 MiB of heap and 32 descriptors. The maximum bounds the mappings. */
    static Capacity of(FileDescriptorBudget files) {
      long byHeap = Runtime.getRuntime().maxMemory() / (8 << 20);
      long byDescriptors = files.limit() / 32;
      return new Capacity(
          Math.clamp(Math.min(byHeap, byDescriptors), 4, 256), Duration.ofMinutes(1));
    }
  }

  final Capacity capacity;

  /** The open indexes, in the order in which they were opened. */
  final List<ManagedIndex<I>> open = new ArrayList<>();

  /** The closed indexes that have work to do, in the order of their arrival. */
  final Set<ManagedIndex<I>> waiting = new LinkedHashSet<>();

  private boolean prefersLargest;
  private int searchesSinceTurn;

  /** The last index that took the place of a search. It stays open until its turn ends. */
  private @Nullable ManagedIndex<I> overdue;

  IndexPool(Capacity capacity) {
    this.capacity = capacity;
  }

  /** Adds a newly opened index, whose turn lasts until it has indexed the given change. */
  void add(ManagedIndex<I> managed, I index, long turnEnd) {
    managed.turnEnd = turnEnd;
    managed.openedNanos = System.nanoTime();
    managed.usedNanos = managed.openedNanos;
    managed.index = index;
    waiting.remove(managed);
    open.add(managed);
  }

  boolean isFull() {
    return open.size() >= capacity.indexes;
  }

  /**
   * Returns the index to open for a turn: alternately the one with the largest backlog, and the one
   * that has waited longest. Turns take at most half of the pool.
   */
  Optional<ManagedIndex<I>> nextTurn() {
    if (open.stream().filter(each -> each.turnEnd > 0).count() >= capacity.indexes / 2
        || (isFull() && evictable(false).isEmpty())) {
      return Optional.empty();
    }
    return nextWaiting();
  }

  /**
   * Counts a place that was freed for a search. Once searches have replaced the whole pool without
   * a turn in between, returns a waiting index that gets the place instead.
   */
  Optional<ManagedIndex<I>> overdueTurn() {
    if (++searchesSinceTurn <= capacity.indexes || open.stream().anyMatch(this::isOverdue)) {
      return Optional.empty();
    }
    overdue = nextWaiting().orElse(null);
    return Optional.ofNullable(overdue);
  }

  private boolean isOverdue(ManagedIndex<I> managed) {
    return managed.equals(overdue) && managed.turnEnd > 0;
  }

  private Optional<ManagedIndex<I>> nextWaiting() {
    searchesSinceTurn = 0;
    prefersLargest = !prefersLargest;
    var due = waiting.stream().filter(each -> each.retry.isPast());
    return prefersLargest
        ? due.max(Comparator.comparingLong(each -> each.backlog.get()))
        : due.findFirst();
  }

  /**
   * Returns the least recently searched index that may be closed. Only a search may displace a busy
   * index, and the oldest busy ones keep up to half of the pool, so that they finish.
   */
  Optional<ManagedIndex<I>> evictable(boolean isForSearch) {
    int reserved = isForSearch ? capacity.indexes / 2 : capacity.indexes;
    var kept = open.stream().filter(ManagedIndex::isBusy).limit(reserved).toList();
    return open.stream()
        .filter(each -> !kept.contains(each) && !isOverdue(each))
        .filter(each -> System.nanoTime() - each.openedNanos > MIN_OPEN_NANOS)
        .min(Comparator.comparingLong(each -> each.lastSearch));
  }
}
