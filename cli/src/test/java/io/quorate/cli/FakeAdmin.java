package io.quorate.cli;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Difference;
import io.quorate.proto.v1.DrainNodeRequest;
import io.quorate.proto.v1.Election;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetScrubRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.OkToStopRequest;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromoteReplicaRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.RecoverClusterRequest;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.SetAutoFailoverRequest;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.proto.v1.StartScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.proto.v1.UndrainNodeRequest;
import io.quorate.status.ClusterStatusSummarizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The cluster administration service of a {@link FakeCluster}. Tests use it to simulate failures
 * and leader changes.
 */
public final class FakeAdmin extends ClusterGrpc.ClusterImplBase {
  private static final Context.Key<String> SERVER = Context.key("server");
  private static final Context.Key<String> CLIENT = Context.key("client");

  private final FakeCluster cluster;
  private String isolated = "";
  private String leader = "n1";
  private long term = 3;
  private boolean writable = true;
  private String down = "";
  private String flapping = "";
  private String lagging = "";
  private String region = "";
  private String standby = "";
  private volatile String drained = "";
  private boolean unknownRisk;
  private boolean appointedPrimary;
  private int statusRequests;
  private int okToStopRejections;
  private volatile boolean ignoresDrains;
  private volatile long drainTimeoutMs;
  private volatile long promotionDeadlineSeconds;
  private boolean hideMembers;
  private final List<MirrorStatus> mirrors = new ArrayList<>();
  private final List<Election> elections = new ArrayList<>();

  FakeAdmin(FakeCluster cluster) {
    this.cluster = cluster;
    elections.add(
        Election.newBuilder()
            .setTimeMs(1_750_000_000_000L)
            .setTerm(3)
            .setFrom("n3")
            .setTo("n1")
            .setTrigger("process_lost")
            .setCause("the process of n3 ended")
            .setDetectedMs(12)
            .setElectedMs(80)
            .setUnavailableMs(95)
            .setKind("process_exit")
            .setVotes(2)
            .setInheritedEntries(4)
            .setUnknownEntries(-1)
            .build());
  }

  /** Returns a gRPC service definition that responds as the node with the given name. */
  ServerServiceDefinition servedBy(String node) {
    return ServerInterceptors.intercept(
        this,
        new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            String client =
                headers.get(Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER));
            return Contexts.interceptCall(
                Context.current().withValues(SERVER, node, CLIENT, client), call, headers, next);
          }
        });
  }

  /** Partitions a node from the other nodes, but not from clients. */
  public synchronized void isolate(String node) {
    isolated = node;
  }

  private boolean isVisible(String node) {
    return isolated.equals(node) == isolated.equals(SERVER.get());
  }

  synchronized String leader() {
    return leader;
  }

  /**
   * Sets the leader term that the fake cluster reports. The argument is in the wire format, which
   * packs the epoch (the tenure of a primary) and the term into one number.
   */
  public synchronized void setTerm(long rawTerm) {
    term = rawTerm;
  }

  /**
   * Makes the cluster status report that an unknown number of acknowledged writes is not yet
   * replicated. A real leader reports this after a restore.
   */
  public synchronized void reportUnknownRisk() {
    unknownRisk = true;
  }

  /**
   * Simulates a cluster in primary-replica mode, with asynchronous replication and without
   * automatic failover.
   */
  public synchronized void appointPrimary() {
    appointedPrimary = true;
  }

  /** Sets the region of node n3. The other nodes have no region. */
  public synchronized void setRegion(String name) {
    region = name;
  }

  /** Adds a mirror to the cluster status. */
  public synchronized void addMirror(MirrorStatus.Builder mirror) {
    mirrors.add(mirror.build());
  }

  /** Reports the status as a mirror does when it cannot reach the cluster. */
  public synchronized void hideMembers() {
    loseQuorum();
    hideMembers = true;
  }

  /** Gives a node the read weight 0. */
  public synchronized void makeStandby(String node) {
    standby = node;
  }

  /** Simulates an unreachable follower. */
  public synchronized void disconnect(String node) {
    down = node;
  }

  /**
   * Simulates a node that has just rejoined the cluster. Status responses alternate between
   * reporting the node as reachable and as unreachable.
   */
  public synchronized void flap(String node) {
    flapping = node;
  }

  /**
   * Makes the next {@code times} ok-to-stop checks report that stopping a node is unsafe, as
   * happens just after a node has rejoined the cluster.
   */
  public synchronized void rejectOkToStop(int times) {
    okToStopRejections = times;
  }

  /** Simulates a follower that lags far behind. */
  public synchronized void lag(String node) {
    lagging = node;
  }

  /** Simulates the loss of a majority of the voters. */
  public synchronized void loseQuorum() {
    writable = false;
    leader = "";
  }

  @Override
  public synchronized void status(StatusRequest request, StreamObserver<ClusterStatus> reply) {
    var unreachable = statusRequests++ % 2 == 1 && !flapping.isEmpty() ? flapping : down;
    var status =
        ClusterStatus.newBuilder()
            .setCluster("quorate")
            .setReportedBy(SERVER.get())
            .setMode("consensus")
            .setEpoch(1)
            .setTerm(term)
            .setLeader(isVisible(leader) || leader.isEmpty() ? leader : "")
            .setCommitIndex(cluster.store().index())
            .setFailureTolerance(writable && unreachable.isEmpty() ? 1 : 0)
            .setWritable(writable && isVisible(leader))
            .setReason(writable ? "" : "no leader: 2 of 3 voters do not answer");
    if (appointedPrimary)
      status.setMode("primary-replica").getReplicationBuilder().setMode("async");
    if (unknownRisk) status.getUnreplicatedBuilder().setAgeMs(-1);
    for (var i = 0; i < 3; i++) {
      var name = "n" + (i + 1);
      status.addNodes(
          NodeStatus.newBuilder()
              .setId(name)
              .setAddress(cluster.address(i))
              .setRole(name.equals(leader) ? "leader" : "follower")
              .setVoter(true)
              .setState(name.equals(drained) ? "draining" : "running")
              .setReachable((writable || i == 0) && !name.equals(unreachable) && isVisible(name))
              .setTerm(term)
              .setNodeId("id-" + (i + 1))
              .setReplicaState(name.equals(leader) ? "" : replicaState(name, unreachable))
              .setLagEntries(i)
              .setLagMs(i == 0 ? 0 : 12)
              .setRegion(i == 2 ? region : "")
              .setReadWeight(name.equals(standby) ? 0 : 1)
              .setStandby(name.equals(standby) ? "warm" : name.equals(leader) ? "" : "hot")
              .setDataBytes(3 << 19)
              .setVersion("0.1.0"));
    }
    if (hideMembers) status.clearNodes();
    respond(reply, ClusterStatusSummarizer.addTo(status.addAllMirrors(mirrors)).build());
  }

  private String replicaState(String node, String unreachable) {
    if (node.equals(unreachable) || !isVisible(node)) return "disconnected";
    return lagging.equals(node) ? "lagging" : "connected";
  }

  @Override
  public void localStatus(LocalStatusRequest request, StreamObserver<NodeStatus> reply) {
    respond(reply, NodeStatus.newBuilder().setId(SERVER.get()).build());
  }

  @Override
  public void transferLeadership(TransferRequest request, StreamObserver<LeaderChange> reply) {
    if (!request.getNode().matches("n[123]")) {
      reject(reply, ErrorCode.NOT_FOUND, "there is no voter " + request.getNode());
      return;
    }
    respond(reply, change(request.getNode()));
  }

  @Override
  public synchronized void stepDown(StepDownRequest request, StreamObserver<LeaderChange> reply) {
    respond(reply, change(leader.equals("n1") ? "n2" : "n1"));
  }

  @Override
  public synchronized void isolateLeader(
      IsolateLeaderRequest request, StreamObserver<IsolateLeaderReply> reply) {
    var isolation = IsolateLeaderReply.newBuilder().setNode(leader).setTerm(term);
    var _ = change(leader.equals("n1") ? "n2" : "n1");
    respond(reply, isolation.setDurationMs(5000).build());
  }

  private synchronized LeaderChange change(String next) {
    var previous = leader;
    if (next.equals(previous)) {
      return LeaderChange.newBuilder().setLeader(next).setPrevious(next).setTerm(term).build();
    }
    leader = next;
    term++;
    elections.addFirst(
        Election.newBuilder()
            .setTimeMs(System.currentTimeMillis())
            .setTerm(term)
            .setFrom(previous)
            .setTo(next)
            .setTrigger("step_down")
            .setCause(previous + " was told to step down")
            .setDetectedMs(5)
            .setElectedMs(7)
            .setUnavailableMs(20)
            .build());
    return LeaderChange.newBuilder()
        .setLeader(next)
        .setPrevious(previous)
        .setTerm(term)
        .setDurationMs(42)
        .build();
  }

  @Override
  public synchronized void elections(ElectionsRequest request, StreamObserver<ElectionList> reply) {
    respond(reply, ElectionList.newBuilder().addAllElections(elections).build());
  }

  @Override
  public void addNode(AddNodeRequest request, StreamObserver<MembershipReply> reply) {
    respond(
        reply,
        MembershipReply.newBuilder()
            .setNode("n4")
            .addVoters("n1")
            .addLearners("n4")
            .setMessage(request.getRole() + " at " + request.getAddress() + " by " + CLIENT.get())
            .build());
  }

  /** Simulates a node that accepts drain and undrain requests but never responds. */
  public void ignoreDrains() {
    ignoresDrains = true;
  }

  /** Returns the time that the last drain or undrain request had left when it arrived. */
  public long drainTimeoutMs() {
    return drainTimeoutMs;
  }

  @Override
  public void drainNode(DrainNodeRequest request, StreamObserver<MembershipReply> reply) {
    setDrained(request.getNode(), "drained by ", reply);
  }

  @Override
  public void undrainNode(UndrainNodeRequest request, StreamObserver<MembershipReply> reply) {
    setDrained("", "undrained by ", reply);
  }

  private void setDrained(String node, String result, StreamObserver<MembershipReply> reply) {
    drainTimeoutMs =
        Objects.requireNonNull(Context.current().getDeadline())
            .timeRemaining(TimeUnit.MILLISECONDS);
    if (ignoresDrains) return;
    drained = node;
    respond(reply, MembershipReply.newBuilder().setMessage(result + CLIENT.get()).build());
  }

  /** Promotes a replica. The promotion may lose writes if the old primary is unreachable. */
  @Override
  public synchronized void promoteReplica(
      PromoteReplicaRequest request, StreamObserver<PromotionReply> reply) {
    recordPromotionDeadline();
    var lossy = leader.isEmpty() || leader.equals(isolated);
    var plan = lossy ? "Writes may be lost" : "No writes will be lost";
    if (lossy && !request.getDryRun() && !request.getAcceptLoss()) {
      reject(reply, ErrorCode.REFUSED, plan + ". To accept the loss, repeat with --accept-loss");
      return;
    }
    var to = request.getNode().isEmpty() ? "n2" : request.getNode();
    var promotion =
        PromotionReply.newBuilder()
            .setTo(to)
            .setDone(!request.getDryRun())
            .setDataLossPossible(lossy);
    respond(
        reply,
        promotion.setMessage(request.getDryRun() ? plan : to + " is now the primary").build());
  }

  @Override
  public void recoverCluster(RecoverClusterRequest request, StreamObserver<PromotionReply> reply) {
    var promotion = PromoteReplicaRequest.newBuilder().setAcceptLoss(request.getAcceptLoss());
    promoteReplica(promotion.setDryRun(request.getDryRun()).build(), reply);
  }

  @Override
  public void setAutoFailover(
      SetAutoFailoverRequest request, StreamObserver<PromotionReply> reply) {
    promoteReplica(PromoteReplicaRequest.getDefaultInstance(), reply);
  }

  @Override
  public void setReplicationMode(
      SetReplicationModeRequest request, StreamObserver<PromotionReply> reply) {
    recordPromotionDeadline();
    respond(reply, PromotionReply.newBuilder().setMessage("mode " + request.getMode()).build());
  }

  private void recordPromotionDeadline() {
    promotionDeadlineSeconds =
        Objects.requireNonNull(Context.current().getDeadline()).timeRemaining(TimeUnit.SECONDS);
  }

  /** Returns the time that the last request for a promotion had left when it arrived. */
  public long promotionDeadlineSeconds() {
    return promotionDeadlineSeconds;
  }

  @Override
  public void removeNode(RemoveNodeRequest request, StreamObserver<MembershipReply> reply) {
    if (!request.getForce()) {
      reject(reply, ErrorCode.REFUSED, "removing " + request.getNode() + " leaves no quorum");
      return;
    }
    respond(reply, MembershipReply.newBuilder().setNode(request.getNode()).addVoters("n1").build());
  }

  @Override
  public synchronized void okToStop(OkToStopRequest request, StreamObserver<OkToStopReply> reply) {
    var ok = request.getNode().equals("n3") && okToStopRejections-- <= 0;
    respond(
        reply,
        OkToStopReply.newBuilder()
            .setOk(ok)
            .setReason(ok ? "" : "the quorum would be lost")
            .addConsequences("writes stop")
            .build());
  }

  private static <T> void respond(StreamObserver<T> reply, T value) {
    reply.onNext(value);
    reply.onCompleted();
  }

  private static void reject(StreamObserver<?> reply, ErrorCode code, String message) {
    reject(
        reply,
        Error.newBuilder()
            .setCode(code)
            .setOutcome(Outcome.NOT_APPLIED)
            .setMessage(message)
            .build());
  }

  /** Fails a unary call the way a real node does, with the error in the trailers. */
  static void reject(StreamObserver<?> reply, Error error) {
    reply.onError(
        StatusDetails.attach(
            Status.FAILED_PRECONDITION.withDescription(error.getMessage()), error));
  }

  @Override
  public void startScrub(StartScrubRequest request, StreamObserver<ScrubReport> reply) {
    respond(reply, ScrubReport.newBuilder().setResult("running").build());
  }

  /**
   * Returns a fixed result for a scrub (a comparison of the nodes' data), in which one key is
   * missing on node n2.
   */
  @Override
  public void getScrub(GetScrubRequest request, StreamObserver<ScrubReport> reply) {
    var difference =
        Difference.newBuilder()
            .setKind("key")
            .setKey(ByteString.copyFromUtf8("user:1"))
            .addDivergent("n2")
            .addAbsent("n2")
            .setGroups("n1, n3 | n2");
    respond(
        reply,
        ScrubReport.newBuilder()
            .setResult("mismatch")
            .setIndex(7)
            .setKeys(3)
            .addDifferences(difference)
            .build());
  }

  @Override
  public void configureReplication(
      ReplicationSettings settings, StreamObserver<ReplicationConfigured> reply) {
    reply.onNext(
        ReplicationConfigured.newBuilder()
            .setMessage(
                "%s of %s, heartbeat %d s"
                    .formatted(
                        settings.getRole(),
                        settings.getPrimaryAddress(),
                        settings.getHeartbeatIntervalS()))
            .build());
    reply.onCompleted();
  }
}
