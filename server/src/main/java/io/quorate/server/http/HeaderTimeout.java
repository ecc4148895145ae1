package io.quorate.server.http;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.Connector;

/**
 * Closes connections whose request headers take too long to arrive. Jetty's idle timeout does not
 * cover this case, because it restarts with every byte received.
 */
final class HeaderTimeout implements Runnable {
  private final Connector connector;
  private final Duration timeout;

  /**
   * The traffic counters last recorded for each connection. Accessed only on the connector's
   * scheduler thread.
   */
  private Map<EndPoint, Snapshot> snapshots = Map.of();

  /**
   * The traffic counters of a connection at one point in time.
   *
   * @param requests the number of requests whose headers had been received
   * @param bytes the total number of bytes received; if it grows while {@code requests} does not,
   *     the client is still sending a request
   */
  private record Snapshot(long requests, long bytes, long nanoTime) {}

  HeaderTimeout(Connector connector, Duration timeout) {
    this.connector = connector;
    this.timeout = timeout;
  }

  /**
   * Closes the connections that have exceeded the timeout for request headers, and schedules the
   * next check.
   */
  @Override
  public void run() {
    Map<EndPoint, Snapshot> updated = new HashMap<>();
    for (EndPoint client : connector.getConnectedEndPoints()) {
      Connection connection = client.getConnection();
      // Count the encrypted bytes, so that a TLS record that arrives slowly is noticed as well.
      Connection http =
          connection instanceof SslConnection tls
              ? tls.getSslEndPoint().getConnection()
              : connection;
      Snapshot latest =
          new Snapshot(http.getMessagesIn(), connection.getBytesIn(), System.nanoTime());
      Snapshot before = snapshots.getOrDefault(client, latest);
      if (before.requests != latest.requests || before.bytes == latest.bytes) {
        updated.put(client, latest);
      } else if (latest.nanoTime - before.nanoTime < timeout.toNanos()) {
        updated.put(client, before);
      } else {
        client.close(new TimeoutException("timed out reading the request headers"));
      }
    }
    snapshots = updated;
    var _ = connector.getScheduler().schedule(this, timeout.toMillis() / 4, TimeUnit.MILLISECONDS);
  }
}
