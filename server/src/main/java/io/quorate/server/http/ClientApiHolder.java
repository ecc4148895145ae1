package io.quorate.server.http;

import io.quorate.server.api.KvApi;
import io.quorate.server.api.LockApi;
import io.quorate.server.api.RequestException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the key-value API and the lock API for the HTTP routes. While the node's Raft group is not
 * running, the accessors throw UNAVAILABLE. Thread-safe.
 */
final class ClientApiHolder {
  private final Supplier<String> unavailableReason;
  private volatile @Nullable KvApi keys;
  private volatile @Nullable LockApi locks;

  /**
   * Creates a holder whose APIs are not available yet.
   *
   * @param unavailableReason supplies the error message for requests that arrive while the node's
   *     Raft group is not running
   */
  ClientApiHolder(Supplier<String> unavailableReason) {
    this.unavailableReason = unavailableReason;
  }

  void set(KvApi keys) {
    this.keys = keys;
  }

  void clear() {
    keys = null;
    locks = null;
  }

  void setLocks(LockApi locks) {
    this.locks = locks;
  }

  LockApi locks() {
    return requireAvailable(locks);
  }

  KvApi keys() {
    return requireAvailable(keys);
  }

  void requireServing() {
    var _ = requireAvailable(keys);
  }

  private <T> T requireAvailable(@Nullable T current) {
    if (current == null) {
      throw RequestException.unavailable(unavailableReason.get());
    }
    return current;
  }
}
