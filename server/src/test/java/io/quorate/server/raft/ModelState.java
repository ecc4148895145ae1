package io.quorate.server.raft;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A state of {@link EpochModel}, with the steps that led to it. */
final class ModelState {
  /**
   * The state of one node in the model.
   *
   * @param fsynced the length of the log prefix that is on disk
   * @param promised the ballot of the latest promotion that the node has agreed to, or of the
   *     primary that it follows
   * @param restarts the number of times that the node has restarted while it was the primary
   * @param open whether the node is serving as the primary
   * @param acked the log length that each node has acknowledged to this primary, packed into 4 bits
   *     per node
   */
  record Node(ModelLog log, int fsynced, int promised, int restarts, boolean open, long acked) {
    /** Creates a node whose entire log is on disk. */
    static Node of(ModelLog log, int promised, int restarts) {
      return new Node(log, log.length, promised, restarts, false, 0);
    }

    Node append(ModelLog longer) {
      return new Node(longer, fsynced, promised, restarts, open, acked);
    }

    Node fsync() {
      return new Node(log, log.length, promised, restarts, open, acked);
    }

    Node serve() {
      return open ? this : new Node(log, fsynced, promised, restarts, true, acked);
    }

    int acked(int node) {
      return (int) (acked >> (4 * node)) & 15;
    }

    /**
     * Returns the nodes that this primary knows to have persisted at least {@code length} entries.
     */
    long onDisk(int self, int length) {
      long set = fsynced >= length ? QuorumRules.bit(self) : 0;
      for (int i = 0; i < 16; i++) {
        set |= i != self && acked(i) >= length ? QuorumRules.bit(i) : 0;
      }
      return set;
    }

    Node ack(int node, int length) {
      long more = (long) Math.max(0, length - acked(node)) << (4 * node);
      return new Node(log, fsynced, promised, restarts, open, acked + more);
    }

    boolean isPrimary(int self) {
      return log.configuration.primary() == self && log.ballot == promised;
    }
  }

  /**
   * The state of an epoch and of the coordinator that tries to start it.
   *
   * @param replicated the longest log that reached the write quorum in this epoch, and so was
   *     applied, readable and acknowledged
   * @param best the most up-to-date log among the members that have stopped accepting entries for
   *     this promotion
   */
  record Epoch(ModelLog replicated, ModelLog best, long sealed, boolean started) {}

  private static final List<String> NAMES = List.of("P", "R1", "R2", "R3", "R4");

  final Node[] nodes;
  final Epoch[] epochs;
  private final @Nullable ModelState before;
  // This is the number of the node whose step produced this state.
  private final int actor;
  // These values describe the step that produced this state, for use in a trace.
  private final Object[] description;
  // Each element counts how many more events of one kind, such as crashes, may occur. Other states
  // share the array, so it must be copied before it is changed.
  private int[] budgets;

  ModelState(Node[] nodes, Epoch[] epochs, int[] budgets) {
    this(nodes, epochs, budgets, null, 0);
  }

  private ModelState(
      Node[] nodes,
      Epoch[] epochs,
      int[] budgets,
      @Nullable ModelState before,
      int actor,
      Object... description) {
    this.nodes = nodes;
    this.epochs = epochs;
    this.budgets = budgets;
    this.before = before;
    this.actor = actor;
    this.description = description;
  }

  /** Returns a copy of this state, which the caller modifies to apply the described step. */
  ModelState step(int node, Object... description) {
    return new ModelState(nodes.clone(), epochs.clone(), budgets, this, node, description);
  }

  boolean has(int budget) {
    return budgets[budget] > 0;
  }

  ModelState spend(int budget) {
    budgets = budgets.clone();
    budgets[budget]--;
    return this;
  }

  /**
   * Returns a hash that is equal for states that differ only by a permutation of the replicas,
   * which are interchangeable.
   */
  long hash(List<int[]> permutations) {
    long min = Long.MAX_VALUE;
    for (int k = 0; k < permutations.size(); k++) {
      min = Math.min(min, hash(permutations.get(k), k));
    }
    return min;
  }

  private long hash(int[] permutation, int k) {
    long sum = 0;
    for (int i = 0; i < nodes.length; i++) {
      Node node = nodes[i];
      long acked = 0;
      for (int j = 0; node.acked != 0 && j < nodes.length; j++) {
        acked |= (long) node.acked(j) << (4 * permutation[j]);
      }
      int rest =
          (node.fsynced << 16) | (node.promised << 8) | (node.restarts << 1) | (node.open ? 1 : 0);
      sum +=
          ModelLog.mix(
              ModelLog.mix(ModelLog.mix(permutation[i] + 1, node.log.hash(k)), rest), acked);
    }
    for (int b = 0; b < epochs.length; b++) {
      Epoch epoch = epochs[b];
      long sealed = (ModelLog.permute(epoch.sealed, permutation) << 1) | (epoch.started ? 1 : 0);
      sum +=
          ModelLog.mix(
              ModelLog.mix(ModelLog.mix(b + 100, epoch.replicated.hash(k)), epoch.best.hash(k)),
              sealed);
    }
    for (int budget : budgets) {
      sum = sum * 31 + budget;
    }
    return sum;
  }

  /** Returns the descriptions of all steps since the initial state. */
  List<String> trace() {
    List<String> trace = new ArrayList<>();
    for (ModelState state = this; state.before != null; state = state.before) {
      trace.addFirst(
          name(state.actor)
              + Arrays.stream(state.description)
                  .map(part -> " " + part)
                  .collect(Collectors.joining()));
    }
    return trace;
  }

  static String name(int node) {
    return NAMES.get(node);
  }
}
