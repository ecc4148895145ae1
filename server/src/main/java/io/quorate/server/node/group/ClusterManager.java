package io.quorate.server.node.group;

import io.quorate.command.Command;
import io.quorate.proto.internal.v1.FailureReportReply;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.v1.Topology;
import io.quorate.server.admin.AdminForwarder;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.ClusterRegistry;
import io.quorate.server.cluster.CommandProposer;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.StateMachineClusterRegistry;
import io.quorate.server.cluster.admin.ActivityService;
import io.quorate.server.cluster.admin.AuthAdmin;
import io.quorate.server.cluster.admin.ClusterAdmin;
import io.quorate.server.cluster.admin.LoadService;
import io.quorate.server.cluster.admin.MemberResponses;
import io.quorate.server.cluster.election.DrainState;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.cluster.election.LeaderIsolation;
import io.quorate.server.cluster.election.LeadershipLossReporter;
import io.quorate.server.cluster.election.LocalElectionObservations;
import io.quorate.server.cluster.election.RemoteLeaderFailureInvestigator;
import io.quorate.server.cluster.election.StallDiagnosis;
import io.quorate.server.cluster.membership.JoinService;
import io.quorate.server.cluster.membership.MemberRegistrar;
import io.quorate.server.cluster.membership.MembershipAdmin;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.cluster.membership.MembershipProposals;
import io.quorate.server.cluster.membership.MembershipReconciler;
import io.quorate.server.cluster.membership.OwnMembershipMonitor;
import io.quorate.server.cluster.membership.PeerHealth;
import io.quorate.server.cluster.status.LocalNodeStatusSupplier;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.concurrent.VirtualThreadExecutor;
import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.metrics.ActivityHistory;
import io.quorate.server.peer.GrpcPeerStatusClient;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.rpc.AsyncCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the membership, election history and status components behind the cluster API. */
final class ClusterManager implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.class);
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(200);

  final JoinService joinService;
  final NodeStatusPopulator statusDetails;
  final LocalNodeStatusSupplier localStatus;
  final GroupAdmin admin;

  private final GroupCoreComponents core;
  private final RatisGroup replicator;
  private final LocalElectionObservations signals;
  private final VirtualThreadExecutor threads;
  private final MemberRegistrar registration;
  private final MembershipReconciler reconciler;
  private final OwnMembershipMonitor admission;
  final DrainState drain;
  private final ElectionRecorder elections;
  private final ActivityHistory activity;

  ClusterManager(
      GroupCoreComponents core,
      LeaderStepDownHandler leadership,
      RequestPipeline requests,
      ConsistencyChecks checks,
      GroupHealth groupHealth,
      Supplier<Topology> topology) {
    this.core = core;
    this.replicator = core.replicator;
    this.signals =
        new LocalElectionObservations(
            replicator,
            new StallDiagnosis(replicator.elections().pauses(), groupHealth.disk::lastFault),
            core.config.electionTimeoutLimit().multipliedBy(2),
            core.config.get(ElectionSettings.TIMEOUT_MIN),
            core.memberCache::isWitness);
    RemoteLeaderFailureInvestigator failureReports =
        new RemoteLeaderFailureInvestigator(
            replicator,
            signals,
            core.failover,
            core.peerConnections,
            core.resources.add(new VirtualThreadExecutor("quorate-election-")));
    this.threads = new VirtualThreadExecutor("quorate-topology-");
    NodeProfile profile = core.node.profile();
    PeerHealth health = leadership.health;
    ClusterRegistry registry = new StateMachineClusterRegistry(core.state::view);
    CommandProposer proposals = newProposals(core, requests);
    MembershipChanger reconfiguration =
        new MembershipChanger(replicator, () -> leadership.intents.requireNoIsolation(replicator));
    this.registration =
        new MemberRegistrar(replicator, registry, proposals, health, leadership.self);
    this.reconciler =
        new MembershipReconciler(
            replicator, reconfiguration, registration, health, proposals, core.versions);
    this.admission =
        new OwnMembershipMonitor(
            profile, replicator, health, core.node.helloClient(), leadership.self, this::onRemoved);
    this.joinService =
        new JoinService(
            profile,
            replicator,
            health,
            registration,
            reconciler,
            core.node.authorizer()::hasUser,
            threads);
    this.drain = new DrainState(replicator, leadership.transfer);
    this.elections =
        new ElectionRecorder(
            replicator,
            registry,
            proposals,
            signals,
            leadership.intents,
            failureReports,
            InstantSource.system(),
            threads);
    this.statusDetails = new NodeStatusPopulator(core, groupHealth.member, checks.checker);
    this.localStatus =
        new LocalNodeStatusSupplier(
            profile,
            replicator,
            core.state,
            drain::isDraining,
            reconciler::pendingReasons,
            statusDetails::addTo);
    this.activity = core.metrics.newActivityHistory();
    StatusService statusService =
        new StatusService(
            profile.cluster(),
            replicator,
            localStatus,
            new GrpcPeerStatusClient(core.peerConnections),
            groupHealth.links::lastKnown);
    core.metrics.failureTolerance(statusService::localFailureTolerance);
    var isolation =
        new LeaderIsolation(
            replicator,
            reconfiguration,
            leadership.intents,
            leadership,
            new GrpcPeerStatusClient(core.peerConnections),
            core.dispatcher::onIsolationEnded,
            core.config.electionTimeoutLimit(),
            threads);
    var members =
        new MembershipAdmin(
            replicator, reconfiguration, registration, reconciler, health, proposals);
    boolean authRequired = core.config.get(SecuritySettings.AUTH_REQUIRED);
    this.admin =
        new GroupAdmin(
            new AdminForwarder(replicator, core.node.members()),
            new ClusterAdmin(
                replicator,
                statusService,
                leadership.transfer,
                isolation,
                drain,
                members,
                checks.scrub::start,
                checks.scrub::report),
            new AuthAdmin(core.state, requests.writes, core.node.security(), authRequired),
            elections,
            new ActivityService(replicator, core.peerConnections, activity::recent),
            new LoadService(
                core.node.load(),
                (request, deadline) ->
                    MemberResponses.collect(replicator, core.peerConnections, request, deadline),
                topology,
                core.node.authorizer()));
    registerPeerHandlers(failureReports);
    core.statusFields.add(
        status -> status.addAllWaitingReplacements(joinService.waitingReplacements()));
  }

  private static CommandProposer newProposals(GroupCoreComponents core, RequestPipeline requests) {
    return new MembershipProposals(
        command -> {
          if (command instanceof Command.RegisterNode node) {
            core.memberCache.onRegistrationProposed(node);
          }
          return core.proposer
              .propose(command, Deadline.after(GroupCoreComponents.PROPOSAL_TIMEOUT))
              .thenApply(Proposer.ProposalResult::applied);
        },
        requests::lacksReplicas,
        () -> core.replicator.leadership().term(),
        CompletableFuture.delayedExecutor(250, TimeUnit.MILLISECONDS));
  }

  private void registerPeerHandlers(RemoteLeaderFailureInvestigator failureReports) {
    core.dispatcher.onRequest(
        KindCase.STATUS_REQUEST,
        (_, _) ->
            CompletableFuture.completedFuture(PeerFrame.newBuilder().setStatus(localStatus.get())));
    core.dispatcher.onRequest(
        KindCase.ACTIVITY_REQUEST,
        (_, frame) -> {
          Duration window = Duration.ofMillis(frame.getActivityRequest().getWindowMs());
          return CompletableFuture.completedFuture(
              PeerFrame.newBuilder().setActivity(activity.recent(window)));
        });
    core.dispatcher.onRequest(
        KindCase.LOAD_QUERY,
        (_, frame) ->
            CompletableFuture.supplyAsync(
                () -> PeerFrame.newBuilder().setLoad(core.node.load().report(frame.getLoadQuery())),
                AsyncCalls.VIRTUAL_THREADS));
    core.dispatcher.onRequest(
        KindCase.FAILURE_REPORT_REQUEST,
        (peer, frame) ->
            failureReports
                .handleQuery(peer, frame.getFailureReportRequest())
                .thenApply(PeerFrame.newBuilder()::setFailureReport));
    core.dispatcher.onRequest(
        KindCase.FORMER_LEADER,
        (_, frame) ->
            elections
                .amend(frame.getFormerLeader())
                .thenApply(_ ->
                    PeerFrame.newBuilder()
                        .setFailureReport(FailureReportReply.getDefaultInstance())));
  }

  /** Starts the background tasks. Must be called after the local Raft member has started. */
  void start() throws IOException {
    core.node.hello().onGroupStarted(replicator, this::onHello);
    reconciler.start();
    admission.start();
    elections.start();
    LeadershipLossReporter report =
        new LeadershipLossReporter(
            replicator,
            signals,
            elections,
            () -> replicator.fenceReason().isEmpty(),
            this::report,
            System::nanoTime);
    core.every(REPORT_INTERVAL, report::poll);
    core.every(ActivityHistory.POLL_INTERVAL, activity::poll);
  }

  private void onHello(Identity from) {
    core.registry.onAnnouncement(PeerAddress.of(from));
    if (replicator.leadership().ready()) {
      threads.execute(() -> {
        try {
          registration.onHello(from);
        } catch (RequestException e) {
          LOG.debug(
              "could not update the registration of {} after its Hello request: {}",
              from.getName(),
              e.getMessage());
        }
      });
    }
  }

  /** Stops serving after the cluster has reported that it removed this node. */
  private void onRemoved(String reason) {
    try {
      core.node.directory().markRemoved(reason);
    } catch (UncheckedIOException e) {
      // The failure is tolerable, because the leader reports the removal again after a restart.
      LOG.warn("failed to record this node's removal in its data directory", e);
    }
    core.state.retire(reason);
    core.node.removalListener().onRemoved(reason);
  }

  private CompletableFuture<Void> report(String leader, FormerLeader report) {
    return core.peerConnections
        .request(
            leader,
            PeerFrame.newBuilder().setFormerLeader(report).build(),
            Deadline.after(Deadline.DEFAULT))
        .thenAccept(reply -> {});
  }

  @Override
  public void close() {
    admission.close();
    reconciler.close();
    drain.close();
    threads.close();
  }
}
