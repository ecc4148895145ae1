package io.quorate.server.node.group;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Command;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.View;
import io.quorate.server.cluster.MemberCache;
import io.quorate.server.concurrent.Resources;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Quorums;
import io.quorate.server.raft.ratis.EpochLogMigration;
import io.quorate.server.raft.ratis.log.LogSegmentFile;
import io.quorate.server.raft.ratis.log.LoggedEntries;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.replication.snapshot.CheckpointFetcher;
import io.quorate.server.replication.snapshot.CheckpointInstaller;
import io.quorate.server.replication.snapshot.CheckpointServer;
import io.quorate.server.replication.snapshot.StagedCheckpoint;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.transport.peer.CheckpointClient;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * node.json is written first: a take-over that finds neither the entries that this node gives up nor
 * those of the new epoch must know that there is one.
 */
/**
 * Hands the log and state that a node has of an earlier epoch on to the next one, while its group
 * is closed.
 */
final class EpochMigration {
  private static final Logger LOG = LoggerFactory.getLogger(EpochMigration.class);
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private EpochMigration() {}

  /**
   * Where the node has writes that the cluster has given up, they are written down, and where its
   * state holds them, too, that of another member takes its place. Nothing happens when the node
   * has nothing of an earlier epoch. A crash or failure on the way is carried on from by the next
   * call.
   *
   * @param opened ends the fetch of a state when it is closed
   */
  static void handOn(NodeContext node, GroupSpec next, Resources opened) throws IOException {
    DataDirectory directory = node.directory();
    GroupDirectory folder = directory.folder(next.groupId());
    EpochHistory lineage = next.lineage();
    GroupSpec former = directory.former().orElse(null);
    if (lineage != null && former != null) {
      // What was copied before would take the place of this state when the group is opened.
      CheckpointFetcher.discard(folder.root(), end -> !lineage.has(end));
      LoggedEntries.mend(folder.log());
      boolean founds = lineage.founding().primary().equals(directory.nodeId());
      TermIndex end =
          founds && !lineage.restored()
              ? found(folder, former)
              : follow(node, folder, former, next, lineage, opened);
      EpochLogMigration.prepare(folder.log(), next, end, founds);
    }
    folder.discardRestored(); // it is in use now, or nobody has needed it
  }

  /** On all that the node has, which ends where this says. */
  private static TermIndex found(GroupDirectory folder, GroupSpec former) throws IOException {
    TermIndex logged = LoggedEntries.end(folder.log());
    // Only a copied state can be newer than its log. To open it takes time in which nobody writes.
    TermIndex applied =
        Files.exists(folder.installedCheckpoint()) ? applied(folder) : TermIndex.NONE;
    if (TermHistory.epochOf(applied.term()) > TermHistory.epochOf(logged.term())
        || !isOf(former, applied)) {
      LogSegmentFile.deleteAll(folder.log());
      return applied;
    }
    return later(logged, applied);
  }

  /**
   * Whether the log of that epoch goes on from the state. Else it is a backup of another history,
   * and the node was stopped when it had that and had not yet dropped the log.
   */
  private static boolean isOf(GroupSpec former, TermIndex applied) {
    return former.lineage() == null || former.lineage().has(applied);
  }

  /** On what the node and the epoch have in common, or on a state of the epoch. */
  private static TermIndex follow(
      NodeContext node,
      GroupDirectory folder,
      GroupSpec former,
      GroupSpec next,
      EpochHistory lineage,
      Resources opened)
      throws IOException {
    TermIndex split = lineage.split(former).orElseThrow();
    TermIndex applied = applied(folder);
    // Else the new state is there, and the node was stopped before it had dropped the old log.
    boolean old = TermHistory.epochOf(applied.term()) <= former.epoch() || !lineage.has(applied);
    boolean fits = isOf(former, applied);
    if (old && fits && later(LoggedEntries.end(folder.log()), applied).compareTo(split) > 0) {
      writeDown(node, folder, former, next, split);
    }
    if (lineage.restored()) {
      // Whoever gives entries up for a backup must have all of that: there may be no other copy.
      Predicate<TermIndex> whole = of(lineage, lineage.begins());
      if (!whole.test(applied)) {
        applied = replaceState(node, folder, next, whole, opened);
      }
      LogSegmentFile.deleteAll(folder.log());
      if (applied.equals(lineage.begins())) {
        EpochLogMigration.begin(folder.log(), next, applied);
      }
    } else if (!fits || applied.compareTo(split) > 0) {
      if (old) {
        applied = replaceState(node, folder, next, of(lineage, split), opened);
      }
      LogSegmentFile.deleteAll(folder.log());
    } else {
      LoggedEntries.cut(folder.log(), split);
    }
    return later(LoggedEntries.end(folder.log()), applied);
  }

  /** States that the epoch goes on from, and none before that entry. */
  private static Predicate<TermIndex> of(EpochHistory lineage, TermIndex least) {
    return end -> lineage.has(end) && end.compareTo(least) >= 0;
  }

  private static TermIndex later(TermIndex one, TermIndex other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  /**
   * What the log has beyond the state is applied for it, to a copy: a node that was killed has a
   * state on its disk that is older than its last writes. A witness has the operations only: what
   * they did to which keys it cannot tell.
   */
  private static void writeDown(
      NodeContext node, GroupDirectory folder, GroupSpec former, GroupSpec next, TermIndex split)
      throws IOException {
    Path copy = folder.root().resolve("given-up");
    DurableFiles.deleteTree(copy);
    new StateDirectory(folder.state()).copyTo(copy);
    boolean witness = folder.isWitness(false);
    try (Engine engine = Engine.open(copy, StoreOptions.SMALL)) {
      LoggedEntries.after(
          folder.log(),
          engine.applied().index(),
          (position, entry) ->
              engine.apply(
                  position.term(), position.index(), witness ? entry.withoutData() : entry));
      try (View state = engine.view()) {
        node.rollbacks()
            .add(former, next, folder.log(), state, split)
            .ifPresent(
                lost ->
                    LOG.warn(
                        "the cluster has gone on to epoch {} without {} writes of {} keys that this"
                            + " node had in epoch {}: quorate rollback list",
                        next.epoch(),
                        lost.getOperations(),
                        lost.getKeys(),
                        former.epoch()));
      }
    }
    DurableFiles.deleteTree(copy);
  }

  /** With that of a backup, if this node has copied one that fits, else with another member's. */
  private static TermIndex replaceState(
      NodeContext node,
      GroupDirectory folder,
      GroupSpec next,
      Predicate<TermIndex> fits,
      Resources opened)
      throws IOException {
    Optional<TermIndex> backup = folder.restoredEnd().filter(fits);
    if (backup.isPresent()) {
      folder.markInstalled(backup.get().index());
      try {
        new StateDirectory(folder.state()).install(Checkpoint.read(folder.restored()));
        return backup.get();
      } catch (CorruptStateException damaged) {
        LOG.warn("the backup that was copied is damaged, and is copied from a member", damaged);
      }
    }
    boolean witness = folder.isWitness(false);
    CheckpointFetcher fetcher =
        opened.add(
            new CheckpointFetcher(
                folder.root(),
                new CheckpointClient(
                    node.members(),
                    () -> CheckpointServer.readerId(node.directory().nodeId(), witness),
                    PATIENCE),
                node.transfer(),
                node.checkpointBytesReceived()));
    List<String> others =
        next.peers().stream()
            .filter(peer -> !peer.id().equals(node.directory().nodeId()))
            .map(GroupSpec.Member::grpc)
            .toList();
    try {
      StagedCheckpoint staged =
          fetcher
              .fetch(
                  others,
                  next.groupId(),
                  new CheckpointFetcher.Wanted(fits, "one of epoch " + next.epoch()))
              .get();
      TermIndex position = staged.manifest().position();
      folder.markInstalled(position.index());
      SearchIndexes.receive(staged.directory(), folder.root());
      new CheckpointInstaller(new StateDirectory(folder.state())).install(staged);
      return position;
    } catch (ExecutionException e) {
      throw new IOException("the new state could not be fetched: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while fetching the new state", e);
    } finally {
      fetcher.close();
    }
  }

  private static TermIndex applied(GroupDirectory folder) {
    try (Engine state = Engine.open(folder.state(), StoreOptions.SMALL)) {
      return state.applied();
    }
  }

  /** Where a node stands whose group is not open. */
  static PromotionParticipant.Standing standing(DataDirectory directory, GroupSpec group)
      throws IOException {
    GroupDirectory folder = directory.folder(group.groupId());
    List<ReplicaSet> logged = new ArrayList<>();
    Map<String, GroupSpec.Member> members = new TreeMap<>();
    TermIndex applied;
    Set<String> witnesses;
    int entryVersion;
    try (Engine state = Engine.open(folder.state(), StoreOptions.SMALL)) {
      applied = state.applied();
      entryVersion = state.entryVersion();
      state.replicas().ifPresent(logged::add);
      witnesses = addMembers(group, state, members);
    }
    LoggedEntries.mend(folder.log());
    LoggedEntries.after(
        folder.log(),
        applied.index(),
        (position, entry) ->
            entry.commands().stream()
                .map(ProposedCommand::command)
                .forEach(
                    command -> {
                      if (command instanceof Command.SetReplicas(var replicas)) {
                        logged.add(replicas);
                      } else if (command instanceof Command.RegisterNode node) {
                        add(node, members);
                      } else if (command instanceof Command.ForgetNode forgotten) {
                        members.remove(forgotten.id());
                      }
                    }));
    List<Set<String>> voters = EpochLogMigration.voters(folder.log());
    TermIndex end =
        directory.former().filter(former -> !isOf(former, applied)).isPresent()
            ? applied
            : counted(later(LoggedEntries.end(folder.log()), applied), directory, group);
    return new PromotionParticipant.Standing(
        group.with(List.copyOf(members.values())),
        end,
        applied,
        Quorums.inDoubt(
            group, end, applied, logged, voters.isEmpty() ? firstVoters(group) : voters),
        false,
        folder.isWitness(false) ? Group.WITNESS : "",
        witnesses,
        entryVersion);
  }

  /** Without what an epoch had that came to nothing, and that the node has not given up yet. */
  private static TermIndex counted(TermIndex end, DataDirectory directory, GroupSpec group) {
    EpochHistory lineage = group.lineage();
    return directory
        .former()
        .filter(former -> lineage != null && !lineage.includes(former.epochId()))
        .flatMap(former -> Objects.requireNonNull(lineage).split(former))
        .filter(split -> split.compareTo(end) < 0)
        .orElse(end);
  }

  private static List<Set<String>> firstVoters(GroupSpec group) {
    return List.of(group.voters().stream().map(PeerAddress::id).collect(Collectors.toSet()));
  }

  /**
   * What the group was entered with may be long ago, and what is on the disk some seconds.
   *
   * @return who keeps no data
   */
  private static Set<String> addMembers(
      GroupSpec group, Engine state, Map<String, GroupSpec.Member> members) {
    try (View view = state.view()) {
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
