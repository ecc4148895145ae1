package io.quorate.server.admin;

import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.cluster.admin.AuthAdmin;
import io.quorate.server.cluster.admin.ClusterAdmin;
import io.quorate.server.cluster.admin.LoadService;
import io.quorate.server.replication.promotion.Promotion;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.security.Authorizer;
import io.quorate.server.storage.disk.DirectoryMeter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A started member without access control. A test overrides the components that it needs. */
public class FakeMember implements AdminServices.Member {
  @Override
  public Authorizer authorizer() {
    return Authorizer.DISABLED;
  }

  @Override
  public CompletableFuture<AuthPolicy> policy(RequestContext call) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletableFuture<ClusterStatus> status(Deadline deadline) {
    throw new UnsupportedOperationException();
  }

  @Override
  public NodeStatus localStatus() {
    throw new UnsupportedOperationException();
  }

  @Override
  public ElectionList elections(int limit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletableFuture<ClusterActivity> activity(Duration window, Deadline deadline) {
    throw new UnsupportedOperationException();
  }

  @Override
  public LoadService load() {
    throw new UnsupportedOperationException();
  }

  @Override
  public RollbackStore rollbacks() {
    throw new UnsupportedOperationException();
  }

  @Override
  public DirectoryMeter disk() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void compact() {
    throw new UnsupportedOperationException();
  }

  @Override
  public PromoteMirrorReply promoteMirror(PromoteMirrorRequest request, Caller caller) {
    throw new UnsupportedOperationException();
  }

  @Override
  public AdminForwarder forwarder() {
    throw new UnsupportedOperationException();
  }

  @Override
  public ClusterAdmin cluster() {
    throw new UnsupportedOperationException();
  }

  @Override
  public AuthAdmin auth() {
    throw new UnsupportedOperationException();
  }

  @Override
  public AdminServices.Resync resync() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void requireStarted() {}

  @Override
  public PromotionReply promote(Promotion promotion, RequestContext context) {
    throw new UnsupportedOperationException();
  }

  @Override
  public PromotionReply setMode(SetReplicationModeRequest request, Deadline deadline) {
    throw new UnsupportedOperationException();
  }

  @Override
  public PromotionReply restore(RestoreClusterRequest request) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ReplicationConfigured configure(ReplicationSettings settings) {
    throw new UnsupportedOperationException();
  }
}
