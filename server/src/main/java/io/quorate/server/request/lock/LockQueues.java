package io.quorate.server.request.lock;

import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.concurrent.CoalescingSignal;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;

/**
 * Keeps a {@link LockQueue} for each lock that has waiters on this node. A virtual thread per queue
 * feeds it from a watch. Thread-safe.
 */
final class LockQueues {
  private static final Duration IDLE_CHECK_INTERVAL = Duration.ofSeconds(1);

  /** The size up to which a queue is kept however short of memory the node is. */
  private static final int LONG_QUEUE_BYTES = 256 << 10;

  private final WatchApi watches;
  private final Executor threads;
  private final RequestMemoryLimiter limiter;
  private final ConcurrentMap<LockKeys, LockQueue> queues = new ConcurrentHashMap<>();

  LockQueues(WatchApi watches, Executor threads, RequestMemoryLimiter limiter) {
    this.watches = watches;
    this.threads = threads;
    this.limiter = limiter;
  }

  /** Adds the waiter to the lock's queue, and returns that queue. */
  LockQueue join(LockKeys keys, LockQueue.Waiter waiter) {
    // The waiter is added inside compute(), so that it cannot join a queue that has been discarded.
    return Objects.requireNonNull(
        queues.compute(
            keys,
            (_, existing) -> {
              LockQueue queue = existing == null ? new LockQueue(keys) : existing;
              queue.add(waiter);
              if (existing == null) {
                threads.execute(() -> follow(keys, queue));
              }
              return queue;
            }));
  }

  /** Returns whether this node knows, without a read, that the lock is in use. */
  boolean isBusy(LockKeys keys) {
    LockQueue queue = queues.get(keys);
    return queue != null && queue.isBusy();
  }

  /** Returns whether this node knows, without a read, that the lock has waiters. */
  boolean hasWaiters(LockKeys keys) {
    LockQueue queue = queues.get(keys);
    return queue != null && queue.hasWaiters();
  }

  /** Returns whether {@link #handOver} would submit a claim now. */
  boolean canHandOver(LockKeys keys, long releasedLease) {
    LockQueue queue = queues.get(keys);
    return queue != null && queue.successor(releasedLease) != null;
  }

  /** See {@link LockQueue#handOver}. */
  void handOver(LockKeys keys, long releasedLease) {
    LockQueue queue = queues.get(keys);
    if (queue != null) {
      queue.handOver(releasedLease);
    }
  }

  private void follow(LockKeys keys, LockQueue queue) {
    RequestException failure = RequestException.unavailable("this node is stopping");
    var owner = new ClientKey(ClientKey.Kind.LOCK, keys.holder().toStringUtf8());
    try (WatchStream stream = open(keys);
        var memory = limiter.open(owner)) {
      var available = new CoalescingSignal();
      stream.onAvailable(available::signal);
      while (!Thread.currentThread().isInterrupted()) {
        WatchResponse response = stream.poll();
        if (response != null) {
          queue.apply(response);
          if (queue.heapBytes() > Math.max(LONG_QUEUE_BYTES, memory.bytes())) {
            // Each lock counts as a client, so the waits for the longest queue fail first.
            memory.grow(queue.heapBytes() - memory.bytes());
          }
          memory.resize(queue.heapBytes());
        } else if (queues.computeIfPresent(keys, (_, own) -> own.isUnused() ? null : own) == null) {
          return;
        } else {
          available.await(IDLE_CHECK_INTERVAL);
        }
      }
    } catch (RequestException e) {
      failure =
          switch (e.error().getCode()) {
            // These errors are final for the watch, but a repeated request starts a new one.
            case ROLLED_BACK, CURSOR_EXPIRED, DISK_FULL ->
                RequestException.unavailable(e.error().getMessage());
            default -> e;
          };
    } finally {
      // Unlike remove(), compute waits for a join that is still creating this queue.
      queues.compute(keys, (_, current) -> current == queue ? null : current);
      queue.fail(failure);
    }
  }

  private WatchStream open(LockKeys keys) {
    var request =
        WatchRequest.newBuilder()
            .setPrefix(keys.prefix())
            .setSnapshot(Empty.getDefaultInstance())
            .setKeysOnly(true)
            .build();
    RequestContext context = RequestContext.internal(Deadline.DEFAULT);
    CompletableFuture<WatchStream> stream = watches.watch(request, context);
    try {
      return BlockingWaits.result(
          stream, context.deadline(), Outcome.NOT_APPLIED, "watching the lock's queue");
    } catch (RequestException e) {
      NodeThreads.watch(stream.thenAccept(WatchStream::close));
      throw e;
    }
  }
}
