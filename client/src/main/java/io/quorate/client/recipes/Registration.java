package io.quorate.client.recipes;

import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.Consistency;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.Lease;
import io.quorate.client.LeaseKeepAlive;
import io.quorate.client.Leases;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Transaction;
import io.quorate.client.WatchEvent;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a key in the cluster for as long as this process lives. Thread-safe.
 *
 * <p>The key is attached to a lease, and is written again if the lease is lost or the key is
 * deleted, overwritten or rolled back. {@linkplain #close Closing} the registration deletes it.
 *
 * <p>If the key is attached to another lease, such as that of a second registration or a crashed
 * predecessor, the registration waits until the key is deleted. A key without a lease is replaced.
 */
public final class Registration extends Recipe {
  private final Kv kv;
  private final Leases leases;
  private final String key;
  private final Duration ttl;
  private final String value;
  private volatile boolean registered;

  /** Outlives an attempt, so that a failed write or watch does not let the key expire. */
  private volatile @Nullable LeaseKeepAlive keepAlive;

  // Only the recipe's thread uses these fields.
  private long leaseId;
  private long reportedOwner;

  private Registration(QuorateClient client, String key, String value, Duration ttl) {
    super(client, "registration of " + key);
    this.kv = client.kv().withConsistency(Consistency.LINEARIZABLE).withBackgroundWrites();
    this.leases = client.leases();
    this.key = Objects.requireNonNull(key, "key");
    this.value = Objects.requireNonNull(value, "value");
    this.ttl = ttl;
  }

  /**
   * Starts registering a key in the background.
   *
   * @param key 1 to 16,384 bytes in UTF-8; the client needs the read and write permissions on it
   * @param value at most 1.5 MiB in UTF-8
   * @param ttl how long the key outlives a crash of this process, from 1 second to 31 days
   * @return the registration, which the caller must close
   * @throws IllegalArgumentException if the time to live is out of range
   * @throws IllegalStateException if the client is closed
   */
  public static Registration start(QuorateClient client, String key, String value, Duration ttl) {
    // This checks the range of a lease's time to live.
    var unused = client.locks().withTtl(Objects.requireNonNull(ttl, "ttl"));
    return launch(new Registration(client, key, value, ttl));
  }

  /** {@return whether, as far as this client knows, the key exists with a live lease} */
  public boolean isRegistered() {
    return isRunning() && registered && hasLease();
  }

  /**
   * Waits until the key {@linkplain #isRegistered is registered}.
   *
   * @return false if the timeout has expired, or the registration or its client is closed
   * @throws QuorateException if a permanent error has stopped the registration
   * @throws InterruptedException if the thread is interrupted while it waits
   */
  public boolean awaitRegistered(Duration timeout) throws InterruptedException {
    return await(this::isRegistered, timeout);
  }

  private boolean hasLease() {
    var current = keepAlive;
    return current != null && !current.lease().remaining().isZero();
  }

  @Override
  void attempt() {
    if (!hasLease()) {
      stopRenewing();
      var lease = renewOrGrant();
      accepted = true;
      leaseId = lease.id();
      keepAlive = leases.autoKeepAlive(lease);
    }
    try (var watch = kv.watch(key).withSnapshot().open()) {
      KeyValue stored = null;
      var loaded = false;
      while (isRunning() && hasLease()) {
        if (loaded) {
          reconcile(stored);
        }
        var event = watch.poll(POLL_INTERVAL).orElse(null);
        if (event != null && event.type() == WatchEvent.Type.SNAPSHOT_COMPLETE) {
          loaded = true;
        } else if (event != null) {
          stored = event.type() == WatchEvent.Type.PUT ? event.kv().orElseThrow() : null;
        }
      }
    } catch (NotFoundException leaseEnded) {
      stopRenewing();
    } finally {
      registered = false;
    }
    if (isRunning()) {
      log.warn("the {} may have lost its lease; registering again", description);
    }
  }

  /**
   * Renews the lease if it has survived, which keeps the key in place. Otherwise, reuses the
   * lease's ID, so that a key that a restore brings back is recognized as this recipe's own.
   */
  private Lease renewOrGrant() {
    try {
      return leaseId == 0 ? leases.grant(ttl) : leases.keepAlive(leaseId);
    } catch (NotFoundException ended) {
      try {
        return leases.grant(leaseId, ttl);
      } catch (PreconditionFailedException idInUse) {
        return leases.grant(ttl);
      }
    }
  }

  private void reconcile(@Nullable KeyValue stored) {
    long owner = stored == null ? 0 : stored.leaseId().orElse(0);
    synchronized (lock) {
      registered = stored != null && owner == leaseId && stored.value().equals(Bytes.utf8(value));
      lock.notifyAll();
    }
    var taken = owner != 0 && owner != leaseId;
    if (taken && owner != reportedOwner) {
      reportedOwner = owner;
      log.warn("the {} is waiting for lease {} to release the key", description, owner);
    } else if (!taken && !registered) {
      // If the comparison fails, the watch is about to deliver the key's newer state.
      var unchanged =
          stored == null ? Compare.absent(key) : Compare.revision(key).equalTo(stored.revision());
      kv.transaction(Transaction.when(unchanged).then(Op.put(key, value, leaseId)));
    }
  }

  private void stopRenewing() {
    if (keepAlive != null) {
      keepAlive.close();
      keepAlive = null;
    }
  }

  @Override
  void cleanUp() {
    stopRenewing();
    try {
      if (leaseId != 0) {
        leases.revoke(leaseId);
      }
    } catch (RuntimeException e) {
      log.debug("the {} could not revoke its lease", description, e);
    }
  }
}
