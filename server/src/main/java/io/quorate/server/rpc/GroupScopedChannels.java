package io.quorate.server.rpc;

import io.grpc.Channel;
import io.quorate.proto.v1.GroupIdentity;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Provides gRPC channels to other nodes, by address. Every call on these channels carries the
 * identity of this node's cluster, so that a node of another cluster rejects the call.
 */
public final class GroupScopedChannels implements Function<String, Channel> {
  private final NodeChannels channels;
  private final Supplier<Optional<GroupIdentity>> group;

  /**
   * Creates the channel provider.
   *
   * @param group supplies the identity of this node's cluster for each call. If the result is
   *     empty, this node has not joined a cluster yet, and a node of any cluster may respond
   */
  public GroupScopedChannels(NodeChannels channels, Supplier<Optional<GroupIdentity>> group) {
    this.channels = channels;
    this.group = group;
  }

  @Override
  public Channel apply(String address) {
    Channel channel = channels.to(address);
    return group
        .get()
        .map(identity -> GroupIdentityInterceptor.attach(channel, identity))
        .orElse(channel);
  }
}
