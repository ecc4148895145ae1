package io.quorate.server.cluster.bootstrap;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.api.StartupException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.peer.DiscoveryClient;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.NodeIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Detects at startup that the data directory is a copy of one that is in use. Two processes with
 * one identity would depose each other, or vote twice in one term.
 */
public final class DuplicateIdentityCheck {
  private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(1);

  /**
   * The timeout for checking whether a copy of this node is still running at one of its former
   * addresses. A long timeout is acceptable, because the check delays startup only if this node's
   * address has changed.
   */
  private static final Duration FORMER_ADDRESS_TIMEOUT = Duration.ofSeconds(5);

  private final NodeProfile profile;
  private final NodeIdentity identity;
  private final DiscoveryClient client;

  public DuplicateIdentityCheck(
      NodeProfile profile, NodeIdentity identity, DiscoveryClient client) {
    this.profile = profile;
    this.identity = identity;
    this.client = client;
  }

  /**
   * Checks that no other process is running with this node's ID, by probing the members and this
   * node's former addresses. Blocks for up to 6 s. Must be called before the node records or
   * announces its current address.
   *
   * @throws StartupException if a node with the same ID responds at another address
   */
  public void run() {
    GroupSpec recorded = identity.enteredGroup().orElse(null);
    if (recorded == null) {
      return;
    }
    Stream<String> members =
        Stream.concat(
            profile.initialMembers().values().stream(),
            recorded.peers().stream().map(GroupSpec.Member::grpc));
    Stream<GroupSpec> reported =
        probe(members, MEMBER_TIMEOUT).stream().map(member -> GroupSpec.of(member.getGroup()));
    probe(
        Stream.concat(Stream.of(recorded), reported)
            .flatMap(group -> group.peer(identity.nodeId()).stream())
            .map(GroupSpec.Member::grpc),
        FORMER_ADDRESS_TIMEOUT);
  }

  /**
   * Sends a discovery request to each address and returns the identities of the nodes that
   * responded. Throws if one of them is another process with this node's ID.
   */
  private List<Identity> probe(Stream<String> addresses, Duration timeout) {
    List<CompletableFuture<Optional<HelloReply>>> pending =
        addresses
            .distinct()
            .filter(address -> !address.isEmpty() && !address.equals(profile.grpc()))
            // Omit this node's identity from the request. Otherwise the receiver would record this
            // node's address before a duplicate has been ruled out.
            .map(address -> client.hello(address, HelloRequest.getDefaultInstance(), timeout))
            .map(reply -> reply.handle((response, _) -> Optional.ofNullable(response)))
            .toList();
    List<Identity> responders =
        pending.stream().flatMap(reply -> reply.join().stream()).map(HelloReply::getSelf).toList();
    responders.forEach(this::rejectDuplicate);
    return responders;
  }

  /**
   * Throws if the responder has this node's ID but advertises a different address. The address is
   * compared because a former address may be an alias of the current one, in which case this
   * process responds to its own probe.
   */
  private void rejectDuplicate(Identity other) {
    if (other.getNodeId().equals(identity.nodeId()) && !other.getGrpc().equals(profile.grpc())) {
      throw StartupException.misconfigured(
          "data directory %s belongs to node %s (%s), which is already running at %s; one of the two directories is a copy. To add a node, start it with an empty data directory. To move this node, stop it at that address first"
              .formatted(
                  identity.directory(), other.getName(), other.getNodeId(), other.getGrpc()));
    }
  }
}
