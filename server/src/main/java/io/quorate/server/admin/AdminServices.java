package io.quorate.server.admin;

import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.proto.v1.StageBackupRequest;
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
import io.quorate.server.security.PolicyConfirmation;
import io.quorate.server.storage.disk.DirectoryMeter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The components of a member or a mirror that the handlers of {@link AdminCallTable} use.
 * Thread-safe. A method that needs the Raft group throws {@code UNAVAILABLE} while it is closed.
 */
public interface AdminServices extends PolicyConfirmation.Apis {
  /** Returns the components that only a member has, or throws {@code REFUSED} on a mirror. */
  Member asMember();

  Authorizer authorizer();

  NodeStatus localStatus();

  ElectionList elections(int limit);

  /** Returns the throughput and latency of the requests that completed within the window. */
  CompletableFuture<ClusterActivity> activity(Duration window, Deadline deadline);

  LoadService load();

  RollbackStore rollbacks();

  DirectoryMeter disk();

  /** Compacts this node's database. Blocks. */
  void compact();

  PromoteMirrorReply promoteMirror(PromoteMirrorRequest request, Caller caller);

  /** The additional components of a member. The methods that return a reply block. */
  interface Member extends AdminServices {
    @Override
    default Member asMember() {
      return this;
    }

    AdminForwarder forwarder();

    ClusterAdmin cluster();

    AuthAdmin auth();

    Resync resync();

    /** Throws {@code UNAVAILABLE} if this member is still starting or has stopped serving. */
    void requireStarted();

    PromotionReply promote(Promotion promotion, RequestContext context);

    PromotionReply setMode(SetReplicationModeRequest request, Deadline deadline);

    PromotionReply restore(RestoreClusterRequest request);

    ReplicationConfigured configure(ReplicationSettings settings);
  }

  /** Copies the leader's data or a backup to a member. Each method returns the progress. */
  interface Resync {
    ResyncReply copyLeader();

    ResyncReply stageBackup(StageBackupRequest request);

    ResyncReply discardBackup();

    ResyncReply progress();
  }
}
