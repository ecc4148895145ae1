package io.quorate.shedlock;

import io.quorate.client.CancelledException;
import io.quorate.client.Consistency;
import io.quorate.client.DeleteOptions;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import net.javacrumbs.shedlock.support.Utils;

/**
 * Stores each ShedLock lock in a key with a time to live. Thread-safe.
 *
 * <p>The cluster expires the key, so the instances' clocks need not agree. The value identifies the
 * holder, so a holder whose lock has expired cannot release or extend its successor's lock.
 *
 * <p>A failed request throws {@link LockException}. If it did acquire the lock, the lock expires
 * after {@code lockAtMostFor}. A lock is released or extended even if the thread is interrupted,
 * and the interrupt status stays set.
 */
public final class QuorateLockProvider implements ExtensibleLockProvider {
  private static final Duration MIN_TTL = Duration.ofMillis(1);

  private final Kv kv;
  private final String prefix;

  /**
   * Creates a provider whose keys start with {@code shedlock/}.
   *
   * @param client the client, which the provider does not close
   */
  public QuorateLockProvider(QuorateClient client) {
    this(client.kv(), "shedlock/");
  }

  /**
   * Creates a provider with a custom key prefix, timeout or write concern.
   *
   * @param kv the key-value API, whose consistency level is ignored
   * @param prefix the text that precedes a lock's name in its key
   */
  public QuorateLockProvider(Kv kv, String prefix) {
    this.kv = kv.withConsistency(Consistency.LINEARIZABLE);
    this.prefix = prefix;
  }

  @Override
  public Optional<SimpleLock> lock(LockConfiguration configuration) {
    var lock = new HeldLock(configuration, Utils.getHostname() + "/" + UUID.randomUUID());
    return lock.acquire() ? Optional.of(lock) : Optional.empty();
  }

  /** Returns the options of a put whose key expires at the given time of the local clock. */
  private static PutOptions expiringAt(Instant time) {
    Duration remaining = Duration.between(ClockProvider.now(), time);
    return PutOptions.defaults().withTtl(remaining.compareTo(MIN_TTL) < 0 ? MIN_TTL : remaining);
  }

  /**
   * Repeats idempotent requests if an interrupt cancels them, and preserves the interrupt status.
   */
  private static boolean uninterruptibly(BooleanSupplier requests) {
    boolean interrupted = false;
    try {
      while (true) {
        interrupted |= Thread.interrupted();
        try {
          return requests.getAsBoolean();
        } catch (CancelledException e) {
          if (!Thread.currentThread().isInterrupted()) {
            throw e;
          }
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private final class HeldLock extends AbstractSimpleLock {
    private final String key;
    private final String holder;

    HeldLock(LockConfiguration configuration, String holder) {
      super(configuration);
      this.key = prefix + configuration.getName();
      this.holder = holder;
    }

    boolean acquire() {
      return attempt(
          "acquire",
          () -> {
            try {
              kv.put(key, holder, expiringAt(lockConfiguration.getLockAtMostUntil()).ifAbsent());
              return true;
            } catch (CancelledException e) {
              if (e.outcome() != Outcome.NOT_APPLIED) {
                updateIfHeld("release", this::delete);
              }
              throw e;
            }
          });
    }

    @Override
    protected void doUnlock() {
      updateIfHeld(
          "release",
          current -> {
            Instant atLeastUntil = lockConfiguration.getLockAtLeastUntil();
            if (atLeastUntil.isAfter(ClockProvider.now())) {
              kv.put(key, holder, expiringAt(atLeastUntil).ifUnchanged(current));
            } else {
              delete(current);
            }
          });
    }

    private void delete(KeyValue current) {
      kv.delete(key, DeleteOptions.defaults().ifUnchanged(current));
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration extension) {
      // The key may outlive the lock, because the cluster can expire it late.
      boolean extended =
          lockConfiguration.getLockAtMostUntil().isAfter(ClockProvider.now())
              && updateIfHeld(
                  "extend",
                  current ->
                      kv.put(
                          key,
                          holder,
                          expiringAt(extension.getLockAtMostUntil()).ifUnchanged(current)));
      return extended ? Optional.of(new HeldLock(extension, holder)) : Optional.empty();
    }

    /** Runs a conditional write if the key still names this holder, and returns whether it did. */
    private boolean updateIfHeld(String action, Consumer<KeyValue> write) {
      return attempt(
          action,
          () ->
              uninterruptibly(() -> {
                Optional<KeyValue> held =
                    kv.get(key).kv().filter(current -> current.valueString().equals(holder));
                held.ifPresent(write);
                return held.isPresent();
              }));
    }

    private boolean attempt(String action, BooleanSupplier requests) {
      try {
        return requests.getAsBoolean();
      } catch (PreconditionFailedException e) {
        return false;
      } catch (QuorateException e) {
        throw new LockException(
            "cannot %s lock \"%s\": %s".formatted(action, key, e.getMessage()), e);
      }
    }
  }
}
