package io.quorate.server.transport.http;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;

/**
 * Limits the number of HTTP connections. At the limit, new connections wait in the accept backlog.
 * To make room for them, idle connections are closed, and busy ones are closed after their next
 * response. Thread-safe.
 *
 * <p>Jetty can shorten the idle timeout at the limit instead, but that timeout also fails responses
 * that are being written and requests that have arrived but have not been read.
 */
final class HttpConnectionLimit extends NetworkConnectionLimit
    implements HttpConfiguration.Customizer {
  private static final Duration MIN_IDLE_TIME = Duration.ofSeconds(1);
  private static final Duration EVICTION_INTERVAL = Duration.ofMillis(100);

  private final Connector connector;
  private final AtomicBoolean evictionScheduled = new AtomicBoolean();
  private volatile boolean reached;

  HttpConnectionLimit(int maxConnections, Connector connector) {
    super(maxConnections, connector);
    this.connector = connector;
  }

  @Override
  protected void limit() {
    super.limit();
    reached = true;
    scheduleEviction();
  }

  @Override
  protected void unlimit() {
    reached = false;
    super.unlimit();
  }

  /** Disables keep-alive at the limit, so that busy clients cannot lock out health probes. */
  @Override
  public Request customize(Request request, HttpFields.Mutable responseHeaders) {
    if (reached) {
      responseHeaders.put(HttpFields.CONNECTION_CLOSE);
    }
    return request;
  }

  private void scheduleEviction() {
    if (evictionScheduled.compareAndSet(false, true)) {
      var _ = connector.getScheduler().schedule(this::evictIdleConnections, EVICTION_INTERVAL);
    }
  }

  private void evictIdleConnections() {
    evictionScheduled.set(false);
    if (reached) {
      scheduleEviction();
    }
    for (EndPoint client : connector.getConnectedEndPoints()) {
      // Jetty has a pending read only while it waits for a request or for the rest of one. Failing
      // that read is atomic, so a request that arrives now is either served or never started.
      if (client instanceof SocketChannelEndPoint socket
          && isIdle(socket)
          && socket.getFillInterest().onFail(new TimeoutException("too many HTTP connections"))) {
        socket.close();
      }
    }
  }

  private static boolean isIdle(SocketChannelEndPoint socket) {
    try {
      // On an overloaded node, a request can wait in the socket's buffer for longer than this.
      return socket.isFillInterested()
          && socket.getIdleFor() >= MIN_IDLE_TIME.toMillis()
          && socket.getChannel().socket().getInputStream().available() == 0;
    } catch (IOException closed) {
      return true;
    }
  }
}
