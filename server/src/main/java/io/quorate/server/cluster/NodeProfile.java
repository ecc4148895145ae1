package io.quorate.server.cluster;

import io.quorate.command.Entry;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.PeerAddress;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the configuration says of this node and its cluster.
 *
 * @param grpc advertised host:port; so are {@code raft} and {@code http}, which may be empty
 * @param initialMembers name → gRPC host:port of the nodes that found the cluster together; empty =
 *     this node founds none and waits to be added to one. One whose name is not known stands there
 *     by its address
 * @param intended {@code voter}, {@code learner} or {@code witness}
 * @param version of the software
 * @param allowBootstrap whether this node may bootstrap a new cluster
 */
public record NodeProfile(
    String cluster,
    String name,
    String grpc,
    String raft,
    String http,
    SortedMap<String, String> initialMembers,
    String intended,
    String version,
    boolean allowBootstrap) {
  /** The node-to-node wire protocol. */
  public static final int PROTOCOL = 1;

  public NodeProfile {
    initialMembers = Collections.unmodifiableSortedMap(new TreeMap<>(initialMembers));
    if (!Set.of("voter", "learner", "witness").contains(intended)) {
      throw new IllegalArgumentException(
          "a node is intended as voter, learner or witness; found " + intended);
    }
  }

  /** Creates the profile of a node that may bootstrap a cluster, which is the default. */
  public NodeProfile(
      String cluster,
      String name,
      String grpc,
      String raft,
      String http,
      SortedMap<String, String> initialMembers,
      String intended,
      String version) {
    this(cluster, name, grpc, raft, http, initialMembers, intended, version, true);
  }

  public static NodeProfile of(NodeConfig config, IntendedRole intended, String version) {
    SortedMap<String, String> members = new TreeMap<>();
    config.members().forEach(each -> members.put(each.name(), each.address()));
    config.replication().primary().ifPresent(address -> members.put(address, address));
    return new NodeProfile(
        config.cluster(),
        config.node().name(),
        config.grpcAddress(),
        config.raftAddress(),
        config.httpAddress(),
        members,
        intended.word(),
        version,
        config.membership().allowBootstrap());
  }

  public boolean isInitialMember() {
    return initialMembers.containsKey(name);
  }

  /** Whether it asks nobody before it founds a cluster. */
  public boolean foundsAlone() {
    return initialMembers.keySet().equals(Set.of(name));
  }

  /** Whether this initial member is one of which only the address is known. */
  public boolean isNameless(String member) {
    return member.equals(initialMembers.get(member));
  }

  /** "name=host:port", sorted by name. */
  public List<String> memberList() {
    return initialMembers.entrySet().stream()
        .map(member -> member.getKey() + "=" + member.getValue())
        .toList();
  }

  /** As {@link #memberList}, and this node without its address, which may change by itself. */
  public List<String> companions() {
    return initialMembers.entrySet().stream()
        .map(
            member ->
                member.getKey().equals(name) ? name : member.getKey() + "=" + member.getValue())
        .toList();
  }

  public PeerAddress address(String nodeId) {
    return new PeerAddress(nodeId, name, grpc, raft, http);
  }

  /** What this node says of itself to others, without its group. */
  public Identity identity(String nodeId, boolean rejoins) {
    return Identity.newBuilder()
        .setProtocol(PROTOCOL)
        .setCluster(cluster)
        .setNodeId(nodeId)
        .setName(name)
        .setGrpc(grpc)
        .setRaft(raft)
        .setHttp(http)
        .addAllInitialMembers(memberList())
        .setVersion(version)
        .setIntended(intended)
        .setRejoins(rejoins)
        .setEntryVersion(Entry.VERSION)
        .build();
  }
}
