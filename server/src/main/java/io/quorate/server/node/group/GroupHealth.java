package io.quorate.server.node.group;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.health.DiskProbe;
import io.quorate.server.health.HealthMonitor;
import io.quorate.server.health.MemberHealth;
import io.quorate.server.health.PeerLinks;
import io.quorate.server.health.Watchdog;
import io.quorate.server.peer.PeerConnectionManager;
import io.quorate.server.raft.Leadership;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.rpc.Dialer;
import io.quorate.status.FaultKind;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.helpers.NOPLogger;

/** Creates and connects the components that monitor this member's health. */
final class GroupHealth {
  /**
   * The connections for large probes are opened by those probes, and need no retries of their own.
   */
  private static final Duration PROBE_RECONNECT_DELAY = Duration.ofHours(1);

  /** How often the sizes and settings in this member's reports are refreshed. */
  private static final Duration DETAILS_INTERVAL = Duration.ofSeconds(5);

  final DiskProbe disk;
  final PeerLinks links;
  final HealthMonitor monitor;
  final MemberHealth member;

  private final GroupCoreComponents core;

  GroupHealth(
      GroupCoreComponents core, RequestPipeline requests, LeaderStepDownHandler leadership) {
    this.core = core;
    RatisGroup replicator = core.replicator;
    this.disk =
        core.resources.add(
            new DiskProbe(
                core.config.dataDir(),
                core.config.get(StorageSettings.STALL_TIMEOUT),
                core.config.interceptors(DiskProbe.Interceptor.class)));
    var watchdog =
        new Watchdog(
            core.config.get(MonitoringSettings.STUCK_TIMEOUT),
            disk,
            () ->
                core.isDiskFull()
                    || core.state.haltReason() != null
                    || core.supervisor.stopReason().isPresent(),
            core.node.exit());
    // After a restart, an entry that was already in the log would only block the thread again.
    watchdog.watch("applies entries", replicator.log().applier(), replicator.log()::hasReplayed);
    watchdog.watch("proposes entries", core.proposer.progress());
    watchdog.watch("checks the Raft member", replicator.memberLock());
    watchdog.watch("runs periodic tasks", core.ticker.progress());
    var largeProbes =
        core.resources.add(
            new PeerConnectionManager(
                replicator,
                Dialer.of(core.node.security(), core.config),
                core.ticker,
                PROBE_RECONNECT_DELAY,
                NOPLogger.NOP_LOGGER));
    this.links =
        new PeerLinks(
            replicator,
            core.peerConnections,
            largeProbes,
            core.node.ratis()::connect,
            core.node.security().resolver()::failingNames);
    this.monitor =
        new HealthMonitor(
            replicator, watchdog, disk, links, requests.readProbe, leadership::requestElection);
    this.member =
        new MemberHealth(
            monitor,
            replicator,
            core.state,
            core.supervisor,
            core.fetcher,
            requests.reader::areReadsBlocked,
            core::isDiskFull);
    core.dispatcher.onRequest(
        KindCase.HEALTH,
        (peer, frame) ->
            CompletableFuture.completedFuture(
                PeerFrame.newBuilder().setHealth(monitor.onProbe(peer, frame.getHealth()))));
    core.statusFields.add(status -> status.addAllFaults(monitor.faults()));
    core.metrics.faults(kind -> monitor.fault(kind).isPresent());
    core.metrics.proposals(
        core.proposer::queued,
        () ->
            requests.admitsWrites()
                && monitor.faults().stream().map(FaultKind::of).noneMatch(FaultKind::stopsWrites));
  }

  /** Starts the monitor, and makes it the first component of the group to be closed. */
  void start(NodeStatusPopulator populator) {
    // The details are refreshed in the background, because that lists files.
    LoadingCache<NodeStatusPopulator, NodeStatus> details =
        CacheBuilder.newBuilder()
            .refreshAfterWrite(DETAILS_INTERVAL)
            .build(
                CacheLoader.asyncReloading(
                    CacheLoader.from(NodeStatusPopulator::summary), NodeThreads.virtual()::start));
    core.resources.add(monitor).start(() -> describe(details.getUnchecked(populator).toBuilder()));
  }

  private NodeStatus describe(NodeStatus.Builder status) {
    Leadership leadership = core.replicator.leadership();
    status
        .setRole(core.witness ? NodeRole.WITNESS.label() : leadership.role().label())
        .setTerm(leadership.term())
        .setLeader(
            leadership.leader().isEmpty()
                ? ""
                : core.replicator.membership().nameOf(leadership.leader()))
        .setLeaderReady(leadership.ready())
        .setAppliedIndex(Math.max(0, core.state.applied().index()))
        .setWallMs(System.currentTimeMillis())
        .setState(NodeState.RUNNING.label());
    member.describe(status);
    return status.build();
  }
}
