package io.quorate.server.ratis;

import io.quorate.server.raft.PeerAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;

/**
 * Builds the administrative requests that this node sends to its own {@code RaftServer}, each with
 * a new call ID.
 */
final class RaftAdminRequestFactory {
  // The client ID is new on every start. With a reused ID, requests would hit Ratis' retry cache
  // and be acknowledged without being appended.
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private final RaftPeerId self;
  private final RaftGroupId group;

  RaftAdminRequestFactory(String self, RaftGroupId group) {
    this.self = RaftPeerId.valueOf(self);
    this.group = group;
  }

  SetConfigurationRequest setConfiguration(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    return new SetConfigurationRequest(
        client,
        self,
        group,
        calls.incrementAndGet(),
        SetConfigurationRequest.Arguments.newBuilder()
            .setServersInNewConf(RaftPeerConverter.of(voters, List.of()))
            .setListenersInNewConf(RaftPeerConverter.of(List.of(), learners))
            .setMode(SetConfigurationRequest.Mode.SET_UNCONDITIONALLY)
            .build());
  }

  TransferLeadershipRequest transferLeadership(String target, Duration timeout) {
    return new TransferLeadershipRequest(
        client,
        self,
        group,
        calls.incrementAndGet(),
        RaftPeerId.valueOf(target),
        // Let Ratis time out slightly before the caller does, because its error is more specific.
        Math.max(1, timeout.toMillis() - 50));
  }

  /** Returns a request that removes the group from the server but keeps its directory. */
  GroupManagementRequest removeGroup() {
    return GroupManagementRequest.newRemove(
        client, self, calls.incrementAndGet(), group, false, false);
  }

  /** Returns a request that adds the group to the server, recovering it from its directory. */
  GroupManagementRequest addGroup(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    return GroupManagementRequest.newAdd(
        client,
        self,
        calls.incrementAndGet(),
        RaftGroup.valueOf(group, RaftPeerConverter.of(voters, learners)),
        false);
  }
}
