package io.quorate.server.node;

import io.quorate.command.Entry;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.KvApi;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.node.group.Group;
import io.quorate.server.node.group.GroupManager;
import io.quorate.server.node.group.NodeContext;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.replication.primary.EffectiveMode;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.transport.grpc.ClusterService;
import io.quorate.server.transport.grpc.GrpcServer;
import io.quorate.server.transport.grpc.KvService;
import io.quorate.server.transport.http.HttpServer;
import io.quorate.server.transport.peer.NodeService;
import io.quorate.server.transport.rpc.StatusMapper;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes the replication group that this node serves. The group is opened at startup, and
 * is reopened for a later epoch that it cannot enter while running. The gRPC and HTTP ports stay
 * open in the meantime and report what the node is waiting for.
 */
final class GroupLifecycle implements PromotionParticipant, AutoCloseable {
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

  private final NodeContext context;
  private final GroupManager groups;
  private final GrpcServer grpc;
  private final HttpServer http;
  private final NodeService nodes;
  private final StatusMapper errors;
  private final UnaryOperator<KvApi> kvDecorator;
  private final BiFunction<Group, StatusMapper, ClusterService> clusterServiceFactory;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();
  private volatile @Nullable Group current;
  private volatile @Nullable KvService kvService;

  /**
   * Creates an instance with no open group.
   *
   * @param kvDecorator a decorator for the API that serves client reads and writes
   * @param clusterServiceFactory creates the cluster administration service for an open group
   */
  GroupLifecycle(
      NodeContext context,
      GroupManager groups,
      GrpcServer grpc,
      HttpServer http,
      NodeService nodes,
      StatusMapper errors,
      UnaryOperator<KvApi> kvDecorator,
      BiFunction<Group, StatusMapper, ClusterService> clusterServiceFactory) {
    this.context = context;
    this.groups = groups;
    this.grpc = grpc;
    this.http = http;
    this.nodes = nodes;
    this.errors = errors;
    this.kvDecorator = kvDecorator;
    this.clusterServiceFactory = clusterServiceFactory;
  }

  /** Returns the open group, or empty if no group is open. Thread-safe. */
  Optional<Group> current() {
    return Optional.ofNullable(current);
  }

  @Override
  public Optional<GroupSpec> group() {
    return current().map(Group::spec);
  }

  @Override
  public Optional<GroupSpec> storedGroup() throws IOException {
    Optional<GroupSpec> formed = context.directory().enteredGroup();
    return formed.isEmpty()
        ? Optional.empty()
        : Optional.of(GroupManager.withLoggedMembers(context.directory(), formed.get()));
  }

  @Override
  public Optional<ParticipantState> participantState() throws IOException {
    Group open = current;
    if (open != null) {
      return Optional.of(withMode(open.standing()));
    }
    Optional<GroupSpec> formed = context.directory().enteredGroup();
    return formed.isEmpty()
        ? Optional.empty()
        : Optional.of(withMode(GroupManager.standing(context.directory(), formed.get())));
  }

  /**
   * Adds the replication mode to the in-sync sets of an elected leader. With leader election the
   * log does not record the mode, but the next epoch needs it.
   */
  private ParticipantState withMode(ParticipantState local) {
    EffectiveMode mode = EffectiveMode.elected(context.config().replication(), local.group());
    return new ParticipantState(
        local.group(),
        local.end(),
        local.applied(),
        local.inDoubt().stream()
            .map(set -> set.elected() ? set.withMode(mode.name(), mode.syncQuorum()) : set)
            .toList(),
        local.acceptsWrites(),
        local.unfitReason(),
        local.witnesses(),
        local.entryVersion());
  }

  @Override
  public void entriesAfter(long index, Consumer<Entry> consumer) throws IOException {
    Group open = current;
    if (open != null) {
      open.entriesAfter(index, consumer);
    } else {
      String group = context.directory().enteredGroup().orElseThrow().groupId();
      GroupManager.entriesAfter(context.directory().groupDirectory(group), index, consumer);
    }
  }

  @Override
  public void yieldTo(String replica, Duration timeout) {
    current().ifPresent(group -> group.yieldTo(replica, timeout));
  }

  @Override
  public void seal() {
    Group open = current;
    if (open != null && !open.seal()) {
      leave();
    }
  }

  @Override
  public boolean hasLeader() {
    Group open = current;
    return open == null || open.hasLeader();
  }

  @Override
  public boolean canContinueIn(GroupSpec next) {
    Group open = current;
    return open != null && open.canContinueIn(next);
  }

  @Override
  public void stopCopying() {
    groups.stopCopying();
  }

  @Override
  public void enter(GroupSpec spec) throws IOException {
    // A promotion can call this on a shared thread, but the group's threads belong to this node.
    try (var _ = fatalErrors.enter()) {
      open(spec);
    }
  }

  private void open(GroupSpec spec) throws IOException {
    Group open = current;
    if (open != null && open.isInEpoch(spec)) {
      return; // already in this epoch
    }
    grpc.setGroupIdentity(identity(spec));
    if (open != null) {
      try {
        open.continueIn(spec);
        return;
      } catch (IOException | RuntimeException e) {
        leave(); // the next attempt reopens the group from disk
        throw e;
      }
    }
    Group group = groups.open(context, spec);
    nodes.enableJoins(group.joinService());
    KvApi api = group.metered(kvDecorator.apply(group.kv()));
    KvService service = new KvService(api.writes(), api.reads(), group.topology(), errors);
    kvService = service;
    grpc.add(service);
    grpc.add(clusterServiceFactory.apply(group, errors));
    grpc.resume();
    http.serve(api, group.clusterApi());
    current = group;
  }

  private GroupIdentity identity(GroupSpec group) {
    return GroupIdentities.of(group.groupId(), group.epoch(), context.config().cluster());
  }

  @Override
  public void leave() {
    Group group = current;
    if (group == null) {
      return;
    }
    current = null;
    http.suspend();
    grpc.suspend();
    KvService service = kvService;
    if (service != null) {
      service.close();
    }
    // Closing the group completes its in-flight requests, which lets the KV streams close.
    groups.close(group.spec().groupId());
  }

  /** Waits briefly for in-flight client requests to complete. */
  @Override
  public void close() {
    KvService service = kvService;
    try {
      http.drain(DRAIN_TIMEOUT);
      if (service != null) {
        service.drain(DRAIN_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
