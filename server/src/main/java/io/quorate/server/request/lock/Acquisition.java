package io.quorate.server.request.lock;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.LeaseGet;
import io.quorate.proto.v1.MultiGet;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionResult;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BlockingWaits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs one request for a lock on the calling thread, which it blocks.
 *
 * <p>The request derives its progress from the lock's keys, so a repeated request continues where
 * an earlier one ended, on any node. A request that finds no holder and no waiters takes the lock
 * without joining the queue. It then precedes only waiters that arrived after it had started.
 */
final class Acquisition {
  /**
   * The lock as one read or transaction saw it.
   *
   * @param place the record of the lease's waiter key
   * @param replicated whether a majority is known to have stored this state
   */
  private record State(
      @Nullable KeyValue holder,
      @Nullable KeyValue place,
      ConsistencyToken token,
      boolean replicated) {}

  private final LockKeys keys;
  private final long lease;
  private final ByteString value;
  private final boolean mayJoin;
  private final Deadline waitDeadline;
  private final LockStore store;
  private final LockQueues queues;
  private final LongUnaryOperator epochOfRevision;

  /** Whether a write of this request has been applied. */
  private boolean changed;

  private long queuedRevision;

  Acquisition(
      AcquireLockRequest request,
      LockStore store,
      LockQueues queues,
      LongUnaryOperator epochOfRevision) {
    this.keys = LockKeys.of(request.getName());
    this.lease = request.getLeaseId();
    this.value = request.getValue();
    this.mayJoin = request.getWaitMs() > 0;
    this.waitDeadline = Deadline.after(Duration.ofMillis(request.getWaitMs()));
    this.store = store;
    this.queues = queues;
    this.epochOfRevision = epochOfRevision;
  }

  AcquireLockReply run() {
    try {
      return finish(awaitLock(start()));
    } catch (RequestException e) {
      Error.Builder error = e.error().toBuilder().clearWrite();
      // A lease that has ended leaves no keys behind.
      if (error.getCode() != ErrorCode.NOT_FOUND
          && (changed || error.getOutcome() != Outcome.NOT_APPLIED)) {
        error
            .setOutcome(Outcome.UNKNOWN)
            .setMessage(
                error.getMessage()
                    + "; the lease may be waiting for the lock or hold it, so repeat the request or"
                    + " revoke the lease");
      }
      throw new RequestException(error.build());
    }
  }

  /** Takes the lock if it is unused, and otherwise joins the queue if the caller wants to wait. */
  private State start() {
    if (mayJoin && queues.isBusy(keys)) {
      try {
        // Behind another waiter, the request can join the queue in the next handover's log entry.
        return stateAfter(store.write(keys.enqueue(lease, value), queues.hasWaiters(keys)));
      } catch (RequestException e) {
        // A lease that is already in the queue needs no space.
        if (e.error().getCode() != ErrorCode.DISK_FULL) {
          throw e;
        }
      }
    }
    State state = read();
    if (state.place != null) {
      // No transaction has checked who owns the lease.
      requireLease();
    } else if (state.holder == null && !hasWaiters(state.token)) {
      state = write(keys.take(lease, value));
    }
    return mayJoin && state.place == null && !holds(state)
        ? write(keys.enqueue(lease, value))
        : state;
  }

  private State awaitLock(State initial) {
    State state = initial;
    while (state.place != null) {
      queuedRevision = state.place.getCreateRevision();
      Optional<CompletableFuture<WriteReply>> claim = awaitTurn(state.place, state.holder);
      if (claim.isEmpty()) {
        return read();
      }
      state = stateAfter(claim.get());
      if (waitDeadline.isPast()) {
        break;
      }
    }
    return state;
  }

  /** Returns the submitted claim, or nothing if the time has passed or the waiter key is gone. */
  private Optional<CompletableFuture<WriteReply>> awaitTurn(
      KeyValue place, @Nullable KeyValue holder) {
    var waiter =
        new LockQueue.Waiter(
            place,
            Math.max(place.getRevision(), holder == null ? 0 : holder.getRevision()),
            predecessor -> store.write(keys.claim(lease, place, value, predecessor)));
    LockQueue queue = queues.join(keys, waiter);
    try {
      waiter.turn.get(waitDeadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      // Otherwise a caller that only ever waits briefly might never get its turn. If this wait
      // fails too, a claim can still be submitted before the waiter is removed.
      await(waiter.caughtUp, Outcome.UNKNOWN);
    } catch (ExecutionException e) {
      await(waiter.turn, Outcome.NOT_APPLIED);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, "this node is stopping");
    } finally {
      queue.remove(waiter);
    }
    return waiter.turn.isDone() ? await(waiter.turn, Outcome.NOT_APPLIED) : Optional.empty();
  }

  private AcquireLockReply finish(State last) {
    State state = last;
    while (holds(state) && !state.replicated) {
      state = confirm();
    }
    var reply = AcquireLockReply.newBuilder().setToken(state.token);
    if (state.holder != null) {
      reply.setHolder(state.holder);
    }
    if (holds(state)) {
      reply.setAcquired(true).setQueuedRevision(queuedRevision);
    } else if (state.place != null) {
      reply.setQueuedRevision(state.place.getCreateRevision());
    } else {
      requireLease();
    }
    return reply.build();
  }

  /**
   * Takes over the grant of an earlier request, which may not have reached a majority.
   *
   * <p>A grant from an earlier epoch gets a new fencing token. A restore or a forced promotion may
   * have discarded its release, and later holders with higher tokens.
   */
  private State confirm() {
    // The read also makes this node apply the grant, so that it knows the grant's epoch.
    KeyValue seen = read().holder;
    long epoch = seen == null ? 0 : epochOfRevision.applyAsLong(seen.getCreateRevision());
    State state = write(keys.confirm(lease));
    KeyValue held = state.holder;
    if (held == null || !holds(state)) {
      return state;
    }
    if (seen == null || seen.getCreateRevision() != held.getCreateRevision()) {
      // Another request has just issued this token, and its caller may be using it. Check again.
      return new State(held, state.place, state.token, false);
    }
    boolean current = epoch != 0 && epoch == state.token.getEpoch();
    return current ? state : write(keys.reissue(held));
  }

  private boolean holds(State state) {
    return state.holder != null && state.holder.getLeaseId() == lease;
  }

  private State read() {
    var both = MultiGet.newBuilder().addKeys(keys.holder()).addKeys(keys.waiter(lease));
    ReadReply reply = read(ReadRequest.newBuilder().setMultiGet(both));
    return state(
        reply.getMultiGet().getResults(0),
        reply.getMultiGet().getResults(1),
        reply.getHeader().getToken(),
        false);
  }

  private boolean hasWaiters(ConsistencyToken since) {
    List<KeyValue> page = waiters(keys.waiters(), since);
    while (page.stream().allMatch(waiter -> waiter.getLeaseId() == 0)) {
      if (page.size() < LockKeys.SCAN_LIMIT) {
        return false;
      }
      page = waiters(page.getLast().getKey(), since);
    }
    return true;
  }

  private List<KeyValue> waiters(ByteString start, ConsistencyToken since) {
    var scan = ReadRequest.newBuilder().setScan(keys.waitersFrom(start));
    scan.getOptionsBuilder().setConsistency(Consistency.AT_LEAST).setToken(since);
    try {
      return read(scan).getScan().getKvsList();
    } catch (RequestException e) {
      // The caller did not pass this token, and has lost no write.
      throw switch (e.error().getCode()) {
        case WRITE_LOST, EPOCH_CHANGED, ROLLED_BACK ->
            RequestException.unavailable("the cluster's state was rolled back; retry the request");
        default -> e;
      };
    }
  }

  private void requireLease() {
    var get = ReadRequest.newBuilder().setLeaseGet(LeaseGet.newBuilder().setLeaseId(lease));
    if (!read(get).getLease().getFound()) {
      throw RequestException.notFound(
          "lease " + lease + " does not exist, has expired or was revoked");
    }
  }

  private ReadReply read(ReadRequest.Builder request) {
    return await(store.read(request), Outcome.NOT_APPLIED);
  }

  private State write(Transaction transaction) {
    return stateAfter(store.write(transaction));
  }

  private State stateAfter(CompletableFuture<WriteReply> write) {
    WriteReply reply = await(write, Outcome.UNKNOWN);
    TransactionResult result = reply.getResult().getTransaction();
    List<OperationResult> steps = result.getResultsList();
    changed |= result.getSucceeded();
    // A transaction whose comparisons fail does not wait for the requested write concern.
    return state(
        steps.get(steps.size() - 2).getGet(),
        steps.getLast().getGet(),
        reply.getToken(),
        result.getSucceeded());
  }

  private <T> T await(CompletableFuture<T> step, Outcome ifUnfinished) {
    // The extra second lets the step report its own, more specific timeout first.
    return BlockingWaits.result(
        step, Deadline.after(store.timeout().plusSeconds(1)), ifUnfinished, "the lock request");
  }

  private State state(
      GetResult holder, GetResult place, ConsistencyToken token, boolean replicated) {
    return new State(
        holder.getKv().getLeaseId() != 0 ? holder.getKv() : null,
        place.getKv().getLeaseId() == lease ? place.getKv() : null,
        token,
        replicated);
  }
}
