package io.quorate.server.cluster.failover;

import com.google.common.net.HostAndPort;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks whether anybody listens at a gRPC port, and is awake: the server speaks first there. That
 * it is the process that was there before only its greeting on a link can tell.
 */
final class ProcessProbe {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessProbe.class);
  private static final int LIMIT_MS = 100;

  /** While a process dies its port may still accept and then break: asked again so often. */
  private static final int BROKEN_CONNECTIONS = 40;

  private ProcessProbe() {}

  /**
   * Blocks for a tenth of a second or two, and as long as the name takes to be looked up.
   *
   * @param address host:port
   */
  static ProbeResult of(String address) throws InterruptedException {
    HostAndPort at = HostAndPort.fromString(address);
    ProbeResult seen = ProbeResult.UNKNOWN;
    try {
      for (InetAddress each : InetAddress.getAllByName(at.getHost())) {
        seen = of(new InetSocketAddress(each, at.getPort()));
        if (seen != ProbeResult.GONE) { // it may listen at one of several only
          return seen;
        }
      }
    } catch (UnknownHostException e) {
      LOG.debug("{} is not known: {}", address, e.toString());
    }
    return seen;
  }

  private static ProbeResult of(InetSocketAddress address) throws InterruptedException {
    for (int attempt = 0; attempt < BROKEN_CONNECTIONS; attempt++) {
      boolean connected = false;
      try (Socket socket = new Socket()) {
        socket.connect(address, LIMIT_MS);
        connected = true;
        socket.setSoTimeout(LIMIT_MS);
        if (socket.getInputStream().read() >= 0) {
          return ProbeResult.ALIVE;
        }
      } catch (ConnectException e) {
        return String.valueOf(e.getMessage()).contains("refused")
            ? ProbeResult.GONE
            : ProbeResult.UNREACHABLE;
      } catch (NoRouteToHostException e) {
        return ProbeResult.UNREACHABLE;
      } catch (SocketTimeoutException e) {
        return connected ? ProbeResult.SILENT : ProbeResult.UNREACHABLE;
      } catch (IOException e) {
        LOG.debug("{} accepts and breaks: {}", address, e.toString());
      }
      Thread.sleep(1);
    }
    return ProbeResult.UNKNOWN;
  }
}
