package io.quorate.server.request.watch;

import com.google.protobuf.ByteString;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.config.HeapShare;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.WatchSettings;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.Authorizer.Registration;
import io.quorate.server.security.ClientLimiter;
import io.quorate.server.storage.state.StateAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Serves the watches of a member or a mirror. Thread-safe. */
public final class WatchManager implements WatchApi, AutoCloseable {
  /**
   * The limits that are not settings.
   *
   * @param bufferBytes the total size of the recent events that are kept in memory
   * @param snapshotPinTime how long a snapshot may keep one view of the state
   * @param leaderTimeout how long the node may take to verify that its state is recent. It is also
   *     the longest wait for the node to reach a cursor, after which another node is a better
   *     choice
   */
  public record Tuning(long bufferBytes, Duration snapshotPinTime, Duration leaderTimeout) {
    public static final Tuning DEFAULT =
        new Tuning(HeapShare.WATCH_EVENTS.bytes(), Duration.ofSeconds(30), Duration.ofSeconds(3));
  }

  private static final Duration LEADER_CHECK_INTERVAL = Duration.ofSeconds(1);

  /** The estimated heap of a watch and its call. */
  private static final int WATCH_BYTES = 4 << 10;

  /** The first cursor of a watch, and the position of the view in which it was found. */
  private record Resolved(Search search, WatchCursor cursor, WatchCursor head) {}

  /** Everything that determines the first cursor of a watch. */
  private record Search(WatchStart start, boolean previous, long generation, TermIndex applied) {}

  private final WatchSource source;
  private final Duration leaderTimeout;
  private final ClientLimiter perConnection;
  private final ClientLimiter perClient;
  private final PageLoader loader = new PageLoader();
  private final WatchStats stats = new WatchStats();
  private final WatchDispatcher dispatcher;
  private final Watcher.Shared shared;
  private volatile @Nullable Resolved lastResolved;

  // Only the dispatcher's thread uses these fields.
  private CompletableFuture<?> leaderCheck = CompletableFuture.completedFuture(null);
  private Deadline nextLeaderCheck;

  /**
   * Creates the manager and starts its thread.
   *
   * @param clock the clock for progress marks and leader checks, in nanoseconds
   */
  public WatchManager(
      ReadService reads,
      StateAccess state,
      String nodeName,
      NodeConfig config,
      Tuning tuning,
      LongSupplier clock) {
    this.source = new WatchSource(state, reads);
    this.leaderTimeout = tuning.leaderTimeout;
    this.nextLeaderCheck = Deadline.after(Duration.ZERO, clock);
    this.perConnection =
        new ClientLimiter(
            "open watches",
            new ClientLimits(
                config.get(WatchSettings.MAX_PER_CONNECTION),
                config.get(WatchSettings.MAX_PER_NODE)),
            "watch.max_per_connection",
            "watch.max_per_node");
    this.perClient =
        new ClientLimiter(
            "open watches",
            new ClientLimits(
                    config.get(WatchSettings.MAX_PER_CLIENT),
                    config.get(WatchSettings.MAX_PER_NODE))
                .withinHeap(WATCH_BYTES),
            "watch.max_per_client",
            "watch.max_per_node and memory.budget");
    this.dispatcher = new WatchDispatcher(source, tuning.bufferBytes, this::tick, loader::clear);
    this.shared =
        new Watcher.Shared(
            nodeName, source, dispatcher, loader, stats, tuning.snapshotPinTime, clock);
  }

  @Override
  public CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext context) {
    return AsyncCalls.call(() -> open(request, context))
        .exceptionally(failure -> {
          RequestException error = source.toError(failure);
          stats.count(error);
          throw error;
        });
  }

  private CompletableFuture<WatchStream> open(WatchRequest request, RequestContext context) {
    WatchTarget target = WatchTarget.of(request);
    ByteString groupId = GroupIdCodec.bytes(source.reads().groupId());
    WatchStart start = WatchStart.of(request, target, groupId);
    boolean needsLeader = request.getOptions().getConsistency() != Consistency.EVENTUAL;
    // The node's own watches follow lock queues, where a delay would slow down every handover.
    boolean urgent = context.caller().origin() == Caller.Origin.SELF;
    long generation = source.state().generation();
    Runnable release =
        count(
            context.caller(),
            Math.max(request.getSerializedSize(), target.name().size() + target.end().size()));
    return AsyncCalls.call(() -> resolve(start, WatchCursor.groupOf(groupId), request, context))
        .<WatchStream>thenApply(resolved -> {
          if (source.state().generation() != generation) {
            throw WatchSource.replaced();
          }
          return dispatcher.subscribe(
              target,
              generation,
              resolved.head,
              urgent,
              feed ->
                  new Watcher(
                      shared,
                      context.caller().client(),
                      feed,
                      generation,
                      resolved.cursor,
                      needsLeader,
                      release));
        })
        .whenComplete((_, failure) -> {
          if (failure != null) {
            release.run();
          }
        });
  }

  /** Returns whether a valid request asks for changes that have a revision up to the given one. */
  public static boolean startsBefore(WatchRequest request, long revision) {
    return switch (request.getStartCase()) {
      case START_NOT_SET, SNAPSHOT -> false;
      case CURSOR -> WatchCursor.decode(request.getCursor()).revision() < revision;
      case AFTER -> request.getAfter().getRevision() < revision;
      case START_REVISION -> request.getStartRevision() <= revision;
    };
  }

  /** Counts a watch toward the limits until the result is run, which may happen more than once. */
  private Runnable count(Caller caller, int keptBytes) {
    // The node's own watches serve the waiters of locks, which have their own limits.
    if (caller.origin() == Caller.Origin.SELF) {
      return () -> {};
    }
    var held = new ArrayList<Registration>();
    Runnable release = () -> held.forEach(Registration::close);
    try {
      // A watch keeps its request and its keys, so long ones make it count as several.
      for (int bytes = keptBytes; bytes >= 0; bytes -= WATCH_BYTES) {
        held.add(perClient.acquire(caller.userOrHost()));
      }
      held.add(perConnection.acquire(new ClientKey(ClientKey.Kind.CONNECTION, caller.name())));
      return release;
    } catch (RequestException e) {
      release.run();
      throw e;
    }
  }

  private CompletableFuture<Resolved> resolve(
      WatchStart start, long group, WatchRequest request, RequestContext context) {
    ReadOptions options = request.getOptions();
    boolean previous = request.getPrevious();
    RequestContext bounded = context.withDeadline(context.deadline().atMost(leaderTimeout));
    CompletableFuture<?> reached =
        switch (start) {
          case WatchStart.Now _ -> CompletableFuture.completedFuture(null);
          case WatchStart.AtCursor cursor -> awaitPosition(cursor.entry(), bounded.deadline());
          case WatchStart.AfterToken token -> awaitPosition(token.entry(), bounded.deadline());
          case WatchStart.AfterRevision(long revision) -> awaitRevision(revision, bounded);
        };
    if (start instanceof WatchStart.Now || options.getConsistency() == Consistency.EVENTUAL) {
      return reached.thenCompose(_ -> inspect(start, group, previous, options, context));
    }
    // The position fixes the events, so the node only has to show that it is in contact with the
    // leader. A recent confirmation suffices for that, which usually saves a round trip.
    return reached.thenCompose(_ ->
        inspect(start, group, previous, WatchSource.RECENT, bounded)
            .exceptionally(failure -> {
              throw isStale(failure) ? noLeader(failure) : source.toError(failure);
            }));
  }

  /** Watches that start together share one search, and the later ones need no other thread. */
  private CompletableFuture<Resolved> inspect(
      WatchStart start, long group, boolean previous, ReadOptions options, RequestContext context) {
    Resolved last = lastResolved;
    if (last == null || !last.search.start.equals(start)) {
      return search(start, group, previous, options, context);
    }
    long generation = source.state().generation();
    return source
        .reads()
        .peek(options, context, view -> new Search(start, previous, generation, view.applied()))
        .thenCompose(search ->
            search.equals(last.search)
                ? CompletableFuture.completedFuture(last)
                : search(start, group, previous, options, context));
  }

  private CompletableFuture<Resolved> search(
      WatchStart start, long group, boolean previous, ReadOptions options, RequestContext context) {
    long generation = source.state().generation();
    return source
        .reads()
        .inspect(
            options,
            context,
            view -> {
              WatchCursor head = WatchStart.head(view, group);
              WatchCursor cursor = start.resolve(view, head);
              if (previous) {
                PreviousValues.checkStart(view, cursor);
              }
              var search = new Search(start, previous, generation, view.applied());
              var resolved = new Resolved(search, cursor, head);
              lastResolved = resolved;
              return resolved;
            });
  }

  /** Waits until this node has applied a position or a later term, and so can judge it. */
  private CompletableFuture<Void> awaitPosition(TermIndex position, Deadline deadline) {
    return source
        .state()
        .awaitApplied(position.index(), position.term())
        .orTimeout(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)
        .exceptionally(failure -> {
          throw ExceptionCauses.of(failure) instanceof TimeoutException
              ? WatchStart.behind(position, source.state().applied())
              : source.toError(failure);
        });
  }

  /**
   * Catches up with the leader if this node has not reached a revision. Only then can the node tell
   * whether that revision exists, so this applies to every consistency level.
   */
  private CompletableFuture<?> awaitRevision(long revision, RequestContext context) {
    return source
        .reads()
        .peek(WatchSource.LOCAL, context, StateView::revision)
        .thenCompose(local ->
            local >= revision
                ? CompletableFuture.completedFuture(null)
                : source
                    .reads()
                    .confirm(WatchSource.LATEST, context)
                    .handle((_, failure) -> {
                      if (failure != null) {
                        throw RequestException.unavailable(
                            "this node is at revision %d, and could not catch up to start the watch at revision %d; try another node. Cause: %s"
                                .formatted(
                                    local,
                                    revision + 1,
                                    source.toError(failure).error().getMessage()));
                      }
                      return null;
                    }));
  }

  private static boolean isStale(Throwable failure) {
    return ExceptionCauses.of(failure) instanceof RequestException e
        && (e.error().getCode() == ErrorCode.STALENESS_NOT_MET
            || e.error().getCode() == ErrorCode.TIMEOUT);
  }

  private RequestException noLeader(Throwable failure) {
    return RequestException.unavailable(
        "this node may be missing changes, because it cannot confirm its state with the leader;"
            + " resume the watch on another node, or use eventual consistency. Cause: "
            + source.toError(failure).error().getMessage());
  }

  private void tick(List<Watcher> watchers) {
    long now = shared.clock().getAsLong();
    watchers.forEach(watcher -> watcher.tick(now));
    loader.removeExpired();
    if (leaderCheck.isDone() && nextLeaderCheck.isPast()) {
      nextLeaderCheck = Deadline.after(LEADER_CHECK_INTERVAL, shared.clock());
      checkLeader(watchers.stream().filter(Watcher::needsLeader).toList());
    }
  }

  /** Ends the watches if this node is cut off, where they would otherwise only look idle. */
  private void checkLeader(List<Watcher> watchers) {
    if (watchers.isEmpty()) {
      return;
    }
    long applied = source.state().applied().index();
    leaderCheck =
        source.reads().confirm(WatchSource.RECENT, RequestContext.internal(leaderTimeout));
    NodeThreads.whenDone(
        leaderCheck,
        (_, failure) -> {
          // A large write delays every node alike, so the watches would gain nothing by moving.
          if (failure != null && source.state().largeWritesAfter(applied) == 0) {
            RequestException error = noLeader(failure);
            watchers.forEach(watcher -> watcher.fail(error));
          }
        });
  }

  /** Returns the number of clients' watches that are open or being established. */
  public int openWatches() {
    return perConnection.size();
  }

  /** Returns the number of watches that are sending a snapshot or reading older changes. */
  public int catchingUp() {
    return (int) dispatcher.watchers().stream().filter(Watcher::isCatchingUp).count();
  }

  /** Returns the number of events that consumers have taken. */
  public long eventsSent() {
    return stats.events.sum();
  }

  /** Returns the numbers of watches that were rejected or ended, by error code. */
  public Map<String, LongSupplier> errors() {
    return stats.errors();
  }

  /** Ends all watches with UNAVAILABLE, and rejects new ones. Idempotent. */
  @Override
  public void close() {
    dispatcher.close();
    loader.close();
  }
}
