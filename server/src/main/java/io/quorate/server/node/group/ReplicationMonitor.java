package io.quorate.server.node.group;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.ClusterTime;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.internal.v1.Replicas;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.cluster.status.ReplicaStatusMapper;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.replication.consistency.ConfigurationChecker;
import io.quorate.server.replication.consistency.ConsistencyChecker;
import io.quorate.server.replication.monitor.ProgressReporter;
import io.quorate.server.replication.monitor.ProgressRequester;
import io.quorate.server.replication.monitor.ReplicaClassifier;
import io.quorate.server.replication.monitor.ReplicaLagMonitor;
import io.quorate.server.replication.monitor.ReplicaStatusPublisher;
import io.quorate.server.request.write.LargeWriteLimiter;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Measures replication lag. Each replica reports its progress to the leader, which broadcasts the
 * status of all replicas. Both messages also carry the digests and results of consistency checks,
 * and the broadcast carries the cluster time.
 */
final class ReplicationMonitor implements ProgressReporter.Source {
  final ReplicaStatusPublisher replicas;
  final ReplicaLagMonitor lagMonitor;

  private final GroupCoreComponents core;
  private final ConsistencyChecker consistencyChecker;
  private final ConfigurationChecker configurationChecker;

  private final ProgressReporter progress;
  private final BackgroundTask promptReport;

  ReplicationMonitor(GroupCoreComponents core, ConsistencyChecks checks) {
    this.core = core;
    this.consistencyChecker = checks.checker;
    this.configurationChecker = checks.configurations;
    ReplicaClassifier classifier = ReplicaClassifier.of(core.config);
    this.lagMonitor =
        new ReplicaLagMonitor(
            core.replicator,
            classifier,
            new ReplicaLagMonitor.LeaderPosition(
                () -> core.state.applied().index(),
                core::operations,
                core.replicator.log()::sinceNextCommitAfter,
                core.replicator.log()::bytesAfter,
                core.node.ratis()::bytesSent),
            core.memberCache::isWitness,
            System::nanoTime);
    core.measureMajoritySpaceWith(() ->
        lagMonitor.majorityBytesAboveReserve(
            applied -> core.state.largeWritesAfter(applied) * LargeWriteLimiter.MAX_COPIED_BYTES));
    this.replicas =
        new ReplicaStatusPublisher(
            core.replicator,
            classifier,
            lagMonitor,
            core.peerConnections,
            this::newBroadcast,
            core.memberCache::isWitness,
            () -> core.state.haltReason() != null,
            System::nanoTime);
    this.progress =
        new ProgressReporter(
            core.replicator,
            this,
            core.peerConnections,
            core.config.get(ReplicationSettings.HEARTBEAT_INTERVAL),
            System::nanoTime);

    this.promptReport = core.resources.add(core.ticker.newTask(progress::reportChange));
    core.dispatcher.onNotification(
        KindCase.PROGRESS, (_, frame) -> onProgress(frame.getProgress()));
    core.dispatcher.onNotification(
        KindCase.REPLICAS, (peer, frame) -> onReplicaStatuses(peer, frame.getReplicas()));
    core.dispatcher.onNotification(
        KindCase.PROGRESS_REQUEST,
        (_, _) -> {
          core.state.suspendApplyPauses();
          progress.onProgressRequested();
          promptReport.wake();
        });
    core.statusFields.add(this::addStatus);
    long receivedEarlier = core.node.logBytesReceived().sum();
    LongSupplier received = () -> receivedEarlier + core.replicator.log().bytesReceived();
    core.resources.add(
        (AutoCloseable)
            () -> core.node.logBytesReceived().add(core.replicator.log().bytesReceived()));
    core.statusFields.add(status -> status.setLogBytesReceived(received.getAsLong()));
    core.metrics
        .replication()
        .replicas(replicas::measured, core::operations, core.node.ratis()::bytesSent, received);
    core.metrics.replication().heartbeats(progress::heartbeats);
    core.metrics.replication().unreplicatedWrites(replicas::unreplicated);
  }

  void start() {
    core.every(ProgressReporter.INTERVAL, progress);
    core.state.onChange(() -> {
      if (progress.isRequested()) {
        promptReport.wakeIn(ProgressReporter.REQUESTED_DELAY);
      }
    });
    core.every(ReplicaStatusPublisher.INTERVAL, replicas);
    var requester =
        new ProgressRequester(
            core.replicator, core.tracker::hasApplyWaiters, core.peerConnections, System::nanoTime);
    core.tracker.onApplyWaiter(requester::run);
    core.every(ProgressReporter.INTERVAL, requester);
  }

  @Override
  public TermIndex applied() {
    return core.state.applied();
  }

  @Override
  public void describe(Progress.Builder report) {
    report
        .setOperations(core.operations())
        .setDiskFull(core.isDiskFull())
        .setBytesAboveReserve(core.node.disk().lastBytesAboveReserve())
        .setSyncing(core.fetcher.isFetching());
    consistencyChecker.mark().ifPresent(report::setMark);
    configurationChecker.report().ifPresent(report::setConfiguration);
    core.holds.minLocalIndex().ifPresent(report::setShippedIndex);
  }

  private void onProgress(Progress report) {
    if (report.getHalted()) {
      lagMonitor.onProgress(report);
      return;
    }
    // A replica that has missed a promotion reports indexes that now belong to other entries.
    if (core.replicator
        .origin()
        .hasRolledBack(new TermIndex(report.getTerm(), report.getAppliedIndex()))) {
      return;
    }
    if (report.hasConfiguration()) {
      configurationChecker.onReport(report.getNodeId(), report.getConfiguration());
    }
    core.tracker.setBacklogged(report.getNodeId(), report.getBacklogged());
    core.tracker.onApplied(report.getNodeId(), report.getAppliedIndex());
    lagMonitor.onProgress(report);
    core.holds.onFollowerReport(
        report.getNodeId(),
        report.hasShippedIndex()
            ? OptionalLong.of(report.getShippedIndex())
            : OptionalLong.empty());
    consistencyChecker.onProgress(report);
  }

  private Replicas.Builder newBroadcast() {
    ClusterTime time = core.proposer.clusterTime();
    core.state.clusterTime().observe(time);
    return Replicas.newBuilder().setConsistency(consistencyChecker.result()).setTime(time);
  }

  private void onReplicaStatuses(String sender, Replicas message) {
    if (core.state.haltReason() != null) {
      // A halted node has left Raft and knows no leader, so it reports to the sender.
      var report = Progress.newBuilder().setNodeId(core.replicator.self()).setHalted(true);
      core.peerConnections.sendNotification(
          sender, PeerFrame.newBuilder().setProgress(report).build());
      return;
    }
    if (!sender.equals(core.replicator.leadership().leader())) {
      return;
    }
    replicas.onBroadcast(message.getReplicasList());
    core.state.clusterTime().observe(message.getTime());
    consistencyChecker.onLeaderResult(message.getConsistency());
    if (replicas.self().filter(self -> self.getLagMs() != 0).isPresent()) {
      progress.requestResend();
    }
  }

  private void addStatus(NodeStatus.Builder status) {
    replicas.self().ifPresent(self -> ReplicaStatusMapper.merge(self, status));
    replicas.unreplicated().ifPresent(status::setUnreplicated);
    status.addAllReplicas(replicas.all());
    // Measure the lag against the operation count in this very status, so that the reader can
    // derive the last known position of a replica that does not respond.
    for (ReplicaStatus.Builder replica : status.getReplicasBuilderList()) {
      lagMonitor
          .reportedOperations(replica.getNodeId())
          .filter(applied -> applied > 0 && replica.hasLagOperations())
          .ifPresent(
              applied -> replica.setLagOperations(Math.max(0, status.getOperations() - applied)));
    }
    for (String peer : core.replicator.otherMemberIds()) {
      core.peerConnections
          .roundTrip(peer)
          .ifPresent(time ->
              status
                  .addPeerConnectionsBuilder()
                  .setPeerId(peer)
                  .setRoundTripUs(Math.max(1, time.toNanos() / 1000)));
    }
  }
}
