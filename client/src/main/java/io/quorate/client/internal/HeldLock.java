package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.Leadership;
import io.quorate.client.LockHolder;
import io.quorate.client.LockLoss;
import io.quorate.client.LockLoss.Reason;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.QuorateException;
import io.quorate.client.Transaction;
import io.quorate.client.WatchEvent;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ReleaseLockRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An acquired lock or leadership, which detects its loss from its lease and key. Thread-safe. */
final class HeldLock implements Leadership {
  private static final Logger log = LoggerFactory.getLogger(HeldLock.class);
  private static final int MAX_VALUE_BYTES = 4096;
  private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(1);

  private final LockCalls calls;
  private final String name;
  private final long token;
  private final LeaseRenewer renewer;
  private final HolderWatch watch;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Completes with the loss, or with nothing if the lock is closed first. */
  private final CompletableFuture<Optional<LockLoss>> ended = new CompletableFuture<>();

  private HeldLock(LockCalls calls, String name, long token, LeaseRenewer renewer) {
    this.calls = calls;
    this.name = name;
    this.token = token;
    this.renewer = renewer;
    this.watch = calls.watch(name, this::onHolder);
  }

  static HeldLock start(LockCalls calls, String name, long token, LeaseRenewer renewer) {
    var lock = new HeldLock(calls, name, token, renewer);
    var unusedLease = renewer.completion().whenComplete((none, error) -> lock.onLeaseEnded(error));
    var unusedWatch =
        lock.watch.completion().whenComplete((none, error) -> lock.onWatchEnded(error));
    lock.watch.start();
    return lock;
  }

  private void onHolder(Optional<LockHolder> holder, WatchEvent.Type cause) {
    if (cause == WatchEvent.Type.EXPIRE) {
      lose(Reason.EXPIRED, "its lease has expired");
    } else if (holder.isEmpty() || holder.get().fencingToken() != token) {
      lose(
          Reason.REMOVED,
          cause == WatchEvent.Type.DELETE
              ? "its key was deleted or its lease was revoked"
              : "the cluster no longer records this holder");
    }
  }

  private void onLeaseEnded(@Nullable Throwable failure) {
    var cause = failure == null ? null : ClientContext.unwrap(failure);
    if (cause == null) {
      lose(Reason.CLIENT_CLOSED, "the client was closed");
    } else {
      // The local clock reports an expiry first, so a lease that is missing was removed early.
      lose(
          cause instanceof NotFoundException ? Reason.REMOVED : Reason.EXPIRED,
          String.valueOf(cause.getMessage()));
    }
  }

  private void onWatchEnded(@Nullable Throwable failure) {
    if (failure == null) {
      lose(Reason.CLIENT_CLOSED, "the client was closed");
    } else {
      lose(Reason.WATCH_FAILED, String.valueOf(ClientContext.unwrap(failure).getMessage()));
    }
  }

  private void lose(Reason reason, String detail) {
    var loss = new Results.LockLoss(reason, "lost lock " + name + ": " + detail);
    if (ended.complete(Optional.of(loss))) {
      log.warn("{}", loss.message());
      // The lease is revoked only on close, because the application may still be working.
      renewer.close();
      watch.close();
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public long fencingToken() {
    return token;
  }

  @Override
  public long leaseId() {
    return renewer.lease().id();
  }

  @Override
  public Compare guard() {
    return Compare.createRevision(LockCalls.holderKey(name)).equalTo(token);
  }

  @Override
  public boolean isHeld() {
    // After a pause, this check can run before the renewer's own timer.
    if (renewer.lease().remaining().isZero()) {
      lose(Reason.EXPIRED, "its lease was not renewed in time");
    }
    return !ended.isDone();
  }

  @Override
  public void onLost(Consumer<LockLoss> callback) {
    var unused = ended.thenAccept(end -> end.ifPresent(loss -> dispatch(callback, loss)));
  }

  private void dispatch(Consumer<LockLoss> callback, LockLoss loss) {
    Runnable task =
        () -> {
          try {
            callback.accept(loss);
          } catch (RuntimeException e) {
            log.warn("the callback for the loss of lock {} has failed", name, e);
          }
        };
    try {
      calls.context().loop.watchExecutor().execute(task);
    } catch (RejectedExecutionException clientClosed) {
      task.run();
    }
  }

  @Override
  public boolean proclaim(String value) {
    var size = Bytes.utf8(value).size();
    if (size > MAX_VALUE_BYTES) {
      throw new IllegalArgumentException(
          "the value must have at most " + MAX_VALUE_BYTES + " bytes; found " + size);
    }
    try {
      var put = Op.put(LockCalls.holderKey(name), value, leaseId());
      if (isHeld() && calls.kv().transaction(Transaction.when(guard()).then(put)).succeeded()) {
        return true;
      }
      lose(Reason.REMOVED, "the cluster no longer records this holder");
    } catch (NotFoundException e) {
      onLeaseEnded(e);
    }
    return false;
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      var held = ended.complete(Optional.empty());
      watch.close();
      release(held);
    }
  }

  private void release(boolean held) {
    // The renewals continue meanwhile, so the lock protects those writes until they complete.
    calls.context().calls.awaitEarlierWrites();
    var released = !held || Uninterruptibly.call(this::handOver);
    try {
      renewer.revokeNow();
    } catch (QuorateException e) {
      if (!released) {
        throw e;
      }
      log.debug("failed to revoke the lease of lock {}; it will expire", name, e);
    }
  }

  /** Revoking the lease would release the lock too, but the next waiter would get it later. */
  private boolean handOver() {
    var request = ReleaseLockRequest.newBuilder().setName(name).setLeaseId(leaseId()).build();
    try {
      var unused = calls.unary().query(LockGrpc.getReleaseMethod(), request, HANDOVER_TIMEOUT);
      return true;
    } catch (QuorateException e) {
      log.debug("failed to release lock {}; revoking its lease instead", name, e);
      return false;
    }
  }
}
