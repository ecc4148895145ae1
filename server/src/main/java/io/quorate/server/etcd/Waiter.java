package io.quorate.server.etcd;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Message;
import com.google.rpc.Code;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WatchApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.security.ClientLimiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs a request that waits for keys to change, on a virtual thread of its own. Its methods block
 * that thread, outlast leader changes, and throw once the call has ended.
 */
final class Waiter {
  /** The estimated memory of a request and its virtual thread. */
  static final int BYTES = 8 << 10;

  private static final Duration RETRY_DELAY = Duration.ofMillis(100);
  private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(1);

  private final EtcdCall call;
  private final ClientLimiter.Slot slot;
  private final RequestMemoryLimiter.Reservation memory;
  private final Semaphore signals = new Semaphore(0);
  private boolean counted;

  Waiter(EtcdCall call, ClientLimiter limiter) {
    this.call = call;
    this.slot = limiter.newSlot();
    this.memory = call.openMemory();
    memory.transferTo(call.caller().client().with(Priority.URGENT));
    NodeThreads.whenDone(call.ended(), (_, _) -> signal());
  }

  /** Starts the thread, and returns the task's result. */
  <T> CompletableFuture<T> start(Message request, Supplier<T> task) {
    memory.grow(BYTES + 3L * request.getSerializedSize());
    return CompletableFuture.supplyAsync(task, AsyncCalls.VIRTUAL_THREADS)
        .whenComplete((_, _) -> {
          slot.close();
          memory.close();
        });
  }

  /** Counts the request as waiting, or throws if its client or this node has too many of those. */
  void admit() {
    if (!counted) {
      slot.acquire(call.caller().userOrHost());
      memory.resize(memory.bytes() - BYTES);
      counted = true;
    }
  }

  ReadReply read(ReadRequest request) {
    while (true) {
      try {
        return call.read(request).join();
      } catch (CompletionException e) {
        pauseIfTransient(e);
      }
    }
  }

  /**
   * Passes the changes after a revision to {@code isLast} until it returns true. Also returns if a
   * watch is interrupted, so the caller must then read the keys again.
   */
  void watch(long revision, List<WatchRequest.Builder> targets, Predicate<WatchEvent> isLast) {
    var streams = new ArrayList<WatchApi.WatchStream>();
    try {
      for (WatchRequest.Builder target : targets) {
        // This node has already served a read at the revision.
        target.getOptionsBuilder().setConsistency(Consistency.EVENTUAL);
        streams.add(call.watch(target.setStartRevision(revision + 1).build()).join());
        streams.getLast().onAvailable(this::signal);
      }
      await(() -> streams.stream().anyMatch(stream -> drain(stream, isLast)));
    } catch (CompletionException | RequestException e) {
      pauseIfTransient(e);
    } finally {
      streams.forEach(WatchApi.WatchStream::close);
    }
  }

  private boolean drain(WatchApi.WatchStream stream, Predicate<WatchEvent> isLast) {
    for (WatchResponse next = stream.poll(); next != null; next = stream.poll()) {
      try (var _ = reserve(next)) {
        if (next.getEventsList().stream().anyMatch(isLast)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Accounts for a message that is held until the client has accepted its content. */
  RequestMemoryLimiter.Reservation reserve(Message held) {
    var reservation = call.openMemory();
    reservation.grow(2L * held.getSerializedSize());
    return reservation;
  }

  /** Makes {@link #await} test its condition again. May be called from any thread. */
  void signal() {
    signals.release();
  }

  void await(BooleanSupplier condition) {
    checkActive();
    while (!condition.getAsBoolean()) {
      signals.acquireUninterruptibly();
      signals.drainPermits();
      checkActive();
    }
  }

  void checkActive() {
    if (call.ended().isDone()) {
      throw new RpcException(Code.CANCELLED, "context canceled");
    }
  }

  /** Repeats an idempotent write for a limited time, even if the call has ended. Never throws. */
  void cleanUp(Operation operation) {
    Deadline deadline = Deadline.after(CLEANUP_TIMEOUT);
    while (true) {
      Throwable failure = call.detached().write(operation).handle((_, e) -> e).join();
      if (failure == null || !isTransient(failure) || !call.isServing() || deadline.isPast()) {
        return;
      }
      Uninterruptibles.sleepUninterruptibly(RETRY_DELAY);
    }
  }

  private static boolean isTransient(Throwable failure) {
    return ExceptionCauses.of(failure) instanceof RequestException e
        && switch (e.error().getCode()) {
          case NOT_LEADER, UNAVAILABLE, TIMEOUT, LEADERSHIP_LOST, CURSOR_EXPIRED, ROLLED_BACK ->
              true;
          case OVERLOADED -> !(e instanceof LimitExceededException);
          default -> false;
        };
  }

  private void pauseIfTransient(RuntimeException failure) {
    if (!isTransient(failure)) {
      throw failure;
    }
    Uninterruptibles.sleepUninterruptibly(RETRY_DELAY);
    checkActive();
  }
}
