package io.quorate.server.raft;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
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

/**
 * How an epoch after the first one came about.
 *
 * <p>It is stored in {@code node.json}. A new field must be optional there and omitted while it has
 * its default, so that this version and the previous one can read each other's files.
 *
 * @param id tells it from other epochs of the same number: two that began by force. UUID text
 * @param ancestors all epochs before, in the order in which they were left for a next one
 * @param founding who belongs to the epoch and how many must hold an entry, until its log says
 *     more; its primary founded it
 * @param before what may have counted until then, oldest first
 * @param restored it began with a backup, not on the log of its founder
 * @param modeRecorded whether the founding mode overrides every node's configuration; false if the
 *     epoch began before all members were known to apply entry version 7 (design 038)
 */
public record EpochHistory(
    String id,
    List<Ancestor> ancestors,
    ReplicaSet founding,
    List<ReplicaSet> before,
    boolean restored,
    @JsonSetter(nulls = Nulls.AS_EMPTY) @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        boolean modeRecorded) {
  /**
   * An epoch that ended: of its log the entries up to {@code (lastTerm, lastIndex)} go on.
   *
   * @param forced it began with an accepted loss
   * @param restored it began with a backup; false if an older version recorded the ancestor
   */
  public record Ancestor(
      String id,
      long epoch,
      long lastTerm,
      long lastIndex,
      boolean forced,
      @JsonSetter(nulls = Nulls.AS_EMPTY) @JsonInclude(JsonInclude.Include.NON_DEFAULT)
          boolean restored) {
    /** Creates an ancestor that did not begin with a backup. */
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
    before = List.copyOf(before);
  }

  /** On the log of its founder. */
  public EpochHistory(
      String id, List<Ancestor> ancestors, ReplicaSet founding, List<ReplicaSet> before) {
    this(id, ancestors, founding, before, false, false);
  }

  static EpochHistory of(io.quorate.proto.internal.v1.Lineage wire) {
    return new EpochHistory(
        wire.getId(),
        wire.getAncestorsList().stream()
            .map(
                each ->
                    new Ancestor(
                        each.getId(),
                        each.getEpoch(),
                        each.getLastTerm(),
                        each.getLastIndex(),
                        each.getForced(),
                        each.getRestored()))
            .toList(),
        ClusterCodec.decode(wire.getFounding()),
        wire.getBeforeList().stream().map(ClusterCodec::decode).toList(),
        wire.getRestored(),
        wire.getModeRecorded());
  }

  io.quorate.proto.internal.v1.Lineage toProto() {
    var wire =
        io.quorate.proto.internal.v1.Lineage.newBuilder()
            .setId(id)
            .setFounding(ClusterCodec.encode(founding))
            .setRestored(restored)
            .setModeRecorded(modeRecorded);
    before.forEach(set -> wire.addBefore(ClusterCodec.encode(set)));
    for (Ancestor ancestor : ancestors) {
      wire.addAncestorsBuilder()
          .setId(ancestor.id)
          .setEpoch(ancestor.epoch)
          .setLastTerm(ancestor.lastTerm)
          .setLastIndex(ancestor.lastIndex)
          .setForced(ancestor.forced)
          .setRestored(ancestor.restored);
    }
    return wire.build();
  }

  /**
   * The ancestors of an epoch that begins after an entry of this cluster, whatever came later. That
   * may be of a history which the cluster has left since, for an even earlier entry.
   *
   * @param last the present epoch
   * @return empty = no epoch of the cluster has had the entry
   */
  public static Optional<List<Ancestor>> upTo(TermIndex end, GroupSpec last) {
    EpochHistory lineage = last.lineage();
    if (lineage == null || lineage.has(end)) {
      return Optional.of(with(last, end));
    }
    long epoch = TermHistory.epochOf(end.term());
    return lineage.ancestors.stream()
        .filter(each -> each.epoch == epoch)
        .findFirst()
        .map(
            left -> {
              // What is common with the present epoch ends where that history was left.
              var ancestors = new ArrayList<>(with(last, lineage.leastFrom(left.id).orElseThrow()));
              // Those before that history go with it: they end where they did in it.
              Collections.rotate(ancestors, -1 - ancestors.indexOf(left));
              ancestors.removeLast();
              ancestors.add(
                  new Ancestor(
                      left.id, epoch, end.term(), end.index(), left.forced, left.restored));
              return ancestors;
            });
  }

  private static List<Ancestor> with(GroupSpec last, TermIndex end) {
    EpochHistory lineage = last.lineage();
    var ancestors = new ArrayList<>(lineage == null ? List.of() : lineage.ancestors);
    ancestors.add(
        new Ancestor(
            last.epochId(),
            last.epoch(),
            end.term(),
            end.index(),
            lineage != null && lineage.founding.forced(),
            lineage != null && lineage.restored));
    return ancestors;
  }

  /** The last entry of the log that the epoch began on. */
  public TermIndex begins() {
    return ancestors.getLast().end();
  }

  /**
   * Up to where the log of an earlier epoch goes on in this epoch; empty when they have nothing in
   * common.
   */
  public Optional<TermIndex> split(GroupSpec earlier) {
    Optional<TermIndex> direct = leastFrom(earlier.epochId());
    EpochHistory theirs = earlier.lineage();
    if (theirs == null) {
      return direct;
    }
    // Where a history that was left goes on again, the direct way may end before what both have.
    Stream<TermIndex> shared =
        theirs.ancestors.stream()
            .filter(own -> leastFrom(own.id).isPresent())
            .map(
                own ->
                    Collections.min(
                        List.of(
                            leastFrom(own.id).orElseThrow(),
                            theirs.leastFrom(own.id).orElseThrow())));
    return Stream.concat(direct.stream(), shared).max(Comparator.naturalOrder());
  }

  /** Where the first of that epoch and all later ones was cut off. */
  private Optional<TermIndex> leastFrom(String epochId) {
    return ancestors.stream()
        .dropWhile(each -> !each.id.equals(epochId))
        .map(Ancestor::end)
        .min(Comparator.naturalOrder());
  }

  /** Whether an entry of one of these epochs goes on in this one. */
  public boolean has(TermIndex position) {
    long epoch = TermHistory.epochOf(position.term());
    return epoch == founding.epoch()
        || ancestors.stream()
            .filter(each -> each.epoch == epoch)
            .anyMatch(each -> position.compareTo(leastFrom(each.id).orElseThrow()) <= 0);
  }

  /**
   * Returns whether an entry of an earlier epoch may have been committed. A promotion without loss
   * keeps every committed entry, so an entry that it discarded never was. Neither was an entry of
   * an epoch that is not an ancestor, because such an epoch never came into force.
   */
  public boolean mayHaveCommitted(TermIndex position) {
    long epoch = TermHistory.epochOf(position.term());
    for (int i = 0; i < ancestors.size(); i++) {
      if (ancestors.get(i).epoch == epoch) {
        Ancestor next =
            i + 1 < ancestors.size()
                ? ancestors.get(i + 1)
                : new Ancestor(id, founding.epoch(), 0, 0, founding.forced(), restored);
        return position.compareTo(ancestors.get(i).end()) <= 0
            || next.forced
            || next.restored
            || next.epoch < epoch; // a restore reordered the ancestors; see upTo
      }
    }
    return false;
  }

  /**
   * Whether an operator has to choose between this history and that of a member: each has entries
   * that the other lacks, and one of them began with an accepted loss. Without that, an epoch that
   * its successor does not know has never counted.
   *
   * @param end of the member's log
   */
  public boolean isConflict(GroupSpec member, TermIndex end) {
    long last = TermHistory.epochOf(end.term());
    List<Ancestor> unknown =
        with(member, end).stream()
            .filter(each -> each.epoch <= last && !includes(each.id))
            .toList();
    if (includes(member.epochId()) || unknown.stream().noneMatch(each -> each.epoch == last)) {
      return false;
    }
    return split(member).isEmpty()
        || unknown.stream().anyMatch(Ancestor::forced)
        || founding.forced()
        || ancestors.stream()
            .filter(each -> member.lineage() == null || !member.lineage().knows(each))
            .anyMatch(Ancestor::forced);
  }

  /**
   * Whether what the other history has of its own never counted: where they part, this one went on
   * later and without loss, by members who would have known of it.
   */
  public boolean hasOutbid(EpochHistory other) {
    Ancestor first = apartFrom(other).min(Comparator.comparingLong(Ancestor::epoch)).orElseThrow();
    return !first.forced
        && other.apartFrom(this).allMatch(each -> !each.forced && each.epoch < first.epoch);
  }

  /** This epoch, and those before it that the other history does not know. */
  private Stream<Ancestor> apartFrom(EpochHistory other) {
    return Stream.concat(
        ancestors.stream().filter(each -> !other.knows(each)),
        Stream.of(new Ancestor(id, founding.epoch(), 0, 0, founding.forced())));
  }

  /** Whether it is this epoch, or one before it. */
  public boolean includes(String epochId) {
    return id.equals(epochId) || leastFrom(epochId).isPresent();
  }

  private boolean knows(Ancestor epoch) {
    return leastFrom(epoch.id).isPresent();
  }
}
