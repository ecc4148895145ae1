package io.quorate.server.node;

import io.quorate.server.api.KvApi;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.grpc.NodeService;
import io.quorate.server.node.group.Group;
import io.quorate.server.node.group.GroupManager;
import io.quorate.server.node.group.GroupPromotionParticipant;
import io.quorate.server.node.group.NodeContext;
import io.quorate.server.raft.GroupSpec;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes the Raft group that this node serves. The group is opened at startup, and is
 * reopened after a promotion if it cannot switch to the new primary while running. The gRPC and
 * HTTP ports stay open in the meantime and report what the node is waiting for.
 */
final class GroupLifecycle implements GroupPromotionParticipant.Lifecycle, AutoCloseable {
  private final NodeContext context;
  private final GroupManager groups;
  private final NodeServers servers;
  private final NodeService nodes;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();
  private volatile @Nullable Group current;

  /** Creates the lifecycle manager of this node's Raft group, without opening the group. */
  GroupLifecycle(NodeContext context, GroupManager groups, NodeServers servers, NodeService nodes) {
    this.context = context;
    this.groups = groups;
    this.servers = servers;
    this.nodes = nodes;
  }

  @Override
  public Optional<Group> current() {
    return Optional.ofNullable(current);
  }

  @Override
  public void enter(GroupSpec spec) throws IOException {
    // A promotion can call this method on a thread that several nodes in the JVM share. Enter this
    // node's error scope, so that fatal errors on the threads started here are attributed to this
    // node.
    try (var _ = fatalErrors.enter()) {
      open(spec);
    }
  }

  private void open(GroupSpec spec) throws IOException {
    Group open = current;
    if (open != null && open.isInEpoch(spec)) {
      // The Raft group is already open in the requested epoch.
      return;
    }
    servers.setIdentity(spec.groupId(), spec.epoch());
    if (open != null) {
      try {
        open.continueIn(spec);
        return;
      } catch (IOException | RuntimeException e) {
        // Switching the running Raft group to the new primary failed. Close the group so that the
        // next attempt reopens it from disk.
        leave();
        throw e;
      }
    }
    Group group = groups.open(context, spec);
    nodes.enableJoins(group.joinService());
    KvApi api = group.metered(group.kv());
    servers.serveClients(api, group.topology(), group::epochOfRevision, group::alias);
    servers.serveEtcd(group);
    servers.grpc.resume();
    current = group;
  }

  @Override
  public void leave() {
    Group group = current;
    if (group == null) {
      return;
    }
    current = null;
    servers.suspend();
    servers.disconnectClients();
    group.closeWatches();
    // Closing the Raft group completes its in-flight requests, which lets the clients' gRPC
    // streams close.
    groups.close(group.spec().groupId());
  }

  /** Ends the watches, and waits briefly for in-flight client requests to complete. */
  @Override
  public void close() {
    servers.etcd().ifPresent(EtcdPort::close);
    Group group = current;
    if (group != null) {
      group.closeWatches();
    }
    servers.drain();
  }
}
