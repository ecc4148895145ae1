package io.quorate.server.request.read;

import io.quorate.engine.View;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.Token;
import io.quorate.server.api.Causes;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.text.Terms;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns a level of consistency into a basis that the local state has reached, and judges it after
 * the view was read.
 */
final class ReadBarrier {
  private static final Duration CATCH_UP = Duration.ofMinutes(1);

  /** The freshest proof this node has had, with the state it was of. */
  private record Known(ReadPoint point, long generation) {}

  private final Consensus replicator;
  private final StateAccess replica;
  private final ReadPointResolver points;
  private final LeaderLease lease;
  private final LongSupplier nanoTime;
  private volatile @Nullable Known known;

  /** This node began without a state and lacks what was committed before. */
  private volatile boolean withheld;

  /** Only touched by who calls {@link #catchUp}. */
  private CompletableFuture<?> catchingUp = CompletableFuture.completedFuture(null);

  ReadBarrier(
      Consensus replicator,
      StateAccess replica,
      ReadPointResolver points,
      LeaderLease lease,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.replica = replica;
    this.points = points;
    this.lease = lease;
    this.nanoTime = nanoTime;
  }

  /** Refuses reads, which would find nothing where there is something, until {@link #catchUp}. */
  void withhold() {
    withheld = true;
  }

  boolean isWithheld() {
    return withheld;
  }

  /**
   * Sees to it that reads are served again once the state has reached what is committed now. To be
   * called now and then, by one thread; does not block.
   */
  void catchUp() {
    if (withheld && catchingUp.isDone()) {
      catchingUp =
          CompletableFuture.completedFuture(Deadline.after(CATCH_UP))
              .thenCompose(this::confirmed)
              .thenAccept(reached -> withheld = false)
              .exceptionally(failure -> null); // the next attempt may succeed
    }
  }

  /**
   * Completes once the local state has reached the basis.
   *
   * @param strict a first attempt did not pass {@link #staleness}: rest on nothing but a fresh
   *     confirmation
   */
  CompletableFuture<ReadCondition> await(ReadOptions options, Deadline deadline, boolean strict) {
    if (withheld) {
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
   * The proven bound of what was read from the view, in milliseconds: 0 = none possible, -1 =
   * nothing proven. Empty when the basis does not hold any more and a stricter one may.
   */
  OptionalLong staleness(ReadCondition basis, View view) {
    return switch (basis) {
      case ReadCondition.Local _ -> OptionalLong.of(provenStaleness(view));
      case ReadCondition.AtToken(Token token) -> {
        checkOnHistory(token, view);
        yield OptionalLong.of(provenStaleness(view));
      }
      case ReadCondition.Confirmed _ -> OptionalLong.of(0);
      case ReadCondition.Leased(ReadPoint point) ->
          point.own() && !stillLeased(point.term())
              ? OptionalLong.empty()
              : OptionalLong.of(point.ageMs(nanoTime.getAsLong()));
      case ReadCondition.Bounded(ReadPoint point, long most) -> {
        long age = point.ageMs(nanoTime.getAsLong());
        yield age <= most ? OptionalLong.of(age) : OptionalLong.empty();
      }
    };
  }

  private CompletableFuture<ReadCondition> confirmed(Deadline deadline) {
    return reach(
        points
            .get(Consistency.LINEARIZABLE, deadline)
            .thenApply(this::learn)
            .thenApply(ReadCondition.Confirmed::new),
        deadline);
  }

  private CompletableFuture<ReadCondition> leased(Deadline deadline) {
    return reach(
        points
            .get(Consistency.LEASE, deadline)
            .thenApply(this::learn)
            .thenApply(ReadCondition.Leased::new),
        deadline);
  }

  /**
   * The proof at hand when it is young enough; else the leader's last; in the strict case one made
   * for this read, which then is as fresh as a linearizable one.
   */
  private CompletableFuture<ReadCondition> bounded(
      int maxStalenessMs, Deadline deadline, boolean strict) {
    long most = Integer.toUnsignedLong(maxStalenessMs);
    ReadPoint atHand = known();
    if (!strict
        && atHand != null
        && atHand.index() <= replica.applied().index()
        && atHand.ageMs(nanoTime.getAsLong()) <= most) {
      return CompletableFuture.completedFuture(new ReadCondition.Bounded(atHand, most));
    }
    Consistency level = strict ? Consistency.LINEARIZABLE : Consistency.BOUNDED;
    CompletableFuture<ReadCondition> basis =
        points
            .get(level, deadline)
            .thenApply(this::learn)
            .thenApply(
                point ->
                    strict
                        ? new ReadCondition.Confirmed(point)
                        : new ReadCondition.Bounded(point, most));
    return reach(basis.exceptionallyCompose(failure -> failed(most, failure)), deadline);
  }

  private static CompletableFuture<ReadCondition> failed(long most, Throwable failure) {
    Throwable cause = Causes.of(failure);
    boolean nobodyAnswered =
        cause instanceof TimeoutException
            || (cause instanceof RequestException request
                && request.error().getCode() == ErrorCode.UNAVAILABLE);
    return CompletableFuture.failedFuture(
        nobodyAnswered
            ? notMet(
                "at most "
                    + most
                    + " ms old was asked for, and no leader proved any bound: "
                    + (cause instanceof TimeoutException
                        ? "the leader did not answer in time"
                        : cause.getMessage()))
            : cause);
  }

  private static RequestException notMet(String message) {
    return RequestException.of(ErrorCode.STALENESS_NOT_MET, Outcome.NOT_APPLIED, message);
  }

  private CompletableFuture<ReadCondition> atToken(Token token, Deadline deadline) {
    if (token.getIndex() < 0 || token.getTerm() < 0 || token.getEpoch() < 0) {
      throw RequestException.invalid("not a token");
    }
    if (!token.getGroup().equals(GroupIdCodec.bytes(replicator.groupId()))) {
      throw RequestException.of(
          ErrorCode.WRONG_CLUSTER,
          Outcome.NOT_APPLIED,
          "the token is of group %s, this node of group %s: their histories have nothing in common"
              .formatted(GroupIdCodec.text(token.getGroup()), replicator.groupId()));
    }
    if (token.getIndex() > replica.applied().index()) {
      // A token that can never come must not be waited for.
      try (View view = replica.view()) {
        checkOnHistory(token, view);
      }
    }
    return reach(CompletableFuture.completedFuture(new ReadCondition.AtToken(token)), deadline);
  }

  private static void checkOnHistory(Token token, View view) {
    if (view.onHistory(token.getEpoch(), token.getTerm(), token.getIndex())) {
      return;
    }
    String position = Terms.format(token.getTerm()) + ", index " + token.getIndex();
    throw RequestException.of(
        ErrorCode.WRITE_LOST,
        Outcome.NOT_APPLIED,
        "the token ("
            + position
            + ") is not on this history: that write was lost"
            + (token.getEpoch() < view.epoch() ? " when a later epoch began" : ""));
  }

  private <B extends ReadCondition> CompletableFuture<ReadCondition> reach(
      CompletableFuture<B> basis, Deadline deadline) {
    return basis.thenCompose(
        reached -> {
          CompletableFuture<Void> applied = replica.awaitApplied(reached.index(), term(reached));
          if (!applied.isDone()) {
            applied.orTimeout(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
          }
          return applied.thenApply(_ -> reached);
        });
  }

  private static long term(ReadCondition basis) {
    return switch (basis) {
      case ReadCondition.Local _ -> Long.MAX_VALUE;
      case ReadCondition.AtToken(Token token) -> token.getTerm();
      case ReadCondition.Confirmed(ReadPoint point) -> point.term();
      case ReadCondition.Leased(ReadPoint point) -> point.term();
      case ReadCondition.Bounded(ReadPoint point, long _) -> point.term();
    };
  }

  private boolean stillLeased(long term) {
    Leadership now = replicator.leadership();
    return now.ready() && now.term() == term && lease.held(term).isPresent();
  }

  private long provenStaleness(View view) {
    ReadPoint point = known();
    return point != null && point.index() <= view.applied().index()
        ? point.ageMs(nanoTime.getAsLong())
        : -1;
  }

  private ReadPoint learn(ReadPoint point) {
    Known before = known;
    long generation = replica.generation();
    // Racing threads may keep the older of two: it is true as well.
    if (before == null
        || before.generation != generation
        || point.asOfNanos() - before.point.asOfNanos() > 0) {
      known = new Known(point, generation);
    }
    return point;
  }

  private @Nullable ReadPoint known() {
    Known now = known;
    return now != null && now.generation == replica.generation() ? now.point : null;
  }
}
