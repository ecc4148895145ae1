package io.quorate.server.transport.rpc;

import io.grpc.Channel;
import io.quorate.proto.v1.GroupIdentity;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Channels, by address, for calls that only members of this node's group may answer. */
public final class GroupChannels implements Function<String, Channel> {
  private final NodeChannels channels;
  private final Supplier<Optional<GroupIdentity>> group;

  /**
   * @param group asked for each call; empty = this node has none yet, and takes whoever answers
   */
  public GroupChannels(NodeChannels channels, Supplier<Optional<GroupIdentity>> group) {
    this.channels = channels;
    this.group = group;
  }

  @Override
  public Channel apply(String address) {
    Channel channel = channels.to(address);
    return group.get().map(own -> GroupHeader.on(channel, own)).orElse(channel);
  }
}
