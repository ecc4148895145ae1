package io.quorate.server.etcd;

import com.google.common.hash.Hashing;
import com.google.rpc.Code;
import io.quorate.engine.Engine;
import io.quorate.etcd.proto.ResponseHeader;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.MajorityCommitPolicy;
import io.quorate.server.raft.Replicator;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.storage.state.LocalState;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** This node's open Raft group, as etcd's API sees it. Thread-safe. */
public final class EtcdMember {
  final Replicator raft;
  final Predicate<String> isWitness;
  final BooleanSupplier hasLeader;

  /** Supplies this node's status, and may block. */
  final Supplier<NodeStatus> status;

  private final LocalState state;
  private final ResponseHeader identity;
  private final AtomicLong highestTerm = new AtomicLong();

  public EtcdMember(
      String groupId,
      Replicator raft,
      LocalState state,
      Predicate<String> isWitness,
      BooleanSupplier hasLeader,
      Supplier<NodeStatus> status) {
    this.raft = raft;
    this.state = state;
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

  /** Throws UNAVAILABLE unless this member has data, and the cluster has turned the API on. */
  void requireServing() {
    if (isWitness.test(raft.self())) {
      throw new RpcException(
          Code.UNAVAILABLE,
          "quorate: this node is a witness, which stores no data; use another member");
    }
    if (!(raft.commitPolicy() instanceof MajorityCommitPolicy)) {
      throw RequestException.unavailable(
          "etcd's API requires consensus mode; see `quorate replication mode`");
    }
    if (state.haltReason() != null) {
      throw new RpcException(
          Code.UNAVAILABLE, "quorate: this node is halted; see `quorate status`");
    }
    var settings =
        state
            .query(Engine::settings)
            .orElseThrow(() -> RequestException.unavailable("this node is opening its data"));
    if (!settings.etcdApi()) {
      throw RequestException.unavailable(
          "no leader has turned etcd's API on yet; set etcd.enabled: true on all members");
    }
  }
}
