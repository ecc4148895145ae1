package io.quorate.server.raft;

import static io.quorate.server.raft.ModelScenario.ACCEPTED_LOSS;
import static io.quorate.server.raft.ModelScenario.CRASH;
import static io.quorate.server.raft.ModelScenario.NEW_MEMBERS;
import static io.quorate.server.raft.ModelScenario.NEW_WRITE_QUORUM;
import static io.quorate.server.raft.ModelScenario.WRITE;

import io.quorate.server.raft.ModelInvariants.Violation;
import io.quorate.server.raft.ModelState.Epoch;
import io.quorate.server.raft.ModelState.Node;
import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/*
 * A state machine model of a primary-replica group that makes its decisions with QuorumRules. It
 * defines the states and the transitions between them.
 *
 * The transitions are: an append; an fsync; the delivery of one message to one member (a partition
 * is a message that is never delivered); a restart of the primary, which loses entries that were
 * not fsynced; a change of the write quorum or the members; a seal, whose response may be lost;
 * the start of an epoch, lossless or forced, optionally with a different write quorum or members;
 * and the rejoining of a member. A coordinator that crashes simply takes no further step.
 *
 * The model is simpler than the implementation, but the simplifications hide no violation:
 * - An entry is applied, readable and acknowledged as soon as the primary learns that it has
 * reached the write quorum. Doing so later would only guarantee less.
 * - Messages are never in flight. A delayed message is either rejected or has the same effect as
 * if it had arrived earlier.
 * - Reads are not transitions. Instead, each state is checked for whether a read that starts in it
 * could be confirmed and still be stale. Promised ballots only increase, so a later confirmation
 * is never easier.
 * - A replica loses no relevant state when it restarts.
 *
 * Not modeled: snapshots and log purging, wiped nodes, and switching between consensus and
 * primary-replica mode.
 */
final class EpochModel {
  private final ModelScenario scenario;
  private final InjectedBug bug;
  private final int nodeCount;
  private final int promotions;
  private final List<Ballot> ballots;
  private final ModelLog empty;
  private final ModelDecisions decisions;
  final ModelInvariants invariants;
  // These hashes identify the combinations of node logs that were already checked for
  // recoverability, so that each is checked only once.
  private final Set<Long> recovered = new HashSet<>();
  private final Set<List<ModelLog>> resolved = new HashSet<>();

  EpochModel(ModelScenario scenario, InjectedBug bug) {
    this.scenario = scenario;
    this.bug = bug;
    nodeCount = scenario.nodes();
    promotions = scenario.epochs().size();
    ballots = scenario.ballots();
    empty = new ModelLog(ballots, scenario.permutations());
    decisions = new ModelDecisions(bug, ballots);
    invariants = new ModelInvariants(decisions);
  }

  ModelState start() {
    Configuration all =
        new Configuration(
            0, QuorumRules.bit(scenario.members()) - 1, scenario.writeQuorum(), false);
    Node[] nodes = new Node[nodeCount];
    Arrays.fill(nodes, Node.of(empty.then(0, 0, all), 0, 0));
    for (int i = 1; i < scenario.members(); i++) {
      nodes[0] = nodes[0].ack(i, 1);
    }
    int[] budgets = scenario.budgets().stream().mapToInt(budget -> budget).toArray();
    ModelState state = new ModelState(nodes, epochs(promotions + 1), budgets);
    advanceHighWatermark(state, 0);
    return state;
  }

  private Epoch[] epochs(int count) {
    Epoch[] epochs = new Epoch[count];
    Arrays.fill(epochs, new Epoch(empty, empty, 0, false));
    return epochs;
  }

  // ---- Steps of a primary ----

  /** Passes every possible successor of the state to {@code out}. */
  void steps(ModelState state, Consumer<ModelState> out) {
    for (int i = 0; i < nodeCount; i++) {
      Node node = state.nodes[i];
      if (node.isPrimary(i)) {
        primary(state, i, out);
      } else if (bug == InjectedBug.SEAL_NOT_DURABLE
          && node.log().ballot != node.promised()
          && state.has(CRASH)) {
        ModelState successor = state.step(i, "restarts and loses its seal").spend(CRASH);
        successor.nodes[i] = Node.of(node.log(), node.log().ballot, 0);
        out.accept(successor);
      }
    }
    for (int b = 1; b <= promotions; b++) {
      if (!state.epochs[b].started()) {
        seal(state, b, out);
        tryStartEpoch(state, b, out);
      }
    }
  }

  private void primary(ModelState state, int p, Consumer<ModelState> out) {
    Node self = state.nodes[p];
    ModelLog log = self.log();
    boolean inEffect = decisions.isInEffect(self, p);
    if (inEffect && self.open() && state.has(WRITE)) {
      ModelState successor = state.step(p, "appends a write").spend(WRITE);
      successor.nodes[p] = self.append(log.then(self.promised(), self.restarts(), ModelLog.WRITE));
      out.accept(successor);
    }
    if (inEffect) {
      Configuration current = log.configuration;
      for (Configuration next :
          changes(state, new Configuration(p, current.members(), current.writeQuorum(), false))) {
        ModelState successor = state.step(p, "logs", next).spend(budget(current, next));
        successor.nodes[p] = self.append(log.then(self.promised(), self.restarts(), next));
        out.accept(successor);
      }
    }
    if (self.fsynced() < log.length) {
      ModelState successor = state.step(p, "fsyncs its log");
      successor.nodes[p] = self.fsync();
      advanceHighWatermark(successor, p);
      out.accept(successor);
    }
    if (state.has(CRASH)) {
      ModelState successor =
          state.step(p, "restarts and loses the entries that it had not fsynced").spend(CRASH);
      successor.nodes[p] =
          Node.of(log.prefix(self.fsynced()), self.promised(), self.restarts() + 1);
      out.accept(successor);
    }
    for (int r = 0; r < nodeCount; r++) {
      if (r != p && QuorumRules.has(recipients(log, inEffect), r)) {
        deliver(state, p, r, out);
      }
    }
  }

  /**
   * Returns the nodes that the primary replicates to. This includes the old members until a
   * configuration change is in effect.
   */
  private long recipients(ModelLog log, boolean inEffect) {
    long nodes = log.configuration.members();
    if (!inEffect && bug != InjectedBug.FORGET_REMOVED) {
      for (Configuration old : log.before.inDoubt) {
        nodes |= old.members();
      }
    }
    return nodes;
  }

  private List<Configuration> changes(ModelState state, Configuration current) {
    List<Configuration> list = new ArrayList<>();
    for (int writeQuorum = 1;
        state.has(NEW_WRITE_QUORUM) && writeQuorum <= Long.bitCount(current.members());
        writeQuorum++) {
      if (writeQuorum != current.writeQuorum()) {
        list.add(
            new Configuration(current.primary(), current.members(), writeQuorum, current.forced()));
      }
    }
    for (int i = 0; state.has(NEW_MEMBERS) && i < nodeCount; i++) {
      long members = current.members() ^ QuorumRules.bit(i);
      if (i != current.primary()) {
        int writeQuorum = Math.min(current.writeQuorum(), Long.bitCount(members));
        list.add(new Configuration(current.primary(), members, writeQuorum, current.forced()));
      }
    }
    return list;
  }

  private static int budget(Configuration current, Configuration next) {
    return next.members() == current.members() ? NEW_WRITE_QUORUM : NEW_MEMBERS;
  }

  /**
   * Advances the primary's high watermark. Entries up to it are applied, readable and acknowledged
   * immediately.
   */
  private void advanceHighWatermark(ModelState state, int p) {
    Node self = state.nodes[p];
    ModelLog replicated = decisions.replicatedPrefix(self, p);
    if (replicated == self.log()) {
      // The primary may start serving, because its entire log has reached the write quorum.
      state.nodes[p] = self.serve();
    }
    Epoch epoch = state.epochs[self.promised()];
    if (replicated.length > epoch.replicated().length) {
      state.epochs[self.promised()] =
          new Epoch(replicated, epoch.best(), epoch.sealed(), epoch.started());
    }
  }

  /** Delivers one message from the primary to a node, and the node's response to the primary. */
  private void deliver(ModelState state, int p, int r, Consumer<ModelState> out) {
    Node self = state.nodes[r];
    ModelLog mine = self.log();
    ModelLog theirs = state.nodes[p].log();
    int ballot = state.nodes[p].promised();
    int split = decisions.lastCommonIndex(mine, theirs);
    if (split == ModelDecisions.CONFLICT) {
      checkResolvable(state);
      return;
    }
    boolean accepts = decisions.accepts(self.promised(), ballot);
    if (accepts && self.promised() != ballot) {
      ModelState successor = state.step(r, "follows", ModelState.name(p));
      successor.nodes[r] = Node.of(mine, ballot, 0);
      out.accept(successor);
      return;
    }
    if (!accepts && bug != InjectedBug.SEAL_REJECTS_NOTHING) {
      return;
    }
    boolean rejoins = split < mine.length;
    if (rejoins) {
      invariants.checkDrop(state, r, theirs);
    }
    // A rejoining member atomically replaces its diverged log with the primary's log, up to and
    // including the first entry of the current epoch.
    int first =
        bug == InjectedBug.NON_ATOMIC_REJOIN ? split : Math.max(split, theirs.epochStart.length);
    ModelLog log =
        rejoins ? theirs.prefix(first) : split < theirs.length ? theirs.prefix(split + 1) : mine;
    if (log == mine && state.nodes[p].acked(r) >= log.length) {
      return;
    }
    ModelState successor = state.step(r, "reports to", ModelState.name(p), "that it has", log);
    successor.nodes[r] = Node.of(log, self.promised(), 0);
    successor.nodes[p] = successor.nodes[p].ack(r, log.length);
    advanceHighWatermark(successor, p);
    out.accept(successor);
  }

  // ---- Steps of a promotion coordinator, which may crash after any of them ----

  private void seal(ModelState state, int b, Consumer<ModelState> out) {
    Epoch epoch = state.epochs[b];
    for (int r = 0; r < nodeCount; r++) {
      Node node = state.nodes[r];
      ModelLog log = node.log();
      boolean idle = node.promised() == log.ballot || node.promised() == b;
      if (QuorumRules.has(epoch.sealed(), r)
          || !decisions.accepts(node.promised(), b)
          || (bug == InjectedBug.NO_PREEMPTION && !idle)) {
        continue;
      }
      if (epoch.best() != empty
          && decisions.lastCommonIndex(log, epoch.best()) == ModelDecisions.CONFLICT) {
        checkResolvable(state);
        continue;
      }
      Node sealed = node.promised() == b ? node : Node.of(log, b, 0);
      if (node.promised() != b) {
        ModelState successor =
            state.step(r, "is sealed, but its response is lost:", ballots.get(b));
        successor.nodes[r] = sealed;
        out.accept(successor);
      }
      ModelState successor = state.step(r, "is sealed with log", log, "for", ballots.get(b));
      successor.nodes[r] = sealed;
      ModelLog best = decisions.isMoreUpToDate(log, epoch.best()) ? log : epoch.best();
      successor.epochs[b] =
          new Epoch(epoch.replicated(), best, epoch.sealed() | QuorumRules.bit(r), false);
      out.accept(successor);
    }
  }

  private void tryStartEpoch(ModelState state, int b, Consumer<ModelState> out) {
    long sealed = state.epochs[b].sealed();
    ModelLog best = state.epochs[b].best();
    for (int f = 0; f < nodeCount; f++) {
      Node firstPrimary = state.nodes[f];
      if (!QuorumRules.has(sealed, f)
          || firstPrimary.promised() != b
          || firstPrimary.log() != best
          || firstPrimary.isPrimary(f)) {
        continue;
      }
      boolean lossless = decisions.canStartEpoch(best, sealed);
      if (lossless) {
        for (int r = 0; r < nodeCount; r++) {
          if (QuorumRules.has(sealed, r) && state.nodes[r].promised() == b) {
            invariants.checkDrop(state, r, best);
          }
        }
      } else if (state.has(ACCEPTED_LOSS)) {
        invariants.checkLoss(state, best, sealed);
      } else {
        continue;
      }
      long members = membersWithFirstPrimary(best, f);
      if (!QuorumRules.has(members, f)) {
        continue;
      }
      Configuration same =
          new Configuration(f, members, lossless ? best.configuration.writeQuorum() : 1, !lossless);
      out.accept(startEpoch(state, b, same));
      for (Configuration next : changes(state, same)) {
        out.accept(startEpoch(state, b, next).spend(budget(same, next)));
      }
    }
  }

  private long membersWithFirstPrimary(ModelLog best, int firstPrimary) {
    boolean staysOut = bug == InjectedBug.FIRST_PRIMARY_NOT_ADDED;
    return best.configuration.members() | (staysOut ? 0 : QuorumRules.bit(firstPrimary));
  }

  private ModelState startEpoch(ModelState state, int b, Configuration configuration) {
    int f = configuration.primary();
    ModelState successor = state.step(f, "starts an epoch with", configuration);
    if (configuration.forced()) {
      successor.spend(ACCEPTED_LOSS);
    }
    successor.nodes[f] = Node.of(successor.nodes[f].log().then(b, 0, configuration), b, 0);
    if (bug != InjectedBug.TWO_FIRST_PRIMARIES) {
      successor.epochs[b] = new Epoch(successor.epochs[b].replicated(), empty, 0, true);
    }
    advanceHighWatermark(successor, f);
    return successor;
  }

  // ---- Recoverability ----

  /**
   * Checks that, once all nodes are up and connected, a single promotion yields a primary that all
   * members follow.
   */
  void checkRecoverable(ModelState state) {
    long key = 0;
    ModelLog best = state.nodes[0].log();
    long sealed = 0;
    for (int i = 0; i < nodeCount; i++) {
      Node node = state.nodes[i];
      boolean lossless = bug != InjectedBug.NO_PREEMPTION || node.promised() == node.log().ballot;
      sealed |= lossless ? QuorumRules.bit(i) : 0;
      best = decisions.isMoreUpToDate(node.log(), best) ? node.log() : best;
      key = ModelLog.mix(ModelLog.mix(key, node.log().hash(0)), lossless ? 0 : 1);
    }
    if (!recovered.add(key)) {
      return;
    }
    int ballot = promotions + 1;
    Node[] nodes = state.nodes.clone();
    int firstPrimary = -1;
    for (int i = 0; i < nodeCount; i++) {
      ModelLog log = nodes[i].log();
      if (decisions.lastCommonIndex(log, best) == ModelDecisions.CONFLICT) {
        return;
      }
      nodes[i] = Node.of(log, QuorumRules.has(sealed, i) ? ballot : nodes[i].promised(), 0);
      firstPrimary = QuorumRules.has(sealed, i) && log == best ? i : firstPrimary;
    }
    long members = firstPrimary < 0 ? 0 : membersWithFirstPrimary(best, firstPrimary);
    if (firstPrimary < 0
        || !QuorumRules.has(members, firstPrimary)
        || !decisions.canStartEpoch(best, sealed)) {
      throw new Violation(4, "no lossless promotion is possible from " + best);
    }
    var configuration =
        new Configuration(firstPrimary, members, best.configuration.writeQuorum(), false);
    var all = new ModelState(nodes, epochs(ballot + 1), new int[0]);
    var successor = new ModelState[] {startEpoch(all, ballot, configuration)};
    for (ModelState before = state; before != successor[0]; ) {
      before = successor[0];
      for (int r = 0; r < nodeCount; r++) {
        Node primary = successor[0].nodes[firstPrimary];
        if (r != firstPrimary
            && QuorumRules.has(
                recipients(primary.log(), decisions.isInEffect(primary, firstPrimary)), r)) {
          deliver(successor[0], firstPrimary, r, next -> successor[0] = next);
        }
      }
    }
    boolean recoveredFully = successor[0].nodes[firstPrimary].open();
    for (int r = 0; r < nodeCount; r++) {
      recoveredFully &=
          !QuorumRules.has(members, r)
              || successor[0].nodes[r].log() == successor[0].nodes[firstPrimary].log();
    }
    if (!recoveredFully) {
      throw new Violation(4, "the epoch that starts from " + best + " never accepts writes");
    }
  }

  /**
   * Checks that when logs have diverged, the operator can choose to keep any member's log, and the
   * other members can then rejoin the cluster.
   */
  private void checkResolvable(ModelState state) {
    List<ModelLog> all = Arrays.stream(state.nodes).map(Node::log).toList();
    if (!resolved.add(all)) {
      return;
    }
    for (ModelLog kept : all) {
      Set<String> dropped = new HashSet<>();
      for (ModelLog other : all) {
        ModelLog fork = other.commonPrefix(kept);
        for (ModelLog log = other; log != fork; log = log.before) {
          if (log.ballot != fork.ballot) {
            dropped.add(ballots.get(log.ballot).id());
          }
        }
      }
      List<ModelHistory.TermStart> chosen = kept.termStarts();
      var epochStart = new ModelHistory.EpochStart(ballots.getLast(), true, dropped);
      chosen.add(new ModelHistory.TermStart(epochStart, 0, kept.length + 1));
      if (all.stream().anyMatch(other -> ModelHistory.isConflict(other.termStarts(), chosen))) {
        throw new Violation(4, "the conflict remains after the operator chose a history");
      }
    }
  }
}
