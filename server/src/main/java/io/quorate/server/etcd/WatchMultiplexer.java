package io.quorate.server.etcd;

import static io.quorate.server.etcd.WatchMessages.cancelReason;
import static io.quorate.server.etcd.WatchMessages.isCompacted;
import static io.quorate.server.etcd.WatchMessages.isEmptyRange;
import static io.quorate.server.etcd.WatchMessages.resumable;
import static io.quorate.server.etcd.WatchMessages.toNative;

import com.google.common.collect.EvictingQueue;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchRequest;
import io.quorate.etcd.proto.WatchResponse;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.History;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.rpc.RpcStream;
import io.quorate.server.security.RateLimit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Serves one call of etcd's Watch service, with a native watch for each of its watches. They take
 * turns, one response at a time, and no events are read before the client can accept them. Used
 * only on the call's executor, except for {@link #wake}.
 *
 * <p>Clients resume from the revision in any header, so the header of a live watch never has a
 * revision whose events are still to come.
 */
final class WatchMultiplexer implements RpcStream<WatchRequest, WatchResponse> {
  private static final long NO_ID = -1;
  private static final int MAX_COMPACTED_IDS = 256;
  private static final int MAX_START_ATTEMPTS = 3;
  private static final int LINEARIZABLE_STARTS_PER_SECOND = 10;

  /** A connection may exceed its send budget by one response, so a larger one reserves memory. */
  private static final int UNRESERVED_BYTES = 4 << 20;

  private final EtcdCall call;
  private final Duration notifyInterval;
  private final Map<Long, EtcdWatch> watches = new HashMap<>();
  private final WatchProgress progress = new WatchProgress(watches.values(), this::wake);

  /** As in etcd, a compacted watch keeps its ID until the client cancels it. */
  private final Queue<Long> compactedIds = EvictingQueue.create(MAX_COMPACTED_IDS);

  /** The responses to send next. Clients cannot reassemble fragments that are not consecutive. */
  private final Queue<WatchResponse> responses = new ArrayDeque<>();

  private final RequestMemoryLimiter.Reservation responseMemory;

  /** The watches that may have a response. Each round polls them once. */
  private final Set<EtcdWatch> ready = ConcurrentHashMap.newKeySet();

  private final Queue<EtcdWatch> round = new ArrayDeque<>();
  private final Set<EtcdWatch> awaitingMemory = new HashSet<>();
  private boolean inRound;
  private @Nullable LargeRevision large;

  private final RateLimit linearizableStarts = new RateLimit();

  // This member's revision at the latest request, and the result of the latest read.
  private long revision;
  private History history = History.getDefaultInstance();
  private long historyIndex;

  private long nextId;
  private CompletableFuture<?> lastRequest = CompletableFuture.completedFuture(null);
  private boolean halfClosed;
  private boolean closed;
  private @Nullable Throwable failure;

  WatchMultiplexer(EtcdCall call, Duration notifyInterval) {
    this.call = call;
    this.notifyInterval = notifyInterval;
    this.responseMemory = call.openMemory();
  }

  static void register(EtcdRouter router, Duration notifyInterval) {
    router.stream(
        "Watch",
        WatchRequest.getDefaultInstance(),
        call -> new WatchMultiplexer(call, notifyInterval));
  }

  @Override
  public CompletableFuture<?> receive(WatchRequest request) {
    revision = Math.max(revision, call.member().header().getRevision());
    lastRequest =
        switch (request.getRequestUnionCase()) {
          case CREATE_REQUEST -> create(request.getCreateRequest());
          case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
          case PROGRESS_REQUEST -> afterRefresh(() -> progress.request(revision));
          case REQUESTUNION_NOT_SET -> CompletableFuture.completedFuture(null);
        };
    // Responses would pile up behind a large revision.
    return large == null ? lastRequest : CompletableFuture.allOf(lastRequest, large.ended);
  }

  /**
   * Reads what a watch needs before it can start. Only a linearizable read tells a future revision
   * from one that this member has yet to apply.
   *
   * <p>As in etcd, any other watch may start from this member's state. Without a revision, it then
   * also receives the writes that other members have just acknowledged. A busy follower is up to 25
   * ms behind, which is more than in etcd, so only a burst of watches starts that way.
   */
  private CompletableFuture<Void> prepare(long start) {
    if (start - 1 > revision
        || linearizableStarts.tryAcquire(LINEARIZABLE_STARTS_PER_SECOND) == 0) {
      return refresh(false);
    }
    boolean mayBeCompacted = start != 0 && start <= revision;
    return mayBeCompacted && historyIndex != call.member().appliedIndex()
        ? refresh(true)
        : CompletableFuture.completedFuture(null);
  }

  private CompletableFuture<Void> refresh(boolean serializable) {
    return EtcdKv.history(serializable, call)
        .thenAcceptAsync(
            reply -> {
              revision = Math.max(revision, reply.getHeader().getRevision());
              history = reply.getHistory();
              historyIndex = reply.getHeader().getAppliedIndex();
            },
            call.executor());
  }

  private CompletableFuture<?> afterRefresh(Runnable action) {
    return refresh(false)
        .thenRun(action)
        .handleAsync(
            (_, cause) -> {
              if (cause != null) {
                failure = cause;
              }
              call.wake();
              return null;
            },
            call.executor());
  }

  private CompletableFuture<?> create(WatchCreateRequest request) {
    if (request.getStartRevision() < 0) {
      return afterRefresh(() -> refuse(EtcdError.COMPACTED.text()));
    }
    return prepare(request.getStartRevision())
        .thenCompose(_ -> create(request, revision + 1, 1))
        .exceptionallyAsync(
            cause -> {
              boolean empty =
                  EtcdError.hasCode(cause, ErrorCode.INVALID_ARGUMENT) && isEmptyRange(request);
              refuse(empty ? "mvcc: watcher range is empty" : cancelReason(cause));
              return null;
            },
            call.executor());
  }

  private CompletableFuture<Void> create(
      WatchCreateRequest request, long nextRevision, int attempt) {
    long start = request.getStartRevision() == 0 ? nextRevision : request.getStartRevision();
    return call.watch(toNative(request, start))
        // A watch of a future revision starts now, and skips the earlier events.
        .exceptionallyCompose(cause ->
            EtcdError.hasCode(cause, ErrorCode.FUTURE_REVISION)
                ? call.watch(toNative(request, nextRevision))
                : CompletableFuture.failedFuture(cause))
        .thenAcceptAsync(stream -> established(request, start, stream), call.executor())
        .exceptionallyComposeAsync(
            cause -> {
              if (!isCompacted(cause)) {
                return CompletableFuture.failedFuture(cause);
              }
              if (start >= nextRevision) {
                return createAgain(request, nextRevision, attempt, cause);
              }
              confirm(request, start).ifPresent(id -> compacted(id, start));
              return CompletableFuture.completedFuture(null);
            },
            call.executor());
  }

  /**
   * On full disks, a single write can trim the revision that has just been read. If that keeps
   * happening, the call ends, and the client resumes its watches after its own delay.
   */
  private CompletableFuture<Void> createAgain(
      WatchCreateRequest request, long nextRevision, int attempt, Throwable cause) {
    if (closed || attempt == MAX_START_ATTEMPTS) {
      throw resumable(cause);
    }
    return refresh(false)
        .thenCompose(_ ->
            revision >= nextRevision
                ? create(request, revision + 1, attempt + 1)
                : CompletableFuture.failedFuture(cause));
  }

  private void established(WatchCreateRequest request, long start, WatchStream stream) {
    OptionalLong id = closed ? OptionalLong.empty() : confirm(request, start);
    if (id.isEmpty() || start < history.getCompactRevision()) {
      stream.close();
      id.ifPresent(assigned -> compacted(assigned, start));
      return;
    }
    var watch =
        new EtcdWatch(
            id.getAsLong(), start, request, stream, history.getCompactRevision(), notifyInterval);
    watches.put(watch.id, watch);
    stream.onAvailable(() -> wake(watch));
    wake(watch);
    progress.restart(revision);
  }

  /** Replies to a valid create request, and returns the watch's ID unless it is a duplicate. */
  private OptionalLong confirm(WatchCreateRequest request, long start) {
    long id = request.getWatchId();
    if (id == 0) {
      do {
        id = nextId++;
      } while (isInUse(id));
    } else if (isInUse(id)) {
      refuse("mvcc: duplicate watch ID provided on the WatchStream");
      return OptionalLong.empty();
    }
    responses.add(response(id, Math.clamp(start - 1, 1, revision)).setCreated(true).build());
    return OptionalLong.of(id);
  }

  private boolean isInUse(long id) {
    return watches.containsKey(id) || compactedIds.contains(id);
  }

  private void refuse(String reason) {
    responses.add(
        response(NO_ID, revision)
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(reason)
            .build());
  }

  private CompletableFuture<?> cancel(long id) {
    if (remove(id) || compactedIds.remove(id)) {
      responses.add(response(id, revision).setCanceled(true).build());
    }
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Reports that a watch cannot deliver a revision, and names a later one at which it can start.
   */
  private void compacted(long id, long missing) {
    long oldest = Math.max(history.getOldestRevision(), history.getCompactRevision());
    // The revisions that a restore has discarded can be newer than the oldest retained one.
    long available = oldest > missing ? oldest : revision;
    compacted(id, available, "");
  }

  private void compacted(long id, long available, String reason) {
    compactedIds.add(id);
    responses.add(
        response(id, 0)
            .setCanceled(true)
            .setCompactRevision(available)
            .setCancelReason(reason)
            .build());
  }

  private boolean remove(long id) {
    EtcdWatch watch = watches.remove(id);
    if (watch != null) {
      watch.close();
      progress.remove(watch);
      awaitingMemory.remove(watch);
    }
    return watch != null;
  }

  private WatchResponse.Builder response(long id, long headerRevision) {
    return WatchResponse.newBuilder().setWatchId(id).setHeader(call.header(headerRevision));
  }

  private void wake(EtcdWatch watch) {
    if (ready.add(watch)) {
      call.wake();
    }
  }

  @Override
  public @Nullable WatchResponse poll(int maxBytes) {
    if (failure != null) {
      throw resumable(failure);
    }
    if (maxBytes == Integer.MAX_VALUE) {
      ready.addAll(awaitingMemory);
      awaitingMemory.clear();
    }
    if (!inRound) {
      round.addAll(ready);
      inRound = true;
    }
    while (large != null || responses.isEmpty()) {
      if (large != null) {
        WatchResponse response = pollLarge(large, maxBytes);
        if (response != null || large != null) {
          return response;
        }
        continue;
      }
      responseMemory.resize(0);
      OptionalLong reached = progress.poll();
      if (reached.isPresent()) {
        return response(NO_ID, reached.getAsLong()).build();
      }
      EtcdWatch watch = round.poll();
      if (watch == null) {
        // Returning null between rounds lets the transport deliver requests on a busy stream.
        inRound = false;
        if (!ready.isEmpty()) {
          call.wake();
        }
        return null;
      }
      ready.remove(watch);
      if (!watch.isClosed() && !progress.pauses(watch)) {
        poll(watch, maxBytes);
      }
    }
    return responses.remove();
  }

  private void poll(EtcdWatch watch, int maxBytes) {
    try {
      var page =
          maxBytes == Integer.MAX_VALUE ? watch.stream.poll() : watch.stream.pollRecent(maxBytes);
      if (page != null && LargeRevision.endsWithinRevision(page)) {
        watch.stream.putBack();
        large = new LargeRevision(watch, page.getEvents(0).getRevision(), call, responseMemory);
      } else if (page != null) {
        ready.add(watch);
        WatchResponse.Builder response = watch.translate(page);
        if (response != null) {
          send(response.setHeader(call.header(watch.delivered())).build(), watch.fragments);
        }
        progress.advanced(watch);
      } else if (maxBytes < Integer.MAX_VALUE) {
        awaitingMemory.add(watch);
      }
    } catch (RequestException e) {
      failed(watch, e);
    }
  }

  private @Nullable WatchResponse pollLarge(LargeRevision current, int maxBytes) {
    EtcdWatch watch = current.watch;
    ready.remove(watch);
    WatchResponse response = null;
    try {
      if (!watch.isClosed()) {
        response = current.poll(maxBytes);
        if (!current.isComplete()) {
          return response;
        }
        progress.advanced(watch);
        wake(watch);
      }
    } catch (RequestException e) {
      if (current.hasSentFragment()) {
        // The client would append other responses to the fragments.
        throw resumable(e);
      } else if (EtcdError.hasCode(e, ErrorCode.RESULT_TOO_LARGE)) {
        remove(watch.id);
        compacted(
            watch.id,
            current.revision + 1,
            "quorate: the events of revision %d do not fit in this node's memory; watch with fragments, or raise memory.budget"
                .formatted(current.revision));
      } else {
        failed(watch, e);
      }
    }
    if (response == null) {
      call.discardTail();
    }
    large = null;
    current.ended.complete(null);
    return response;
  }

  private void send(WatchResponse response, boolean inFragments) {
    int bytes = response.getSerializedSize();
    boolean splits = inFragments && bytes >= WatchMessages.FRAGMENT_BYTES;
    if (splits || bytes > UNRESERVED_BYTES) {
      responseMemory.grow(WatchMessages.heapBytes(response));
    }
    responses.addAll(splits ? WatchMessages.fragments(response) : List.of(response));
  }

  private void failed(EtcdWatch watch, RequestException cause) {
    watch.close();
    if (isCompacted(cause)) {
      // The watch holds back progress replies until the client has been notified.
      var _ =
          afterRefresh(() -> {
            if (watch.equals(watches.get(watch.id))) {
              remove(watch.id);
              compacted(watch.id, Math.max(watch.start, watch.delivered() + 1));
            }
          });
    } else if (EtcdError.hasCode(cause, ErrorCode.PERMISSION_DENIED)) {
      remove(watch.id);
      responses.add(
          response(watch.id, watch.delivered())
              .setCanceled(true)
              .setCancelReason(cancelReason(cause))
              .build());
    } else {
      throw resumable(cause);
    }
  }

  @Override
  public void endOfRequests() {
    halfClosed = true;
  }

  /** Ends a call that can have no more responses. jetcd never cancels it, and Patroni waits. */
  @Override
  public boolean isFinished() {
    return halfClosed
        && lastRequest.state() == Future.State.SUCCESS
        && failure == null
        && watches.isEmpty()
        && responses.isEmpty();
  }

  @Override
  public void close() {
    closed = true;
    if (large != null) {
      large.ended.complete(null);
    }
    watches.values().forEach(EtcdWatch::close);
    watches.clear();
    responseMemory.close();
  }
}
