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
 * The group that this node serves: opened at its start, and anew for a later epoch that it cannot
 * enter otherwise. The ports stay open meanwhile, and say what the node waits for.
 */
final class GroupLifecycle implements PromotionParticipant, AutoCloseable {
  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(1);

  private final NodeContext parts;
  private final GroupManager groups;
  private final GrpcServer grpc;
  private final HttpServer http;
  private final NodeService nodes;
  private final StatusMapper errors;
  private final UnaryOperator<KvApi> kv;
  private final BiFunction<Group, StatusMapper, ClusterService> cluster;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();
  private volatile @Nullable Group current;
  private volatile @Nullable KvService keys;

  /**
   * @param kv may wrap what clients' calls on keys come to
   * @param cluster what answers operators
   */
  GroupLifecycle(
      NodeContext parts,
      GroupManager groups,
      GrpcServer grpc,
      HttpServer http,
      NodeService nodes,
      StatusMapper errors,
      UnaryOperator<KvApi> kv,
      BiFunction<Group, StatusMapper, ClusterService> cluster) {
    this.parts = parts;
    this.groups = groups;
    this.grpc = grpc;
    this.http = http;
    this.nodes = nodes;
    this.errors = errors;
    this.kv = kv;
    this.cluster = cluster;
  }

  /** Empty while none is open. Any thread. */
  Optional<Group> current() {
    return Optional.ofNullable(current);
  }

  @Override
  public Optional<GroupSpec> group() {
    return current().map(Group::spec);
  }

  @Override
  public Optional<GroupSpec> remembered() throws IOException {
    Optional<GroupSpec> formed = parts.directory().formed();
    return formed.isEmpty()
        ? Optional.empty()
        : Optional.of(GroupManager.remembered(parts.directory(), formed.get()));
  }

  @Override
  public Optional<Standing> standing() throws IOException {
    Group open = current;
    if (open != null) {
      return Optional.of(withMode(open.standing()));
    }
    Optional<GroupSpec> formed = parts.directory().formed();
    return formed.isEmpty()
        ? Optional.empty()
        : Optional.of(withMode(GroupManager.standing(parts.directory(), formed.get())));
  }

  /** The log of members that elect their leader names no mode, and the next epoch needs it. */
  private Standing withMode(Standing own) {
    EffectiveMode mode = EffectiveMode.elected(parts.config().replication(), own.group());
    return new Standing(
        own.group(),
        own.end(),
        own.applied(),
        own.inDoubt().stream()
            .map(set -> set.elected() ? set.inMode(mode.word(), mode.syncQuorum()) : set)
            .toList(),
        own.serves(),
        own.unfit(),
        own.witnesses(),
        own.entryVersion());
  }

  @Override
  public void entriesAfter(long index, Consumer<Entry> taker) throws IOException {
    Group open = current;
    if (open != null) {
      open.entriesAfter(index, taker);
    } else {
      String group = parts.directory().formed().orElseThrow().groupId();
      GroupManager.entriesAfter(parts.directory().folder(group), index, taker);
    }
  }

  @Override
  public void yieldTo(String replica, Duration limit) {
    current().ifPresent(group -> group.yieldTo(replica, limit));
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
  public boolean canGoOn(GroupSpec next) {
    Group open = current;
    return open != null && open.canGoOn(next);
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
    if (open != null && open.isIn(spec)) {
      return; // asked twice
    }
    grpc.belongsTo(identity(spec));
    if (open != null) {
      try {
        open.goOn(spec);
        return;
      } catch (IOException | RuntimeException e) {
        leave(); // and try again from what is on the disk
        throw e;
      }
    }
    Group group = groups.open(parts, spec);
    nodes.joinedBy(group.joins());
    KvApi ports = group.metered(kv.apply(group.kv()));
    KvService service = new KvService(ports.writes(), ports.reads(), group.topology(), errors);
    keys = service;
    grpc.add(service);
    grpc.add(cluster.apply(group, errors));
    grpc.restore();
    http.serve(ports, group.calls());
    current = group;
  }

  private GroupIdentity identity(GroupSpec group) {
    return GroupIdentities.of(group.groupId(), group.epoch(), parts.config().cluster());
  }

  @Override
  public void leave() {
    Group group = current;
    if (group == null) {
      return;
    }
    current = null;
    http.withdraw();
    grpc.withdraw();
    KvService service = keys;
    if (service != null) {
      service.close(); // its streams end once what is under way has been answered, by the next call
    }
    groups.close(group.spec().groupId());
  }

  /** Lets calls under way be answered. */
  @Override
  public void close() {
    KvService service = keys;
    try {
      http.drain(DRAIN_LIMIT);
      if (service != null) {
        service.drain(DRAIN_LIMIT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
