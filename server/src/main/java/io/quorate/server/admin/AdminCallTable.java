package io.quorate.server.admin;

import static io.quorate.server.security.Rule.AUTHENTICATED;
import static io.quorate.server.security.Rule.CLUSTER_ADMIN;
import static io.quorate.server.security.Rule.CLUSTER_READ;
import static io.quorate.server.security.Rule.UNCONFIRMED_ADMIN;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.ClientsRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.CompactDiskRequest;
import io.quorate.proto.v1.DemoteNodeRequest;
import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.DiscardBackupRequest;
import io.quorate.proto.v1.DrainNodeRequest;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.GetPolicyRequest;
import io.quorate.proto.v1.GetResyncRequest;
import io.quorate.proto.v1.GetScrubRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.ListRollbacksRequest;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.MarkReplayedRequest;
import io.quorate.proto.v1.MeasureDiskRequest;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.OkToStopRequest;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromoteNodeRequest;
import io.quorate.proto.v1.PromoteReplicaRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReadRollbackReply;
import io.quorate.proto.v1.ReadRollbackRequest;
import io.quorate.proto.v1.RecordReplayWritesRequest;
import io.quorate.proto.v1.RecoverClusterRequest;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.RollbackList;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.SetAutoFailoverRequest;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.proto.v1.StageBackupRequest;
import io.quorate.proto.v1.StartResyncRequest;
import io.quorate.proto.v1.StartScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.proto.v1.UndrainNodeRequest;
import io.quorate.proto.v1.UpdateRollbackReply;
import io.quorate.proto.v1.WatchList;
import io.quorate.proto.v1.WatchesRequest;
import io.quorate.proto.v1.WhoAmIReply;
import io.quorate.proto.v1.WhoAmIRequest;
import io.quorate.server.cluster.admin.AuthAdmin;
import io.quorate.server.cluster.admin.ClusterAdmin;
import io.quorate.server.replication.promotion.Promotion;
import io.quorate.server.security.CommandText;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Declares every call of the gRPC services {@code Cluster} and {@code Auth}: its access rule, its
 * default timeout, where it runs, and its handler. Kafka's {@code ApiKeys} is a similar table.
 */
public final class AdminCallTable {
  /** The default time limit of a change, which may have to wait for a node to catch up. */
  private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(1);

  public static final AdminCall<StatusRequest, ClusterStatus> STATUS =
      AdminCall.of(ClusterGrpc.getStatusMethod(), CLUSTER_READ)
          .onAnyNode((node, _, context) -> node.status(context.deadline()).join());

  public static final AdminCall<LocalStatusRequest, NodeStatus> LOCAL_STATUS =
      AdminCall.of(ClusterGrpc.getLocalStatusMethod(), CLUSTER_READ)
          .onAnyNode((node, _, _) -> node.localStatus());

  public static final AdminCall<ElectionsRequest, ElectionList> ELECTIONS =
      AdminCall.of(ClusterGrpc.getElectionsMethod(), CLUSTER_READ)
          .onAnyNode((node, request, _) -> node.elections(request.getLimit()));

  public static final AdminCall<TopRequest, TopReport> TOP =
      AdminCall.of(ClusterGrpc.getTopMethod(), CLUSTER_READ)
          .onAnyNode((node, request, context) -> node.load().top(request, context).join());

  public static final AdminCall<ClientsRequest, ClientList> CLIENTS =
      AdminCall.of(ClusterGrpc.getClientsMethod(), CLUSTER_READ)
          .onAnyNode((node, request, context) -> node.load().clients(request, context).join());

  public static final AdminCall<WatchesRequest, WatchList> WATCHES =
      AdminCall.of(ClusterGrpc.getWatchesMethod(), CLUSTER_READ)
          .onAnyNode((node, request, context) -> node.load().watches(request, context).join());

  public static final AdminCall<OkToStopRequest, OkToStopReply> OK_TO_STOP =
      AdminCall.of(ClusterGrpc.getOkToStopMethod(), CLUSTER_READ)
          .onAnyMember((member, request, context) -> member.cluster().okToStop(request, context));

  public static final AdminCall<TransferRequest, LeaderChange> TRANSFER_LEADERSHIP =
      change(ClusterGrpc.getTransferLeadershipMethod())
          .command(request -> CommandText.of("leader", "step-down", "--to", request.getNode()))
          .onLeader((member, request, context) -> member.cluster().transfer(request, context));

  public static final AdminCall<StepDownRequest, LeaderChange> STEP_DOWN =
      change(ClusterGrpc.getStepDownMethod())
          .command(_ -> "leader step-down")
          .onLeader((member, _, context) -> member.cluster().stepDown(context));

  public static final AdminCall<IsolateLeaderRequest, IsolateLeaderReply> ISOLATE_LEADER =
      change(ClusterGrpc.getIsolateLeaderMethod())
          .before((member, request, _) -> member.cluster().isolation().validate(request))
          .command(_ -> "leader elect")
          .onLeader((member, request, context) -> member.cluster().isolate(request, context));

  public static final AdminCall<AddNodeRequest, MembershipReply> ADD_NODE =
      membershipChange(ClusterGrpc.getAddNodeMethod())
          .command(
              it -> CommandText.of("node", "add", it.getAddress(), "--as", ClusterAdmin.roleOf(it)))
          .onLeader((member, request, context) -> member.cluster().add(request, context));

  public static final AdminCall<RemoveNodeRequest, MembershipReply> REMOVE_NODE =
      membershipChange(ClusterGrpc.getRemoveNodeMethod())
          .command(request -> nodeCommand("remove", request.getNode(), request.getForce()))
          .onLeader((member, request, context) -> member.cluster().remove(request, context));

  public static final AdminCall<PromoteNodeRequest, MembershipReply> PROMOTE_NODE =
      membershipChange(ClusterGrpc.getPromoteNodeMethod())
          .command(request -> nodeCommand("promote", request.getNode(), false))
          .onLeader((member, request, context) -> member.cluster().promote(request, context));

  public static final AdminCall<DemoteNodeRequest, MembershipReply> DEMOTE_NODE =
      membershipChange(ClusterGrpc.getDemoteNodeMethod())
          .command(request -> nodeCommand("demote", request.getNode(), request.getForce()))
          .onLeader((member, request, context) -> member.cluster().demote(request, context));

  public static final AdminCall<DrainNodeRequest, MembershipReply> DRAIN_NODE =
      change(ClusterGrpc.getDrainNodeMethod())
          .command(request -> nodeCommand("drain", request.getNode(), false))
          .onNamedMember(
              DrainNodeRequest::getNode, (member, _, context) -> member.cluster().drain(context));

  public static final AdminCall<UndrainNodeRequest, MembershipReply> UNDRAIN_NODE =
      change(ClusterGrpc.getUndrainNodeMethod())
          .command(request -> nodeCommand("undrain", request.getNode(), false))
          .onNamedMember(UndrainNodeRequest::getNode, (member, _, _) -> member.cluster().undrain());

  public static final AdminCall<StartScrubRequest, ScrubReport> START_SCRUB =
      AdminCall.of(ClusterGrpc.getStartScrubMethod(), UNCONFIRMED_ADMIN)
          .command(_ -> "scrub")
          .onLeader((member, request, _) -> member.cluster().scrub(request.getNode()));

  public static final AdminCall<GetScrubRequest, ScrubReport> GET_SCRUB =
      AdminCall.of(ClusterGrpc.getGetScrubMethod(), UNCONFIRMED_ADMIN)
          .command(_ -> "scrub")
          .onLeader((member, _, _) -> member.cluster().lastScrub().get());

  /**
   * A lossless promotion needs a quorum, and keeps every acknowledged revocation. The other members
   * do not check its caller though, so any call that weakens their durability or failover needs
   * confirmation.
   */
  public static final AdminCall<PromoteReplicaRequest, PromotionReply> PROMOTE_REPLICA =
      recovery(ClusterGrpc.getPromoteReplicaMethod())
          .confirmIf(request -> request.getAcceptLoss() && !request.getDryRun())
          .command(request -> promoteCommand(request.getNode()))
          .onAnyMember((member, it, context) ->
              member.promote(Promotion.of(it, context.deadline()), context));

  public static final AdminCall<SetReplicationModeRequest, PromotionReply> SET_REPLICATION_MODE =
      recovery(ClusterGrpc.getSetReplicationModeMethod())
          .command(AdminCallTable::modeCommand)
          .onAnyMember((member, request, context) -> member.setMode(request, context.deadline()));

  public static final AdminCall<SetAutoFailoverRequest, PromotionReply> SET_AUTO_FAILOVER =
      recovery(ClusterGrpc.getSetAutoFailoverMethod())
          .confirmIf(request -> !request.getEnabled() && !request.getDryRun())
          .command(_ -> "replication auto-failover off")
          .onAnyMember((member, it, context) ->
              member.promote(Promotion.of(it, context.deadline()), context));

  public static final AdminCall<RecoverClusterRequest, PromotionReply> RECOVER_CLUSTER =
      recovery(ClusterGrpc.getRecoverClusterMethod())
          .confirmIf(request -> !request.getDryRun())
          .command(request -> "recover quorum" + (request.getAcceptLoss() ? " --accept-loss" : ""))
          .onAnyMember((member, it, context) ->
              member.promote(Promotion.of(it, context.deadline()), context));

  public static final AdminCall<RestoreClusterRequest, PromotionReply> RESTORE_CLUSTER =
      recovery(ClusterGrpc.getRestoreClusterMethod())
          .confirmIf(request -> request.getAcceptLoss() && !request.getDryRun())
          .command(request -> restoreCommand("REPOSITORY", request.getIndex()))
          .onAnyMember((member, request, _) -> member.restore(request));

  /** Needs no confirmation, because it repairs a halted node with the leader's data. */
  public static final AdminCall<StartResyncRequest, ResyncReply> START_RESYNC =
      recovery(ClusterGrpc.getStartResyncMethod())
          .confirmIf(_ -> false)
          .onAnyMember((member, _, _) -> member.resync().copyLeader());

  public static final AdminCall<GetResyncRequest, ResyncReply> GET_RESYNC =
      recovery(ClusterGrpc.getGetResyncMethod())
          .confirmIf(_ -> false)
          .onAnyMember((member, _, _) -> member.resync().progress());

  public static final AdminCall<StageBackupRequest, ResyncReply> STAGE_BACKUP =
      recovery(ClusterGrpc.getStageBackupMethod())
          .command(request -> restoreCommand(request.getRepository(), request.getIndex()))
          .onAnyMember((member, request, _) -> member.resync().stageBackup(request));

  public static final AdminCall<DiscardBackupRequest, ResyncReply> DISCARD_BACKUP =
      recovery(ClusterGrpc.getDiscardBackupMethod())
          .onAnyMember((member, _, _) -> member.resync().discardBackup());

  /** Only a mirror changes anything, and it confirms the request itself. */
  public static final AdminCall<PromoteMirrorRequest, PromoteMirrorReply> PROMOTE_MIRROR =
      change(ClusterGrpc.getPromoteMirrorMethod())
          .alwaysServed()
          .confirmIf(_ -> false)
          .onAnyNode((node, request, context) -> node.promoteMirror(request, context.caller()));

  /** Needs no confirmation, because the list reveals no data. */
  public static final AdminCall<ListRollbacksRequest, RollbackList> LIST_ROLLBACKS =
      AdminCall.of(ClusterGrpc.getListRollbacksMethod(), UNCONFIRMED_ADMIN)
          .alwaysServed()
          .confirmIf(_ -> false)
          .onAnyNode((node, _, _) -> node.rollbacks().list());

  public static final AdminCall<ReadRollbackRequest, ReadRollbackReply> READ_ROLLBACK =
      rollback(ClusterGrpc.getReadRollbackMethod(), ReadRollbackRequest::getName)
          .onAnyNode((node, request, _) -> node.rollbacks().read(request));

  public static final AdminCall<RecordReplayWritesRequest, UpdateRollbackReply>
      RECORD_REPLAY_WRITES =
          rollback(ClusterGrpc.getRecordReplayWritesMethod(), RecordReplayWritesRequest::getName)
              .onAnyNode((node, request, _) -> node.rollbacks().recordReplayWrites(request));

  public static final AdminCall<MarkReplayedRequest, UpdateRollbackReply> MARK_REPLAYED =
      rollback(ClusterGrpc.getMarkReplayedMethod(), MarkReplayedRequest::getName)
          .onAnyNode((node, request, _) -> node.rollbacks().markReplayed(request.getName()));

  public static final AdminCall<MeasureDiskRequest, DirectoryUsage> MEASURE_DISK =
      AdminCall.of(ClusterGrpc.getMeasureDiskMethod(), CLUSTER_READ)
          .alwaysServed()
          .onAnyNode((node, _, _) -> node.disk().measure());

  public static final AdminCall<CompactDiskRequest, DirectoryUsage> COMPACT_DISK =
      AdminCall.of(ClusterGrpc.getCompactDiskMethod(), CLUSTER_ADMIN)
          .alwaysServed()
          .onAnyNode((node, _, _) -> {
            node.compact();
            return node.disk().measure();
          });

  public static final AdminCall<ReplicationSettings, ReplicationConfigured> CONFIGURE_REPLICATION =
      AdminCall.of(ClusterGrpc.getConfigureReplicationMethod(), CLUSTER_ADMIN)
          .alwaysServed()
          .onAnyMember((member, request, _) -> member.configure(request));

  public static final AdminCall<WhoAmIRequest, WhoAmIReply> WHO_AM_I =
      AdminCall.of(AuthGrpc.getWhoAmIMethod(), AUTHENTICATED)
          .alwaysServed()
          .onAnyNode((node, _, context) -> node.authorizer().whoAmI(context.caller()));

  /** Needs no confirmation, because the read is linearizable. */
  public static final AdminCall<GetPolicyRequest, AuthPolicy> GET_POLICY =
      AdminCall.of(AuthGrpc.getGetPolicyMethod(), UNCONFIRMED_ADMIN)
          .confirmIf(_ -> false)
          .onAnyNode((node, _, context) -> AuthAdmin.withoutHashes(node.policy(context).join()));

  public static final AdminCall<ChangePolicyRequest, ChangePolicyReply> CHANGE_POLICY =
      AdminCall.of(AuthGrpc.getChangePolicyMethod(), UNCONFIRMED_ADMIN)
          .before((member, request, context) -> member.auth().check(request.getChange(), context))
          .after((member, reply, context) -> member.auth().awaitApplied(reply.getIndex(), context))
          .command(request -> AuthAdmin.commandOf(request.getChange()))
          .onLeader(
              (member, request, context) -> member.auth().propose(request.getChange(), context));

  private AdminCallTable() {}

  /** Returns all entries, which are the public constants of this class. */
  public static List<AdminCall<?, ?>> all() {
    List<AdminCall<?, ?>> calls = new ArrayList<>();
    for (Field field : AdminCallTable.class.getFields()) {
      try {
        calls.add((AdminCall<?, ?>) field.get(null));
      } catch (IllegalAccessException e) {
        throw new LinkageError("cannot read " + field, e);
      }
    }
    return calls;
  }

  private static <Q extends Message, A extends Message> AdminCall.Builder<Q, A> change(
      MethodDescriptor<Q, A> method) {
    return AdminCall.of(method, UNCONFIRMED_ADMIN).timeout(CHANGE_TIMEOUT);
  }

  /** Each member checks for an isolation, because an isolated leader would not respond. */
  private static <Q extends Message> AdminCall.Builder<Q, MembershipReply> membershipChange(
      MethodDescriptor<Q, MembershipReply> method) {
    return change(method).before((member, _, _) -> member.cluster().isolation().requireNone());
  }

  /** Starts a call that a member must serve while it is waiting for a new primary. */
  private static <Q extends Message, A extends Message> AdminCall.Builder<Q, A> recovery(
      MethodDescriptor<Q, A> method) {
    return change(method).alwaysServed().before((member, _, _) -> member.requireStarted());
  }

  private static <Q extends Message, A extends Message> AdminCall.Builder<Q, A> rollback(
      MethodDescriptor<Q, A> method, Function<Q, String> name) {
    return AdminCall.of(method, UNCONFIRMED_ADMIN)
        .alwaysServed()
        .command(request -> CommandText.of("rollback", "show", name.apply(request)));
  }

  private static String nodeCommand(String action, String node, boolean force) {
    return CommandText.of("node", action, node, force ? "--force" : "");
  }

  private static String promoteCommand(String node) {
    return CommandText.of("failover", node.isEmpty() ? "" : "--to", node, "--accept-loss");
  }

  private static String modeCommand(SetReplicationModeRequest request) {
    return CommandText.of("replication", "mode", request.getMode())
        + (request.getSyncQuorum() == 0 ? "" : " --sync-quorum " + request.getSyncQuorum())
        + (request.getAcceptLoss() ? " --accept-loss" : "");
  }

  private static String restoreCommand(String repository, long index) {
    return "backup restore %s --in-place --index %d --accept-loss"
        .formatted(CommandText.quote(repository), index);
  }
}
