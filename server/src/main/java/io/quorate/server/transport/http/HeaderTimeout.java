package io.quorate.server.transport.http;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;

/**
 * Ends connections on which the head of a request takes too long to arrive. Jetty's own limit
 * starts again with each byte.
 */
final class HeaderTimeout implements Runnable {
  private final Connector connector;
  private final Duration patience;

  /** Only touched by the connector's scheduler. */
  private Map<EndPoint, Seen> seen = Map.of();

  /**
   * @param requests whose heads had arrived
   * @param bytes that had arrived when nothing more was under way
   */
  private record Seen(long requests, long bytes, long nanoTime) {}

  HeaderTimeout(Connector connector, Duration patience) {
    this.connector = connector;
    this.patience = patience;
  }

  /** Looks now, and regularly from now on. */
  @Override
  public void run() {
    Map<EndPoint, Seen> now = new HashMap<>();
    for (EndPoint client : connector.getConnectedEndPoints()) {
      Connection connection = client.getConnection();
      Seen latest =
          new Seen(connection.getMessagesIn(), connection.getBytesIn(), System.nanoTime());
      Seen before = seen.getOrDefault(client, latest);
      if (before.requests != latest.requests || before.bytes == latest.bytes) {
        now.put(client, latest);
      } else if (latest.nanoTime - before.nanoTime < patience.toNanos()) {
        now.put(client, before);
      } else {
        client.close(new TimeoutException("its request took too long to arrive"));
      }
    }
    seen = now;
    var _ = connector.getScheduler().schedule(this, patience.toMillis() / 4, TimeUnit.MILLISECONDS);
  }
}
