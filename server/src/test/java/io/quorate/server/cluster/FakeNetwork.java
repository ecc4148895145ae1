package io.quorate.server.cluster;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.UnresolvedHostException;
import io.quorate.server.peer.DiscoveryClient;
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.PeerAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * A fake network in which configured addresses respond to Hello and Join requests and all other
 * addresses are unresponsive.
 */
public final class FakeNetwork implements DiscoveryClient, PeerStatusClient {
  private final Map<String, Function<HelloRequest, HelloReply>> nodes = new ConcurrentHashMap<>();
  private final Map<String, Function<JoinRequest, JoinReply>> leaders = new ConcurrentHashMap<>();

  /**
   * The applied index that each peer reports, keyed by peer ID. A peer without an entry has applied
   * everything.
   */
  public final Map<String, Long> applied = new ConcurrentHashMap<>();

  /**
   * The applied indexes of the next status responses, which take precedence over {@link #applied}.
   */
  public final Queue<Long> nextApplied = new ConcurrentLinkedQueue<>();

  public final List<String> joined = new CopyOnWriteArrayList<>();

  /** The addresses whose host names do not resolve. */
  public final List<String> unresolved = new CopyOnWriteArrayList<>();

  public FakeNetwork onHello(String address, Function<HelloRequest, HelloReply> node) {
    nodes.put(address, node);
    return this;
  }

  /**
   * Makes the peer respond at its address. An empty {@code groupId} means that the peer has not
   * entered a group yet.
   */
  public FakeNetwork startNode(PeerAddress peer, String groupId) {
    Identity.Builder identity = identity(peer).toBuilder();
    if (!groupId.isEmpty()) {
      identity.getGroupBuilder().setGroupId(groupId);
    }
    HelloReply reply = HelloReply.newBuilder().setSelf(identity).build();
    return onHello(peer.grpc(), request -> reply);
  }

  public FakeNetwork stopNode(PeerAddress peer) {
    nodes.remove(peer.grpc());
    return this;
  }

  public FakeNetwork onJoin(String address, Function<JoinRequest, JoinReply> leader) {
    leaders.put(address, leader);
    return this;
  }

  public static Identity identity(PeerAddress peer) {
    return Identity.newBuilder()
        .setProtocol(NodeProfile.PROTOCOL)
        .setEntryVersion(1)
        .setCluster("c")
        .setNodeId(peer.id())
        .setName(peer.name())
        .setGrpc(peer.grpc())
        .setRaft(peer.raft())
        .setHttp(peer.http())
        .setIntendedRole("voter")
        .setVersion("0.1.0")
        .build();
  }

  @Override
  public CompletableFuture<HelloReply> hello(
      String address, HelloRequest request, Duration timeout) {
    if (unresolved.contains(address)) {
      return CompletableFuture.failedFuture(new UnresolvedHostException(address));
    }
    Function<HelloRequest, HelloReply> node = nodes.get(address);
    return node == null
        ? noResponse(address)
        : CompletableFuture.completedFuture(node.apply(request));
  }

  @Override
  public CompletableFuture<JoinReply> join(String address, JoinRequest request, Duration timeout) {
    joined.add(address);
    Function<JoinRequest, JoinReply> leader = leaders.get(address);
    return leader == null
        ? noResponse(address)
        : CompletableFuture.completedFuture(leader.apply(request));
  }

  @Override
  public CompletableFuture<NodeStatus> fetchStatus(String peerId, Duration timeout) {
    boolean runs =
        nodes.values().stream()
            .map(node -> node.apply(HelloRequest.getDefaultInstance()).getSelf())
            .anyMatch(self -> self.getNodeId().equals(peerId) && self.hasGroup());
    return runs
        ? CompletableFuture.completedFuture(
            NodeStatus.newBuilder()
                .setAppliedIndex(
                    Objects.requireNonNullElse(
                        nextApplied.poll(), applied.getOrDefault(peerId, Long.MAX_VALUE)))
                .build())
        : noResponse(peerId);
  }

  private static <T> CompletableFuture<T> noResponse(String address) {
    return CompletableFuture.failedFuture(
        RequestException.unavailable("no response from " + address));
  }
}
