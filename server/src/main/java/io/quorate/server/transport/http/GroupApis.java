package io.quorate.server.transport.http;

import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the key-value and cluster APIs of the node's replication group. While the group is not
 * running, the accessors throw UNAVAILABLE. Thread-safe.
 */
final class GroupApis {
  private final Supplier<String> unavailableReason;
  private volatile @Nullable Apis apis;

  private record Apis(KvApi keys, ClusterApi cluster) {}

  /**
   * Creates a holder without APIs.
   *
   * @param unavailableReason the supplier of the error message while the group is not running
   */
  GroupApis(Supplier<String> unavailableReason) {
    this.unavailableReason = unavailableReason;
  }

  void set(KvApi keys, ClusterApi cluster) {
    apis = new Apis(keys, cluster);
  }

  void clear() {
    apis = null;
  }

  KvApi keys() {
    return requireApis().keys;
  }

  ClusterApi cluster() {
    return requireApis().cluster;
  }

  private Apis requireApis() {
    Apis current = apis;
    if (current == null) {
      throw RequestException.unavailable(unavailableReason.get());
    }
    return current;
  }
}
