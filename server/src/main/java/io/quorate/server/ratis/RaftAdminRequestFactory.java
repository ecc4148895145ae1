package io.quorate.server.ratis;

import com.google.common.collect.Sets;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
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

  /**
   * Returns a request that changes the configuration only if it still equals {@code current}.
   *
   * <p>A new leader in Ratis 3.3.1 leaves a joint configuration even if it is uncommitted. This is
   * safe only if every majority of the old voters overlaps every majority of the new ones (Raft
   * dissertation, sections 4.1 and 4.3).
   *
   * @throws RequestException {@code REFUSED} if more than one voter would be added or removed
   */
  SetConfigurationRequest setConfiguration(
      Membership current, Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    Set<String> changed =
        Sets.symmetricDifference(
            current.voters(), voters.stream().map(PeerAddress::id).collect(Collectors.toSet()));
    if (changed.size() > 1) {
      throw RequestException.refused(
          "cannot add or remove several voters (%s) in one membership change; change one at a time"
              .formatted(current.names(changed)));
    }
    return new SetConfigurationRequest(
        client,
        self,
        group,
        calls.incrementAndGet(),
        SetConfigurationRequest.Arguments.newBuilder()
            .setServersInCurrentConf(peers(current.voters()))
            .setListenersInCurrentConf(peers(current.learners()))
            .setServersInNewConf(RaftPeerConverter.of(voters, List.of()))
            .setListenersInNewConf(RaftPeerConverter.of(List.of(), learners))
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .build());
  }

  /** Returns peers without addresses, because Ratis compares only their IDs. */
  private static List<RaftPeer> peers(Set<String> ids) {
    return ids.stream().map(id -> RaftPeer.newBuilder().setId(id).build()).toList();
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
