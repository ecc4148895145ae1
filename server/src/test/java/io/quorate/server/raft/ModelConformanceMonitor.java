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
 * Mirrors a run of the server's code using the logs of EpochModel, and checks each transition
 * against the model's guards (ModelDecisions and QuorumRules). The checker computes the sealed
 * members, the configuration in effect and the high watermark itself, and trusts none of the
 * server's conclusions.
 *
 * The server's steps do not map one to one to the model's. They are interpreted as follows:
 * - In the server, an epoch starts with an empty entry followed by its configuration. The first
 * entry is treated as the configuration and the second as a write.
 * - The server's primary appends after a configuration that is not yet in effect. Such entries
 * prove nothing and stay above the high watermark until it is. Earlier entries may reach the write
 * quorum of the previous configuration.
 * - A member that enters an epoch truncates its log before it has any entry of that epoch, but it
 * knows of the epoch. An epoch that starts from its log knowingly discards that epoch and inherits
 * any accepted data loss. The member may also truncate less than the model does, and the rest when
 * the primary's entries arrive.
 * - Dropping members within an epoch is an ordinary configuration change without accepted data
 * loss.
 * - A promotion without data loss may ignore the reply of a primary that has a longer log. That
 * reply is treated as lost, so the primary does not count toward the quorum.
 * - A wiped node takes no further steps. Its replacement gets a new number.
 */
/**
 * Observes each transition of a simulated cluster and throws an {@code AssertionError} if the model
 * does not allow it.
 */
public final class ModelConformanceMonitor {
  private final List<Ballot> ballots = new ArrayList<>();
  private final ModelDecisions decisions = new ModelDecisions(InjectedBug.NONE, ballots);
  private final ModelLog empty = new ModelLog(ballots, List.of());
  private final List<String> ids = new ArrayList<>();
  private final Map<String, Node> nodes = new HashMap<>();
  private final Map<String, Epoch> epochs = new HashMap<>();

  /**
   * A map from the position of every entry that was ever appended to the log prefix that ends with
   * that entry.
   */
  private final Map<TermIndex, ModelLog> logs = new HashMap<>();

  /**
   * The log prefixes whose last entry is a membership or write quorum change that has taken effect.
   */
  private final Set<ModelLog> inEffect = new HashSet<>();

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
      return entered.initialLog.configuration.primary() == number;
    }
  }

  /**
   * A node's log and epoch at the time it was sealed, that is, when it stopped accepting entries
   * for a promotion.
   */
  private record Sealed(ModelLog log, Epoch entered) {}

  /** A promotion attempt and the epoch that starts if the attempt succeeds. */
  private final class Epoch {
    final int ballot = ballots.size();
    final Map<Node, Sealed> sealed = new LinkedHashMap<>();
    final Map<Node, ModelLog> onDisk = new HashMap<>();

    /** The IDs of the earlier epochs whose log this epoch continues. */
    final Set<String> ancestorIds = new HashSet<>();

    boolean acceptsLoss;
    long termBefore;

    /**
     * The new primary's log at its promotion, including the configuration entry that it appends
     * first. This is the empty log if the promotion has not completed.
     */
    ModelLog initialLog = empty;

    ModelLog replicated = empty;

    long persistedOn(ModelLog log) {
      return onDisk.entrySet().stream()
          .filter(entry -> entry.getValue().startsWith(log))
          .mapToLong(entry -> QuorumRules.bit(entry.getKey().number))
          .sum();
    }
  }

  public ModelConformanceMonitor(GroupSpec first, ReplicaSet replicas) {
    Epoch epoch = epoch(Ballot.of(first));
    epoch.initialLog = empty.then(epoch.ballot, 0, configuration(replicas, false));
  }

  /** Records that a node with an empty log has joined the group. */
  public void onJoin(String id, GroupSpec group) {
    nodes.put(id, new Node(number(id), epoch(Ballot.of(group))));
  }

  /**
   * Records that the node has durably promised to reject promotion attempts with a lower ballot
   * than this one, as in Paxos. The ballot may be the same as before.
   */
  public void onPromise(String id, Ballot ballot) {
    Node node = node(id);
    Epoch next = epoch(ballot);
    require(
        decisions.accepts(node.promised.ballot, next.ballot),
        "a node accepted a ballot lower than its promise");
    node.promised = next;
  }

  /**
   * Records that the promotion coordinator has received a node's confirmation that the node has
   * stopped accepting entries from the old primary.
   */
  public void onSealResponse(String id, Ballot ballot, TermIndex end, boolean acceptsLoss) {
    Node node = node(id);
    Epoch epoch = epoch(ballot);
    require(node.promised == epoch, "a node confirmed a seal without promising its ballot");
    require(node.log == log(end), "a seal response does not match the node's log");
    epoch.sealed.put(node, new Sealed(node.log, node.entered));
    epoch.acceptsLoss = acceptsLoss;
  }

  /**
   * Records that the node has entered an epoch, whether as the new primary, as a replica or after a
   * restart.
   */
  public void onEnter(String id, GroupSpec group) {
    Node node = node(id);
    Epoch epoch = epoch(Ballot.of(group));
    require(node.promised == epoch, "a node entered an epoch other than the one it promised");
    if (node.entered != epoch) {
      EpochHistory history = Objects.requireNonNull(group.history());
      if (history.initialSet().primary().equals(id)) {
        epoch.termBefore = group.termBefore();
        startEpoch(node, epoch, history);
      }
      require(epoch.initialLog != empty, "a node entered an epoch that was never started");
      require(
          !isConflict(node.log, epoch.initialLog),
          "a diverged history was discarded without operator approval");
      node.entered = epoch;
    }
  }

  private void startEpoch(Node firstPrimary, Epoch epoch, EpochHistory history) {
    require(epoch.initialLog == empty, "an epoch was started twice");
    epoch.sealed.putIfAbsent(firstPrimary, new Sealed(firstPrimary.log, firstPrimary.entered));
    ModelLog best = firstPrimary.log;
    if (!history.initialSet().forced()) {
      epoch
          .sealed
          .entrySet()
          .removeIf(it ->
              it.getValue().entered.initialLog.configuration.primary() == it.getKey().number
                  && it.getValue().log.length > best.length
                  && it.getValue().log.startsWith(best));
    }
    long sealed = 0;
    for (var entry : epoch.sealed.entrySet()) {
      sealed |= QuorumRules.bit(entry.getKey().number);
      ModelLog log = entry.getValue().log;
      require(
          !decisions.isMoreUpToDate(log, best) || haveSameEpochNumber(log, best),
          "an epoch started from a log that is not the most up-to-date");
    }
    Epoch parent = parent(epoch, history);
    epoch.ancestorIds.addAll(parent.ancestorIds);
    epoch.ancestorIds.add(ballots.get(parent.ballot).id());
    ModelLog base = best;
    if (best.ballot != parent.ballot
        && parent.initialLog.isForcedAfter(parent.initialLog.commonPrefix(best))) {
      Configuration previous = parent.initialLog.configuration;
      base =
          best.then(
              parent.ballot,
              0,
              new Configuration(
                  previous.primary(), previous.members(), previous.writeQuorum(), true));
    }
    boolean forced = history.initialSet().forced();
    require(!forced || epoch.acceptsLoss, "a promotion was forced without operator approval");
    require(
        forced || QuorumRules.canStartEpoch(inDoubt(base), sealed),
        "too few members are sealed: " + Long.toBinaryString(sealed) + " for " + inDoubt(base));
    epoch.initialLog = base.then(epoch.ballot, 0, configuration(history.initialSet(), forced));
    for (Sealed other : epoch.sealed.values()) {
      require(
          !isConflict(other.log, base), "a diverged history was skipped without operator approval");
    }
  }

  /**
   * Returns the epoch that a new epoch directly succeeds. This is the latest of its ancestors that
   * any participant in the promotion had entered.
   */
  private Epoch parent(Epoch epoch, EpochHistory history) {
    return epoch.sealed.values().stream()
        .map(Sealed::entered)
        .filter(candidate -> history.includes(ballots.get(candidate.ballot).id()))
        .max(Comparator.comparingLong(candidate -> ballots.get(candidate.ballot).epoch()))
        .orElseThrow(() ->
            new AssertionError(
                "the new epoch does not descend from the epoch of any sealed member"));
  }

  /**
   * Returns whether the two logs end in epochs that came from competing promotions with the same
   * epoch number. The model may treat either log as the more up-to-date one.
   */
  private boolean haveSameEpochNumber(ModelLog one, ModelLog other) {
    return one.ballot != other.ballot
        && other != empty
        && ballots.get(one.ballot).epoch() == ballots.get(other.ballot).epoch();
  }

  /** Records that the node has truncated its log to match the log of the new primary. */
  public void onTruncate(String id, TermIndex end) {
    Node node = node(id);
    ModelLog next = node.entered.initialLog;
    long split =
        ModelHistory.lastCommonIndex(
            node.log.termStarts(), node.log.length, next.termStarts(), next.length);
    ModelLog shared = appended(node.log.prefix((int) split));
    require(log(end).startsWith(shared), "a member truncated entries that the new epoch keeps");
    node.log = log(end);
  }

  /**
   * Returns the log without its trailing placeholder entries. The checker adds those to record that
   * an operator accepted data loss in an earlier epoch; the server never appended them.
   */
  private ModelLog appended(ModelLog log) {
    return log == empty || logs.containsValue(log) ? log : appended(log.before);
  }

  public void onAppend(String id, TermIndex at, @Nullable ReplicaSet replicas) {
    Node node = node(id);
    Epoch epoch = node.entered;
    require(
        node.isPrimary() && node.promised == epoch,
        "a replica or a sealed primary appended an entry");
    int restarts = (int) (at.term() - epoch.termBefore);
    ModelLog log = node.log;
    if (log.ballot != epoch.ballot) {
      require(
          log == appended(epoch.initialLog.before),
          "an epoch's first entry was appended to the wrong log");
      node.log =
          epoch.initialLog.before.then(epoch.ballot, restarts, epoch.initialLog.configuration);
    } else {
      Configuration next = replicas == null ? null : configuration(replicas, false);
      boolean same = next == null || isEquivalent(next, log.configuration);
      node.log =
          log.then(epoch.ballot, restarts, same ? ModelLog.WRITE : Objects.requireNonNull(next));
    }
    require(logs.put(at, node.log) == null, "a position is used twice");
  }

  private static boolean isEquivalent(Configuration one, Configuration other) {
    return one.members() == other.members() && one.writeQuorum() == other.writeQuorum();
  }

  /** Records that a primary has fsynced its log. */
  public void onFsync(String id) {
    Node node = node(id);
    node.entered.onDisk.put(node, node.log);
    updateHighWatermark(node);
  }

  /**
   * Records that a member has received entries from a primary. A promotion may have deposed that
   * primary since it sent them.
   *
   * @param fsynced whether the member has persisted the entries and acknowledged them to the
   *     primary
   */
  public void onReceive(String id, String from, TermIndex end, boolean fsynced) {
    Node node = node(id);
    Node primary = node(from);
    require(
        primary.isPrimary() && node.promised == primary.entered,
        "a sealed member accepted entries");
    require(
        primary.log.startsWith(log(end)),
        "a member received entries that its primary does not have");
    node.log = log(end);
    if (fsynced) {
      primary.entered.onDisk.put(node, node.log);
      updateHighWatermark(primary);
    }
  }

  public void onCrash(String id, TermIndex end) {
    Node node = node(id);
    boolean answered = node.promised.sealed.containsKey(node) && node.promised != node.entered;
    require(!answered || node.log == log(end), "a restart changes a sealed log");
    node.log = log(end);
  }

  /**
   * Recomputes which membership and write quorum changes in the primary's log have taken effect,
   * and advances the high watermark accordingly.
   */
  private void updateHighWatermark(Node primary) {
    Epoch epoch = primary.entered;
    for (int length = primary.log.epochStart.length; length <= primary.log.length; length++) {
      ModelLog log = primary.log.prefix(length);
      if (log.isConfiguration && !inEffect.contains(log)) {
        if (!QuorumRules.isInEffect(
            log.configuration, inDoubt(log.before), epoch.persistedOn(log))) {
          return;
        }
        inEffect.add(log);
      }
      if (length > epoch.replicated.length || log.isConfiguration) {
        advanceHighWatermark(epoch, decisions.replicatedPrefix(log, epoch::persistedOn));
      }
    }
  }

  private void advanceHighWatermark(Epoch epoch, ModelLog replicated) {
    if (replicated.length > epoch.replicated.length) {
      epoch.replicated = replicated;
      for (Epoch other : epochs.values()) {
        boolean longer = replicated.length >= other.replicated.length;
        require(
            !(longer
                ? ModelInvariants.isLost(other.replicated, replicated)
                : ModelInvariants.isLost(replicated, other.replicated)),
            "two epochs acknowledged conflicting logs");
      }
    }
  }

  /**
   * Records that the node has applied its log up to this entry, so the entry is readable and a
   * primary acknowledges it.
   */
  public void onApply(String id, TermIndex last) {
    ModelLog visible = log(last);
    require(node(id).log.startsWith(visible), "a node applied an entry that is not in its log");
    require(
        epochs.values().stream().anyMatch(epoch -> epoch.replicated.startsWith(visible)),
        "a node applied an entry above the high watermark");
  }

  /**
   * Records that a primary has started to use the members and write quorum defined by the log entry
   * at this position.
   */
  public void onConfigurationUsed(String id, TermIndex at) {
    ModelLog log = log(at);
    while (!log.isConfiguration) {
      log = log.before;
    }
    require(
        node(id).isPrimary() && inEffect.contains(log),
        "a configuration was used before it took effect");
  }

  private List<Configuration> inDoubt(ModelLog fullLog) {
    List<ModelHistory.LoggedConfiguration> logged = new ArrayList<>();
    for (ModelLog log = fullLog; log != empty; log = log.before) {
      if (log.isConfiguration) {
        logged.addFirst(
            new ModelHistory.LoggedConfiguration(log.configuration, inEffect.contains(log)));
      }
    }
    return ModelHistory.inDoubt(logged);
  }

  private boolean isConflict(ModelLog one, ModelLog other) {
    return ModelHistory.isConflict(marks(one), marks(other));
  }

  private List<ModelHistory.TermStart> marks(ModelLog log) {
    List<ModelHistory.TermStart> marks = log.termStarts();
    marks.replaceAll(mark -> {
      Ballot ballot = mark.epochStart().ballot();
      var epochStart =
          new ModelHistory.EpochStart(
              ballot, mark.epochStart().forced(), epoch(ballot).ancestorIds);
      return new ModelHistory.TermStart(epochStart, mark.term(), mark.first());
    });
    return marks;
  }

  private Configuration configuration(ReplicaSet set, boolean forced) {
    long members = set.members().stream().mapToLong(id -> QuorumRules.bit(number(id))).sum();
    return new Configuration(number(set.primary()), members, set.writeQuorum(), forced);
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

  private static void require(boolean guard, String violation) {
    if (!guard) {
      throw new AssertionError("the model does not allow it: " + violation);
    }
  }
}
