package io.quorate.server.etcd;

import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import com.google.common.net.HostAndPort;
import io.quorate.engine.Engine;
import io.quorate.etcd.proto.ResponseHeader;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.health.MemberHealth;
import io.quorate.server.metrics.EtcdMetrics;
import io.quorate.server.raft.MajorityCommitPolicy;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.storage.state.LocalState;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** This node's open Raft group, as etcd's API sees it. Thread-safe. */
public final class EtcdMember {
  final Replicator raft;
  private final Predicate<String> isWitness;
  final BooleanSupplier hasLeader;

  /** Supplies this node's status, and may block. */
  final Supplier<NodeStatus> status;

  final MemberHealth health;
  private final Supplier<Map<String, NodeStatus>> peers;
  private final NodeConfig config;
  final Runnable startCompaction;
  final EtcdMetrics metrics;

  private final LocalState state;
  private final ResponseHeader identity;
  private final AtomicLong highestTerm = new AtomicLong();

  public EtcdMember(
      String groupId,
      Replicator raft,
      LocalState state,
      MemberHealth health,
      Supplier<Map<String, NodeStatus>> peers,
      NodeConfig config,
      Predicate<String> isWitness,
      BooleanSupplier hasLeader,
      Supplier<NodeStatus> status,
      Runnable startCompaction,
      EtcdMetrics metrics) {
    this.metrics = metrics;
    this.startCompaction = startCompaction;
    this.raft = raft;
    this.state = state;
    this.health = health;
    this.peers = peers;
    this.config = config;
    this.isWitness = isWitness;
    this.hasLeader = hasLeader;
    this.status = status;
    this.identity =
        ResponseHeader.newBuilder().setClusterId(id(groupId)).setMemberId(id(raft.self())).build();
  }

  /** Derives a stable, positive ID from the UUID of a member or a group. */
  static long id(String uuid) {
    return Hashing.sha256().hashString(uuid, StandardCharsets.UTF_8).asLong() >>> 1;
  }

  ResponseHeader header(long revision) {
    // Raft reports term 0 while its member restarts. Patroni rejects a node whose term decreases.
    long term = highestTerm.accumulateAndGet(raft.leadership().term(), Math::max);
    return identity.toBuilder().setRevision(revision).setRaftTerm(term).build();
  }

  /** Returns a header with the revision that this node has applied. */
  ResponseHeader header() {
    return header(state.query(Engine::revision).orElse(0L));
  }

  long appliedIndex() {
    return state.applied().index();
  }

  /** Returns a future that completes once this node has applied a committed write. */
  CompletableFuture<Void> awaitApplied(ConsistencyToken write) {
    return state.awaitApplied(write.getIndex());
  }

  /**
   * Returns the address of a member's etcd port, or an empty string if it has none. Members report
   * it with their health. If one has been down since this node started, and all others have the
   * same distance between their gRPC and etcd ports, it is assumed to have that distance too.
   */
  String addressOf(PeerAddress member) {
    Map<String, String> known =
        new HashMap<>(Maps.transformValues(peers.get(), NodeStatus::getEtcd));
    known.put(raft.self(), config.etcdAddress());
    if (isWitness.test(member.id())) {
      return "";
    }
    if (known.containsKey(member.id())) {
      return known.get(member.id());
    }
    List<Integer> distances =
        raft.membership().peers().stream()
            .filter(peer -> !known.getOrDefault(peer.id(), "").isEmpty())
            .map(peer -> port(known.getOrDefault(peer.id(), "")) - port(peer.grpc()))
            .distinct()
            .toList();
    return distances.size() != 1
        ? ""
        : member.grpc().replaceFirst("[0-9]+$", "") + (port(member.grpc()) + distances.getFirst());
  }

  private static int port(String address) {
    return HostAndPort.fromString(address).getPortOrDefault(0);
  }

  /** Returns whether the cluster has turned the API on, or its leader is about to. */
  boolean isEnabled() {
    String leader = raft.leadership().leader();
    return raft.commitPolicy() instanceof MajorityCommitPolicy
        && (isTurnedOn()
            || leader.equals(raft.self())
            || !peers
                .get()
                .getOrDefault(leader, NodeStatus.getDefaultInstance())
                .getEtcd()
                .isEmpty());
  }

  /** Returns whether this member has open data in which the API is turned on. */
  boolean isTurnedOn() {
    return raft.commitPolicy() instanceof MajorityCommitPolicy
        && state.haltReason() == null
        && state.query(engine -> engine.settings().etcdApi()).orElse(false);
  }

  /** Explains why {@link #isTurnedOn} is false for a member that is otherwise ready. */
  String turnedOffReason() {
    return raft.commitPolicy() instanceof MajorityCommitPolicy
        ? "no leader has turned etcd's API on yet; set etcd.enabled: true on all members"
        : "etcd's API requires consensus mode; see `quorate replication mode`";
  }
}
