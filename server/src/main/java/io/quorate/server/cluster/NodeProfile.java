package io.quorate.server.cluster;

import io.quorate.command.Entry;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.raft.EffectiveReplicationMode;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The configured name, addresses and role of this node, and the initial members of its cluster.
 *
 * @param grpc the advertised gRPC address as host:port; {@code raft} and {@code http} have the same
 *     form but may be empty
 * @param initialMembers the gRPC addresses, keyed by name, of the nodes that bootstrap the cluster
 *     together. If the map is empty, this node does not bootstrap a cluster and waits to be added
 *     to one. A member whose name is unknown is keyed by its address
 * @param intended the intended role: {@code voter}, {@code learner} or {@code witness}
 * @param version the software version
 * @param allowBootstrap whether this node may bootstrap a new cluster
 * @param initialMode the {@link GroupSpec#initialMode} of a cluster that this node creates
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
    boolean allowBootstrap,
    @Nullable EffectiveReplicationMode initialMode) {
  /** The version of the node protocol. Nodes with different versions cannot form a cluster. */
  public static final int PROTOCOL = 6;

  public NodeProfile {
    initialMembers = Collections.unmodifiableSortedMap(new TreeMap<>(initialMembers));
    if (!Set.of("voter", "learner", "witness").contains(intended)) {
      throw new IllegalArgumentException(
          "the intended role must be voter, learner or witness; found " + intended);
    }
  }

  /**
   * Creates the profile (name, addresses and role) of a node that is allowed to bootstrap a new
   * cluster, which is the default.
   */
  public NodeProfile(
      String cluster,
      String name,
      String grpc,
      String raft,
      String http,
      SortedMap<String, String> initialMembers,
      String intended,
      String version) {
    this(cluster, name, grpc, raft, http, initialMembers, intended, version, true, null);
  }

  public static NodeProfile of(NodeConfig config, IntendedRole intended, String version) {
    SortedMap<String, String> members = new TreeMap<>();
    config.members().forEach(member -> members.put(member.name(), member.address()));
    config.primaryAddress().ifPresent(address -> members.put(address, address));
    return new NodeProfile(
        config.cluster(),
        config.nodeName(),
        config.grpcAddress(),
        config.raftAddress(),
        config.httpAddress(),
        members,
        intended.configName(),
        version,
        config.get(NodeSettings.ALLOW_BOOTSTRAP),
        EffectiveReplicationMode.initial(config));
  }

  /** Returns the first epoch of a cluster that this node creates. */
  public GroupSpec newGroup(String groupId, List<GroupSpec.Member> members) {
    return new GroupSpec(groupId, 1, members, null, initialMode);
  }

  public boolean isInitialMember() {
    return initialMembers.containsKey(name);
  }

  /**
   * Returns whether this node is the only initial member, so that it bootstraps a cluster without
   * contacting other nodes.
   */
  public boolean bootstrapsAlone() {
    return initialMembers.keySet().equals(Set.of(name));
  }

  /**
   * Returns whether the configuration lists this initial cluster member only by address, without a
   * name.
   */
  public boolean isNameless(String member) {
    return member.equals(initialMembers.get(member));
  }

  /** Returns the initial members as {@code name=host:port} strings, sorted by name. */
  public List<String> memberList() {
    return initialMembers.entrySet().stream()
        .map(member -> member.getKey() + "=" + member.getValue())
        .toList();
  }

  /**
   * Returns the same list as {@link #memberList}, except that this node appears by name only,
   * because its own address may change without a configuration change.
   */
  public List<String> memberListWithoutOwnAddress() {
    return initialMembers.entrySet().stream()
        .map(member ->
            member.getKey().equals(name) ? name : member.getKey() + "=" + member.getValue())
        .toList();
  }

  public PeerAddress address(String nodeId) {
    return new PeerAddress(nodeId, name, grpc, raft, http);
  }

  /**
   * Returns the identity that this node presents to other nodes. The Raft group field is left unset
   * for the caller to fill in.
   */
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
        .setIntendedRole(intended)
        .setRejoins(rejoins)
        .setEntryVersion(Entry.VERSION)
        .build();
  }
}
