package io.quorate.server.cluster.failover;

import com.google.common.net.HostAndPort;
import io.quorate.net.HostResolver;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether a responsive process is listening on a gRPC port, by connecting and waiting for
 * the server's HTTP/2 SETTINGS frame. The probe cannot detect that the process was restarted; only
 * the peer connection handshake can.
 */
final class ProcessProbe {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessProbe.class);
  private static final int TIMEOUT_MS = 100;

  /**
   * The maximum number of connection attempts. While a process is exiting, its port may still
   * accept connections and then drop them.
   */
  private static final int MAX_ATTEMPTS = 40;

  /**
   * The first byte of the HTTP/2 connection preface. A port that accepts TLS is silent until it has
   * received a byte. In every TLS mode, it responds to this one without logging a refusal.
   */
  private static final int FIRST_BYTE = 'P';

  private ProcessProbe() {}

  /**
   * Probes an address. Blocks for up to about 200 ms, plus the time to resolve its host.
   *
   * @param address the gRPC address as host:port
   */
  static ProbeResult of(String address, HostResolver resolver) throws InterruptedException {
    HostAndPort hostAndPort = HostAndPort.fromString(address);
    ProbeResult result = ProbeResult.UNKNOWN;
    try {
      for (InetAddress ip : resolver.resolve(hostAndPort.getHost())) {
        result = of(new InetSocketAddress(ip, hostAndPort.getPort()));
        // If the connection was refused, try the host's next IP address, because the peer may
        // listen on only one of them.
        if (result != ProbeResult.EXITED) {
          return result;
        }
      }
    } catch (UnknownHostException e) {
      LOG.debug("cannot resolve {}: {}", address, e.toString());
    }
    return result;
  }

  private static ProbeResult of(InetSocketAddress address) throws InterruptedException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      boolean connected = false;
      try (Socket socket = new Socket(Proxy.NO_PROXY)) {
        socket.connect(address, TIMEOUT_MS);
        connected = true;
        socket.setSoTimeout(TIMEOUT_MS);
        socket.getOutputStream().write(FIRST_BYTE);
        if (socket.getInputStream().read() >= 0) {
          return ProbeResult.ALIVE;
        }
      } catch (ConnectException e) {
        return String.valueOf(e.getMessage()).contains("refused")
            ? ProbeResult.EXITED
            : ProbeResult.UNREACHABLE;
      } catch (NoRouteToHostException e) {
        return ProbeResult.UNREACHABLE;
      } catch (SocketTimeoutException e) {
        return connected ? ProbeResult.UNRESPONSIVE : ProbeResult.UNREACHABLE;
      } catch (IOException e) {
        LOG.debug("{} accepted the connection and then dropped it: {}", address, e.toString());
      }
      Thread.sleep(1);
    }
    return ProbeResult.UNKNOWN;
  }
}
