package io.quorate.server.node.group;

import io.quorate.command.Entry;
import io.quorate.server.concurrent.Resources;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ratis.EpochLogMigration;
import io.quorate.server.raft.ratis.log.LoggedEntries;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.replication.snapshot.CheckpointServer;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The groups that this node hosts, by id: each is opened and closed while the process lives and the
 * others go on. Who has a call for a group asks here. Any thread.
 */
public final class GroupManager implements AutoCloseable {
  private final Map<String, Group> open = new ConcurrentHashMap<>();

  /** Those that are opened at the moment, too. */
  private final Resources all = new Resources();

  /** Of the fetch of a state, while a group is opened that needs one. */
  private volatile Resources copying = new Resources();

  /** See {@link PromotionParticipant#stopCopying}. */
  public void stopCopying() {
    copying.close();
  }

  /**
   * Blocks until this node takes part in the group. Its folder is made if there is none.
   *
   * @throws io.quorate.server.api.StartupException when its log or state cannot be used
   */
  public Group open(NodeContext node, GroupSpec spec) throws IOException {
    Resources parts = all.add(new Resources());
    try {
      copying = parts.add(new Resources());
      EpochMigration.handOn(node, spec, copying);
      Group group = new Group(node, spec, parts);
      node.ratis().start(); // not before: leaders would send what is refused
      group.start();
      open.put(spec.groupId(), group);
      return group;
    } catch (IOException | RuntimeException e) {
      parts.close();
      throw e;
    }
  }

  /**
   * Repairs the group's log after a crash or damage. Must run before anything else reads it.
   *
   * @throws io.quorate.server.api.StartupException if it cannot be repaired
   */
  public static void recoverLog(DataDirectory directory, GroupSpec group) throws IOException {
    StateRecovery.recoverLog(directory, group);
  }

  /** With those who became members after the node had written the group down. */
  public static GroupSpec remembered(DataDirectory directory, GroupSpec group) throws IOException {
    return EpochLogMigration.withMembers(directory.folder(group.groupId()).log(), group);
  }

  /** Where the node stands in a group that is not open here. */
  public static PromotionParticipant.Standing standing(DataDirectory directory, GroupSpec group)
      throws IOException {
    return EpochMigration.standing(directory, group);
  }

  /** See {@link PromotionParticipant#entriesAfter}; of a group that is not open here. */
  public static void entriesAfter(GroupDirectory folder, long index, Consumer<Entry> taker)
      throws IOException {
    LoggedEntries.after(folder.log(), index, (_, entry) -> taker.accept(entry));
  }

  /** What it has on the disk stays. Nothing happens when it is not open. */
  public void close(String groupId) {
    Group group = open.remove(groupId);
    if (group != null) {
      group.close();
    }
  }

  public Optional<Group> find(String groupId) {
    return Optional.ofNullable(open.get(groupId));
  }

  /** Where checkpoints of the group come from; empty = it is not open here. */
  public Optional<CheckpointServer.Origin> checkpoints(String groupId) {
    return find(groupId).map(Group::checkpoints);
  }

  @Override
  public void close() {
    open.clear();
    all.close();
  }
}
