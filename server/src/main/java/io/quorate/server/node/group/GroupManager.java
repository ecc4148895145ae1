package io.quorate.server.node.group;

import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.replication.snapshot.SnapshotServer;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Holds the replication groups that this node hosts, by group ID, and is used to route requests to
 * them. Each group can be opened and closed while the process and the other groups keep running.
 * Thread-safe.
 */
public final class GroupManager implements AutoCloseable {
  private final Map<String, Group> openGroups = new ConcurrentHashMap<>();

  /**
   * The closeable resources of all Raft groups on this node, including groups that are still being
   * opened.
   */
  private final CloseableStack allResources = new CloseableStack();

  /** The resources of the snapshot download, if any, for the Raft group that is being opened. */
  private volatile CloseableStack download = new CloseableStack();

  /**
   * Cancels the snapshot download, if any, that is blocking a call to {@link #open(NodeContext,
   * GroupSpec)}.
   */
  public void stopCopying() {
    download.close();
  }

  /**
   * Opens a group, creating its directory if necessary. Blocks until this node participates in the
   * group.
   *
   * @throws io.quorate.server.api.StartupException if the group's log or state is unusable
   */
  public Group open(NodeContext node, GroupSpec spec) throws IOException {
    CloseableStack resources = allResources.add(new CloseableStack());
    try {
      download = resources.add(new CloseableStack());
      EpochMigration.migrate(node, spec, download);
      Group group = new Group(node, spec, resources);
      // Start the Ratis server only now, because it would reject the leader's appends while the
      // Raft group was not ready.
      node.ratis().start();
      group.start();
      openGroups.put(spec.groupId(), group);
      return group;
    } catch (IOException | RuntimeException e) {
      resources.close();
      throw e;
    }
  }

  /** Closes a Raft group and keeps its files on disk. Does nothing if the group is not open. */
  public void close(String groupId) {
    Group group = openGroups.remove(groupId);
    if (group != null) {
      group.close();
    }
  }

  public Optional<Group> find(String groupId) {
    return Optional.ofNullable(openGroups.get(groupId));
  }

  /**
   * Returns the source of the snapshots that other members can download for a Raft group, or empty
   * if that group is not open on this node.
   */
  public Optional<SnapshotServer.Origin> snapshots(String groupId) {
    return find(groupId).map(group -> group.storage.snapshots);
  }

  @Override
  public void close() {
    openGroups.clear();
    allResources.close();
  }
}
