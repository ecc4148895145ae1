package io.quorate.chaos.explorer;

import com.google.common.base.Splitter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A kind of cluster, and the steps to run on it. The text form is the cluster followed by the
 * steps, as in {@code consensus isolate:leader add& kill:follower repair}.
 */
public record Plan(Topology topology, List<Step> steps) {
  public Plan {
    steps = List.copyOf(steps);
  }

  /** The cluster with which a plan starts. It has three members. */
  enum Topology {
    CONSENSUS,
    /** Consensus mode with a mirror. */
    MIRROR,
    /** Consensus mode, in which one member is a witness. */
    WITNESS,
    /** The mode async with automatic failover. */
    ELECTED_ASYNC,
    ASYNC,
    SEMI_SYNC,
    /** The mode sync with a quorum of two replicas. */
    SYNC
  }

  /** The node that a step acts on, which is determined when the step runs. */
  enum Target {
    LEADER,
    /** The first member after the leader, in name order. */
    FOLLOWER,
    /** The second member after the leader. */
    OTHER,
    /** The target of the previous step that had one. */
    SAME,
    MIRROR
  }

  /** What a step does. A step that is impossible or would destroy data does nothing. */
  enum Action {
    /** Drops all messages to and from the node, and sends it a write. */
    ISOLATE(true),
    /** Holds all messages to and from the node. */
    HOLD(true),
    /** Holds only the messages that the node sends. */
    HOLD_SENT(true),
    /** Delays the messages that the node receives. */
    DELAY(true),
    // These block one kind of connection: those that the node opens, or those opened to it.
    BLOCK_HEARTBEATS_FROM(true),
    BLOCK_HEARTBEATS_TO(true),
    BLOCK_ENTRIES_FROM(true),
    BLOCK_ENTRIES_TO(true),
    BLOCK_PEER_FROM(true),
    BLOCK_PEER_TO(true),
    /** Drops the large packets to and from the node. */
    DROP_LARGE(true),
    BLOCK_APPLY(true),
    BLOCK_PROPOSER(true),
    /** Blocks a thread that holds the monitor of Ratis' server. */
    DEADLOCK(true),
    /** Makes the node's fsyncs take longer than its stall timeout. */
    SLOW_DISK(true),
    /** Makes all DNS lookups hang and then fail. */
    NO_DNS(false),
    KILL(true),
    /** Kills the node, and deletes its data directory. */
    WIPE(true),
    /** Kills the node, and deletes its state but not its log. */
    WIPE_STATE(true),
    /** Kills the node, and marks its state as wrong, so that it needs a resync. */
    HALT(true),
    /** Makes the node's writes of its vote, epoch and snapshot markers fail. */
    FAIL_WRITES(true),
    ADD(false),
    REMOVE(true),
    /** Kills the leader while it removes the only one of three or more followers that hears it. */
    INTERRUPT_REMOVAL(false),
    /** Writes until the leader has purged its log. */
    PURGE(false),
    /** Transfers the leadership, or promotes a replica. */
    TRANSFER(true),
    /** Promotes the best replica, even if the primary is unreachable, but never accepts a loss. */
    PROMOTE(false),
    /** Turns automatic failover on or off. */
    TOGGLE_FAILOVER(false),
    /** Changes from async to semi-sync, from semi-sync to sync, and from sync to async. */
    NEXT_MODE(false),
    /** Repeats the last Raft requests on all links. */
    REPEAT(false),
    /** Checks that the cluster is available and truthful within the bound. */
    CHECK(false),
    /** Checks the same, but compares the reports only once the bound has passed. */
    CHECK_LATE(false),
    /** Ends the faults of the links. */
    RELEASE(false),
    /** Starts the stopped nodes. */
    RESTART(false),
    /** Ends all faults, and resyncs halted nodes. */
    REPAIR(false);

    final boolean hasTarget;

    Action(boolean hasTarget) {
      this.hasTarget = hasTarget;
    }
  }

  /**
   * One step, written as {@code action[:target][&]}.
   *
   * @param overlaps whether the next step starts without waiting for this one to take effect
   */
  record Step(Action action, Target target, boolean overlaps) {
    static Step parse(String text) {
      var parts = Splitter.on(':').splitToList(text.replace("&", ""));
      return new Step(
          constant(Action.class, parts.getFirst()),
          parts.size() > 1 ? constant(Target.class, parts.get(1)) : Target.LEADER,
          text.endsWith("&"));
    }

    @Override
    public String toString() {
      return word(action) + (action.hasTarget ? ":" + word(target) : "") + (overlaps ? "&" : "");
    }
  }

  // An element that is listed several times is chosen more often.
  private static final List<Action> FAULTS =
      List.of(
          Action.ISOLATE,
          Action.ISOLATE,
          Action.ISOLATE,
          Action.HOLD,
          Action.HOLD_SENT,
          Action.KILL,
          Action.KILL,
          Action.WIPE,
          Action.WIPE_STATE,
          Action.HALT,
          Action.INTERRUPT_REMOVAL,
          Action.FAIL_WRITES);
  private static final List<Action> CHECKED_FAULTS =
      List.of(
          Action.ISOLATE,
          Action.HOLD_SENT,
          Action.KILL,
          Action.DELAY,
          Action.BLOCK_HEARTBEATS_FROM,
          Action.BLOCK_HEARTBEATS_TO,
          Action.BLOCK_ENTRIES_FROM,
          Action.BLOCK_ENTRIES_TO,
          Action.BLOCK_PEER_FROM,
          Action.BLOCK_PEER_TO,
          Action.DROP_LARGE,
          Action.DROP_LARGE,
          Action.BLOCK_APPLY,
          Action.BLOCK_PROPOSER,
          Action.DEADLOCK,
          Action.SLOW_DISK,
          Action.NO_DNS);
  private static final List<Action> OPERATIONS =
      List.of(
          Action.ADD,
          Action.ADD,
          Action.ADD,
          Action.REMOVE,
          Action.PURGE,
          Action.PURGE,
          Action.TRANSFER,
          Action.PROMOTE,
          Action.TOGGLE_FAILOVER,
          Action.NEXT_MODE);
  private static final List<Action> REPAIRS =
      List.of(Action.REPAIR, Action.REPAIR, Action.REPAIR, Action.RELEASE, Action.RESTART);
  private static final List<Target> TARGETS =
      List.of(
          Target.LEADER, Target.LEADER, Target.LEADER, Target.FOLLOWER, Target.OTHER, Target.SAME);

  /**
   * Returns a plan with three episodes. Each has a fault, one to three operations or further faults
   * in any order with it, and the end of some or all faults. Every second plan has another episode,
   * in which a fault is followed by a check.
   */
  public static Plan random(SplittableRandom random) {
    var topology =
        random.nextInt(4) == 0 ? Topology.CONSENSUS : pick(List.of(Topology.values()), random);
    var steps = new ArrayList<Step>();
    var boundaries = new ArrayList<>(List.of(0));
    for (var episode = 0; episode < 3; episode++) {
      var actions = new ArrayList<Action>();
      for (var count = 1 + random.nextInt(3); count > 0; count--) {
        actions.add(pick(random.nextInt(5) == 0 ? FAULTS : OPERATIONS, random));
      }
      actions.add(
          random.nextInt(3) == 0 ? random.nextInt(actions.size() + 1) : 0, pick(FAULTS, random));
      actions.add(pick(REPAIRS, random));
      if (random.nextInt(3) == 0) actions.add(Action.REPEAT);
      for (var action : actions) {
        var onMirror =
            topology == Topology.MIRROR && FAULTS.contains(action) && random.nextInt(4) == 0;
        var target = onMirror ? Target.MIRROR : pick(TARGETS, random);
        steps.add(
            new Step(action, action.hasTarget ? target : Target.LEADER, random.nextInt(4) == 0));
      }
      boundaries.add(steps.size());
    }
    if (random.nextBoolean()) steps.addAll(pick(boundaries, random), checkedEpisode(random));
    return new Plan(topology, steps);
  }

  private static List<Step> checkedEpisode(SplittableRandom random) {
    var fault = pick(CHECKED_FAULTS, random);
    var actions = new ArrayList<>(List.of(fault));
    // Nodes look up a name only when they reconnect.
    if (fault == Action.NO_DNS) actions.addAll(List.of(Action.ISOLATE, Action.RELEASE));
    if (random.nextBoolean()) {
      var other = pick(random.nextBoolean() ? CHECKED_FAULTS : OPERATIONS, random);
      actions.add(random.nextInt(actions.size() + 1), other);
    }
    actions.add(random.nextInt(4) == 0 ? Action.CHECK_LATE : Action.CHECK);
    actions.add(Action.REPAIR);
    return actions.stream()
        .map(it -> new Step(it, it.hasTarget ? pick(TARGETS, random) : Target.LEADER, false))
        .toList();
  }

  private static <T> T pick(List<T> choices, SplittableRandom random) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Parses the text form. Throws {@link IllegalArgumentException} if it has an unknown word. */
  public static Plan parse(String text) {
    var words = Splitter.on(' ').omitEmptyStrings().splitToList(text);
    return new Plan(
        constant(Topology.class, words.getFirst()),
        words.stream().skip(1).map(Step::parse).toList());
  }

  private static <E extends Enum<E>> E constant(Class<E> type, String word) {
    return Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  private static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  public boolean usesConsensus() {
    return List.of(Topology.CONSENSUS, Topology.MIRROR, Topology.WITNESS).contains(topology);
  }

  /** Returns whether the plan has any of these actions. */
  boolean has(Action... actions) {
    return steps.stream().map(Step::action).anyMatch(List.of(actions)::contains);
  }

  @Override
  public String toString() {
    return Stream.concat(Stream.of(word(topology)), steps.stream().map(Step::toString))
        .collect(Collectors.joining(" "));
  }
}
