package io.quorate.server.raft;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/*
 * Follows a run of the server's code with the logs of `EpochModel`, and asks the guards of the
 * model's steps (`ModelDecisions`, `Rules`) whether each transition may happen. It works out for
 * itself who is sealed, what is in force and what is held: it believes no conclusion of the server.
 *
 * The server's steps are not the model's one for one. They are read like this:
 * - An epoch begins with an empty entry, and its configuration comes second. The first one stands
 *   for the configuration, the second for a write.
 * - A primary appends behind a configuration that is not in force yet. Such entries prove nothing
 *   and are not held until it is. What stands before may be held under the configuration before.
 * - A member that follows cuts its log before it has an entry of the new epoch, but knows of that
 *   epoch. What is founded on its log gives that epoch up knowingly, and inherits an accepted loss.
 *   It may also cut less than the model does, and the rest when the primary's entries come.
 * - Members that are given up within an epoch are an ordinary change, with no loss accepted.
 * - A wiped node takes no step any more. The one in its place has a new number.
 */
/** Is told of each transition of a played cluster; throws AssertionError unless it is allowed. */
public final class ModelChecker {
  private final List<Ballot> ballots = new ArrayList<>();
  private final ModelDecisions decisions = new ModelDecisions(PlantedBug.NONE, ballots);
  private final ModelLog empty = new ModelLog(ballots, List.of());
  private final List<String> ids = new ArrayList<>();
  private final Map<String, Node> nodes = new HashMap<>();
  private final Map<String, Epoch> epochs = new HashMap<>();

  /** Each entry that was ever appended, with the log before it. */
  private final Map<TermIndex, ModelLog> logs = new HashMap<>();

  /** Logs that end in a configuration which has come into force. */
  private final Set<ModelLog> inForce = new HashSet<>();

  private final class Node {
    final int number;
    Epoch promised;
    Epoch entered;
    ModelLog log = empty;

    Node(int number, Epoch epoch) {
      this.number = number;
      promised = epoch;
      entered = epoch;
    }

    boolean isPrimary() {
      return entered.founding.configuration.primary() == number;
    }
  }

  /** Where a node stood when it was sealed. */
  private record Sealed(ModelLog log, Epoch entered) {}

  /** A take-over, and the epoch that it may found. */
  private final class Epoch {
    final int ballot = ballots.size();
    final Map<Node, Sealed> sealed = new LinkedHashMap<>();
    final Map<Node, ModelLog> onDisk = new HashMap<>();

    /** Ids of the epochs that it goes on from. */
    final Set<String> known = new HashSet<>();

    boolean acceptsLoss;
    long termBefore;

    /** The log that it began on, and its configuration; empty = it is not founded. */
    ModelLog founding = empty;

    ModelLog held = empty;

    long holders(ModelLog log) {
      return onDisk.entrySet().stream()
          .filter(has -> has.getValue().startsWith(log))
          .mapToLong(has -> QuorumRules.bit(has.getKey().number))
          .sum();
    }
  }

  public ModelChecker(GroupSpec first, ReplicaSet replicas) {
    Epoch epoch = epoch(Ballot.of(first));
    epoch.founding = empty.then(epoch.ballot, 0, configuration(replicas, false));
  }

  /** With an empty log. */
  public void joins(String id, GroupSpec group) {
    nodes.put(id, new Node(number(id), epoch(Ballot.of(group))));
  }

  /** The promise that the node has on its disk now, changed or not. */
  public void promises(String id, Ballot ballot) {
    Node node = node(id);
    Epoch next = epoch(ballot);
    allow(decisions.accepts(node.promised.ballot, next.ballot), "a promise is broken");
    node.promised = next;
  }

  /** The answer has reached the driver. */
  public void answersSeal(String id, Ballot ballot, TermIndex end, boolean acceptsLoss) {
    Node node = node(id);
    Epoch epoch = epoch(ballot);
    allow(node.promised == epoch, "a seal is answered without a promise");
    allow(node.log == log(end), "a seal is answered with another log");
    epoch.sealed.put(node, new Sealed(node.log, node.entered));
    epoch.acceptsLoss = acceptsLoss;
  }

  /** It founds the epoch, follows it, or opens it again. */
  public void enters(String id, GroupSpec group) {
    Node node = node(id);
    Epoch epoch = epoch(Ballot.of(group));
    allow(node.promised == epoch, "an epoch is entered against a promise");
    if (node.entered != epoch) {
      EpochHistory lineage = Objects.requireNonNull(group.lineage());
      if (lineage.founding().primary().equals(id)) {
        epoch.termBefore = group.termBefore();
        found(node, epoch, lineage);
      }
      allow(epoch.founding != empty, "an epoch is followed that nobody has founded");
      allow(!isConflict(node.log, epoch.founding), "one of two histories is given up unasked");
      node.entered = epoch;
    }
  }

  private void found(Node founder, Epoch epoch, EpochHistory lineage) {
    allow(epoch.founding == empty, "an epoch is founded twice");
    epoch.sealed.putIfAbsent(founder, new Sealed(founder.log, founder.entered));
    ModelLog best = founder.log;
    long sealed = 0;
    for (var each : epoch.sealed.entrySet()) {
      sealed |= QuorumRules.bit(each.getKey().number);
      ModelLog log = each.getValue().log;
      allow(
          !decisions.isBetter(log, best) || areTwins(log, best),
          "an epoch is founded on a log that is not the best");
    }
    Epoch parent = parent(epoch, lineage);
    epoch.known.addAll(parent.known);
    epoch.known.add(ballots.get(parent.ballot).id());
    ModelLog base = best;
    if (best.ballot != parent.ballot && parent.founding.isForcedAfter(parent.founding.fork(best))) {
      Configuration was = parent.founding.configuration;
      base =
          best.then(
              parent.ballot, 0, new Configuration(was.primary(), was.members(), was.rule(), true));
    }
    boolean forced = lineage.founding().forced();
    allow(!forced || epoch.acceptsLoss, "an epoch is founded by force, and nobody accepted that");
    allow(
        forced || QuorumRules.mayFound(inDoubt(base), sealed),
        "too few are sealed: " + Long.toBinaryString(sealed) + " for " + inDoubt(base));
    epoch.founding = base.then(epoch.ballot, 0, configuration(lineage.founding(), forced));
    for (Sealed other : epoch.sealed.values()) {
      allow(!isConflict(other.log, base), "one of two histories is passed over unasked");
    }
  }

  /** The epoch that a sealed member was in, and that the new one says it goes on from. */
  private Epoch parent(Epoch epoch, EpochHistory lineage) {
    return epoch.sealed.values().stream()
        .map(Sealed::entered)
        .filter(each -> lineage.includes(ballots.get(each.ballot).id()))
        .max(Comparator.comparingLong(each -> ballots.get(each.ballot).epoch()))
        .orElseThrow(() -> new AssertionError("an epoch goes on from none of a sealed member"));
  }

  /** Two epochs of one number: the model may order them either way. */
  private boolean areTwins(ModelLog one, ModelLog other) {
    return one.ballot != other.ballot
        && other != empty
        && ballots.get(one.ballot).epoch() == ballots.get(other.ballot).epoch();
  }

  /** The node has given up the end of its log for the epoch that it has entered. */
  public void cuts(String id, TermIndex end) {
    Node node = node(id);
    ModelLog next = node.entered.founding;
    long split = QuorumRules.splitFor(node.log.marks(), node.log.length, next.marks(), next.length);
    ModelLog shared = appended(node.log.prefix((int) split));
    allow(log(end).startsWith(shared), "a member gives up entries that go on");
    node.log = log(end);
  }

  /** Without the accepted losses at its end that were inherited, and are no entries. */
  private ModelLog appended(ModelLog log) {
    return log == empty || logs.containsValue(log) ? log : appended(log.before);
  }

  public void appends(String id, TermIndex at, @Nullable ReplicaSet replicas) {
    Node node = node(id);
    Epoch epoch = node.entered;
    allow(node.isPrimary() && node.promised == epoch, "who is no primary, or is sealed, appends");
    int restarts = (int) (at.term() - epoch.termBefore);
    ModelLog log = node.log;
    if (log.ballot != epoch.ballot) {
      allow(log == appended(epoch.founding.before), "an epoch begins on another log");
      node.log = epoch.founding.before.then(epoch.ballot, restarts, epoch.founding.configuration);
    } else {
      Configuration next = replicas == null ? null : configuration(replicas, false);
      boolean same = next == null || isLike(next, log.configuration);
      node.log =
          log.then(epoch.ballot, restarts, same ? ModelLog.WRITE : Objects.requireNonNull(next));
    }
    allow(logs.put(at, node.log) == null, "a position is used twice");
  }

  private static boolean isLike(Configuration one, Configuration other) {
    return one.members() == other.members() && one.rule() == other.rule();
  }

  /** A primary has its log on disk. */
  public void fsyncs(String id) {
    Node node = node(id);
    node.entered.onDisk.put(node, node.log);
    learn(node);
  }

  /**
   * A member has got the log of a primary, which may have been sealed since it sent that.
   *
   * @param fsynced it is on disk, and the primary is told
   */
  public void receives(String id, String from, TermIndex end, boolean fsynced) {
    Node node = node(id);
    Node primary = node(from);
    allow(primary.isPrimary() && node.promised == primary.entered, "a sealed member takes entries");
    allow(primary.log.startsWith(log(end)), "a member has entries that its primary has not");
    node.log = log(end);
    if (fsynced) {
      primary.entered.onDisk.put(node, node.log);
      learn(primary);
    }
  }

  public void crashes(String id, TermIndex end) {
    Node node = node(id);
    boolean answered = node.promised.sealed.containsKey(node) && node.promised != node.entered;
    allow(!answered || node.log == log(end), "a restart changes a sealed log");
    node.log = log(end);
  }

  /** What comes into force in the primary's log, and what is held under each configuration. */
  private void learn(Node primary) {
    Epoch epoch = primary.entered;
    for (int length = primary.log.founding.length; length <= primary.log.length; length++) {
      ModelLog log = primary.log.prefix(length);
      if (log.configures && !inForce.contains(log)) {
        if (!QuorumRules.inForce(log.configuration, inDoubt(log.before), epoch.holders(log))) {
          return;
        }
        inForce.add(log);
      }
      if (length > epoch.held.length || log.configures) {
        hold(epoch, decisions.held(log, epoch::holders));
      }
    }
  }

  private void hold(Epoch epoch, ModelLog held) {
    if (held.length > epoch.held.length) {
      epoch.held = held;
      for (Epoch other : epochs.values()) {
        boolean longer = held.length >= other.held.length;
        allow(
            !(longer
                ? ModelInvariants.isLost(other.held, held)
                : ModelInvariants.isLost(held, other.held)),
            "two epochs hold different logs");
      }
    }
  }

  /** The node has applied its log up to this entry: it shows it, and a primary acknowledges it. */
  public void applies(String id, TermIndex last) {
    ModelLog shown = log(last);
    allow(node(id).log.startsWith(shown), "a node has applied what its log has not");
    allow(
        epochs.values().stream().anyMatch(epoch -> epoch.held.startsWith(shown)),
        "a node applies what is not held");
  }

  /** A primary goes by the configuration of this entry. */
  public void countsOn(String id, TermIndex at) {
    ModelLog log = log(at);
    while (!log.configures) {
      log = log.before;
    }
    allow(node(id).isPrimary() && inForce.contains(log), "a configuration counts too early");
  }

  private List<Configuration> inDoubt(ModelLog whole) {
    List<QuorumRules.Logged> logged = new ArrayList<>();
    for (ModelLog log = whole; log != empty; log = log.before) {
      if (log.configures) {
        logged.addFirst(new QuorumRules.Logged(log.configuration, inForce.contains(log)));
      }
    }
    return QuorumRules.inDoubt(logged);
  }

  private boolean isConflict(ModelLog one, ModelLog other) {
    return QuorumRules.conflict(marks(one), marks(other));
  }

  private List<QuorumRules.Mark> marks(ModelLog log) {
    List<QuorumRules.Mark> marks = log.marks();
    marks.replaceAll(
        mark -> {
          Ballot ballot = mark.founding().ballot();
          var founding =
              new QuorumRules.Founding(ballot, mark.founding().forced(), epoch(ballot).known);
          return new QuorumRules.Mark(founding, mark.term(), mark.first());
        });
    return marks;
  }

  private Configuration configuration(ReplicaSet set, boolean forced) {
    long members = set.members().stream().mapToLong(id -> QuorumRules.bit(number(id))).sum();
    return new Configuration(number(set.primary()), members, set.rule(), forced);
  }

  private int number(String id) {
    if (!ids.contains(id)) {
      ids.add(id);
    }
    return ids.indexOf(id);
  }

  private Node node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private Epoch epoch(Ballot ballot) {
    return epochs.computeIfAbsent(
        ballot.id(),
        _ -> {
          Epoch epoch = new Epoch();
          ballots.add(ballot);
          return epoch;
        });
  }

  private ModelLog log(TermIndex end) {
    return end.index() <= 0 ? empty : Objects.requireNonNull(logs.get(end));
  }

  private static void allow(boolean guard, String otherwise) {
    if (!guard) {
      throw new AssertionError("the model does not allow it: " + otherwise);
    }
  }
}
