package io.quorate.server.node.group;

import io.quorate.proto.internal.v1.MinMatchIndex;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.ratis.LogPurger;
import io.quorate.server.ratis.RaftMemberSupervisor;
import io.quorate.server.ratis.log.LogRetention;
import io.quorate.server.ratis.log.LogRetentionByCount;
import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.server.replication.monitor.MinMatchIndexTracker;
import io.quorate.server.replication.snapshot.EngineSnapshotFactory;
import io.quorate.server.replication.snapshot.FullSyncRetention;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.replication.snapshot.StagedSnapshot;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.StateCompactor;
import io.quorate.server.storage.state.StateFlusher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a Raft group's storage: it flushes the state machine to disk, purges the Raft log, and
 * serves and downloads snapshots.
 */
final class GroupStorage {
  private static final Logger LOG = LoggerFactory.getLogger(GroupStorage.class);
  private static final Duration PURGE_INTERVAL = Duration.ofSeconds(2);

  /** The source of snapshots for members that need entries that have been purged from the log. */
  final SnapshotServer.Origin snapshots;

  private final GroupCoreComponents core;
  private final AtomicBoolean isCompacting = new AtomicBoolean();
  private final MinMatchIndexTracker minMatchIndex;
  private final LogRetention retention;
  private final FullSyncRetention fullSyncs = new FullSyncRetention(System::nanoTime);

  GroupStorage(GroupCoreComponents core, SearchIndexes indexes) {
    this.core = core;
    this.minMatchIndex =
        new MinMatchIndexTracker(
            core.replicator,
            core.replicator.log()::commonMatchIndex,
            core.holds::minIndex,
            core.peerConnections);
    this.retention =
        LogRetention.of(
            core.config.get(StorageSettings.LOG_RETENTION_BYTES),
            core.config.get(StorageSettings.LOG_RETENTION_TIME),
            core.config.get(StorageSettings.LOG_SEGMENT_SIZE));

    this.snapshots =
        new SnapshotServer.Origin(
            EngineSnapshotFactory.of(core.state, indexes, core.witness),
            () -> core.replicator.log().startIndex() - 1,
            fullSyncs);

    core.dispatcher.onLeaderNotification(
        KindCase.MIN_MATCH_INDEX,
        (leader, frame) -> onLeaderUpdate(leader, frame.getMinMatchIndex()));
    core.statusFields.add(this::addStatus);
    core.metrics.logSize(this::logBytes);
    core.metrics
        .replication()
        .snapshots(
            core.node.snapshots()::bytesSent,
            core.fetcher::downloadedBytes,
            () -> core.fetcher.stats().fullSyncs());
  }

  private void onLeaderUpdate(String leader, MinMatchIndex update) {
    minMatchIndex.onLeaderUpdate(update.getMatchIndex());
    core.holds.onLeaderReport(
        leader,
        update.hasShippedIndex()
            ? OptionalLong.of(update.getShippedIndex())
            : OptionalLong.empty());
  }

  /** Returns the index after which entries are retained for mirrors, the archive and full syncs. */
  private long heldIndex() {
    if (core.isDiskFull()) {
      return Long.MAX_VALUE;
    }
    return Math.min(
        core.holds.minIndex().orElse(Long.MAX_VALUE), fullSyncs.heldIndex(minMatchIndex.index()));
  }

  private long purgeableIndex(long durableIndex, long operationLimitIndex) {
    long heldIndex = heldIndex();
    var disk = core.node.disk().usage();
    LogRetention current =
        core.isDiskFull()
            ? retention.forFullDisk()
            : retention.plusBytes(
                fullSyncs.extraBytes(disk.availableBytes() - disk.minFreeBytes()));
    return current.purgeUpTo(
        segments(),
        durableIndex,
        minMatchIndex.index(),
        operationLimitIndex,
        heldIndex,
        Instant.now());
  }

  private long logBytes() {
    return segments().stream().mapToLong(LogSegmentFile::sizeBytes).sum();
  }

  private List<LogSegmentFile> segments() {
    try {
      return LogSegmentFile.scan(core.directory.log());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void startFlusher() {
    core.resources.add(
        new StateFlusher(
            core.state,
            core.config.get(StorageSettings.FLUSH_BYTES),
            core.config.get(StorageSettings.FLUSH_INTERVAL),
            core.node.disk()::usage));
    core.every(MinMatchIndexTracker.INTERVAL, minMatchIndex);
  }

  /** Compacts the state in the background, unless an earlier call is still doing so. */
  void startCompaction() {
    if (isCompacting.compareAndSet(false, true)) {
      NodeThreads.whenDone(
          CompletableFuture.runAsync(
              () -> StateCompactor.compact(core.state, core.node.disk()::usage),
              AsyncCalls.VIRTUAL_THREADS),
          (_, failure) -> {
            isCompacting.set(false);
            if (failure == null) {
              LOG.info("the requested compaction has finished");
            } else {
              LOG.warn(
                  "the requested compaction is incomplete: {}",
                  ExceptionCauses.of(failure).getMessage());
            }
          });
    }
  }

  void startPurger() {
    var byCount =
        new LogRetentionByCount(
            core.config.get(ReplicationSettings.LOG_SIZE),
            () -> core.state.applied().index(),
            core::operations);
    core.resources.add(
        new LogPurger(
            core.replicator,
            core.state,
            PURGE_INTERVAL,
            durable -> purgeableIndex(durable, byCount.purgeableUpTo())));
    core.when(
        PURGE_INTERVAL,
        () -> core.fetcher.hasObsoleteDownload(core.state.applied().index()),
        "quorate-transfer-cleanup",
        core.fetcher::discardPartial);
  }

  /**
   * Downloads a snapshot from the member at the given address to replace this node's data. See
   * {@link Group#copyFrom}.
   */
  void copyFrom(String source) throws IOException, InterruptedException {
    // The log may be empty after an earlier snapshot. An older one would then make this node forget
    // entries that it has acknowledged.
    long minimum = Math.min(core.directory.installedIndex(), core.state.applied().index());
    StagedSnapshot fetched;
    try {
      fetched =
          core.fetcher
              .fetch(List.of(source), core.replicator.groupId(), Math.max(0, minimum))
              .get();
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
    // If this node became the leader during the download, it must keep its own data, because the
    // downloaded snapshot lacks the writes acknowledged since the snapshot was taken.
    if (core.isLeader()) {
      fetched.delete();
      throw new IOException("this node has become the leader and keeps its data");
    }
    long copied = fetched.manifest().position().index();
    if (copied < core.replicator.log().startIndex() - 1) {
      fetched.delete();
      throw new IOException(
          "the log entries that follow the downloaded snapshot were purged because of heavy writes"
              + " during the resync; retry when the write load is lower");
    }
    core.recovery.markUnusable(
        "the replacement of this node's data has not finished. "
            + RaftMemberSupervisor.RESYNC_ADVICE);
  }

  private void addStatus(NodeStatus.Builder status) {
    var transfers = core.fetcher.stats();
    if (transfers.bytesTotal() > 0) {
      status.setSnapshotBytes(transfers.bytesTotal());
    }
    status
        .setReplicationLogSize(core.config.get(ReplicationSettings.LOG_SIZE))
        .setLogStartIndex(Math.max(0, core.replicator.log().startIndex()))
        .setLogBytes(logBytes())
        .setBytesSent(core.node.ratis().bytesSent() + core.node.snapshots().memberBytesSent())
        .setBytesReceived(core.fetcher.downloadedBytes())
        .setFullSyncs(transfers.fullSyncs());
  }
}
