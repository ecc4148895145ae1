package io.quorate.server.request.read;

import io.quorate.engine.StateView;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the consistency level of a read. Before the read, the barrier derives a {@link
 * ReadCondition} from the level and waits until the local state satisfies it. After the read, it
 * checks that the condition still holds.
 */
final class ReadBarrier {
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(1);

  /**
   * The most recent read index that this node has applied. {@code generation} is a counter that
   * changes whenever the local database is replaced, so that an index cached before a replacement
   * can be detected.
   */
  private record CachedReadPoint(ConfirmedReadIndex point, long generation) {}

  private final ReadSource source;
  private final StateAccess state;
  private final LongSupplier nanoTime;
  private volatile @Nullable CachedReadPoint cached;

  /**
   * Whether reads are rejected because this node started with no data and has not caught up with
   * the leader yet.
   */
  private volatile boolean readsBlocked;

  /**
   * The pending attempt to catch up with the leader's commit index, on a node that started with no
   * data. Accessed only by the thread that calls {@link #catchUp}.
   */
  private CompletableFuture<?> catchingUp = CompletableFuture.completedFuture(null);

  ReadBarrier(ReadSource source, StateAccess state, LongSupplier nanoTime) {
    this.source = source;
    this.state = state;
    this.nanoTime = nanoTime;
  }

  /**
   * Rejects reads on a node that started with no data, until it has caught up with the leader (see
   * {@link #catchUp}). Such a node would otherwise report existing keys as missing.
   */
  void blockReads() {
    readsBlocked = true;
  }

  boolean areReadsBlocked() {
    return readsBlocked;
  }

  /**
   * On a node that rejects reads because it started with no data, starts an attempt to catch up
   * with the leader's commit index. Reads are served once an attempt succeeds. Must be called
   * periodically by a single thread. Does not block.
   */
  void catchUp(Runnable onCaughtUp) {
    if (readsBlocked && catchingUp.isDone()) {
      catchingUp =
          CompletableFuture.completedFuture(Deadline.after(CATCH_UP_TIMEOUT))
              .thenCompose(this::confirmed)
              .thenRunAsync(onCaughtUp, AsyncCalls.VIRTUAL_THREADS)
              .thenRun(() -> readsBlocked = false)
              // A failure can be ignored, because the next call starts a new attempt to catch up.
              .exceptionally(failure -> null);
    }
  }

  /**
   * Returns a future that completes once this node's data is recent enough for the read's
   * consistency level.
   *
   * @param strict whether the leader must confirm its leadership again instead of relying on an
   *     earlier confirmation; set when a read is retried because its result was too stale
   */
  CompletableFuture<ReadCondition> await(ReadOptions options, Deadline deadline, boolean strict) {
    if (readsBlocked) {
      throw RequestException.unavailable(
          "this node has not received its state yet; try another node");
    }
    return switch (options.getConsistency()) {
      case LINEARIZABLE -> confirmed(deadline);
      case LEASE -> strict ? confirmed(deadline) : leased(deadline);
      case BOUNDED -> bounded(options.getMaxStalenessMs(), deadline, strict);
      case AT_LEAST -> {
        if (!options.hasToken()) {
          throw RequestException.invalid("AT_LEAST needs a token");
        }
        yield atToken(options.getToken(), deadline);
      }
      case SESSION ->
          options.hasToken()
              ? atToken(options.getToken(), deadline)
              : CompletableFuture.completedFuture(new ReadCondition.Local());
      case EVENTUAL -> CompletableFuture.completedFuture(new ReadCondition.Local());
      case UNRECOGNIZED ->
          throw RequestException.invalid("unknown consistency " + options.getConsistencyValue());
    };
  }

  /**
   * Returns an upper bound on how stale the data in the given snapshot is, in milliseconds. 0 means
   * that the data is current, and -1 means that no bound is known. Returns empty if the snapshot no
   * longer satisfies the read's consistency condition. The caller should then retry the read with a
   * newly confirmed read index.
   */
  OptionalLong staleness(ReadCondition condition, StateView view) {
    return switch (condition) {
      case ReadCondition.Local _ -> OptionalLong.of(stalenessBound(view));
      case ReadCondition.AtToken(ConsistencyToken token) -> {
        checkInHistory(token, view);
        yield OptionalLong.of(stalenessBound(view));
      }
      case ReadCondition.Confirmed _ -> OptionalLong.of(0);
      case ReadCondition.Leased(ConfirmedReadIndex point) ->
          point.local() && !source.holdsLease(point.term())
              ? OptionalLong.empty()
              : OptionalLong.of(point.ageMs(nanoTime.getAsLong()));
      case ReadCondition.Bounded(ConfirmedReadIndex point, long maxMs) -> {
        long age = point.ageMs(nanoTime.getAsLong());
        yield age <= maxMs ? OptionalLong.of(age) : OptionalLong.empty();
      }
    };
  }

  /** See {@link ReadService#readIndex}. */
  CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
    return source.readIndex(level, deadline);
  }

  /** See {@link ReadService#refresh}. */
  CompletableFuture<?> refresh(ConfirmedReadIndex point) {
    return awaitApplied(
        CompletableFuture.completedFuture(new ReadCondition.Confirmed(point)),
        Deadline.after(CATCH_UP_TIMEOUT));
  }

  private CompletableFuture<ReadCondition> confirmed(Deadline deadline) {
    return awaitApplied(
        source
            .readIndex(Consistency.LINEARIZABLE, deadline)
            .thenApply(ReadCondition.Confirmed::new),
        deadline);
  }

  private CompletableFuture<ReadCondition> leased(Deadline deadline) {
    return awaitApplied(
        source.readIndex(Consistency.LEASE, deadline).thenApply(ReadCondition.Leased::new),
        deadline);
  }

  /**
   * Obtains the read index for a bounded-staleness read, and waits until this node has applied it.
   * Uses the cached read index if it is recent enough, and otherwise asks the leader for its latest
   * one. If {@code strict} is set, the leader must first confirm its leadership with a quorum,
   * which makes the read linearizable.
   */
  private CompletableFuture<ReadCondition> bounded(
      int maxStalenessMs, Deadline deadline, boolean strict) {
    long maxMs = Integer.toUnsignedLong(maxStalenessMs);
    ConfirmedReadIndex cachedPoint = cached();
    if (!strict
        && cachedPoint != null
        && cachedPoint.index() <= state.applied().index()
        && cachedPoint.ageMs(nanoTime.getAsLong()) <= maxMs) {
      return CompletableFuture.completedFuture(new ReadCondition.Bounded(cachedPoint, maxMs));
    }
    Consistency level = strict ? Consistency.LINEARIZABLE : Consistency.BOUNDED;
    CompletableFuture<ReadCondition> condition =
        source
            .readIndex(level, deadline)
            .thenApply(point ->
                strict
                    ? new ReadCondition.Confirmed(point)
                    : new ReadCondition.Bounded(point, maxMs));
    return awaitApplied(
        condition.exceptionallyCompose(failure -> boundedReadFailure(maxMs, failure)), deadline);
  }

  private static CompletableFuture<ReadCondition> boundedReadFailure(
      long maxMs, Throwable failure) {
    Throwable cause = ExceptionCauses.of(failure);
    boolean leaderUnavailable =
        cause instanceof TimeoutException
            || (cause instanceof RequestException request
                && request.error().getCode() == ErrorCode.UNAVAILABLE);
    return CompletableFuture.failedFuture(
        leaderUnavailable
            ? stalenessNotMet(
                "cannot guarantee a staleness of at most "
                    + maxMs
                    + " ms, because no leader confirmed how current this node is: "
                    + (cause instanceof TimeoutException
                        ? "the leader did not respond in time"
                        : cause.getMessage()))
            : cause);
  }

  private static RequestException stalenessNotMet(String message) {
    return RequestException.of(ErrorCode.STALENESS_NOT_MET, Outcome.NOT_APPLIED, message);
  }

  private CompletableFuture<ReadCondition> atToken(ConsistencyToken token, Deadline deadline) {
    if (token.getIndex() < 0 || token.getTerm() < 0 || token.getEpoch() < 0) {
      throw RequestException.invalid("invalid consistency token");
    }
    if (!token.getGroup().equals(GroupIdCodec.bytes(source.groupId()))) {
      throw RequestException.of(
          ErrorCode.WRONG_CLUSTER,
          Outcome.NOT_APPLIED,
          "the token was issued by group %s, but this node belongs to group %s; tokens are valid only in the cluster that issued them"
              .formatted(GroupIdCodec.text(token.getGroup()), source.groupId()));
    }
    if (token.getIndex() > state.applied().index()) {
      // If the write that the client's consistency token refers to was lost, fail immediately
      // instead of waiting for its log index.
      try (StateView view = state.cachedView()) {
        checkInHistory(token, view);
      }
    }
    return awaitApplied(
        CompletableFuture.completedFuture(new ReadCondition.AtToken(token)), deadline);
  }

  private static void checkInHistory(ConsistencyToken token, StateView view) {
    if (view.onHistory(token.getEpoch(), token.getTerm(), token.getIndex())) {
      return;
    }
    String position = TermFormat.format(token.getTerm()) + ", index " + token.getIndex();
    if (token.getEpoch() > view.epoch()) {
      // The token's write is not lost. It is this node's entry at that index that was discarded.
      throw RequestException.unavailable(
          "the token (%s) is from a later epoch than this node's data; try another node"
              .formatted(position));
    }
    throw RequestException.of(
        ErrorCode.WRITE_LOST,
        Outcome.NOT_APPLIED,
        "the token ("
            + position
            + ") refers to a write that was lost and is not in this node's history"
            + (token.getEpoch() < view.epoch()
                ? "; it was rolled back when a later epoch began"
                : ""));
  }

  private <B extends ReadCondition> CompletableFuture<ReadCondition> awaitApplied(
      CompletableFuture<B> condition, Deadline deadline) {
    return condition.thenCompose(reached -> {
      CompletableFuture<Void> applied = state.awaitApplied(reached.index(), term(reached));
      if (!applied.isDone()) {
        applied.orTimeout(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
      }
      return applied.thenApply(_ -> onApplied(reached));
    });
  }

  private static long term(ReadCondition condition) {
    return switch (condition) {
      case ReadCondition.Local _ -> Long.MAX_VALUE;
      case ReadCondition.AtToken(ConsistencyToken token) -> token.getTerm();
      case ReadCondition.Confirmed(ConfirmedReadIndex point) -> point.term();
      case ReadCondition.Leased(ConfirmedReadIndex point) -> point.term();
      case ReadCondition.Bounded(ConfirmedReadIndex point, long _) -> point.term();
    };
  }

  private long stalenessBound(StateView view) {
    ConfirmedReadIndex point = cached();
    return point != null && point.index() <= view.applied().index()
        ? point.ageMs(nanoTime.getAsLong())
        : -1;
  }

  private ReadCondition onApplied(ReadCondition condition) {
    switch (condition) {
      case ReadCondition.Local _, ReadCondition.AtToken _ -> {}
      case ReadCondition.Confirmed(ConfirmedReadIndex point) -> updateCache(point);
      case ReadCondition.Leased(ConfirmedReadIndex point) -> updateCache(point);
      case ReadCondition.Bounded(ConfirmedReadIndex point, long _) -> updateCache(point);
    }
    return condition;
  }

  private void updateCache(ConfirmedReadIndex point) {
    CachedReadPoint before = cached;
    long generation = state.generation();
    // Concurrent updates may leave the older of two read indexes in the cache. This is safe,
    // because the older one still gives a valid staleness bound.
    if (before == null
        || before.generation != generation
        || point.asOfNanos() - before.point.asOfNanos() > 0) {
      cached = new CachedReadPoint(point, generation);
    }
  }

  private @Nullable ConfirmedReadIndex cached() {
    CachedReadPoint now = cached;
    ConfirmedReadIndex own = now != null && now.generation == state.generation() ? now.point : null;
    ConfirmedReadIndex latest = source.latestReadIndex();
    return latest == null || (own != null && own.asOfNanos() - latest.asOfNanos() > 0)
        ? own
        : latest;
  }
}
