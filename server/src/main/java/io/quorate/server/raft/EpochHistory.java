package io.quorate.server.raft;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.google.common.base.Strings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.ClusterCodec;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes how an epoch started, and which earlier epochs its log descends from. A cluster's first
 * epoch has no such record.
 *
 * <p>This record is stored in {@code node.json}. A new field must be optional there and omitted
 * while it has its default, so that this version and the previous one can read each other's files.
 *
 * @param id a UUID string that distinguishes epochs with the same number, which two forced
 *     promotions can produce
 * @param ancestors all earlier epochs, in the order in which they were superseded
 * @param initialSet the epoch's initial primary, members and write quorum, which apply until a log
 *     entry changes them
 * @param previousSets the in-sync sets that may have been in effect when the epoch started, oldest
 *     first
 * @param restored whether the epoch started from a backup rather than from its first primary's log
 * @param pendingMode if the epoch's primary is temporary, the replication mode in which the members
 *     will elect their leader after the next promotion; otherwise null
 */
public record EpochHistory(
    String id,
    List<Ancestor> ancestors,
    ReplicaSet initialSet,
    List<ReplicaSet> previousSets,
    boolean restored,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String pendingMode) {
  /**
   * An earlier epoch. Its log entries up to {@code (lastTerm, lastIndex)} carried over into the
   * next epoch.
   *
   * @param forced whether the epoch started with a forced promotion, in which the operator accepted
   *     data loss
   * @param restored whether the epoch started from a backup
   */
  public record Ancestor(
      String id, long epoch, long lastTerm, long lastIndex, boolean forced, boolean restored) {
    /**
     * Creates the record of an earlier epoch that started from its primary's log, not from a
     * restored backup.
     */
    public Ancestor(String id, long epoch, long lastTerm, long lastIndex, boolean forced) {
      this(id, epoch, lastTerm, lastIndex, forced, false);
    }

    @JsonIgnore
    public TermIndex end() {
      return new TermIndex(lastTerm, lastIndex);
    }
  }

  public EpochHistory {
    ancestors = List.copyOf(ancestors);
    previousSets = List.copyOf(previousSets);
  }

  /** Creates the history of an epoch that has no temporary primary. */
  public EpochHistory(
      String id,
      List<Ancestor> ancestors,
      ReplicaSet initialSet,
      List<ReplicaSet> previousSets,
      boolean restored) {
    this(id, ancestors, initialSet, previousSets, restored, null);
  }

  /**
   * Creates the history of an epoch that starts from the log of the newly promoted primary, not
   * from a restored backup.
   */
  public EpochHistory(
      String id, List<Ancestor> ancestors, ReplicaSet initialSet, List<ReplicaSet> previousSets) {
    this(id, ancestors, initialSet, previousSets, false);
  }

  static EpochHistory of(io.quorate.proto.internal.v1.EpochHistory proto) {
    return new EpochHistory(
        proto.getId(),
        proto.getAncestorsList().stream()
            .map(ancestor ->
                new Ancestor(
                    ancestor.getId(),
                    ancestor.getEpoch(),
                    ancestor.getLastTerm(),
                    ancestor.getLastIndex(),
                    ancestor.getForced(),
                    ancestor.getRestored()))
            .toList(),
        ClusterCodec.decode(proto.getInitialSet()),
        proto.getPreviousSetList().stream().map(ClusterCodec::decode).toList(),
        proto.getRestored(),
        Strings.emptyToNull(proto.getPendingMode()));
  }

  io.quorate.proto.internal.v1.EpochHistory toProto() {
    var proto =
        io.quorate.proto.internal.v1.EpochHistory.newBuilder()
            .setId(id)
            .setInitialSet(ClusterCodec.encode(initialSet))
            .setRestored(restored)
            .setPendingMode(Strings.nullToEmpty(pendingMode));
    previousSets.forEach(set -> proto.addPreviousSet(ClusterCodec.encode(set)));
    for (Ancestor ancestor : ancestors) {
      proto
          .addAncestorsBuilder()
          .setId(ancestor.id)
          .setEpoch(ancestor.epoch)
          .setLastTerm(ancestor.lastTerm)
          .setLastIndex(ancestor.lastIndex)
          .setForced(ancestor.forced)
          .setRestored(ancestor.restored);
    }
    return proto.build();
  }

  /**
   * Returns the list of earlier epochs for a new epoch that rolls the cluster back to the log entry
   * {@code end}. That entry need not be in the current log: a previous rollback to an even earlier
   * entry may have discarded it.
   *
   * @param last the current epoch
   * @return the ancestors, or empty if no epoch of this cluster ever contained the entry
   */
  public static Optional<List<Ancestor>> ancestorsUpTo(TermIndex end, GroupSpec last) {
    EpochHistory history = last.history();
    if (history == null || history.containsEntry(end)) {
      return Optional.of(ancestorsThrough(last, end));
    }
    long epoch = TermHistory.epochOf(end.term());
    return history.ancestors.stream()
        .filter(ancestor -> ancestor.epoch == epoch)
        .findFirst()
        .map(abandoned -> {
          // The entry to roll back to belongs to an epoch that an earlier rollback discarded.
          // The current log shares entries with that epoch only up to the point where the two
          // diverged.
          var ancestors =
              new ArrayList<>(
                  ancestorsThrough(last, history.minEndSince(abandoned.id).orElseThrow()));
          // Ancestors are ordered oldest first, so move the discarded epoch that is now being
          // resumed to the end of the list. The epochs that it descends from move with it and
          // keep their end positions.
          Collections.rotate(ancestors, -1 - ancestors.indexOf(abandoned));
          ancestors.removeLast();
          ancestors.add(
              new Ancestor(
                  abandoned.id,
                  epoch,
                  end.term(),
                  end.index(),
                  abandoned.forced,
                  abandoned.restored));
          return ancestors;
        });
  }

  private static List<Ancestor> ancestorsThrough(GroupSpec last, TermIndex end) {
    EpochHistory history = last.history();
    var ancestors = new ArrayList<>(history == null ? List.of() : history.ancestors);
    ancestors.add(
        new Ancestor(
            last.epochId(),
            last.epoch(),
            end.term(),
            end.index(),
            history != null && history.initialSet.forced(),
            history != null && history.restored));
    return ancestors;
  }

  /** Returns the position of the last log entry that this epoch inherited from the previous one. */
  public TermIndex startPosition() {
    return ancestors.getLast().end();
  }

  /**
   * Returns the last position that the log of an earlier epoch shares with this epoch, or empty if
   * the two have no common history.
   */
  public Optional<TermIndex> forkPoint(GroupSpec earlier) {
    Optional<TermIndex> direct = minEndSince(earlier.epochId());
    EpochHistory otherHistory = earlier.history();
    if (otherHistory == null) {
      return direct;
    }
    // Restoring a backup can resume an epoch that a rollback had discarded. The two logs may then
    // share more entries than a direct lookup of the earlier epoch shows, so also check the
    // ancestors that both have in common.
    Stream<TermIndex> shared =
        otherHistory.ancestors.stream()
            .filter(theirAncestor -> minEndSince(theirAncestor.id).isPresent())
            .map(theirAncestor ->
                Collections.min(
                    List.of(
                        minEndSince(theirAncestor.id).orElseThrow(),
                        otherHistory.minEndSince(theirAncestor.id).orElseThrow())));
    return Stream.concat(direct.stream(), shared).max(Comparator.naturalOrder());
  }

  /**
   * Returns the last log position of the given earlier epoch that survived all later promotions.
   * This is the minimum of the end positions of that epoch and of all later ancestors. Returns
   * empty if the epoch is not an ancestor of this one.
   */
  private Optional<TermIndex> minEndSince(String epochId) {
    return ancestors.stream()
        .dropWhile(ancestor -> !ancestor.id.equals(epochId))
        .map(Ancestor::end)
        .min(Comparator.naturalOrder());
  }

  /**
   * Returns whether the log entry at this position was written in this epoch, or was carried over
   * from an earlier epoch.
   */
  public boolean containsEntry(TermIndex position) {
    long epoch = TermHistory.epochOf(position.term());
    return epoch == initialSet.epoch()
        || ancestors.stream()
            .filter(ancestor -> ancestor.epoch == epoch)
            .anyMatch(ancestor -> position.compareTo(minEndSince(ancestor.id).orElseThrow()) <= 0);
  }

  /**
   * Returns whether the entry at this position, from an earlier epoch, may have been committed. A
   * lossless promotion keeps every committed entry, so any entry that it discarded was uncommitted.
   * Entries from an epoch that is not an ancestor were not committed either, because that epoch
   * never took effect.
   */
  public boolean mayHaveCommitted(TermIndex position) {
    long epoch = TermHistory.epochOf(position.term());
    for (int i = 0; i < ancestors.size(); i++) {
      if (ancestors.get(i).epoch == epoch) {
        Ancestor next =
            i + 1 < ancestors.size()
                ? ancestors.get(i + 1)
                : new Ancestor(id, initialSet.epoch(), 0, 0, initialSet.forced(), restored);
        // The entry may have been committed if it carried over into the next epoch, or if that
        // epoch did not start with a lossless promotion. A next epoch with a lower number means
        // that a restore reordered the ancestors (see ancestorsUpTo).
        return position.compareTo(ancestors.get(i).end()) <= 0
            || next.forced
            || next.restored
            || next.epoch < epoch;
      }
    }
    return false;
  }

  /**
   * Returns whether the cluster's log and a member's log have diverged so that an operator must
   * choose which one to keep. This is the case if each log has entries that the other lacks, and
   * one of them went through a forced promotion. Without a forced promotion there is no conflict,
   * because an epoch that is unknown to its successor never took effect.
   *
   * @param end the last position in the member's log
   */
  public boolean isConflict(GroupSpec member, TermIndex end) {
    long last = TermHistory.epochOf(end.term());
    List<Ancestor> unknown =
        ancestorsThrough(member, end).stream()
            .filter(ancestor -> ancestor.epoch <= last && !includes(ancestor.id))
            .toList();
    if (includes(member.epochId())
        || unknown.stream().noneMatch(ancestor -> ancestor.epoch == last)) {
      return false;
    }
    return forkPoint(member).isEmpty()
        || unknown.stream().anyMatch(Ancestor::forced)
        || initialSet.forced()
        || ancestors.stream()
            .filter(ancestor -> member.history() == null || !member.history().hasAncestor(ancestor))
            .anyMatch(Ancestor::forced);
  }

  /**
   * Returns whether this sequence of epochs can replace a diverged one without an operator's
   * decision. This is the case if, after the two diverged, a lossless promotion continued this
   * sequence in a higher epoch. The diverged epochs of {@code other} cannot have taken effect,
   * because the members that took part in that promotion would otherwise have known about them.
   */
  public boolean supersedes(EpochHistory other) {
    Ancestor first =
        epochsNotIn(other).min(Comparator.comparingLong(Ancestor::epoch)).orElseThrow();
    return !first.forced
        && other
            .epochsNotIn(this)
            .allMatch(ancestor -> !ancestor.forced && ancestor.epoch < first.epoch);
  }

  /**
   * Returns this epoch and the earlier epochs that it descends from, leaving out those that the
   * other history also contains.
   */
  private Stream<Ancestor> epochsNotIn(EpochHistory other) {
    return Stream.concat(
        ancestors.stream().filter(ancestor -> !other.hasAncestor(ancestor)),
        Stream.of(new Ancestor(id, initialSet.epoch(), 0, 0, initialSet.forced())));
  }

  /** Returns whether the ID identifies this epoch or an earlier epoch that it descends from. */
  public boolean includes(String epochId) {
    return id.equals(epochId) || minEndSince(epochId).isPresent();
  }

  private boolean hasAncestor(Ancestor epoch) {
    return minEndSince(epoch.id).isPresent();
  }
}
