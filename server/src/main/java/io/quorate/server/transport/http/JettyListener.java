package io.quorate.server.transport.http;

import io.quorate.server.api.StartupException;
import io.quorate.server.storage.disk.OpenFiles;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/** An open port: Jetty, with limits for what clients may take of it. */
final class JettyListener implements AutoCloseable {
  /** More would use up the files that the process may open. */
  private static final int MOST_CONNECTIONS =
      Math.toIntExact(Math.min(1000, OpenFiles.ofThisProcess().limit() / 16));

  /** A key of 4 KiB takes three times that in a path. */
  private static final int HEAD_BYTES = 16 << 10;

  private static final int THREAD_IDLE_MS = 30_000;
  private static final int IDLE_IN_A_CROWD_MS = 1000;

  private final Server server;
  private final ServerConnector connector;

  private JettyListener(Server server, ServerConnector connector) {
    this.server = server;
    this.connector = connector;
  }

  /**
   * Throws StartupException when the address cannot be had.
   *
   * @param errors answers what is not HTTP enough to get to the handler
   */
  static JettyListener open(HttpConfig config, Handler handler, Request.Handler errors) {
    Server server = new Server(threads());
    ServerConnector connector =
        new ServerConnector(server, null, null, null, 0, 1, new HttpConnectionFactory(http()));
    connector.setHost(config.host());
    connector.setPort(config.port());
    connector.setIdleTimeout(config.patience().toMillis());
    server.addConnector(connector);
    server.addBean(limit(connector));
    server.setHandler(handler);
    server.setErrorHandler(errors);
    JettyListener opened = new JettyListener(server, connector);
    try {
      server.start();
    } catch (Exception e) {
      opened.close();
      throw StartupException.port("HTTP", config.host(), config.port(), "listen.http_port", e);
    }
    new HeaderTimeout(connector, config.patience()).run();
    return opened;
  }

  /**
   * Platform threads: virtual ones would wait for those that are inside of RocksDB, which keep
   * their processor. The queue is the JDK's since Jetty's own makes the start a third longer.
   */
  private static QueuedThreadPool threads() {
    QueuedThreadPool threads =
        new QueuedThreadPool(
            MOST_CONNECTIONS + 1, 1, THREAD_IDLE_MS, 0, new LinkedBlockingQueue<>(), null);
    threads.setName("quorate-http");
    threads.setDaemon(true);
    return threads;
  }

  /** Beyond it, who does nothing has to leave soon. */
  private static NetworkConnectionLimit limit(ServerConnector connector) {
    NetworkConnectionLimit limit = new NetworkConnectionLimit(MOST_CONNECTIONS, connector);
    limit.setEndPointIdleTimeout(IDLE_IN_A_CROWD_MS);
    return limit;
  }

  private static HttpConfiguration http() {
    HttpConfiguration http = new HttpConfiguration();
    http.setSendServerVersion(false);
    http.setRequestHeaderSize(HEAD_BYTES);
    // A key may be any text: routes are found by the path as it was sent, and none names a file.
    http.setUriCompliance(UriCompliance.UNSAFE);
    return http;
  }

  int port() {
    return connector.getLocalPort();
  }

  @Override
  public void close() {
    try {
      server.stop();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
