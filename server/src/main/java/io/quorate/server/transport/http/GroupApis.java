package io.quorate.server.transport.http;

import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the node's group offers, while it does. Thread-safe. */
final class GroupApis {
  private final Supplier<String> waitsFor;
  private volatile @Nullable Offer offer;

  private record Offer(KvApi keys, ClusterApi cluster) {}

  /**
   * @param waitsFor what callers are told while there is nothing
   */
  GroupApis(Supplier<String> waitsFor) {
    this.waitsFor = waitsFor;
  }

  void offer(KvApi keys, ClusterApi cluster) {
    offer = new Offer(keys, cluster);
  }

  void withdraw() {
    offer = null;
  }

  KvApi keys() {
    return now().keys;
  }

  ClusterApi cluster() {
    return now().cluster;
  }

  private Offer now() {
    Offer current = offer;
    if (current == null) {
      throw RequestException.unavailable(waitsFor.get());
    }
    return current;
  }
}
