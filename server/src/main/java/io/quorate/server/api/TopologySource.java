package io.quorate.server.api;

import io.quorate.proto.v1.Topology;

/**
 * Supplies the cluster topology (the current leader and members) that is sent to clients.
 * Thread-safe.
 */
public interface TopologySource {
  Topology current();

  /**
   * Registers a listener that is called after each topology change. The listener may run on any
   * thread and must not block.
   */
  Subscription onChange(Runnable listener);

  /**
   * The registration of a listener for cluster topology changes. Closing it unregisters the
   * listener.
   */
  interface Subscription extends AutoCloseable {
    @Override
    void close();
  }
}
