package io.quorate.server.node.group;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.cluster.MemberCache;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.peer.SnapshotClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.ratis.EpochLogMigration;
import io.quorate.server.ratis.log.LogRecovery;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.SnapshotInstaller;
import io.quorate.server.replication.snapshot.StagedSnapshot;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * The new epoch is recorded in node.json before the migration starts.
 * During the migration, this node may have discarded its old log entries and not yet received any
 * from the new primary. A concurrent promotion must still be able to learn from this node that the
 * new epoch exists.
 */
/**
 * Brings a node's log and data in line with a newly promoted primary, when the node moves from one
 * epoch to a later one. Runs while the Raft group is closed.
 */
public final class EpochMigration {
  private static final Logger LOG = LoggerFactory.getLogger(EpochMigration.class);

  private EpochMigration() {}

  /**
   * Prepares the node's log and state for epoch {@code next}. Writes that the cluster has rolled
   * back are saved to rollback files. If the local state has already applied them, it is replaced
   * with another member's state.
   *
   * <p>No migration takes place if the node has no data from an earlier epoch. After a crash or
   * failure, the next call resumes the migration.
   *
   * @param resources takes ownership of any snapshot download; closing it cancels the download
   */
  static void migrate(NodeContext node, GroupSpec next, CloseableStack resources)
      throws IOException {
    DataDirectory directory = node.directory();
    GroupDirectory groupDirectory = directory.groupDirectory(next.groupId());
    EpochHistory history = next.history();
    GroupSpec former = directory.formerGroup().orElse(null);
    if (history != null && former != null) {

      OfflineLogEditor.repairTail(groupDirectory.log());
      if (history.initialSet().primary().equals(directory.nodeId()) && !history.restored()) {
        startEpoch(groupDirectory, former);
      } else {
        joinEpoch(node, groupDirectory, former, next, history, resources);
      }
      EpochLogMigration.finish(groupDirectory.log(), next);
    }
    // Delete any backup that was downloaded for a restore. By now it has either been installed or
    // is not needed.
    groupDirectory.discardRestored();
  }

  /** Prepares this node's files for its own promotion to primary, keeping all local data. */
  private static void startEpoch(GroupDirectory groupDirectory, GroupSpec former)
      throws IOException {
    // Open the state only if it was ever replaced, because writes are unavailable until the
    // promotion finishes.
    if (Files.notExists(groupDirectory.installedSnapshot())) {
      return;
    }
    TermIndex applied = applied(groupDirectory);
    if (isInHistory(former, applied)) {
      LogRecovery.discardUnlessMatching(groupDirectory, applied);
    } else {
      OfflineLogEditor.discard(groupDirectory.log());
    }
  }

  /**
   * Returns whether the last entry that the state machine applied belongs to the log of the epoch
   * that this node is leaving. If not, the state machine contains a restored backup, and the node
   * stopped after installing the backup but before deleting the old log.
   */
  private static boolean isInHistory(GroupSpec former, TermIndex applied) {
    return former.history() == null || former.history().containsEntry(applied);
  }

  /**
   * Prepares this node's files for following a newly promoted primary. The node keeps the log
   * prefix that it shares with that primary, or else replaces its data with a snapshot.
   */
  private static void joinEpoch(
      NodeContext node,
      GroupDirectory groupDirectory,
      GroupSpec former,
      GroupSpec next,
      EpochHistory history,
      CloseableStack resources)
      throws IOException {
    TermIndex split = history.forkPoint(former).orElseThrow();
    TermIndex applied = applied(groupDirectory);
    // Check whether the local data still dates from before the promotion. A previous attempt may
    // have installed the new data and then stopped before deleting the old log.
    boolean isOldState =
        TermHistory.epochOf(applied.term()) <= former.epoch() || !history.containsEntry(applied);
    boolean inHistory = isInHistory(former, applied);
    if (isOldState && inHistory && end(groupDirectory, applied).compareTo(split) > 0) {
      saveRolledBackWrites(node, groupDirectory, former, next, split);
    }
    if (history.restored()) {
      // When restoring a backup, the node must have the complete backup before it discards its own
      // log entries, because there may be no other copy.
      Predicate<TermIndex> isComplete = inHistoryFrom(history, history.startPosition());
      if (!isComplete.test(applied)) {
        applied = replaceState(node, groupDirectory, next, isComplete, resources);
      }
      OfflineLogEditor.discard(groupDirectory.log());
      if (applied.equals(history.startPosition())) {
        EpochLogMigration.startLog(groupDirectory.log(), next, applied);
      }
    } else if (!inHistory || applied.compareTo(split) > 0) {
      if (isOldState) {
        replaceState(node, groupDirectory, next, inHistoryFrom(history, split), resources);
      }
      OfflineLogEditor.discard(groupDirectory.log());
    } else {
      OfflineLogEditor.truncateAfter(groupDirectory.log(), split);
    }
  }

  /**
   * Returns a predicate that tests whether a snapshot is usable, given its last log position. The
   * position must be part of the new primary's log and must not precede {@code min}.
   */
  private static Predicate<TermIndex> inHistoryFrom(EpochHistory history, TermIndex min) {
    return end -> history.containsEntry(end) && end.compareTo(min) >= 0;
  }

  /**
   * Returns the position at which the node's data ends. A log that does not match the state does
   * not count. It remains after an interrupted full sync, until the Raft member starts.
   */
  private static TermIndex end(GroupDirectory groupDirectory, TermIndex applied)
      throws IOException {
    TermIndex logged = OfflineLogEditor.end(groupDirectory.log());
    return logged.index() > applied.index()
            && OfflineLogEditor.matches(groupDirectory.log(), applied)
        ? logged
        : applied;
  }

  /** Passes the command entries that continue the state to the consumer, oldest first. */
  private static void forEachUnapplied(
      GroupDirectory groupDirectory, TermIndex applied, BiConsumer<TermIndex, Entry> consumer)
      throws IOException {
    if (OfflineLogEditor.matches(groupDirectory.log(), applied)) {
      OfflineLogEditor.forEachAfter(groupDirectory.log(), applied.index(), consumer);
    }
  }

  /**
   * Saves the writes after the log position {@code split}, which the cluster has rolled back, to
   * files that the operator can inspect. After a crash, the data on disk may lack the last writes,
   * so the remaining log entries are first applied to a copy of the data. A witness has no data, so
   * it saves only the operations and not their effect on keys.
   */
  private static void saveRolledBackWrites(
      NodeContext node,
      GroupDirectory groupDirectory,
      GroupSpec former,
      GroupSpec next,
      TermIndex split)
      throws IOException {
    Path copy = groupDirectory.root().resolve("rolled-back");
    DurableFiles.deleteTree(copy);
    new StateDirectory(groupDirectory.state()).copyTo(copy);
    boolean witness = groupDirectory.isWitness(false);
    try (Engine engine = Engine.open(copy, StoreOptions.SMALL)) {
      forEachUnapplied(
          groupDirectory,
          engine.applied(),
          (position, entry) ->
              engine.apply(
                  position.term(), position.index(), witness ? entry.withoutData() : entry));
      groupDirectory.markDiscarded(engine.revision());
      try (StateView state = engine.view()) {
        node.rollbacks()
            .add(former, next, groupDirectory.log(), state, split, node.transfer().spareBytes())
            .ifPresent(rollback ->
                LOG.warn(
                    "the cluster entered epoch {} and rolled back writes that this node had in"
                        + " epoch {} (writes: {}, keys: {}); see `quorate rollback list`",
                    next.epoch(),
                    former.epoch(),
                    rollback.getOperations(),
                    rollback.getKeys()));
      }
    } finally {
      DurableFiles.deleteTree(copy);
    }
  }

  /**
   * Replaces the local data with a downloaded backup if a suitable one exists, and otherwise with a
   * snapshot from another member. Returns the last log position that the new data covers.
   */
  private static TermIndex replaceState(
      NodeContext node,
      GroupDirectory groupDirectory,
      GroupSpec next,
      Predicate<TermIndex> acceptable,
      CloseableStack resources)
      throws IOException {
    Optional<TermIndex> backup = groupDirectory.restoredPosition().filter(acceptable);
    if (backup.isPresent()) {
      try {
        groupDirectory.install(Checkpoint.read(groupDirectory.restored()));
        return backup.get();
      } catch (CorruptStateException damaged) {
        LOG.warn(
            "the downloaded backup is damaged; fetching the state from a member instead", damaged);
      }
    }
    boolean witness = groupDirectory.isWitness(false);
    SnapshotFetcher fetcher =
        resources.add(
            new SnapshotFetcher(
                groupDirectory.root(),
                new SnapshotClient(
                    node.members(), SnapshotRequester.member(node.directory().nodeId(), witness)),
                node.transfer(),
                node.snapshotsReceived()));
    List<String> others =
        next.peers().stream()
            .filter(peer -> !peer.id().equals(node.directory().nodeId()))
            .map(GroupSpec.Member::grpc)
            .toList();
    try {
      StagedSnapshot staged =
          fetcher
              .fetch(
                  others,
                  next.groupId(),
                  new SnapshotFetcher.Requirement(acceptable, "a state of epoch " + next.epoch()))
              .get();
      return SnapshotInstaller.install(groupDirectory, staged);
    } catch (ExecutionException e) {
      throw new IOException("the new state could not be fetched: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while fetching the new state", e);
    } finally {
      fetcher.close();
    }
  }

  private static TermIndex applied(GroupDirectory groupDirectory) {
    try (Engine state = Engine.open(groupDirectory.state(), StoreOptions.SMALL)) {
      return state.applied();
    }
  }

  /**
   * Reads the information that a promotion needs from this node (its log position, the members and
   * the in-sync sets) from disk. Used while the Raft group is closed.
   */
  public static PromotionParticipant.ParticipantState participantState(
      DataDirectory directory, GroupSpec group) throws IOException {
    GroupDirectory groupDirectory = directory.groupDirectory(group.groupId());
    List<ReplicaSet> logged = new ArrayList<>();
    Map<String, GroupSpec.Member> members = new TreeMap<>();
    TermIndex applied;
    Set<String> witnesses;
    List<Set<String>> voters;
    OfflineLogEditor.repairTail(groupDirectory.log());
    try (Engine state = Engine.open(groupDirectory.state(), StoreOptions.SMALL)) {
      applied = state.applied();
      state.replicas().ifPresent(logged::add);
      witnesses = addMembers(group, state, members);
      voters = EpochLogMigration.voters(groupDirectory.log(), state, group);
    }
    forEachUnapplied(
        groupDirectory,
        applied,
        (position, entry) ->
            entry.commands().stream()
                .map(ProposedCommand::command)
                .forEach(command -> {
                  if (command instanceof Command.SetReplicas(var replicas)) {
                    logged.add(replicas);
                  } else if (command instanceof Command.RegisterNode node) {
                    add(node, members);
                  } else if (command instanceof Command.ForgetNode forgotten) {
                    members.remove(forgotten.id());
                  }
                }));

    TermIndex end =
        directory.formerGroup().filter(former -> !isInHistory(former, applied)).isPresent()
            ? applied
            : effectiveEnd(end(groupDirectory, applied), directory, group);
    return new PromotionParticipant.ParticipantState(
        group.with(List.copyOf(members.values())),
        end,
        applied,
        QuorumCalculator.inDoubt(group, end, applied, logged, voters),
        false,
        groupDirectory.isWitness(false) ? GroupPromotionParticipant.WITNESS_INELIGIBLE_REASON : "",
        witnesses);
  }

  /** Passes the command entries above an index to the consumer, while the Raft group is closed. */
  static void entriesAfter(GroupDirectory groupDirectory, long index, Consumer<Entry> consumer)
      throws IOException {
    if (OfflineLogEditor.matches(groupDirectory.log(), applied(groupDirectory))) {
      OfflineLogEditor.forEachAfter(
          groupDirectory.log(), index, (_, entry) -> consumer.accept(entry));
    }
  }

  /**
   * Returns the last position in the log, ignoring entries that a promotion has rolled back but
   * that this node has not deleted yet.
   */
  private static TermIndex effectiveEnd(TermIndex end, DataDirectory directory, GroupSpec group) {
    EpochHistory history = group.history();
    return directory
        .formerGroup()
        .filter(former -> history != null && !history.includes(former.epochId()))
        .flatMap(former -> Objects.requireNonNull(history).forkPoint(former))
        .filter(split -> split.compareTo(end) < 0)
        .orElse(end);
  }

  /**
   * Collects the group's members from two sources: the group specification, which may be long out
   * of date, and the state machine's data on disk, which may be a few seconds old.
   *
   * @return the IDs of the witnesses
   */
  private static Set<String> addMembers(
      GroupSpec group, Engine state, Map<String, GroupSpec.Member> members) {
    try (StateView view = state.view()) {
      group.peers().stream()
          .filter(peer -> !view.isRemoved(peer.id()))
          .forEach(peer -> members.put(peer.id(), peer));
      view.nodes().forEach(node -> add(node, members));
      return MemberCache.witnesses(view.nodes());
    }
  }

  private static void add(Command.RegisterNode node, Map<String, GroupSpec.Member> members) {
    if (!node.joining()) {
      members.put(
          node.id(),
          new GroupSpec.Member(
              node.id(), node.name(), node.grpc(), node.raft(), node.http(), false));
    }
  }
}
