package io.quorate.server.replication.consistency;

import io.quorate.command.Bytes;
import io.quorate.engine.StateView;
import io.quorate.engine.StoredRecordIdentity;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.ColumnFamily;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs scrubs (full comparisons of the members' on-disk data) on the leader, on request and
 * periodically. Each scrub is a {@link StateComparison} that runs on this class's own thread.
 */
public final class ScrubCoordinator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubCoordinator.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

  /**
   * The minimum time between the scrubs that run automatically after a member's data has been
   * replaced by a resync.
   */
  private static final Duration MIN_RESCRUB_INTERVAL = Duration.ofSeconds(30);

  private final Consensus replicator;
  private final LocalState state;
  private final BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> sender;
  private volatile boolean closing;
  private final Supplier<CompletableFuture<Long>> proposeMark;
  private final ConsistencyChecker consistencyChecker;
  private final long intervalNanos;
  private final ScrubParticipant localSnapshot;
  private final Predicate<String> isWitness;
  private final BackgroundTask task;

  /** The progress of the scrub that this node is coordinating, or null if none is running. */
  private volatile @Nullable ScrubReport progress;

  /**
   * The peer IDs of the members that a requested scrub should compare, or null if none was
   * requested.
   */
  private volatile @Nullable Set<String> requestedIds;

  /**
   * Starts to check whether a scrub is due. The thread starts with the first scrub.
   *
   * @param sender sends a request to the member with the given peer ID, which may be this node
   * @param proposeMark proposes the log entry at which all members take a snapshot to compare, and
   *     returns its index
   * @param interval the time between periodic scrubs; zero means that scrubs run only on request
   * @param localSnapshot the component that serves this node's side of a scrub
   * @param isWitness tests whether a member is a witness and therefore has no data to compare
   */
  public ScrubCoordinator(
      Consensus replicator,
      LocalState state,
      BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> sender,
      Supplier<CompletableFuture<Long>> proposeMark,
      ConsistencyChecker consistencyChecker,
      Duration interval,
      ScrubParticipant localSnapshot,
      Predicate<String> isWitness,
      Ticker ticker) {
    this.isWitness = isWitness;
    this.replicator = replicator;
    this.state = state;
    this.sender = sender;
    this.proposeMark = proposeMark;
    this.consistencyChecker = consistencyChecker;
    this.intervalNanos = interval.toNanos();
    this.localSnapshot = localSnapshot;
    this.task =
        ticker.wakeWhen(
            POLL_INTERVAL, this::isDue, new BackgroundTask("quorate-scrub", this::poll));
  }

  /** Starts a scrub of the members with the given IDs unless one is running, and reports on it. */
  public synchronized ScrubReport start(Set<String> ids) {
    ScrubReport running = progress;
    if (running == null) {
      running = ScrubParticipant.RUNNING;
      progress = running;
      requestedIds = ids;
      task.wake();
    }
    return running;
  }

  /** Returns the progress of the running scrub, or the result of the last one. */
  public synchronized ScrubReport report() {
    ScrubReport running = progress;
    return running == null ? localSnapshot.report() : running;
  }

  private void poll() throws InterruptedException {
    Set<String> ids = requestedIds;
    if (ids == null && isDue()) {
      ids =
          replicator.membership().peers().stream().map(PeerAddress::id).collect(Collectors.toSet());
    }
    if (ids != null) {
      compare(ids);
    }
  }

  private boolean isDue() {
    long nanos = System.nanoTime() - localSnapshot.releasedNanos();
    return replicator.leadership().ready()
        && (consistencyChecker.isScrubOutdated()
            ? nanos >= MIN_RESCRUB_INTERVAL.toNanos()
            : intervalNanos > 0 && nanos >= intervalNanos);
  }

  private void compare(Set<String> requested) throws InterruptedException {
    Membership membership = replicator.membership();
    Set<String> ids =
        requested.stream().filter(isWitness.negate()).collect(Collectors.toUnmodifiableSet());
    var comparison =
        new StateComparison(ids, membership, this::send, this::name, update -> progress = update);
    ScrubReport result;
    boolean isOutdated = consistencyChecker.isScrubOutdated();
    consistencyChecker.onScrub(true);
    try {
      result = comparison.run(replicator.self(), proposeMark);
      boolean all = requested.size() == membership.peers().size();
      String dispute = comparison.dispute(ids);
      if (!dispute.isEmpty() || (all && result.getResult().equals("match"))) {
        consistencyChecker.onScrubResult(dispute, comparison.isWrong(replicator.self()));
      } else if (isOutdated) {
        consistencyChecker.onScrub(false);
      }
    } finally {
      requestedIds = null;
      progress = null;
    }
    if (result.getResult().equals("mismatch")) {
      LOG.warn(
          "scrub found that data differs between nodes at log index {}: {}",
          result.getIndex(),
          result.getNodesList().stream()
              .filter(node -> !node.getReason().isEmpty())
              .map(node -> node.getId() + ": " + node.getReason())
              .collect(Collectors.joining("; ")));
    } else {
      LOG.info(
          "scrub finished at log index {}: {}, {} records in {} ms",
          result.getIndex(),
          result.getResult(),
          result.getRecords(),
          result.getDurationMs());
    }
  }

  private CompletableFuture<CompareReply> send(String member, CompareRequest request) {
    return closing
        ? CompletableFuture.failedFuture(RequestException.unavailable("this node is stopping"))
        : sender.apply(member, request);
  }

  private StoredRecordIdentity name(ColumnFamily family, Bytes key) {
    return state
        .query(engine -> {
          try (StateView view = engine.view()) {
            return view.name(family, key);
          }
        })
        // Fall back to the raw key if the storage engine is closed because this node has halted.
        .orElseGet(() -> new StoredRecordIdentity(family.name(), "", key));
  }

  @Override
  public void close() {
    closing = true;
    task.close();
  }
}
