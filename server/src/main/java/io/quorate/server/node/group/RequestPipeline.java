package io.quorate.server.node.group;

import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WriteApi;
import io.quorate.server.cluster.status.DiskFullPolicy;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.health.ReadProbe;
import io.quorate.server.raft.CommitPolicy;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.raft.UnreachablePrimaryAdvice;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.monitor.ReplicaLagMonitor;
import io.quorate.server.replication.primary.InSyncSetManager;
import io.quorate.server.request.embedding.Embedders;
import io.quorate.server.request.embedding.EmbeddingReads;
import io.quorate.server.request.embedding.EmbeddingWrites;
import io.quorate.server.request.read.LeaderReadIndex;
import io.quorate.server.request.read.MemberReadSource;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.read.WitnessReadRejector;
import io.quorate.server.request.watch.WatchManager;
import io.quorate.server.request.write.TracedForwarder;
import io.quorate.server.request.write.WriteConcernWaiter;
import io.quorate.server.request.write.WriteForwarder;
import io.quorate.server.request.write.WriteRejection;
import io.quorate.server.request.write.WriteReplyBuilder;
import io.quorate.server.request.write.WriteService;
import io.quorate.server.request.write.WriteValidator;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.AuthorizedKv;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.session.IdempotencyTable;
import io.quorate.store.CorruptStateException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Creates and connects the components that process client reads and writes, and decides whether
 * writes are currently accepted.
 */
final class RequestPipeline {
  private static final Duration TRANSFER_DRAIN_TIMEOUT = Duration.ofMillis(500);

  final DiskFullPolicy diskFullPolicy;
  final SearchIndexes indexes;
  final ReadService reader;
  final WatchManager watches;

  final WriteService writes;
  final ReadProbe readProbe;
  private final Embedders embedders;
  private final GroupCoreComponents core;

  RequestPipeline(GroupCoreComponents core, ReplicaLagMonitor lagMonitor) {
    this.core = core;
    RequestMemoryLimiter memory = core.node.process().requests();
    this.diskFullPolicy =
        new DiskFullPolicy(core.replicator, core::clusterSpace, lagMonitor::othersHaveSpace);
    core.resources.add(
        new InSyncSetManager(
            core.replicator, core.proposer, core.state, AsyncCalls.VIRTUAL_THREADS, core.ticker));
    LeaderChangeNotifier leaderChanges = new LeaderChangeNotifier(core.replicator);
    var forwarder =
        new WriteForwarder(
            core.replicator,
            core.peerConnections,
            this::propose,
            leaderChanges,
            () -> UnreachablePrimaryAdvice.check(core.replicator, core.peerConnections::isBroken));
    this.writes = newWriteService(forwarder);
    this.embedders = core.resources.add(new Embedders(core.config, memory));
    Consumer<CorruptStateException> onCorruption = e -> core.halt(String.valueOf(e.getMessage()));
    LeaderReadIndex readIndex =
        core.resources.add(new LeaderReadIndex(core.replicator, core.peerConnections));
    core.replicator.aroundTransfer(
        () -> {
          forwarder.hold();
          // A write that is still in flight when this node steps down has an unknown outcome.
          core.proposer.awaitIdle(Deadline.after(TRANSFER_DRAIN_TIMEOUT));
          readIndex.lease().suspend();
        },
        () -> {
          readIndex.lease().resume();
          forwarder.resume();
        });
    this.indexes =
        core.resources.add(
            new SearchIndexes(
                core.directory.root(),
                core.state,
                core.node.disk()::usage,
                core.node.process().files(),
                onCorruption));
    core.state.indexes(indexes::of);
    var source =
        new MemberReadSource(
            core.replicator,
            core.peerConnections,
            readIndex,
            leaderChanges,
            this::haltError,
            System::nanoTime);
    var reads =
        ReadPipeline.open(
            core.config, source, core.state, indexes, onCorruption, core.metrics, core.resources);
    this.reader = reads.reader();
    this.watches = reads.watches();
    this.readProbe =
        new ReadProbe(
            () -> source.attempt(Consistency.LINEARIZABLE),
            reader::refresh,
            core.replicator.minElectionTimeout());
    // A node without data must not serve reads until a full sync or log replication populates it.
    core.onEmptyState(reader::blockReads);

    core.dispatcher.onForwardedWrites(
        new AuthorizedKv(
            core.node.authorizer(), core.node.tracing().decorate(core.node.load().decorate(api()))),
        memory,
        // A member replies to a write of etcd's API only after it has applied it.
        core.config.get(EtcdSettings.ENABLED) ? core.tracker::expediteCommit : _ -> {});
    core.dispatcher.onRequest(
        KindCase.READ_INDEX_REQUEST,
        (peer, frame) ->
            readIndex
                .handle(peer, frame.getReadIndexRequest())
                .thenApply(PeerFrame.newBuilder()::setReadIndex));
    core.dispatcher.onRequest(
        KindCase.PAGE_REQUEST,
        (_, frame) ->
            reader
                .readForwardedPage(frame.getPageRequest(), memory)
                .thenApply(PeerFrame.newBuilder()::setPage));
    core.statusFields.add(status -> {
      writeQuorumStatus().ifPresent(status::setReplication);
      status.setTentativeAcks(core.replicator.commitPolicy().acknowledgesEarly());
    });
  }

  /** Returns whether this node is a leader that admits writes. */
  boolean admitsWrites() {
    return core.replicator.leadership().ready() && writeRejection().isEmpty();
  }

  private List<CompletableFuture<WriteReply>> propose(
      List<WriteRequest> requests, RequestContext call, Executor replyExecutor) {
    return writes.proposeAll(requests, call, replyExecutor);
  }

  private WriteService newWriteService(WriteForwarder forwarder) {
    RatisGroup replicator = core.replicator;
    return new WriteService(
        replicator,
        core.proposer,
        new WriteConcernWaiter(
            replicator,
            core.tracker,
            core.memberCache::isIntendedVoter,
            core.memberCache::isWitness),
        unlessHalted(new TracedForwarder(forwarder)),
        forwarder::mustForward,
        new WriteValidator(core.config.get(RequestSettings.VALUE_BYTES)),
        new WriteReplyBuilder(
            replicator.groupId(),
            core.node.profile().name(),
            index -> core.state.query(engine -> engine.termAt(index)).orElse(0L)),
        this::writeRejection,
        this::isRecorded,
        core.node.authorizer(),
        core.node.process().requests());
  }

  /** Returns the error for requests that need the leader, which a halted node will never find. */
  private Optional<RequestException> haltError() {
    return Optional.ofNullable(core.state.haltReason())
        .map(reason -> RequestException.unavailable("this node has halted: " + reason));
  }

  private WriteApi unlessHalted(WriteApi forwarder) {
    return (requests, call, replyExecutor) -> {
      // A peer must get NOT_LEADER, so that it keeps its writes for the next leader.
      Optional<RequestException> halted = haltError().filter(_ -> !call.caller().isNode());
      return halted.isPresent()
          ? Collections.nCopies(requests.size(), CompletableFuture.failedFuture(halted.get()))
          : forwarder.writeAll(requests, call, replyExecutor);
    };
  }

  private boolean isRecorded(RequestId id) {
    try (var view = core.state.view()) {
      return view.read(state -> IdempotencyTable.contains(state, id));
    }
  }

  KvApi api() {
    var rejector = new WitnessReadRejector(core.replicator);
    ReadApi reads = core.witness ? rejector : reader;
    return new KvApi(
        new EmbeddingWrites(
            writes, reads, embedders, this::proposesOrForwardsWrites, core.proposer::entryVersion),
        new EmbeddingReads(reads, embedders),
        core.witness ? rejector : watches);
  }

  private boolean proposesOrForwardsWrites() {
    return core.replicator.leadership().isLeader()
        || core.replicator.commitPolicy().forwardsWrites();
  }

  /**
   * Returns the status of the primary-replica mode in effect, or empty if the cluster runs in Raft
   * consensus mode.
   */
  Optional<ReplicationModeStatus> writeQuorumStatus() {
    return core.replicator.commitPolicy().status();
  }

  /** Returns why client writes are currently rejected, or empty if they are accepted. */
  private Optional<WriteRejection> writeRejection() {
    return rejection(core.replicator.commitPolicy().writeRejectionReason());
  }

  /**
   * Returns why the leader rejects writes, or empty if it accepts them. In sync mode with automatic
   * failover, a shortage of replicas is not reported here, because the leader itself is healthy and
   * needs no recovery.
   */
  Optional<WriteRejection> leaderWriteRejection() {
    return rejection(core.replicator.commitPolicy().primaryBlockedReason());
  }

  private Optional<WriteRejection> rejection(Optional<String> missingQuorum) {
    return missingQuorum
        .map(reason -> new WriteRejection(ErrorCode.UNAVAILABLE, reason, false))
        .or(() ->
            diskFullPolicy
                .rejectionReason()
                .map(reason -> new WriteRejection(ErrorCode.DISK_FULL, reason, true)));
  }

  /**
   * Returns whether the leader is unable to apply entries because too few replicas are available.
   */
  boolean lacksReplicas() {
    CommitPolicy policy = core.replicator.commitPolicy();
    return policy.primaryBlockedReason().isPresent()
        || (core.replicator.isBlocked() && policy.writeRejectionReason().isPresent());
  }
}
