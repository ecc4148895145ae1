package io.quorate.server.node;

import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.node.group.Group;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.security.PeerVerifier.Member;
import io.quorate.server.storage.datadir.DataDirectory;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lists the members against which the certificates of other nodes are checked. They come from the
 * open group, or from the data directory until the group is open, and from the configuration.
 */
record KnownMembers(NodeProfile profile, DataDirectory directory, NodeServingState serving)
    implements Supplier<List<Member>> {
  @Override
  public List<Member> get() {
    return Stream.concat(
            serving.group().map(Group::knownPeers).orElseGet(this::recorded).stream()
                .map(peer -> new Member(peer.id(), peer.name(), peer.grpc())),
            profile.initialMembers().entrySet().stream()
                .map(member -> new Member("", member.getKey(), member.getValue())))
        .toList();
  }

  private Collection<PeerAddress> recorded() {
    return directory.enteredGroup().stream()
        .flatMap(group -> group.peers().stream())
        .map(GroupSpec.Member::address)
        .toList();
  }
}
