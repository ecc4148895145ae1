package io.quorate.server.transport.rpc;

import io.grpc.Channel;
import io.quorate.proto.v1.GroupIdentity;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Provides channels, by address, whose calls carry this node's group identity, so that nodes of
 * other groups reject them.
 */
public final class GroupChannels implements Function<String, Channel> {
  private final NodeChannels channels;
  private final Supplier<Optional<GroupIdentity>> group;

  /**
   * Creates the provider.
   *
   * @param group the supplier of this node's group identity, queried for each call; if it is empty,
   *     the node has no group yet and any node may respond
   */
  public GroupChannels(NodeChannels channels, Supplier<Optional<GroupIdentity>> group) {
    this.channels = channels;
    this.group = group;
  }

  @Override
  public Channel apply(String address) {
    Channel channel = channels.to(address);
    return group.get().map(identity -> GroupHeader.attach(channel, identity)).orElse(channel);
  }
}
