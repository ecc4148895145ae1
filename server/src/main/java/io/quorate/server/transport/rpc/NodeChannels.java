package io.quorate.server.transport.rpc;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One channel to each address that this node talks to outside of links: Hello, Join, forwarded
 * admin calls, checkpoints.
 */
public final class NodeChannels implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeChannels.class);

  private final Dialer dialer = Dialer.plaintext();
  private final ConcurrentMap<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /** The channel stays open and reconnects at once: gRPC's own back-off may grow to minutes. */
  public Channel to(String address) {
    ManagedChannel channel = channels.computeIfAbsent(address, dialer::dial);
    channel.resetConnectBackoff();
    return channel;
  }

  /**
   * Before a call that must not miss a node that has just come back. Once a channel has failed to
   * connect, gRPC fails its calls at once, also while it connects again. After this the next call
   * waits for an attempt of its own: for up to a second where the host is silent.
   */
  public void redial(String address) {
    ManagedChannel channel = channels.get(address);
    if (channel != null && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.enterIdle();
    }
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    try {
      for (ManagedChannel channel : channels.values()) {
        if (!channel.awaitTermination(1, TimeUnit.SECONDS)) {
          LOG.warn("a connection to {} did not end within a second", channel.authority());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
