package io.quorate.server.raft;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A state of {@link EpochModel}, and the way there. */
final class ModelState {
  /**
   * @param fsynced length of the log that is on disk
   * @param promised the ballot that it sealed for or follows
   * @param restarts of this node as the primary of its epoch
   * @param open it serves as a primary
   * @param acked what each node said to this primary that it has on disk: a length in 4 bits
   */
  record Node(ModelLog log, int fsynced, int promised, int restarts, boolean open, long acked) {
    /** A node whose whole log is on disk. */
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

    /** The nodes of which this primary knows that they have so much on disk. */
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
   * An epoch, and the promoter that is to found it.
   *
   * @param held the longest log that was held in it; applied, shown and acknowledged
   * @param best the best log that the promoter sealed
   */
  record Epoch(ModelLog held, ModelLog best, long sealed, boolean founded) {}

  private static final List<String> NAMES = List.of("P", "R1", "R2", "R3", "R4");

  final Node[] nodes;
  final Epoch[] epochs;
  private final @Nullable ModelState before;
  private final int actor; // the node that took the last step
  private final Object[] words; // what it did
  private int[] budgets; // what is left of each; shared with other states

  ModelState(Node[] nodes, Epoch[] epochs, int[] budgets) {
    this(nodes, epochs, budgets, null, 0);
  }

  private ModelState(
      Node[] nodes,
      Epoch[] epochs,
      int[] budgets,
      @Nullable ModelState before,
      int actor,
      Object... words) {
    this.nodes = nodes;
    this.epochs = epochs;
    this.budgets = budgets;
    this.before = before;
    this.actor = actor;
    this.words = words;
  }

  /** A copy, to be changed by this step of a node. */
  ModelState step(int node, Object... words) {
    return new ModelState(nodes.clone(), epochs.clone(), budgets, this, node, words);
  }

  boolean has(int budget) {
    return budgets[budget] > 0;
  }

  ModelState pay(int budget) {
    budgets = budgets.clone();
    budgets[budget]--;
    return this;
  }

  /** Equal for states that differ only by the names of replicas, which are interchangeable. */
  long hash(List<int[]> names) {
    long least = Long.MAX_VALUE;
    for (int k = 0; k < names.size(); k++) {
      least = Math.min(least, hash(names.get(k), k));
    }
    return least;
  }

  private long hash(int[] name, int k) {
    long sum = 0;
    for (int i = 0; i < nodes.length; i++) {
      Node node = nodes[i];
      long acked = 0;
      for (int j = 0; node.acked != 0 && j < nodes.length; j++) {
        acked |= (long) node.acked(j) << (4 * name[j]);
      }
      int rest =
          (node.fsynced << 16) | (node.promised << 8) | (node.restarts << 1) | (node.open ? 1 : 0);
      sum += ModelLog.mix(ModelLog.mix(ModelLog.mix(name[i] + 1, node.log.hash(k)), rest), acked);
    }
    for (int b = 0; b < epochs.length; b++) {
      Epoch epoch = epochs[b];
      long sealed = (ModelLog.rename(epoch.sealed, name) << 1) | (epoch.founded ? 1 : 0);
      sum +=
          ModelLog.mix(
              ModelLog.mix(ModelLog.mix(b + 100, epoch.held.hash(k)), epoch.best.hash(k)), sealed);
    }
    for (int budget : budgets) {
      sum = sum * 31 + budget;
    }
    return sum;
  }

  /** All steps from the start. */
  List<String> way() {
    List<String> way = new ArrayList<>();
    for (ModelState state = this; state.before != null; state = state.before) {
      way.addFirst(
          name(state.actor)
              + Arrays.stream(state.words).map(each -> " " + each).collect(Collectors.joining()));
    }
    return way;
  }

  static String name(int node) {
    return NAMES.get(node);
  }
}
