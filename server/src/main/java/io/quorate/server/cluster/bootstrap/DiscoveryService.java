package io.quorate.server.cluster.bootstrap;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.storage.datadir.NodeIdentity;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves Hello (discovery) requests, which return this node's identity, Raft group and leader. The
 * service is available as soon as the gRPC port is open and never waits for other nodes.
 */
public final class DiscoveryService {
  private final NodeProfile profile;
  private final NodeIdentity identity;
  private final BootstrapState bootstrapState;
  private volatile @Nullable Running running;

  private record Running(Replicator replicator, Consumer<Identity> helloListener) {}

  public DiscoveryService(
      NodeProfile profile, NodeIdentity identity, BootstrapState bootstrapState) {
    this.profile = profile;
    this.identity = identity;
    this.bootstrapState = bootstrapState;
  }

  /**
   * Signals that the Raft group is running. From now on, responses report the current membership
   * instead of the membership recorded when the node entered the group.
   *
   * @param helloListener called with the identity of every caller that sends one; must not block
   */
  public void onGroupStarted(Replicator replicator, Consumer<Identity> helloListener) {
    running = new Running(replicator, helloListener);
  }

  public HelloReply hello(HelloRequest request) {
    Identity.Builder self = profile.identity(identity.nodeId(), identity.isRejoining()).toBuilder();
    HelloReply.Builder reply = HelloReply.newBuilder();
    if (request.getInvites()) {
      bootstrapState.invite(request.getFrom());
    }
    Optional<GroupSpec> entered =
        request.hasFrom() ? bootstrapState.onHello(request.getFrom()) : identity.enteredGroup();
    Running now = running;
    if (now == null) {
      entered.ifPresent(group -> self.setGroup(group.toProto()));
    } else {
      Leadership leadership = now.replicator.leadership();
      Membership membership = now.replicator.membership();
      if (request.hasFrom()) {
        now.helloListener.accept(request.getFrom());
      }
      self.setGroup(now.replicator.origin().with(membership).toProto());
      reply.setLeaderGrpc(membership.peer(leadership.leader()).map(PeerAddress::grpc).orElse(""));
    }
    return reply.setSelf(self).build();
  }
}
