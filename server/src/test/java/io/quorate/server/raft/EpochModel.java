package io.quorate.server.raft;

import static io.quorate.server.raft.ModelScenario.ACCEPTED_LOSS;
import static io.quorate.server.raft.ModelScenario.CRASH;
import static io.quorate.server.raft.ModelScenario.NEW_MEMBERS;
import static io.quorate.server.raft.ModelScenario.NEW_RULE;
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
 * A group with one primary that asks `Rules`: its states, and the steps from each to the next ones.
 *
 * Steps: append; fsync; each message to each member (a partition is a message that does not come);
 * restart of a primary, without what it had not fsynced; change of rule or members; seal, with its
 * answer or without; founding, free or by force, also with another rule or other members; return of
 * a member. A promoter that dies takes no further step.
 *
 * Smaller than the real thing, but no violation is lost:
 * - What the primary learns to be held is applied, shown and acknowledged at once. Doing so later
 *   promises less.
 * - No message is kept on its way. A late one is refused, or does what it would have done earlier.
 * - Reads are no steps. Each state is asked whether a read that begins now could be confirmed and
 *   be wrong. Promises only rise: a later confirmation is never easier.
 * - A replica that restarts loses nothing that counts.
 *
 * Not modelled: checkpoints and purge, wiped nodes, the change between consensus and a primary.
 */
final class EpochModel {
  private final ModelScenario scenario;
  private final PlantedBug bug;
  private final int n;
  private final int takeovers;
  private final List<Ballot> ballots;
  private final ModelLog empty;
  private final ModelDecisions decisions;
  final ModelInvariants invariants;
  private final Set<Long> recovered = new HashSet<>(); // hashes of the nodes' logs
  private final Set<List<ModelLog>> resolved = new HashSet<>();

  EpochModel(ModelScenario scenario, PlantedBug bug) {
    this.scenario = scenario;
    this.bug = bug;
    n = scenario.nodes();
    takeovers = scenario.epochs().size();
    ballots = scenario.ballots();
    empty = new ModelLog(ballots, scenario.names());
    decisions = new ModelDecisions(bug, ballots);
    invariants = new ModelInvariants(decisions);
  }

  ModelState start() {
    Configuration all =
        new Configuration(0, QuorumRules.bit(scenario.members()) - 1, scenario.rule(), false);
    Node[] nodes = new Node[n];
    Arrays.fill(nodes, Node.of(empty.then(0, 0, all), 0, 0));
    for (int i = 1; i < scenario.members(); i++) {
      nodes[0] = nodes[0].ack(i, 1);
    }
    int[] budgets = scenario.budgets().stream().mapToInt(each -> each).toArray();
    ModelState state = new ModelState(nodes, epochs(takeovers + 1), budgets);
    learn(state, 0);
    return state;
  }

  private Epoch[] epochs(int count) {
    Epoch[] epochs = new Epoch[count];
    Arrays.fill(epochs, new Epoch(empty, empty, 0, false));
    return epochs;
  }

  // ---- Steps of a primary ----

  /** Hands out every state that may come next. */
  void steps(ModelState t, Consumer<ModelState> out) {
    for (int i = 0; i < n; i++) {
      Node node = t.nodes[i];
      if (node.isPrimary(i)) {
        primary(t, i, out);
      } else if (bug == PlantedBug.SEAL_NOT_DURABLE
          && node.log().ballot != node.promised()
          && t.has(CRASH)) {
        ModelState x = t.step(i, "restarts and has forgotten its seal").pay(CRASH);
        x.nodes[i] = Node.of(node.log(), node.log().ballot, 0);
        out.accept(x);
      }
    }
    for (int b = 1; b <= takeovers; b++) {
      if (!t.epochs[b].founded()) {
        seal(t, b, out);
        found(t, b, out);
      }
    }
  }

  private void primary(ModelState t, int p, Consumer<ModelState> out) {
    Node me = t.nodes[p];
    ModelLog log = me.log();
    boolean inForce = decisions.inForce(me, p);
    if (inForce && me.open() && t.has(WRITE)) {
      ModelState x = t.step(p, "appends a write").pay(WRITE);
      x.nodes[p] = me.append(log.then(me.promised(), me.restarts(), ModelLog.WRITE));
      out.accept(x);
    }
    if (inForce) {
      Configuration now = log.configuration;
      for (Configuration next :
          changes(t, new Configuration(p, now.members(), now.rule(), false))) {
        ModelState x = t.step(p, "logs", next).pay(budget(now, next));
        x.nodes[p] = me.append(log.then(me.promised(), me.restarts(), next));
        out.accept(x);
      }
    }
    if (me.fsynced() < log.length) {
      ModelState x = t.step(p, "fsyncs its log");
      x.nodes[p] = me.fsync();
      learn(x, p);
      out.accept(x);
    }
    if (t.has(CRASH)) {
      ModelState x = t.step(p, "restarts, without what it had not fsynced").pay(CRASH);
      x.nodes[p] = Node.of(log.prefix(me.fsynced()), me.promised(), me.restarts() + 1);
      out.accept(x);
    }
    for (int r = 0; r < n; r++) {
      if (r != p && QuorumRules.has(audience(log, inForce), r)) {
        deliver(t, p, r, out);
      }
    }
  }

  /** To whom the primary sends its log: the old members, too, until a change is in force. */
  private long audience(ModelLog log, boolean inForce) {
    long nodes = log.configuration.members();
    if (!inForce && bug != PlantedBug.FORGET_REMOVED) {
      for (Configuration old : log.before.inDoubt) {
        nodes |= old.members();
      }
    }
    return nodes;
  }

  private List<Configuration> changes(ModelState t, Configuration now) {
    List<Configuration> list = new ArrayList<>();
    for (int rule = 1; t.has(NEW_RULE) && rule <= Long.bitCount(now.members()); rule++) {
      if (rule != now.rule()) {
        list.add(new Configuration(now.primary(), now.members(), rule, now.forced()));
      }
    }
    for (int i = 0; t.has(NEW_MEMBERS) && i < n; i++) {
      long members = now.members() ^ QuorumRules.bit(i);
      if (i != now.primary()) {
        int rule = Math.min(now.rule(), Long.bitCount(members));
        list.add(new Configuration(now.primary(), members, rule, now.forced()));
      }
    }
    return list;
  }

  private static int budget(Configuration now, Configuration next) {
    return next.members() == now.members() ? NEW_RULE : NEW_MEMBERS;
  }

  /** What the primary learns to be held is applied, shown and acknowledged at once. */
  private void learn(ModelState t, int p) {
    Node me = t.nodes[p];
    ModelLog held = decisions.held(me, p);
    if (held == me.log()) {
      t.nodes[p] = me.serve(); // all that it had when it started is held
    }
    Epoch epoch = t.epochs[me.promised()];
    if (held.length > epoch.held().length) {
      t.epochs[me.promised()] = new Epoch(held, epoch.best(), epoch.sealed(), epoch.founded());
    }
  }

  /** One message of the primary reaches a node, and the answer the primary. */
  private void deliver(ModelState t, int p, int r, Consumer<ModelState> out) {
    Node me = t.nodes[r];
    ModelLog mine = me.log();
    ModelLog theirs = t.nodes[p].log();
    int ballot = t.nodes[p].promised();
    int split = decisions.split(mine, theirs);
    if (split == ModelDecisions.CONFLICT) {
      resolve(t);
      return;
    }
    boolean accepts = decisions.accepts(me.promised(), ballot);
    if (accepts && me.promised() != ballot) {
      ModelState x = t.step(r, "follows", ModelState.name(p));
      x.nodes[r] = Node.of(mine, ballot, 0);
      out.accept(x);
      return;
    }
    if (!accepts && bug != PlantedBug.SEAL_REFUSES_NOTHING) {
      return;
    }
    boolean returns = split < mine.length;
    if (returns) {
      invariants.checkDrop(t, r, theirs);
    }
    // A member returns in one step, through the first entry of the current epoch.
    int first =
        bug == PlantedBug.RETURN_PIECEMEAL ? split : Math.max(split, theirs.founding.length);
    ModelLog log =
        returns ? theirs.prefix(first) : split < theirs.length ? theirs.prefix(split + 1) : mine;
    if (log == mine && t.nodes[p].acked(r) >= log.length) {
      return;
    }
    ModelState x = t.step(r, "answers", ModelState.name(p), "that it has", log);
    x.nodes[r] = Node.of(log, me.promised(), 0);
    x.nodes[p] = x.nodes[p].ack(r, log.length);
    learn(x, p);
    out.accept(x);
  }

  // ---- Steps of a promoter. It may die after each: then no other step of it follows. ----

  private void seal(ModelState t, int b, Consumer<ModelState> out) {
    Epoch epoch = t.epochs[b];
    for (int r = 0; r < n; r++) {
      Node node = t.nodes[r];
      ModelLog log = node.log();
      boolean idle = node.promised() == log.ballot || node.promised() == b;
      if (QuorumRules.has(epoch.sealed(), r)
          || !decisions.accepts(node.promised(), b)
          || (bug == PlantedBug.NO_OUTBID && !idle)) {
        continue;
      }
      if (epoch.best() != empty && decisions.split(log, epoch.best()) == ModelDecisions.CONFLICT) {
        resolve(t);
        continue;
      }
      Node sealed = node.promised() == b ? node : Node.of(log, b, 0);
      if (node.promised() != b) {
        ModelState x = t.step(r, "seals, its answer is lost:", ballots.get(b));
        x.nodes[r] = sealed;
        out.accept(x);
      }
      ModelState x = t.step(r, "seals and has", log, "for", ballots.get(b));
      x.nodes[r] = sealed;
      ModelLog best = decisions.isBetter(log, epoch.best()) ? log : epoch.best();
      x.epochs[b] = new Epoch(epoch.held(), best, epoch.sealed() | QuorumRules.bit(r), false);
      out.accept(x);
    }
  }

  private void found(ModelState t, int b, Consumer<ModelState> out) {
    long sealed = t.epochs[b].sealed();
    ModelLog best = t.epochs[b].best();
    for (int f = 0; f < n; f++) {
      Node founder = t.nodes[f];
      if (!QuorumRules.has(sealed, f)
          || founder.promised() != b
          || founder.log() != best
          || founder.isPrimary(f)) {
        continue;
      }
      boolean free = decisions.mayFound(best, sealed);
      if (free) {
        for (int r = 0; r < n; r++) {
          if (QuorumRules.has(sealed, r) && t.nodes[r].promised() == b) {
            invariants.checkDrop(t, r, best);
          }
        }
      } else if (t.has(ACCEPTED_LOSS)) {
        invariants.checkLoss(t, best, sealed);
      } else {
        continue;
      }
      long members = withFounder(best, f);
      if (!QuorumRules.has(members, f)) {
        continue;
      }
      Configuration same =
          new Configuration(f, members, free ? best.configuration.rule() : 1, !free);
      out.accept(founded(t, b, same));
      for (Configuration next : changes(t, same)) {
        out.accept(founded(t, b, next).pay(budget(same, next)));
      }
    }
  }

  private long withFounder(ModelLog best, int founder) {
    boolean staysOut = bug == PlantedBug.FOUNDER_STAYS_OUT;
    return best.configuration.members() | (staysOut ? 0 : QuorumRules.bit(founder));
  }

  private ModelState founded(ModelState t, int b, Configuration configuration) {
    int f = configuration.primary();
    ModelState x = t.step(f, "founds", configuration);
    if (configuration.forced()) {
      x.pay(ACCEPTED_LOSS);
    }
    x.nodes[f] = Node.of(x.nodes[f].log().then(b, 0, configuration), b, 0);
    if (bug != PlantedBug.TWO_FOUNDERS) {
      x.epochs[b] = new Epoch(x.epochs[b].held(), empty, 0, true);
    }
    learn(x, f);
    return x;
  }

  // ---- The way out ----

  /** All nodes are up and connected: one takeover leads to a primary that all members follow. */
  void recover(ModelState t) {
    long key = 0;
    ModelLog best = t.nodes[0].log();
    long sealed = 0;
    for (int i = 0; i < n; i++) {
      Node node = t.nodes[i];
      boolean free = bug != PlantedBug.NO_OUTBID || node.promised() == node.log().ballot;
      sealed |= free ? QuorumRules.bit(i) : 0;
      best = decisions.isBetter(node.log(), best) ? node.log() : best;
      key = ModelLog.mix(ModelLog.mix(key, node.log().hash(0)), free ? 0 : 1);
    }
    if (!recovered.add(key)) {
      return;
    }
    int ballot = takeovers + 1;
    Node[] nodes = t.nodes.clone();
    int founder = -1;
    for (int i = 0; i < n; i++) {
      ModelLog log = nodes[i].log();
      if (decisions.split(log, best) == ModelDecisions.CONFLICT) {
        return;
      }
      nodes[i] = Node.of(log, QuorumRules.has(sealed, i) ? ballot : nodes[i].promised(), 0);
      founder = QuorumRules.has(sealed, i) && log == best ? i : founder;
    }
    long members = founder < 0 ? 0 : withFounder(best, founder);
    if (founder < 0 || !QuorumRules.has(members, founder) || !decisions.mayFound(best, sealed)) {
      throw new Violation(4, "no takeover without accepted loss from " + best);
    }
    var configuration = new Configuration(founder, members, best.configuration.rule(), false);
    var all = new ModelState(nodes, epochs(ballot + 1), new int[0]);
    var x = new ModelState[] {founded(all, ballot, configuration)};
    for (ModelState before = t; before != x[0]; ) {
      before = x[0];
      for (int r = 0; r < n; r++) {
        Node primary = x[0].nodes[founder];
        if (r != founder
            && QuorumRules.has(audience(primary.log(), decisions.inForce(primary, founder)), r)) {
          deliver(x[0], founder, r, next -> x[0] = next);
        }
      }
    }
    boolean fine = x[0].nodes[founder].open();
    for (int r = 0; r < n; r++) {
      fine &= !QuorumRules.has(members, r) || x[0].nodes[r].log() == x[0].nodes[founder].log();
    }
    if (!fine) {
      throw new Violation(4, "the epoch founded on " + best + " does not open");
    }
  }

  /** In a conflict the operator may choose any member's history: the others then return to it. */
  private void resolve(ModelState t) {
    List<ModelLog> all = Arrays.stream(t.nodes).map(Node::log).toList();
    if (!resolved.add(all)) {
      return;
    }
    for (ModelLog kept : all) {
      Set<String> dropped = new HashSet<>();
      for (ModelLog other : all) {
        ModelLog fork = other.fork(kept);
        for (ModelLog log = other; log != fork; log = log.before) {
          if (log.ballot != fork.ballot) {
            dropped.add(ballots.get(log.ballot).id());
          }
        }
      }
      List<QuorumRules.Mark> chosen = kept.marks();
      var founding = new QuorumRules.Founding(ballots.getLast(), true, dropped);
      chosen.add(new QuorumRules.Mark(founding, 0, kept.length + 1));
      if (all.stream().anyMatch(other -> QuorumRules.conflict(other.marks(), chosen))) {
        throw new Violation(4, "the conflict remains after a choice");
      }
    }
  }
}
