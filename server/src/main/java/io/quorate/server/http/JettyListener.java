package io.quorate.server.http;

import com.google.common.util.concurrent.MoreExecutors;
import io.quorate.server.api.StartupException;
import io.quorate.server.http.route.HttpConnectionLimit;
import io.quorate.server.security.PortGuard;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/** A running Jetty server, configured with limits on connections, header size and idle time. */
final class JettyListener implements AutoCloseable {
  private static final int MAX_THREADS = 1000;
  private static final int ACCEPT_QUEUE_SIZE = 1000;

  /**
   * The maximum size of the request line and headers. It fits two keys of 4 KiB, which can take
   * three times that space when they are percent-encoded, and a cursor or page token that contains
   * a third. Longer keys may need a transaction. A redirect repeats the URL, so responses have the
   * same limit.
   */
  private static final int MAX_HEADER_BYTES = 32 << 10;

  /**
   * The number of threads that accept connections. Without one, Jetty accepts on the selector
   * thread, where it can close the port permanently while it enforces the connection limit.
   */
  private static final int ACCEPTORS = 1;

  /** The number of threads that read requests and run the non-blocking routes. */
  static final int SELECTORS = Math.clamp(Runtime.getRuntime().availableProcessors() / 4, 1, 8);

  private static final int THREAD_IDLE_MS = 5_000;

  private final Server server;
  private final ServerConnector connector;

  private JettyListener(Server server, ServerConnector connector) {
    this.server = server;
    this.connector = connector;
  }

  /**
   * Binds the port and starts Jetty.
   *
   * @param errors the handler for requests that Jetty rejects before routing, such as malformed
   *     HTTP
   * @throws StartupException if the address cannot be bound
   */
  static JettyListener open(HttpConfig config, Handler handler, Request.Handler errors) {
    Server server = new Server(createThreadPool());
    long capacity = HttpConnectionLimit.capacity(config.admission().process());
    int maxConnections = HttpConnectionLimit.maxConnections(config.connections(), capacity);
    ProtocolDetector detector =
        ProtocolDetector.create(
            config, Math.clamp(maxConnections / 2, 1, PortGuard.MAX_HANDSHAKES));
    HttpConfiguration http = createHttpConfiguration();
    ServerConnector connector =
        new ServerConnector(
            server,
            null,
            null,
            null,
            ACCEPTORS,
            SELECTORS,
            detector,
            new LimitedConnectionFactory(http));
    connector.setHost(config.host());
    connector.setPort(config.port());
    // With the default of 50, the kernel drops a probe's connection during a burst of others.
    connector.setAcceptQueueSize(ACCEPT_QUEUE_SIZE);
    connector.setIdleTimeout(config.clientTimeout().toMillis());
    server.addConnector(connector);
    var connectionLimit = new HttpConnectionLimit(config.connections(), capacity, connector);
    connector.addBean(connectionLimit);
    http.addCustomizer(connectionLimit);
    // A server whose handler can be replaced treats every handler as blocking.
    server.setDynamic(false);
    server.setHandler(handler);
    server.setErrorHandler(errors);
    JettyListener listener = new JettyListener(server, connector);
    try {
      server.start();
    } catch (Exception e) {
      listener.close();
      throw StartupException.port("HTTP", config.host(), config.port(), "listen.http_port", e);
    }
    new HeaderTimeout(connector, config.clientTimeout()).run();
    detector.followReloads(connector);
    return listener;
  }

  /**
   * Creates the request thread pool. It uses platform threads, because virtual threads would have
   * to wait for carrier threads that are blocked inside RocksDB. It uses the JDK's blocking queue,
   * because Jetty's own queue makes startup a third slower.
   */
  static QueuedThreadPool createThreadPool() {
    QueuedThreadPool threads = new RequestThreadPool();
    // By default, Jetty stops only one thread per idle timeout, so those of a burst stay for hours.
    threads.setMaxEvictCount(MAX_THREADS);
    threads.setName("quorate-http");
    threads.setDaemon(true);
    return threads;
  }

  /**
   * Reads requests on few threads at a time. Jetty hands the first request of each connection to
   * the pool. When all clients reconnect in a failover, a thread for each would starve Raft's.
   */
  private static final class RequestThreadPool extends QueuedThreadPool {
    private final List<Executor> readers =
        Stream.generate(() -> MoreExecutors.newSequentialExecutor(super::execute))
            .limit(SELECTORS)
            .toList();

    RequestThreadPool() {
      super(
          MAX_THREADS + ACCEPTORS + SELECTORS,
          ACCEPTORS + SELECTORS,
          THREAD_IDLE_MS,
          0,
          new LinkedBlockingQueue<>(),
          null);
    }

    @Override
    public void execute(Runnable task) {
      // An HTTP connection does the same work here as on a selector thread, so it never blocks.
      if (task instanceof ConnectionMetaData) {
        readers.get(Math.floorMod(task.hashCode(), readers.size())).execute(task);
      } else {
        super.execute(task);
      }
    }
  }

  private static HttpConfiguration createHttpConfiguration() {
    HttpConfiguration http = new HttpConfiguration();
    http.setSendServerVersion(false);
    // The cache would take about 100 KiB for each connection, and each watch has its own.
    http.setHeaderCacheSize(0);
    http.setRequestHeaderSize(MAX_HEADER_BYTES);
    http.setMaxResponseHeaderSize(MAX_HEADER_BYTES);
    // Allow ambiguous URIs, because a key in the path can contain any character. This is safe
    // because routing uses the raw path, and ConsoleFiles accepts only plain file names.
    http.setUriCompliance(UriCompliance.UNSAFE);
    return http;
  }

  /** Returns the number of requests that stream events. */
  int watches() {
    return Objects.requireNonNull(connector.getBean(HttpConnectionLimit.class))
        .count(HttpConnectionLimit.LongRequest.WATCH);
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
