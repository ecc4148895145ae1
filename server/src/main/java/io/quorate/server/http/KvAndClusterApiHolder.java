package io.quorate.server.http;

import io.quorate.server.api.AuthApi;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.LockApi;
import io.quorate.server.api.RequestException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the key-value API and the cluster administration API for the HTTP routes. While the node's
 * Raft group is not running, the accessors throw UNAVAILABLE. Thread-safe.
 */
final class KvAndClusterApiHolder {
  private final Supplier<String> unavailableReason;
  private volatile @Nullable Apis apis;
  private volatile @Nullable LockApi locks;

  private record Apis(KvApi keys, ClusterApi cluster, AuthApi auth) {}

  /**
   * Creates a holder whose APIs are not available yet.
   *
   * @param unavailableReason supplies the error message for requests that arrive while the node's
   *     Raft group is not running
   */
  KvAndClusterApiHolder(Supplier<String> unavailableReason) {
    this.unavailableReason = unavailableReason;
  }

  void set(KvApi keys, ClusterApi cluster, AuthApi auth) {
    apis = new Apis(keys, cluster, auth);
  }

  void clear() {
    apis = null;
    locks = null;
  }

  void setLocks(LockApi locks) {
    this.locks = locks;
  }

  LockApi locks() {
    return requireAvailable(locks);
  }

  KvApi keys() {
    return requireApis().keys;
  }

  ClusterApi cluster() {
    return requireApis().cluster;
  }

  AuthApi auth() {
    return requireApis().auth;
  }

  private Apis requireApis() {
    return requireAvailable(apis);
  }

  private <T> T requireAvailable(@Nullable T current) {
    if (current == null) {
      throw RequestException.unavailable(unavailableReason.get());
    }
    return current;
  }
}
