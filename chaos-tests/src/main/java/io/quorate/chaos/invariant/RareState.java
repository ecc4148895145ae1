package io.quorate.chaos.invariant;

import io.quorate.chaos.invariant.NodeProbe.Observation;
import io.quorate.status.NodeRole;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** A situation that only faults cause, and in which bugs have been found or are likely. */
public enum RareState {
  /** A node has replaced entries at the end of its log. */
  TRUNCATION,
  /** A node has replaced entries, and has learned of other members at the same time. */
  TRUNCATION_WITH_MEMBERSHIP_CHANGE,
  /** A node has installed a snapshot. */
  SNAPSHOT,
  /** A node has installed a snapshot, and has learned of other members at the same time. */
  SNAPSHOT_WITH_MEMBERSHIP_CHANGE,
  /** A node has stopped in a joint configuration that removes or demotes a voter. */
  INTERRUPTED_REMOVAL,
  /** Two nodes consider themselves the leader, in different terms. */
  TWO_LEADERS,
  /** A node has entered another epoch. */
  NEW_EPOCH,
  /** Running nodes are in different epochs. */
  MIXED_EPOCHS;

  /** Counts rare states by comparing each node with its previous observation. Not thread-safe. */
  static final class Counter {
    final Map<RareState, Integer> counts = new EnumMap<>(RareState.class);

    /**
     * The last observation of each node with a status, updated with the log that it stopped with.
     */
    private final Map<String, Observation> previous = new HashMap<>();

    void add(Collection<Observation> nodes) {
      var running = nodes.stream().filter(node -> node.status().isPresent()).toList();
      count(
          TWO_LEADERS,
          running.stream().filter(it -> NodeRole.of(it.status().get()) == NodeRole.LEADER).count()
              > 1);
      count(MIXED_EPOCHS, running.stream().map(it -> it.epoch().epochId()).distinct().count() > 1);
      nodes.forEach(this::add);
    }

    private void add(Observation now) {
      var before = previous.get(now.node());
      if (now.status().isEmpty()) {
        count(INTERRUPTED_REMOVAL, isRemovingVoter(now));
        if (before != null && !isTruncated(before, now) && !isReplaced(before, now)) {
          previous.put(
              now.node(),
              new Observation(
                  now.node(), before.epoch(), before.status(), now.log(), now.snapshotIndex()));
        }
        return;
      }
      previous.put(now.node(), now);
      if (before == null
          || !before.status().get().getNodeId().equals(now.status().get().getNodeId())) {
        return;
      }
      var otherMembers = !configuration(before).equals(configuration(now));
      count(TRUNCATION, isTruncated(before, now));
      count(TRUNCATION_WITH_MEMBERSHIP_CHANGE, isTruncated(before, now) && otherMembers);
      count(SNAPSHOT, isReplaced(before, now));
      count(SNAPSHOT_WITH_MEMBERSHIP_CHANGE, isReplaced(before, now) && otherMembers);
      count(NEW_EPOCH, before.epoch().epoch() != now.epoch().epoch());
    }

    private static Configuration configuration(Observation node) {
      return Configuration.of(node.status().orElseThrow().getRaftConfiguration());
    }

    private static boolean isTruncated(Observation before, Observation now) {
      if (before.log().isEmpty()) return false;
      var last = before.log().getLast().position();
      return now.log().stream()
          .map(StoredEntry::position)
          .anyMatch(entry -> entry.index() <= last.index() && entry.term() > last.term());
    }

    private static boolean isRemovingVoter(Observation node) {
      return node.log().reversed().stream()
          .flatMap(entry -> Stream.ofNullable(entry.configuration()))
          .limit(1)
          .anyMatch(last -> !last.voters().containsAll(last.previousVoters()));
    }

    private static boolean isReplaced(Observation before, Observation now) {
      return before.snapshotIndex() != now.snapshotIndex();
    }

    private void count(RareState state, boolean isReached) {
      if (isReached) counts.merge(state, 1, Integer::sum);
    }
  }
}
