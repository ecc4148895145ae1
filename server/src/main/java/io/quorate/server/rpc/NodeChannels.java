package io.quorate.server.rpc;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches one gRPC channel per address for the node-to-node calls that do not use the long-lived
 * peer stream. These are the Hello and Join RPCs, forwarded administrative calls and snapshot
 * downloads. Thread-safe.
 */
public final class NodeChannels implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeChannels.class);

  private final Dialer dialer;
  private final ConcurrentMap<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /** Creates a cache of plaintext channels. */
  public NodeChannels() {
    this(Dialer.plaintext());
  }

  public NodeChannels(Dialer dialer) {
    this.dialer = dialer;
  }

  /**
   * Returns the channel for the next call to an address; do not keep it. Resets the channel's
   * reconnect backoff, which gRPC would otherwise let grow to minutes.
   */
  public Channel to(String address) {
    ManagedChannel channel = channels.computeIfAbsent(address, dialer::dial);
    channel.resetConnectBackoff();
    return channel;
  }

  /**
   * Makes the next call to the address wait for a new connection attempt. Use this before a call
   * that must reach a node that has just restarted.
   *
   * <p>After a failed connection attempt, gRPC fails calls immediately, even while it is
   * reconnecting. The new attempt takes up to one second if the host is unresponsive.
   */
  public void redial(String address) {
    ManagedChannel channel = channels.get(address);
    // The channel is replaced, because enterIdle() can take effect after the next call has failed.
    if (channel != null
        && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
        && channels.remove(address, channel)) {
      channel.shutdown();
    }
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    try {
      for (ManagedChannel channel : channels.values()) {
        if (!channel.awaitTermination(1, TimeUnit.SECONDS)) {
          LOG.warn("the connection to {} did not close within 1 s", channel.authority());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
