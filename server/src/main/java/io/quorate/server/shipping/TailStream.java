package io.quorate.server.shipping;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.TailEnd.Reason;
import io.quorate.proto.internal.v1.TailProgress;
import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.internal.v1.TailStart;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.CoalescingSignal;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.status.MirrorReports;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the log, heartbeats and read indexes to one mirror.
 *
 * <p>The stream's thread reads entries only while the transport is ready, so a slow mirror costs at
 * most one batch of memory and never delays writes. The public methods are called by the transport,
 * and do not block.
 */
public final class TailStream {
  private static final Logger LOG = LoggerFactory.getLogger(TailStream.class);

  /** The size at which a batch ends. With its last entry, a batch has at most about 3 MiB. */
  static final int BATCH_BYTES = 1 << 20;

  private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(200);

  /**
   * The minimum time between batches to a mirror that is up to date, unless a read is waiting. An
   * isolated write is sent at once, while a busy node sends many entries for each wakeup.
   */
  private static final Duration BATCH_INTERVAL = Duration.ofMillis(5);

  /** How long a mirror that is ahead waits for this node, before it tries another upstream. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(30);

  /** The sending side of the stream to a mirror. Only the stream's own thread calls it. */
  public interface Sink {
    /** Returns whether a message can be sent without queueing behind earlier ones. */
    boolean isReady();

    /** Sends a message without blocking. Does nothing if the mirror has disconnected. */
    void send(TailResponse response);

    /** Ends the stream. */
    void close();
  }

  private final LogShipper shipper;
  private final Upstream upstream;
  private final Sink sink;
  private final CoalescingSignal signal = new CoalescingSignal();
  private final PendingReadIndexes readIndexes;
  private final AppliedTimes appliedTimes;
  private final AtomicReference<@Nullable TailProgress> progress = new AtomicReference<>();
  private final CountDownLatch ended = new CountDownLatch(1);

  private volatile @Nullable TailStart start;
  private volatile @Nullable String endReason;
  private volatile boolean following;
  private volatile Deadline silenceDeadline = Deadline.after(SILENCE_TIMEOUT);

  // Only the stream's thread accesses the following fields.
  private UpstreamInfo sentInfo = UpstreamInfo.getDefaultInstance();
  private CompletableFuture<Void> nextEntry = CompletableFuture.completedFuture(null);

  TailStream(LogShipper shipper, Sink sink) {
    this.shipper = shipper;
    this.upstream = shipper.upstream();
    this.sink = sink;
    this.readIndexes = new PendingReadIndexes(upstream, signal::signal);
    this.appliedTimes = new AppliedTimes(upstream.state().applied().index());
  }

  /** Handles a message from the mirror. Calls must not overlap. */
  public void onRequest(TailRequest request) {
    if (endReason != null) {
      return;
    }
    silenceDeadline = Deadline.after(SILENCE_TIMEOUT);
    if (request.hasStart() != (start == null)) {
      end("a stream must begin with exactly one start message");
    } else if (request.hasStart()) {
      start = request.getStart();
      signal.signal();
    } else if (request.hasProgress()) {
      progress.set(request.getProgress());
      signal.signal();
    } else if (request.hasReadIndex() && !readIndexes.add(request.getReadIndex())) {
      end("more than " + PendingReadIndexes.MAX_PENDING + " read index requests are pending");
    }
  }

  /** Signals that the transport can accept more messages. */
  public void onReady() {
    signal.signal();
  }

  /** Ends the stream. Only the first reason is kept. */
  public synchronized void end(String reason) {
    if (endReason == null) {
      endReason = reason;
    }
    signal.signal();
  }

  /** Returns the mirror's node ID, or an empty string before its first message. */
  String nodeId() {
    TailStart started = start;
    return started == null ? "" : started.getMirror().getNodeId();
  }

  boolean isFollowing() {
    return following;
  }

  void awaitEnd() {
    var _ = Uninterruptibles.awaitUninterruptibly(ended, Duration.ofSeconds(1));
  }

  void run() {
    try {
      ship(awaitStart());
    } catch (ShippingException e) {
      finish(e);
    } catch (IOException | RuntimeException e) {
      finish(unavailable("cannot read the log: " + e));
    } finally {
      end("the stream has ended");
      nextEntry.cancel(false);
      shipper.onEnded(this, following);
      sink.close();
      ended.countDown();
    }
  }

  private TailStart awaitStart() throws ShippingException {
    while (true) {
      requireOpen();
      TailStart started = start;
      if (started != null) {
        return started;
      }
      signal.await(HEARTBEAT_INTERVAL);
    }
  }

  private void ship(TailStart request) throws ShippingException, IOException {
    MirrorStatus mirror = request.getMirror();
    if (!LogShipper.NODE_ID.matcher(mirror.getNodeId()).matches()) {
      throw unavailable("a mirror's node ID must be 1 to 64 letters, digits and hyphens");
    }
    sendInfo(request);
    shipper.onStarted(this);
    if (List.of(MirrorReports.DISK_FULL, MirrorReports.HALTED).contains(mirror.getState())) {
      var status = mirror.toBuilder();
      shipper
          .tracker()
          .onSuspended((mirror.getUpstream().isEmpty() ? withUpstream(status) : status).build());
      throw unavailable("the mirror is in the state %s".formatted(mirror.getState()));
    }
    if (request.getGroupId().isEmpty()) {
      throw new ShippingException(Reason.PURGED, "the mirror has no data");
    }
    var position = new TermIndex(mirror.getTerm(), mirror.getAppliedIndex());
    var cursor = new LogCursor(upstream.state(), upstream.log(), position);
    LogBatch first = awaitFirstBatch(cursor);
    following = true;
    LOG.info(
        "{} connected and continues from the log (partial sync): its position {} is part of this"
            + " node's history, and the {} entries after it are retained",
        describe(mirror),
        position,
        Math.max(0, upstream.state().applied().index() - position.index()));
    report(mirror.toBuilder().setState(MirrorReports.FOLLOWING).clearReason(), List.of());
    shipper.tracker().refreshTopology();
    follow(request, cursor, first);
  }

  private LogBatch awaitFirstBatch(LogCursor cursor) throws ShippingException, IOException {
    Deadline deadline = Deadline.after(CATCH_UP_TIMEOUT);
    while (true) {
      requireOpen();
      Optional<LogBatch> batch = cursor.next(BATCH_BYTES);
      if (batch.isPresent()) {
        return batch.get();
      }
      if (deadline.isPast()) {
        throw unavailable(
            "this node is at %s, and has not reached the mirror's position %s"
                .formatted(upstream.state().applied(), cursor.position()));
      }
      signal.await(BATCH_INTERVAL.multipliedBy(4));
    }
  }

  /** Sends messages until the stream ends, which is always signaled by an exception. */
  private void follow(TailStart request, LogCursor cursor, LogBatch first)
      throws ShippingException, IOException {
    send(TailResponse.newBuilder().setBatch(first));
    boolean verified = !first.getDigest().isEmpty();
    Deadline heartbeat = Deadline.after(HEARTBEAT_INTERVAL);
    Deadline refresh = heartbeat;
    Deadline pause = Deadline.after(Duration.ZERO);
    while (true) {
      requireOpen();
      long applied = upstream.state().applied().index();
      appliedTimes.onApplied(applied, System.nanoTime());
      TailProgress reported = progress.getAndSet(null);
      if (reported != null) {
        report(reported.getMirror().toBuilder(), reported.getDescendantsList());
      }
      if (refresh.isPast()) {
        refresh = Deadline.after(HEARTBEAT_INTERVAL);
        shipper.tracker().refreshTopology();
        if (sink.isReady()) {
          sendInfo(request);
        }
      }
      if (!sink.isReady()) {
        signal.await(HEARTBEAT_INTERVAL);
        continue;
      }
      for (TailReadIndexReply reply : readIndexes.takeReplies(cursor, verified)) {
        send(TailResponse.newBuilder().setReadIndex(reply));
      }
      boolean paused = !pause.isPast() && !readIndexes.isWaitingForEntries();
      if (paused) {
        signal.await(pause.remaining());
      } else if (applied > cursor.position().index() || heartbeat.isPast()) {
        LogBatch batch = cursor.next(BATCH_BYTES).orElseThrow();
        send(TailResponse.newBuilder().setBatch(batch));
        boolean upToDate = !batch.getDigest().isEmpty();
        verified |= upToDate;
        heartbeat = Deadline.after(HEARTBEAT_INTERVAL);
        if (upToDate && batch.getEntriesCount() > 0) {
          pause = Deadline.after(BATCH_INTERVAL);
        }
      } else {
        awaitEntry(cursor.position().index() + 1, heartbeat.remaining());
      }
    }
  }

  private void awaitEntry(long index, Duration timeout) throws ShippingException {
    if (nextEntry.isCompletedExceptionally()) {
      throw unavailable(upstream.refusal().orElse("this node is stopping"));
    }
    if (nextEntry.isDone()) {
      nextEntry = upstream.state().awaitApplied(index);
      NodeThreads.whenDone(nextEntry, (_, _) -> signal.signal());
    }
    signal.await(timeout);
  }

  private void requireOpen() throws ShippingException {
    if (silenceDeadline.isPast()) {
      end("the mirror has sent nothing for " + SILENCE_TIMEOUT.toSeconds() + " s");
    }
    String reason = endReason;
    if (reason != null) {
      throw unavailable(reason);
    }
  }

  /**
   * Describes this node if the description has changed, and checks that it may serve the mirror.
   */
  private void sendInfo(TailStart request) throws ShippingException {
    UpstreamInfo info = upstream.info();
    if (!info.equals(sentInfo)) {
      sentInfo = info;
      send(TailResponse.newBuilder().setUpstream(info));
    }
    if (info.getPathList().stream().anyMatch(node -> node.getNodeId().equals(nodeId()))) {
      throw new ShippingException(
          Reason.LOOP,
          "the mirrors would form a loop (%s -> %s); add a member to mirror.upstreams"
              .formatted(
                  info.getPathList().stream()
                      .map(UpstreamNode::getName)
                      .collect(Collectors.joining(" -> ")),
                  request.getMirror().getName()));
    }
    if (!info.getCluster().equals(request.getCluster())) {
      throw new ShippingException(
          Reason.WRONG_CLUSTER,
          "the upstream belongs to cluster \"%s\", but the mirror is configured for cluster \"%s\"; check cluster and mirror.upstreams"
              .formatted(info.getCluster(), request.getCluster()));
    }
    Optional<String> refusal = upstream.refusal();
    if (refusal.isPresent()) {
      throw unavailable(refusal.get());
    }
    if (!request.getGroupId().isEmpty() && !request.getGroupId().equals(info.getGroupId())) {
      throw new ShippingException(
          Reason.WRONG_CLUSTER,
          "the upstream belongs to the cluster with ID %s, but the mirror has the data of %s; correct mirror.upstreams, or start the mirror with an empty data directory"
              .formatted(info.getGroupId(), request.getGroupId()));
    }
  }

  private void report(MirrorStatus.Builder mirror, List<MirrorStatus> descendants) {
    long index = mirror.getAppliedIndex();
    withUpstream(mirror)
        .setLagEntries(Math.max(0, upstream.state().applied().index() - index))
        .clearLagMs();
    appliedTimes.lagMs(index, System.nanoTime()).ifPresent(mirror::setLagMs);
    shipper.tracker().onProgress(mirror.build(), descendants);
  }

  private MirrorStatus.Builder withUpstream(MirrorStatus.Builder mirror) {
    UpstreamNode self = sentInfo.getPathList().getLast();
    return mirror.setNodeId(nodeId()).setUpstream(self.getName()).setUpstreamId(self.getNodeId());
  }

  private void send(TailResponse.Builder builder) {
    TailResponse response = builder.setTime(upstream.state().clusterTime().now()).build();
    if (response.getBatch().getEntriesCount() > 0) {
      shipper.onSent(response.getSerializedSize());
    }
    sink.send(response);
  }

  private void finish(ShippingException cause) {
    TailStart request = start;
    if (request != null) {
      String mirror = describe(request.getMirror());
      String reason = cause.end().getMessage();
      if (cause.reason() == Reason.PURGED || cause.reason() == Reason.DIVERGED) {
        following = false;
        shipper
            .tracker()
            .onFullSyncNeeded(withUpstream(request.getMirror().toBuilder()).build(), reason);
        if (shipper.shouldLog(mirror + reason)) {
          LOG.info("{} connected and needs a full sync: {}", mirror, reason);
        }
      } else if (following) {
        LOG.info("{} disconnected: {}", mirror, reason);
      } else if (shipper.shouldLog(mirror + cause.reason())) {
        LOG.warn("refused {}: {}", mirror, reason);
      }
    }
    send(TailResponse.newBuilder().setEnd(cause.end()));
  }

  private static String describe(MirrorStatus mirror) {
    return "mirror %.100s at %.100s"
        .formatted(mirror.getName(), mirror.getAddress())
        .replaceAll("\\p{Cntrl}", "?");
  }

  private static ShippingException unavailable(String message) {
    return new ShippingException(Reason.UNAVAILABLE, message);
  }

  /**
   * Remembers when this node applied the entries that one mirror has not confirmed yet, to measure
   * the mirror's lag on this node's clock. Thread-safe.
   */
  static final class AppliedTimes {
    private static final int MAX_SAMPLES = 1024;

    /** The time at which each index was first seen to be applied. */
    private final TreeMap<Long, Long> samples = new TreeMap<>();

    /** The last index that was applied before sampling began. */
    private final long firstIndex;

    private long lastIndex;

    AppliedTimes(long appliedIndex) {
      this.firstIndex = appliedIndex;
      this.lastIndex = appliedIndex;
    }

    synchronized void onApplied(long index, long nowNanos) {
      if (index > lastIndex) {
        lastIndex = index;
        // At the limit, extend the newest sample. This can only overstate the lag.
        samples.put(
            index, samples.size() < MAX_SAMPLES ? nowNanos : samples.pollLastEntry().getValue());
      }
    }

    /**
     * Returns the age of the oldest entry after {@code mirrorIndex} in milliseconds, 0 if there is
     * none, or empty if it is unknown. Forgets the earlier entries.
     */
    synchronized OptionalLong lagMs(long mirrorIndex, long nowNanos) {
      if (mirrorIndex < firstIndex) {
        return OptionalLong.empty();
      }
      samples.headMap(mirrorIndex, true).clear();
      Map.Entry<Long, Long> oldest = samples.firstEntry();
      return OptionalLong.of(
          oldest == null ? 0 : Math.max(0, nowNanos - oldest.getValue()) / 1_000_000);
    }
  }
}
