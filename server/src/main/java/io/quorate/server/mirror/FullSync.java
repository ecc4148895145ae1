package io.quorate.server.mirror;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.LogShippingClient;
import io.quorate.server.peer.SnapshotClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.StagedSnapshot;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.store.Checkpoint;
import io.quorate.store.StorageException;
import io.quorate.text.TermFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a mirror's data with a snapshot of an upstream. Only the mirror's thread runs it; other
 * threads may close it and read its counter.
 */
final class FullSync implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FullSync.class);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

  /** The number of attempts without progress, after which the mirror considers other upstreams. */
  private static final int ATTEMPTS = 3;

  private final MirrorContext context;
  private final MirrorState state;
  private final LogShippingClient client;
  private final MirrorLog log;
  private final SnapshotFetcher fetcher;
  private final AtomicLong completed = new AtomicLong();

  /** The position of the last state whose discarded writes were saved. */
  private TermIndex saved = TermIndex.NONE;

  FullSync(MirrorContext context, LogShippingClient client, MirrorLog log, LongAdder bytesReceived)
      throws IOException {
    this.context = context;
    this.state = context.state();
    this.client = client;
    this.log = log;
    this.fetcher =
        new SnapshotFetcher(
            state.directory().root(),
            new SnapshotClient(
                context.channels()::to, SnapshotRequester.mirror(context.directory().nodeId())),
            TransferConfig.of(context.config()).withAttempts(ATTEMPTS),
            new SnapshotFetcher.Totals(bytesReceived));
  }

  /**
   * Downloads and installs a snapshot. Usable data is served in the meantime.
   *
   * @param end the message with which the upstream or this mirror ended the stream
   * @param cause why the log cannot be used, for the operator
   */
  void run(String address, String groupId, TailEnd end, String cause) throws IOException {
    TermIndex applied = state.applied();
    var requirement =
        new SnapshotFetcher.Requirement(
            it -> it.compareTo(applied) > 0, "a position after " + applied);
    if (state.unusableReason().isPresent()) {
      long term = Math.max(applied.term(), confirmedTerm(address, groupId, applied));
      requirement =
          new SnapshotFetcher.Requirement(it -> it.term() >= term, TermFormat.format(term));
      if (end.getCommonIndex() > 0 && !saved.equals(applied)) {
        saveDiscardedWrites(end.getCommonIndex(), term);
        saved = applied;
      }
    } else if (state.policies().isCatchingUp()) {
      learnWhetherAuthIsEnforced(address);
    }
    LOG.info("starting a full sync from {}, because the log cannot be used: {}", address, cause);
    StagedSnapshot staged = await(fetcher.fetch(List.of(address), groupId, requirement));
    try {
      state.replace(groupId, Checkpoint.read(staged.directory()), this::clearLog);
    } finally {
      staged.delete();
    }
    completed.incrementAndGet();
    LOG.info("full sync done: the state is now at {}", state.applied());
  }

  /**
   * Returns the leader's term as reported through an upstream. An upstream that is cut off or
   * behind may itself have a discarded history, and must not replace this mirror's data.
   */
  private long confirmedTerm(String address, String groupId, TermIndex applied) throws IOException {
    ClusterStatus status = await(client.status(address, STATUS_TIMEOUT));
    if (status.getLeader().isEmpty()
        || status.getTerm() < applied.term()
        || !status.getGroupId().equals(groupId)) {
      throw new IOException(
          "it is not in contact with a current leader, so this mirror keeps its data");
    }
    return status.getTerm();
  }

  private void saveDiscardedWrites(long commonIndex, long leaderTerm) {
    long last = state.applied().index();
    if (commonIndex >= last) {
      // The common index is only an upper bound, and is useless after an undone restore.
      LOG.warn(
          "the cluster has discarded log entries up to {} that this mirror had applied; the members"
              + " have saved their effects (see `quorate rollback list`)",
          last);
      return;
    }
    try (StateView view = state.inspect()) {
      LOG.warn(
          "the cluster has discarded the log entries from {} to {} that this mirror had applied;"
              + " {}",
          commonIndex + 1,
          last,
          context
              .rollbacks()
              .addApplied(view, commonIndex, TermHistory.epochOf(leaderTerm))
              .map(it ->
                  "their effects on %d keys and %d documents are saved as rollback %s"
                      .formatted(it.getKeys(), it.getDocuments(), it.getName()))
              .orElse("they changed no keys or documents"));
    } catch (IOException | StorageException e) {
      LOG.warn("cannot save the discarded log entries from {} to {}", commonIndex + 1, last, e);
    }
  }

  /** Lets a new mirror serve its status during the first sync, if the cluster allows everyone. */
  private void learnWhetherAuthIsEnforced(String address) {
    client
        .status(address, STATUS_TIMEOUT)
        .exceptionally(_ -> ClusterStatus.getDefaultInstance())
        .join()
        .getNodesList()
        .stream()
        .filter(NodeStatus::getLeaderReady)
        .findFirst()
        .ifPresent(
            leader -> state.policies().onLeaderStatus(leader.getSecurity().getAuthEnforced()));
  }

  private void clearLog() {
    try {
      log.clear();
    } catch (IOException e) {
      LOG.warn("cannot delete the local log, which is obsolete after the full sync", e);
    }
  }

  private static <T> T await(CompletableFuture<T> future) throws IOException {
    try {
      return future.join();
    } catch (CompletionException e) {
      Throwable cause = ExceptionCauses.of(e);
      throw new IOException(
          cause instanceof RequestException request
              ? request.error().getMessage()
              : cause.getMessage(),
          cause);
    }
  }

  /** Deletes the files of a failed or interrupted download, which can then not be resumed. */
  void discardPartial() {
    try {
      fetcher.discardPartial();
    } catch (IOException e) {
      LOG.warn("cannot delete the incomplete snapshot: {}", e.toString());
    }
  }

  /** Returns the number of full syncs since the mirror started. */
  long completed() {
    return completed.get();
  }

  /** Cancels a download in progress, which the next start resumes. */
  @Override
  public void close() {
    fetcher.close();
  }
}
