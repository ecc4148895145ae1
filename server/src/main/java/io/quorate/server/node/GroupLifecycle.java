package io.quorate.server.node;

import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.KvApi;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.grpc.AuthService;
import io.quorate.server.grpc.GrpcLockService;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.grpc.KvService;
import io.quorate.server.grpc.NodeService;
import io.quorate.server.grpc.WatchService;
import io.quorate.server.http.HttpServer;
import io.quorate.server.node.group.Group;
import io.quorate.server.node.group.GroupManager;
import io.quorate.server.node.group.GroupPromotionParticipant;
import io.quorate.server.node.group.NodeContext;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.request.lock.LockService;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.AuthorizedKv;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes the Raft group that this node serves. The group is opened at startup, and is
 * reopened after a promotion if it cannot switch to the new primary while running. The gRPC and
 * HTTP ports stay open in the meantime and report what the node is waiting for.
 */
final class GroupLifecycle implements GroupPromotionParticipant.Lifecycle, AutoCloseable {
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

  private final NodeContext context;
  private final GroupManager groups;
  private final GrpcServer grpc;
  private final HttpServer http;
  private final NodeService nodes;
  private final GrpcErrorMapper errors;
  private final UnaryOperator<KvApi> kvDecorator;
  private final NodeAdmin admin;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();
  private volatile @Nullable Group current;
  private volatile @Nullable KvService kvService;
  private volatile @Nullable LockService lockService;

  /**
   * Creates the lifecycle manager of this node's Raft group, without opening the group.
   *
   * @param kvDecorator a decorator for the API that serves client reads and writes
   */
  GroupLifecycle(
      NodeContext context,
      GroupManager groups,
      GrpcServer grpc,
      HttpServer http,
      NodeService nodes,
      GrpcErrorMapper errors,
      UnaryOperator<KvApi> kvDecorator,
      NodeAdmin admin) {
    this.context = context;
    this.groups = groups;
    this.grpc = grpc;
    this.http = http;
    this.nodes = nodes;
    this.errors = errors;
    this.kvDecorator = kvDecorator;
    this.admin = admin;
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
      // The Raft group is already open in the requested epoch (the tenure of a primary).
      return;
    }
    grpc.setGroupIdentity(
        GroupIdentities.of(spec.groupId(), spec.epoch(), context.config().cluster()));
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
    KvApi api = context.tracing().decorate(group.metered(kvDecorator.apply(group.kv())));
    var overGrpc = new AuthorizedKv(context.authorizer(), api, true);
    var overHttp = new AuthorizedKv(context.authorizer(), api, false);
    KvService service = new KvService(overGrpc, overGrpc, group.topology(), errors);
    kvService = service;
    grpc.add(service);
    // The interceptor counts a watch toward the rate limit, like any other call.
    grpc.add(new WatchService(overHttp, errors));
    grpc.add(admin.clusterService(group::clusterApi, errors));
    var locks =
        new LockService(
            new KvApi(overHttp, overHttp, overHttp),
            api.watches(),
            context.config().limits().lockWaits(),
            group::epochOfRevision);
    lockService = locks;
    http.serveLocks(locks);
    grpc.add(new GrpcLockService(locks, errors));
    grpc.add(new AuthService(group.authApi(), context.authorizer(), errors));
    grpc.resume();
    http.serve(new KvApi(overHttp, overHttp, overHttp), group.clusterApi(), group.authApi());
    current = group;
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
    closeLocks();
    KvService service = kvService;
    if (service != null) {
      service.close();
    }
    group.closeWatches();
    // Closing the Raft group completes its in-flight requests, which lets the clients' gRPC
    // streams close.
    groups.close(group.spec().groupId());
  }

  private void closeLocks() {
    LockService locks = lockService;
    if (locks != null) {
      locks.close();
    }
  }

  /** Ends the watches, and waits briefly for in-flight client requests to complete. */
  @Override
  public void close() {
    Group group = current;
    if (group != null) {
      group.closeWatches();
    }
    closeLocks();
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
