package io.quorate.server.mirror;

import com.google.common.collect.Comparators;
import io.quorate.command.UnknownEntryVersionException;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.internal.v1.TailProgress;
import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.TailReadIndexRequest;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.internal.v1.TailStart;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.peer.LogShippingClient;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.shipping.LogReplayer;
import io.quorate.server.shipping.ShippingException;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.store.StorageFullException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One {@code Tail} stream to an upstream. The mirror's thread runs it: it logs and applies the
 * entries, reports progress, and polls for read indexes. Other threads may request read indexes and
 * read the session's description.
 */
final class UpstreamSession {
  /** How long an upstream may be silent, or without a fresh confirmation, before it is replaced. */
  static final Duration STALE_AFTER = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(UpstreamSession.class);

  private static final Duration STALE_CHECK_INTERVAL = Duration.ofMillis(25);
  private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(50);
  private static final Duration MAX_PROGRESS_INTERVAL = Duration.ofMillis(200);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final String NO_CONFIRMATION =
      "the upstream has lost contact with the leader, or the upstream or this mirror is overloaded";

  /** The time limit of a poll. It is long, because the reply waits behind any backlog. */
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

  private record Request(long sentNanos, CompletableFuture<ConfirmedReadIndex> result) {}

  private final MirrorContext context;
  private final MirrorState state;
  private final MirrorLog log;
  private final UpstreamSelector selector;
  private final String address;
  private final Consumer<UpstreamInfo> onAccepted;
  private final Map<Long, Request> requests = new ConcurrentHashMap<>();
  private final AtomicLong nextId = new AtomicLong();

  private volatile LogShippingClient.@Nullable Tail stream;
  private volatile UpstreamInfo info = UpstreamInfo.getDefaultInstance();
  private volatile boolean followed;

  /** The time until which the upstream counts as connected to a leader. */
  private volatile Deadline freshUntil = Deadline.after(STALE_AFTER);

  private volatile String lastError = NO_CONFIRMATION;

  // Only the mirror's thread accesses the following fields.
  private TailEnd end = TailEnd.getDefaultInstance();
  private @Nullable String switchTarget;

  /** Whether the state has matched a digest of this upstream. */
  private boolean verified;

  /** The end of the period in which the data must become current, or at least catch up. */
  private Deadline lagPeriodEnd = Deadline.after(Duration.ZERO);

  /** The cluster time of the last applied entry at the start of that period. */
  private long lagPeriodStartMs;

  /** Whether the mirror has fallen further behind in the last period. */
  private boolean fallingBehind;

  private CompletableFuture<?> poll = CompletableFuture.completedFuture(null);
  private Deadline nextPoll = Deadline.after(Duration.ZERO);
  private long reportedIndex;
  private long reportedNanos = System.nanoTime();

  /**
   * Creates a session without connecting.
   *
   * @param onAccepted receives the upstream's description before the first entry is applied, and
   *     again whenever it changes
   */
  UpstreamSession(
      MirrorContext context,
      MirrorLog log,
      UpstreamSelector selector,
      String address,
      Consumer<UpstreamInfo> onAccepted) {
    this.context = context;
    this.state = context.state();
    this.log = log;
    this.selector = selector;
    this.address = address;
    this.onAccepted = onAccepted;
  }

  /**
   * Follows the upstream until the stream ends, and returns the reason.
   *
   * @throws IOException if the local log cannot be written
   * @throws UnknownEntryVersionException if an entry needs a newer release
   */
  TailEnd run(LogShippingClient client, BooleanSupplier closed) throws IOException {
    try (var tail = client.tail(address, startMessage(context))) {
      stream = tail;
      while (!closed.getAsBoolean()) {
        TailResponse response =
            tail.poll(followed ? nextMaintenance().remaining() : POLL_INTERVAL, STALE_AFTER);
        if (response != null) {
          handle(response);
        }
        if (followed) {
          maintain(tail);
        }
      }
      end = unavailable("this mirror is stopping").end();
    } catch (ShippingException e) {
      end = e.end();
    } catch (RequestException e) {
      end = unavailable(reword(e.error().getMessage())).end();
    } finally {
      stream = null;
      var ended = RequestException.unavailable("the connection to " + address + " has ended");
      requests.values().forEach(request -> request.result().completeExceptionally(ended));
    }
    if (end.getReason() == TailEnd.Reason.DIVERGED) {
      state.markUnusable(end.getMessage());
    }
    return end;
  }

  /** Returns the first message of a stream, which has the mirror's current position and state. */
  static TailStart startMessage(MirrorContext context) {
    return TailStart.newBuilder()
        .setCluster(context.config().cluster())
        .setGroupId(context.state().groupId())
        .setMirror(context.reporter().mirror())
        .build();
  }

  private void handle(TailResponse response) throws ShippingException, IOException {
    if (response.hasEnd()) {
      TailEnd sent = response.getEnd();
      throw new ShippingException(sent.toBuilder().setMessage(reword(sent.getMessage())).build());
    } else if (response.hasUpstream()) {
      info = response.getUpstream();
      if (followed) {
        onAccepted.accept(info);
      }
    } else if (response.hasBatch()) {
      onBatch(response.getBatch());
      state.local().clusterTime().observe(response.getTime());
    } else if (response.hasReadIndex()) {
      onReadIndex(response.getReadIndex());
    }
  }

  private void onBatch(LogBatch batch) throws ShippingException, IOException {
    Optional<String> unusable = state.unusableReason();
    if (unusable.isPresent()) {
      throw new ShippingException(TailEnd.Reason.PURGED, unusable.get());
    }
    // A protocol violation by the sender does not mean that the local data is wrong.
    if (!info.getGroupId().equals(state.groupId())
        || !LogReplayer.previous(batch).equals(state.applied())) {
      throw unavailable(
          "it sent the entries after %s of cluster %s, but this mirror is at %s of cluster %s"
              .formatted(
                  LogReplayer.previous(batch),
                  info.getGroupId(),
                  state.applied(),
                  state.groupId()));
    }
    if (!followed) {
      LOG.info(
          "following {} from the log (partial sync): it has the entries after {}; path: {}",
          address,
          state.applied(),
          info.getPathList().stream()
              .map(UpstreamNode::getName)
              .collect(Collectors.joining(" -> ")));
      freshUntil = Deadline.after(STALE_AFTER);
      startLagPeriod();
      followed = true;
      onAccepted.accept(info);
    }
    log.append(batch);
    try {
      state.apply(batch);
    } catch (UnknownEntryVersionException | StorageFullException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new ShippingException(
          TailEnd.Reason.DIVERGED,
          "the entry after %s cannot be applied: %s".formatted(state.applied(), e));
    }
    if (batch.getDigest().isEmpty()) {
      // Read indexes wait behind a backlog, so maintain() checks the lag instead.
      freshUntil = Deadline.after(STALE_AFTER);
    } else {
      verified = true;
    }
  }

  private void onReadIndex(TailReadIndexReply reply) {
    Request request = requests.remove(reply.getId());
    if (request == null) {
      return;
    }
    if (reply.hasError() || !verified || reply.getIndex() > state.applied().index()) {
      lastError =
          reply.hasError()
              ? reply.getError().getMessage()
              : "the upstream sent a read index before the entries that it covers";
      request.result().completeExceptionally(RequestException.unavailable(lastError));
      return;
    }
    Duration age = Duration.ofMillis(reply.getConfirmedAgeMs());
    var point =
        new ConfirmedReadIndex(
            reply.getTerm(), reply.getIndex(), request.sentNanos() - age.toNanos(), false);
    state.confirm(point);
    if (point.ageMs(System.nanoTime()) < lagPeriod().toMillis()) {
      fallingBehind = false;
      startLagPeriod();
    }
    if (age.compareTo(STALE_AFTER) < 0) {
      freshUntil = freshUntil.orLater(Deadline.after(STALE_AFTER.minus(age)));
      selector.onHealthy(address);
    }
    lastError = NO_CONFIRMATION;
    request.result().complete(point);
  }

  /** Returns when {@link #maintain} has work, unless a response arrives first. */
  private Deadline nextMaintenance() {
    Deadline next =
        nextProgress().orEarlier(freshUntil.orLater(Deadline.after(STALE_CHECK_INTERVAL)));
    return poll.isDone() ? next.orEarlier(nextPoll) : next;
  }

  private Deadline nextProgress() {
    Duration interval =
        state.applied().index() == reportedIndex ? MAX_PROGRESS_INTERVAL : MIN_PROGRESS_INTERVAL;
    return new Deadline(reportedNanos + interval.toNanos());
  }

  /** Sends the periodic messages, and ends the stream if the mirror should not continue here. */
  private void maintain(LogShippingClient.Tail tail) throws ShippingException {
    if (context.disk().space() == DiskSpace.FULL || state.local().diskFullReason().isPresent()) {
      throw unavailable("this mirror's disk is full");
    }
    if (poll.isDone() && nextPoll.isPast()) {
      nextPoll = Deadline.after(POLL_INTERVAL);
      poll = request(pollLevel(), POLL_TIMEOUT);
    }
    if (nextProgress().isPast()) {
      reportedIndex = state.applied().index();
      reportedNanos = System.nanoTime();
      var progress =
          TailProgress.newBuilder()
              .setMirror(context.reporter().mirror())
              .addAllDescendants(context.descendants().mirrors());
      tail.send(TailRequest.newBuilder().setProgress(progress).build());
    }
    if (lagPeriodEnd.isPast()) {
      fallingBehind = appliedTimeMs() - lagPeriodStartMs < lagPeriod().toMillis();
      startLagPeriod();
    }
    boolean stale = freshUntil.isPast();
    switchTarget = selector.betterThan(address, stale, fallingBehind).orElse(null);
    if (switchTarget == null) {
      return;
    }
    if (stale) {
      throw unavailable("no leader confirms the data of the current upstream: " + lastError);
    }
    if (fallingBehind) {
      selector.onTooSlow(address);
      throw unavailable(
          "this mirror is more than %d s behind (replication.max_lag), and its staleness is growing"
              .formatted(lagPeriod().toSeconds()));
    }
    throw unavailable("a preferred upstream is available again");
  }

  private void startLagPeriod() {
    lagPeriodEnd = Deadline.after(lagPeriod());
    lagPeriodStartMs = appliedTimeMs();
  }

  private Duration lagPeriod() {
    return Comparators.max(context.config().get(ReplicationSettings.MAX_LAG), STALE_AFTER);
  }

  private long appliedTimeMs() {
    return state.local().query(Engine::timeMs).orElse(0L);
  }

  /**
   * Returns the cheapest level that keeps the confirmation fresh. A leader with long election
   * timeouts rarely confirms its leadership unless a member asks it to.
   */
  private Consistency pollLevel() {
    boolean aging = freshUntil.remaining().compareTo(STALE_AFTER.dividedBy(2)) < 0;
    return aging && info.getPathCount() == 1 && UpstreamSelector.startsAtMember(info)
        ? Consistency.LINEARIZABLE
        : Consistency.EVENTUAL;
  }

  /** Requests a read index. The future fails if the upstream has none, or if the stream ends. */
  CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level) {
    // Fail at once while the polls get no confirmation, so that the client learns the reason.
    return confirmationProblem()
        .map(RequestException::unavailable)
        .map(CompletableFuture::<ConfirmedReadIndex>failedFuture)
        .orElseGet(() -> request(level, Deadline.DEFAULT));
  }

  private CompletableFuture<ConfirmedReadIndex> request(Consistency level, Duration timeout) {
    long id = nextId.incrementAndGet();
    var request = new Request(System.nanoTime(), new CompletableFuture<>());
    // Register the request first, so that a stream that is ending fails it.
    requests.put(id, request);
    LogShippingClient.Tail tail = stream;
    if (tail == null) {
      requests.remove(id);
      return CompletableFuture.failedFuture(
          RequestException.unavailable("the connection to " + address + " has ended"));
    }
    var message =
        TailReadIndexRequest.newBuilder()
            .setId(id)
            .setConsistency(level)
            .setTimeoutMs(Math.toIntExact(timeout.toMillis()));
    tail.send(TailRequest.newBuilder().setReadIndex(message).build());
    return request.result();
  }

  String address() {
    return address;
  }

  /** Returns the upstream's latest description of itself, which is empty until it has responded. */
  UpstreamInfo info() {
    return info;
  }

  /** Returns whether the upstream has accepted this mirror's position and has sent the log. */
  boolean hasFollowed() {
    return followed;
  }

  /** Returns why the upstream has no recent confirmation, or empty if it has one. */
  Optional<String> confirmationProblem() {
    return freshUntil.isPast() ? Optional.of(lastError) : Optional.empty();
  }

  /** Returns the reason why the stream has ended. */
  TailEnd end() {
    return end;
  }

  /** Returns whether the stream has ended because only a snapshot can update this mirror. */
  boolean needsFullSync() {
    return end.getReason() == TailEnd.Reason.PURGED || end.getReason() == TailEnd.Reason.DIVERGED;
  }

  /** Returns the better upstream for which this mirror has ended the stream, if there is one. */
  Optional<String> switchTarget() {
    return Optional.ofNullable(switchTarget);
  }

  /** Adapts a message of the upstream, in which "this node" would be mistaken for the mirror. */
  private static String reword(String message) {
    return message.replace("this node", "the upstream");
  }

  private static ShippingException unavailable(String message) {
    return new ShippingException(TailEnd.Reason.UNAVAILABLE, message);
  }
}
