package io.quorate.checker;

import io.quorate.checker.history.Operation;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a linearization of one register's history. Uses the algorithm of Wing &amp; Gong,
 * "Testing and verifying atomic objects" (1993), with Lowe's memoization ("Testing for
 * linearizability", 2017), as implemented in Porcupine. The search picks a minimal operation (one
 * that no remaining operation precedes), backtracks at a dead end, and never explores a
 * configuration twice.
 *
 * <p>The following rules prune the search without making it inexact:
 *
 * <ul>
 *   <li>A read that matches the current state is linearized immediately. It changes nothing, so
 *       delaying it cannot help.
 *   <li>The search does not leave a state that must still be observed and cannot be produced again.
 *   <li>An indeterminate operation is tried only if a minimal operation observes the state that it
 *       produces. Any other linearization remains valid without it.
 *   <li>Acknowledged writes that have versions are linearized in version order, which the store
 *       guarantees.
 *   <li>At a quiescent point (no acknowledged operation is in flight) whose state is certain, the
 *       backtracking state is discarded.
 * </ul>
 */
final class LinearizationSearch {
  enum Verdict {
    LINEARIZABLE,
    VIOLATED,
    /** The search exceeded its step budget or memory limit. */
    UNKNOWN
  }

  private static final int[] EMPTY = {};

  /** The size limit of the memoization cache, in 4-byte integers (128 MB). */
  private static final long MAX_MEMO = 32 << 20;

  private final RegisterHistory register;
  private final int count;
  private final long budget;
  private final long[] invokedAt;
  private final long[] returnedAt;

  /**
   * The forward links of a circular list of the remaining operations, in invocation order. Index
   * {@code count} is the sentinel.
   */
  private final int[] next;

  private final int[] previous;
  private final boolean[] used;
  private final int[] mustObserve;
  private final int[] mayProduce;
  private final int[][] indeterminateProducers;
  private final int[] indeterminateCas;
  private final boolean[] certainQuiescentPoints;

  private int state;
  private int nextRank;

  /** One more than the highest index of any operation that the search has linearized so far. */
  private int frontier;

  private int linearized;
  private int untriedChoices;
  private long steps;
  private final Set<Configuration> failed = new HashSet<>();
  private long memo;

  // The backtracking stack. Each entry holds a linearized operation and the search state before
  // that operation. An acknowledged operation is stored as its index i, and an operation with an
  // unknown outcome as ~i.
  private int depth;
  private int[] path = new int[64];
  private int[] stateBefore = new int[64];
  private int[] rankBefore = new int[64];
  private int[] frontierBefore = new int[64];
  private int[] chosen = new int[64];
  private int[] @Nullable [] choices = new int[64][];

  private int maxLinearized = -1;
  private @Nullable DeadEnd deadEnd;
  private @Nullable Operation lastDiscardedMutation;
  private int[] window = new int[64];
  private int windowSize;

  /**
   * The earliest completion time among the operations that are not yet linearized. An operation
   * invoked after this time cannot be linearized next.
   */
  private long horizon;

  /**
   * Creates a search that starts in state {@code initial} and takes at most {@code budget} steps.
   */
  LinearizationSearch(RegisterHistory register, int initial, long budget) {
    this.register = register;
    this.budget = budget;
    count = register.acknowledged.length;
    state = initial;
    invokedAt = Arrays.stream(register.acknowledged).mapToLong(each -> each.invokedAt()).toArray();
    returnedAt =
        Arrays.stream(register.acknowledged).mapToLong(each -> each.returnedAt()).toArray();
    next = new int[count + 1];
    previous = new int[count + 1];
    for (var i = 0; i <= count; i++) {
      next[i] = i == count ? 0 : i + 1;
      previous[i] = i == 0 ? count : i - 1;
    }
    used = new boolean[register.indeterminate.length];
    mustObserve = new int[register.states + 1];
    mayProduce = new int[register.states + 1];
    for (var i = 0; i < count; i++) {
      add(mustObserve, register.observes[i], 1);
      add(mayProduce, register.produces[i], 1);
    }
    indeterminateProducers = new int[register.states + 1][];
    Arrays.fill(indeterminateProducers, EMPTY);
    var cas = 0;
    for (var i = 0; i < used.length; i++) {
      var produced = register.indeterminateProduces[i];
      add(mayProduce, produced, 1);
      var known = indeterminateProducers[produced];
      indeterminateProducers[produced] = Arrays.copyOf(known, known.length + 1);
      indeterminateProducers[produced][known.length] = i;
      cas += register.indeterminateObserves[i] == RegisterHistory.NONE ? 0 : 1;
    }
    indeterminateCas = new int[cas];
    for (int i = 0, at = 0; i < used.length; i++) {
      if (register.indeterminateObserves[i] != RegisterHistory.NONE) {
        indeterminateCas[at++] = i;
      }
    }
    certainQuiescentPoints = new QuiescentPoints(register).certain();
  }

  private static void add(int[] counts, int at, int amount) {
    if (at != RegisterHistory.NONE) {
      counts[at] += amount;
    }
  }

  Verdict run() {
    while (true) {
      linearizeReads();
      if (next[count] == count) {
        return Verdict.LINEARIZABLE;
      }
      discardPrefix();
      var candidates = hasFailed() ? EMPTY : candidates();
      if (candidates.length > 0) {
        untriedChoices += candidates.length - 1;
        linearize(candidates[0], candidates, 0);
      } else {
        recordDeadEnd();
        if (!backtrack()) {
          return Verdict.VIOLATED;
        }
      }
      if (++steps > budget || memo > MAX_MEMO) {
        return Verdict.UNKNOWN;
      }
    }
  }

  /**
   * Backtracks to the most recent choice with an untried alternative and takes that alternative.
   * Returns false if there is none.
   */
  private boolean backtrack() {
    while (untriedChoices > 0) {
      var left = choices[depth - 1];
      var following = chosen[depth - 1] + 1;
      undoLast();
      if (left == null) {
        continue;
      }
      if (following < left.length) {
        untriedChoices--;
        linearize(left[following], left, following);
        return true;
      }
      memoize();
    }
    return false;
  }

  /**
   * Linearizes every read that returned the register's current value and whose real-time
   * predecessors are all linearized.
   */
  private void linearizeReads() {
    var limit = Long.MAX_VALUE;
    for (var i = next[count]; i != count && invokedAt[i] <= limit; i = next[i]) {
      if (register.produces[i] == RegisterHistory.NONE && register.observes[i] == state) {
        linearize(i, null, 0);
      } else {
        limit = Math.min(limit, returnedAt[i]);
      }
    }
  }

  /**
   * Collects the operations that may be linearized next, which are those whose real-time
   * predecessors are all linearized.
   */
  private void fillWindow() {
    windowSize = 0;
    horizon = Long.MAX_VALUE;
    for (var i = next[count]; i != count && invokedAt[i] <= horizon; i = next[i]) {
      if (windowSize == window.length) {
        window = Arrays.copyOf(window, 2 * windowSize);
      }
      window[windowSize++] = i;
      horizon = Math.min(horizon, returnedAt[i]);
    }
  }

  /** Returns the writes that can be linearized next, with the most promising one first. */
  private int[] candidates() {
    fillWindow();
    var found = new Choices();
    for (var at = 0; at < windowSize; at++) {
      var i = window[at];
      if (fits(register.observes[i], register.produces[i], register.rank[i])) {
        found.add(i, isObserved(register.produces[i]) ? Long.MIN_VALUE : returnedAt[i]);
      }
    }
    for (var at = 0; at < windowSize; at++) {
      addIndeterminate(register.observes[window[at]], found);
    }
    for (var cas : indeterminateCas) {
      if (!used[cas] && register.indeterminate[cas].invokedAt() <= horizon) {
        addIndeterminate(register.indeterminateObserves[cas], found);
      }
    }
    return found.sorted();
  }

  /**
   * Returns whether an acknowledged write can be linearized next, given the register's current
   * value.
   */
  private boolean fits(int observes, int produces, int rank) {
    if (produces == RegisterHistory.NONE
        || (observes != RegisterHistory.NONE && observes != state)
        || (rank != RegisterHistory.NONE && rank != nextRank)) {
      return false;
    }
    var others = mustObserve[state] - (observes == state ? 1 : 0);
    return produces == state || others <= 0 || mayProduce[state] > 0;
  }

  private boolean isObserved(int produced) {
    for (var at = 0; at < windowSize; at++) {
      if (register.observes[window[at]] == produced) {
        return true;
      }
    }
    return false;
  }

  /**
   * Adds as candidates the writes with an unknown outcome that can produce the register state
   * {@code wanted}. Unconditional writes are interchangeable, so only the first is added.
   */
  private void addIndeterminate(int wanted, Choices found) {
    if (wanted == RegisterHistory.NONE || wanted == state) {
      return;
    }
    var anyWrite = false;
    for (var i : indeterminateProducers[wanted]) {
      if (used[i] || register.indeterminate[i].invokedAt() > horizon) {
        continue;
      }
      var observes = register.indeterminateObserves[i];
      if (fitsIndeterminate(observes, wanted, register.indeterminateRank[i])
          && !(observes == RegisterHistory.NONE && anyWrite)) {
        found.add(~i, Long.MAX_VALUE);
      }
      anyWrite |= observes == RegisterHistory.NONE;
    }
  }

  /**
   * Returns whether a write with an unknown outcome can be linearized next, given the register's
   * current value. This check is separate from {@link #fits}, because such a write may never have
   * happened and so is not counted in {@code mustObserve}.
   */
  private boolean fitsIndeterminate(int observes, int produces, int rank) {
    return (observes == RegisterHistory.NONE || observes == state)
        && (rank == RegisterHistory.NONE || rank == nextRank)
        && (produces == state || mustObserve[state] == 0 || mayProduce[state] > 0);
  }

  /** A set of candidate operations, sorted in the order in which to try them. */
  private static final class Choices {
    private int[] operations = new int[8];
    private long[] order = new long[8];
    private int size;

    void add(int operation, long when) {
      for (var i = 0; i < size; i++) {
        if (operations[i] == operation) {
          return;
        }
      }
      if (size == operations.length) {
        operations = Arrays.copyOf(operations, 2 * size);
        order = Arrays.copyOf(order, 2 * size);
      }
      var at = size++;
      for (; at > 0 && order[at - 1] > when; at--) {
        operations[at] = operations[at - 1];
        order[at] = order[at - 1];
      }
      operations[at] = operation;
      order[at] = when;
    }

    int[] sorted() {
      return Arrays.copyOf(operations, size);
    }
  }

  private void linearize(int operation, int @Nullable [] from, int position) {
    push(operation, from, position);
    var rank = RegisterHistory.NONE;
    if (operation < 0) {
      var i = ~operation;
      used[i] = true;
      mayProduce[register.indeterminateProduces[i]]--;
      state = register.indeterminateProduces[i];
      rank = register.indeterminateRank[i];
    } else {
      next[previous[operation]] = next[operation];
      previous[next[operation]] = previous[operation];
      linearized++;
      frontier = Math.max(frontier, operation + 1);
      add(mustObserve, register.observes[operation], -1);
      add(mayProduce, register.produces[operation], -1);
      if (register.produces[operation] != RegisterHistory.NONE) {
        state = register.produces[operation];
      }
      rank = register.rank[operation];
    }
    if (rank != RegisterHistory.NONE) {
      nextRank = rank + 1;
    }
  }

  private void push(int operation, int @Nullable [] from, int position) {
    if (depth == path.length) {
      path = Arrays.copyOf(path, 2 * depth);
      stateBefore = Arrays.copyOf(stateBefore, 2 * depth);
      rankBefore = Arrays.copyOf(rankBefore, 2 * depth);
      frontierBefore = Arrays.copyOf(frontierBefore, 2 * depth);
      chosen = Arrays.copyOf(chosen, 2 * depth);
      choices = Arrays.copyOf(choices, 2 * depth);
    }
    path[depth] = operation;
    stateBefore[depth] = state;
    rankBefore[depth] = nextRank;
    frontierBefore[depth] = frontier;
    chosen[depth] = position;
    choices[depth++] = from;
  }

  private void undoLast() {
    var operation = path[--depth];
    choices[depth] = null;
    if (operation < 0) {
      used[~operation] = false;
      mayProduce[register.indeterminateProduces[~operation]]++;
    } else {
      next[previous[operation]] = operation;
      previous[next[operation]] = operation;
      linearized--;
      add(mustObserve, register.observes[operation], 1);
      add(mayProduce, register.produces[operation], 1);
    }
    state = stateBefore[depth];
    nextRank = rankBefore[depth];
    frontier = frontierBefore[depth];
  }

  /**
   * Discards the backtracking stack. Called when no operation is in flight and every linearization
   * so far leads to the same register state, so that revisiting earlier choices cannot help.
   */
  private void discardPrefix() {
    var first = next[count];
    if (frontier <= first && certainQuiescentPoints[first]) {
      var mutation = lastMutation();
      if (mutation != null) {
        lastDiscardedMutation = mutation;
      }
      Arrays.fill(choices, 0, depth, null);
      depth = 0;
      untriedChoices = 0;
      failed.clear();
      memo = 0;
    }
  }

  private boolean hasFailed() {
    return !failed.isEmpty() && failed.contains(configuration());
  }

  private void memoize() {
    if (untriedChoices > 0) {
      var configuration = configuration();
      if (failed.add(configuration)) {
        memo += configuration.numbers.length + 16L;
      }
    }
  }

  /**
   * The key under which a visited search state is memoized. Equal keys have the same possible
   * continuations, so each is explored only once.
   */
  private static final class Configuration {
    private final int[] numbers;

    Configuration(int[] numbers) {
      this.numbers = numbers;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Configuration same && Arrays.equals(numbers, same.numbers);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(numbers);
    }
  }

  private Configuration configuration() {
    var numbers = new int[16];
    var size = 0;
    numbers[size++] = state;
    numbers[size++] = nextRank;
    numbers[size++] = Math.max(frontier, next[count]);
    for (var i = next[count]; i < frontier; i = next[i]) {
      numbers = size + 1 >= numbers.length ? Arrays.copyOf(numbers, 2 * size) : numbers;
      numbers[size++] = i;
    }
    numbers[size++] = RegisterHistory.NONE;
    for (var i = 0; i < used.length; i++) {
      var produced = register.indeterminateProduces[i];
      if (used[i] && (mustObserve[produced] > 0 || indeterminateCas.length > 0)) {
        numbers = size == numbers.length ? Arrays.copyOf(numbers, 2 * size) : numbers;
        numbers[size++] = i;
      }
    }
    return new Configuration(Arrays.copyOf(numbers, size));
  }

  /**
   * Describes the end of the longest partial linearization of a history that is not linearizable.
   *
   * @param blocked the operation that cannot be linearized next
   * @param after the last mutation before {@code blocked}, or null if there is none
   * @param overwritten whether {@code after} permanently replaced the state that {@code blocked}
   *     observed
   * @param linearized the number of acknowledged operations in the partial linearization
   */
  record DeadEnd(
      Operation blocked, @Nullable Operation after, boolean overwritten, int linearized) {}

  private void recordDeadEnd() {
    if (linearized <= maxLinearized) {
      return;
    }
    maxLinearized = linearized;
    fillWindow();
    var blocked = window[0];
    for (var at = 1; at < windowSize; at++) {
      if (returnedAt[window[at]] < returnedAt[blocked]) {
        blocked = window[at];
      }
    }
    var observer = observerBlockedBy(blocked);
    if (observer != null) {
      deadEnd = new DeadEnd(observer, register.acknowledged[blocked], true, linearized);
      return;
    }
    var after = lastMutation();
    deadEnd =
        new DeadEnd(
            register.acknowledged[blocked],
            after == null ? lastDiscardedMutation : after,
            false,
            linearized);
  }

  /**
   * Returns an operation that is not yet linearized and that read the register's current value, if
   * the given write would permanently overwrite that value. Such an operation explains why the
   * write cannot be linearized next. Returns null if there is none, or if the write is ruled out
   * for another reason.
   */
  private @Nullable Operation observerBlockedBy(int mutation) {
    var observes = register.observes[mutation];
    if (register.produces[mutation] == RegisterHistory.NONE
        || mayProduce[state] > 0
        || (observes != RegisterHistory.NONE && observes != state)) {
      return null;
    }
    for (var i = next[count]; i != count; i = next[i]) {
      if (i != mutation && register.observes[i] == state) {
        return register.acknowledged[i];
      }
    }
    return null;
  }

  /**
   * Returns the point at which the longest partial linearization got stuck, or null if the search
   * never got stuck.
   */
  @Nullable DeadEnd deadEnd() {
    return deadEnd;
  }

  private @Nullable Operation lastMutation() {
    for (var at = depth - 1; at >= 0; at--) {
      var operation = path[at];
      if (operation < 0) {
        return register.indeterminate[~operation];
      }
      if (register.produces[operation] != RegisterHistory.NONE) {
        return register.acknowledged[operation];
      }
    }
    return null;
  }
}
