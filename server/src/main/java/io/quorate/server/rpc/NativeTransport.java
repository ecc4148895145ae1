package io.quorate.server.rpc;

import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import java.util.Optional;

/**
 * Checks Netty's epoll transport, without which a node cannot set TCP timeouts
 * (docs/development/design/membership.md).
 */
public final class NativeTransport {
  private NativeTransport() {}

  /** Returns a warning if the node runs on Linux, but could not load the transport. */
  public static Optional<String> warning() {
    return Epoll.isAvailable() || !System.getProperty("os.name").equals("Linux")
        ? Optional.empty()
        : Optional.of(
            "Netty's epoll library could not be loaded, so dead peer connections can go undetected"
                + " for hours; make the temporary directory or the data directory writable and"
                + " mount it without noexec, then restart the node");
  }
}
