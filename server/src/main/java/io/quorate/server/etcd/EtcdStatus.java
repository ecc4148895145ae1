package io.quorate.server.etcd;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.quorate.etcd.proto.AlarmRequest;
import io.quorate.etcd.proto.AlarmResponse;
import io.quorate.etcd.proto.AlarmType;
import io.quorate.etcd.proto.DefragmentRequest;
import io.quorate.etcd.proto.DefragmentResponse;
import io.quorate.etcd.proto.MemberListRequest;
import io.quorate.etcd.proto.MemberListResponse;
import io.quorate.etcd.proto.StatusRequest;
import io.quorate.etcd.proto.StatusResponse;
import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.admission.Admission;
import io.quorate.server.api.Caller;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.Rule;
import io.quorate.status.NodeState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Serves the member list, and this member's status, alarms and defragmentation. */
record EtcdStatus(Admission admission) {
  private static final String DEFRAGMENT = "etcdserverpb.Maintenance/Defragment";

  /**
   * Replaces a size that the caller may not see. It is not 0, because etcdctl 3.6 divides by it.
   */
  private static final long HIDDEN_SIZE = 1;

  /** A cheap linearizable read that every user may make. */
  private static final ReadRequest BARRIER =
      ReadRequest.newBuilder().setHistory(Empty.getDefaultInstance()).build();

  void register(EtcdRouter router) {
    router.unary("MemberList", MemberListRequest.getDefaultInstance(), this::memberList);
    router.unary(
        "Status",
        StatusRequest.getDefaultInstance(),
        (_, call) -> CompletableFuture.supplyAsync(() -> status(call), AsyncCalls.SCANS));
    router.unary(
        "Defragment", DefragmentRequest.getDefaultInstance(), (_, call) -> defragment(call));
    router.unary(
        "Alarm",
        AlarmRequest.getDefaultInstance(),
        (request, call) ->
            CompletableFuture.supplyAsync(() -> alarms(request, call.member()), AsyncCalls.SCANS));
  }

  private CompletableFuture<MemberListResponse> memberList(
      MemberListRequest request, EtcdCall call) {
    if (!request.getLinearizable()
        && admission.authorizer().isEnforced()
        && !admission.authorizer().maySeeProbeReason(call.caller())) {
      return CompletableFuture.completedFuture(members(call, false));
    }
    var _ = admission.authenticate(call.caller(), "etcdserverpb.Cluster/MemberList");
    return request.getLinearizable()
        ? call.read(BARRIER).thenApply(_ -> members(call, true))
        : CompletableFuture.completedFuture(members(call, true));
  }

  /** Lists the members, with the scheme that the caller is using. */
  private static MemberListResponse members(EtcdCall call, boolean authenticated) {
    EtcdMember self = call.member();
    Membership membership = self.raft.membership();
    String scheme = call.isEncrypted() ? "https://" : "http://";
    var response = MemberListResponse.newBuilder().setHeader(self.header(0));
    List<PeerAddress> peers = new ArrayList<>(membership.peers());
    peers.sort(Comparator.comparingLong(peer -> EtcdMember.id(peer.id())));
    for (PeerAddress peer : peers) {
      var member =
          response
              .addMembersBuilder()
              .setID(EtcdMember.id(peer.id()))
              .setIsLearner(!membership.voters().contains(peer.id()));
      String address = self.addressOf(peer);
      if (!address.isEmpty()) {
        member.addClientURLs(scheme + address);
      }
      if (authenticated) {
        member.setName(peer.name()).addPeerURLs(scheme + peer.raft());
      }
    }
    return response.build();
  }

  /** Does not wait for the compaction, because etcdctl would time out after 5 s. */
  private CompletableFuture<DefragmentResponse> defragment(EtcdCall call) {
    Authorizer authorizer = admission.authorizer();
    Caller admin = authorizer.authorize(call.caller(), Rule.CLUSTER_ADMIN, DEFRAGMENT);
    EtcdMember member = call.member();
    var started =
        CompletableFuture.runAsync(
            () -> {
              authorizer.confirm(
                  admin, "node compact " + member.raft.membership().nameOf(member.raft.self()));
              member.startCompaction.run();
            },
            AsyncCalls.VIRTUAL_THREADS);
    authorizer
        .audit()
        .adminAction(admin, DEFRAGMENT, JsonNodeFactory.instance.objectNode(), started);
    return started.thenApply(_ -> DefragmentResponse.getDefaultInstance());
  }

  private StatusResponse status(EtcdCall call) {
    EtcdMember member = call.member();
    NodeStatus status = member.status.get();
    long size =
        admission.authorizer().readsCluster(call.caller()) ? status.getDataBytes() : HIDDEN_SIZE;
    var header = member.header();
    var response =
        StatusResponse.newBuilder()
            .setHeader(header)
            .setVersion(EtcdProtocol.VERSION)
            .setDbSize(size)
            .setDbSizeInUse(size)
            .setRaftTerm(header.getRaftTerm())
            .setRaftIndex(status.getCommitIndex())
            .setRaftAppliedIndex(status.getAppliedIndex())
            .setIsLearner(!status.getVoter());
    String leader = member.raft.leadership().leader();
    if (leader.isEmpty() || !member.hasLeader.getAsBoolean()) {
      response.addErrors(EtcdError.NO_LEADER.text());
    } else {
      response.setLeader(EtcdMember.id(leader));
    }
    if (NodeState.of(status) == NodeState.DISK_FULL) {
      response.addErrors("memberID:" + header.getMemberId() + " alarm:NOSPACE");
    }
    return response.build();
  }

  private static AlarmResponse alarms(AlarmRequest request, EtcdMember member) {
    if (request.getAction() != AlarmRequest.AlarmAction.GET) {
      throw EtcdError.unsupported(
          "alarms are raised and cleared automatically; see `quorate status` for their cause");
    }
    var response = AlarmResponse.newBuilder().setHeader(member.header());
    if (request.getAlarm() != AlarmType.CORRUPT
        && NodeState.of(member.status.get()) == NodeState.DISK_FULL) {
      response
          .addAlarmsBuilder()
          .setMemberID(response.getHeader().getMemberId())
          .setAlarm(AlarmType.NOSPACE);
    }
    return response.build();
  }
}
