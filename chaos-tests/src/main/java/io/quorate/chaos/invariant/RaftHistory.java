package io.quorate.chaos.invariant;

import io.quorate.chaos.invariant.NodeProbe.Observation;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.GroupSpec;
import io.quorate.status.NodeState;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Accumulates observations of nodes, and throws {@link AssertionError} if one contradicts another.
 * Not thread-safe.
 *
 * <p>A term and an index identify an entry, in all epochs of a cluster. Committed entries are
 * therefore equal if their terms are, and are kept as ranges of indexes with the same term.
 */
final class RaftHistory {
  /** Something that has only one value in its scope, which is the ID of a cluster or an epoch. */
  private record Subject(String scope, String description, Object position) {}

  private record Report(String node, Object value) {}

  /** A node's term or configuration at the committed indexes from first to last, inclusive. */
  private record Range<T>(String node, GroupSpec epoch, T value, long first, long last) {
    Range<T> endingAt(long index) {
      return new Range<>(node, epoch, value, first, index);
    }

    @Override
    public String toString() {
      return "%s at indexes %d to %d on %s (epoch %d)"
          .formatted(value, first, last, node, epoch.epoch());
    }
  }

  private final Map<Subject, Report> reports = new HashMap<>();
  private final Set<Range<Long>> terms = new LinkedHashSet<>();
  private final Set<Range<Configuration>> configurations = new LinkedHashSet<>();

  RaftHistory copy() {
    var copy = new RaftHistory();
    copy.reports.putAll(reports);
    copy.terms.addAll(terms);
    copy.configurations.addAll(configurations);
    return copy;
  }

  void addLeader(String cluster, long term, String member) {
    addReport(new Subject(cluster, "the leader of term", term), member, member);
  }

  void add(Observation seen) {
    addLog(seen);
    // The status reports index 0 both before and after the first entry.
    seen.status()
        .filter(status -> status.getAppliedIndex() > 0 && status.getAppliedTerm() > 0)
        .ifPresent(status -> addCommitted(seen, status));
  }

  /** Checks the Log Matching Property, which also holds for uncommitted and discarded entries. */
  private void addLog(Observation seen) {
    var cluster = seen.epoch().groupId();
    TermIndex previous = null;
    for (var entry : seen.log()) {
      var position = entry.position();
      addReport(
          new Subject(cluster, "the content of entry", position), seen.node(), entry.content());
      if (previous != null
          && previous.index() + 1 == position.index()
          && previous.term() != position.term()) {
        addReport(
            new Subject(cluster, "the entry before term", position.term()), seen.node(), previous);
      }
      previous = position;
    }
  }

  private void addCommitted(Observation seen, NodeStatus status) {
    var node = seen.node();
    var epoch = seen.epoch();
    long applied = status.getAppliedIndex();
    // In a full sync, Ratis advances the commit index before the state and the log are replaced.
    long commit =
        status.getCannotAppend() || NodeState.of(status) == NodeState.SYNCING
            ? applied
            : Math.max(applied, status.getCommitIndex());
    var log = seen.log().stream().filter(entry -> entry.position().index() <= commit).toList();
    addTerm(new Range<>(node, epoch, status.getAppliedTerm(), applied, applied));
    addCommittedLog(node, epoch, log);
    // Until the first entry of an epoch, a node may use the configuration of either epoch.
    if (status.hasRaftConfiguration() && status.getAppliedTerm() > epoch.termBefore()) {
      var used = status.getRaftConfiguration();
      long first = used.getIndex() < 0 ? commit : used.getIndex();
      addConfiguration(new Range<>(node, epoch, Configuration.of(used), first, commit));
    }
    // A witness reports no digest.
    if (!status.getDigest().isEmpty()) {
      var subject = new Subject(epoch.epochId(), "the digest at index", status.getDigestIndex());
      addReport(subject, node, status.getDigest());
    }
  }

  private void addCommittedLog(String node, GroupSpec epoch, List<StoredEntry> log) {
    for (var start = 0; start < log.size(); ) {
      var first = log.get(start).position();
      var configuration = log.get(start).configuration();
      // A range ends before a gap, another term or another configuration.
      long last = first.index();
      while (++start < log.size()
          && log.get(start).configuration() == null
          && log.get(start).position().equals(new TermIndex(first.term(), last + 1))) {
        last++;
      }
      addTerm(new Range<>(node, epoch, first.term(), first.index(), last));
      if (configuration != null && first.term() > epoch.termBefore()) {
        addConfiguration(new Range<>(node, epoch, configuration, first.index(), last));
      }
    }
  }

  private void addReport(Subject subject, String node, Object value) {
    var known = reports.putIfAbsent(subject, new Report(node, value));
    if (known != null && !known.value.equals(value)) {
      throw violation(
          "%s %s differs: %s on %s, but %s on %s"
              .formatted(
                  subject.description, subject.position, known.value, known.node, value, node));
    }
  }

  private void addConfiguration(Range<Configuration> added) {
    if (!configurations.add(added)) return;
    for (var known : configurations) {
      if (known.epoch.epochId().equals(added.epoch.epochId())
          && Math.max(known.first, added.first) <= Math.min(known.last, added.last)
          && !known.value.equals(added.value)) {
        throw violation("the configurations differ: " + known + ", but " + added);
      }
    }
  }

  private void addTerm(Range<Long> added) {
    if (!terms.add(added)) return;
    for (var known : terms) {
      if (conflict(known, added)
          && retained(known, added.epoch)
              .flatMap(one -> retained(added, known.epoch).filter(other -> conflict(one, other)))
              .isPresent()) {
        throw violation("the committed entries differ: term " + known + ", but term " + added);
      }
    }
  }

  /**
   * Returns whether no log can contain both ranges. Terms never decrease in a log, so this finds a
   * wrong entry even if all other nodes have purged its index.
   */
  private static boolean conflict(Range<Long> one, Range<Long> other) {
    return (one.value < other.value && one.last >= other.first)
        || (other.value < one.value && other.last >= one.first);
  }

  /** Returns the part of a range that no promotion or restore discarded on the way to an epoch. */
  private static Optional<Range<Long>> retained(Range<Long> range, GroupSpec other) {
    var own = range.epoch.history();
    if (range.epoch.epochId().equals(other.epochId())
        || (own != null && own.includes(other.epochId()))) {
      return Optional.of(range);
    }
    return Optional.ofNullable(other.history())
        .flatMap(history -> history.forkPoint(range.epoch))
        .filter(fork -> range.value <= fork.term() && range.first <= fork.index())
        .map(fork -> range.endingAt(Math.min(range.last, fork.index())));
  }

  private static AssertionError violation(String description) {
    return new AssertionError("Raft invariant violated: " + description);
  }
}
