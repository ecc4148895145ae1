package io.quorate.server.http;

import io.quorate.server.rpc.HttpSocket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.component.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Serves HTTP/1.1 on the connections that a gRPC server hands over. That server handles TLS and the
 * connection limits, so this Jetty server has no port. Thread-safe.
 */
public final class GatewayServer implements AutoCloseable {
  /** The most that is copied for a client before it has read the previous part. */
  private static final int WRITE_BYTES = 32 << 10;

  private final Server server = new Server(JettyListener.createThreadPool());
  private final Connector connector;

  GatewayServer(HttpConfig config, ExchangeHandler handler) {
    var http = new HttpConfiguration();
    http.setSendServerVersion(false);
    http.setHeaderCacheSize(0);
    connector = new Connector(http);
    connector.setIdleTimeout(config.clientTimeout().toMillis());
    server.addConnector(connector);
    server.setHandler(handler);
    server.setErrorHandler(handler::handleError);
    LifeCycle.start(server);
    new HeaderTimeout(connector, config.clientTimeout()).run();
  }

  /** Starts to serve a connection. Never blocks. */
  public void accept(HttpSocket socket) {
    connector.open(socket);
  }

  /** Returns the connection of a request, or null if it has arrived on the HTTP port. */
  static @Nullable HttpSocket socketOf(Request request) {
    var client = request.getConnectionMetaData().getConnection().getEndPoint();
    return client.getTransport() instanceof HttpSocket socket ? socket : null;
  }

  @Override
  public void close() {
    LifeCycle.stop(server);
  }

  private final class Connector extends AbstractConnector {
    Connector(HttpConfiguration http) {
      super(server, null, null, null, 0, new LimitedConnectionFactory(http));
    }

    void open(HttpSocket socket) {
      var client = new SocketEndPoint(socket);
      client.setIdleTimeout(getIdleTimeout());
      var connection = getDefaultConnectionFactory().newConnection(this, client);
      client.setConnection(connection);
      onEndPointOpened(client);
      client.onOpen();
      connection.onOpen();
      var _ =
          socket
              .closed()
              .thenRunAsync(
                  () -> {
                    client.close();
                    connection.onClose(null);
                    onEndPointClosed(client);
                  },
                  getExecutor());
    }

    @Override
    protected void accept(int acceptor) {
      throw new IllegalStateException("this connector has no acceptor threads");
    }

    @Override
    public Object getTransport() {
      return this;
    }
  }

  private final class SocketEndPoint extends AbstractEndPoint {
    private final HttpSocket socket;
    private volatile CompletableFuture<Boolean> sent = CompletableFuture.completedFuture(true);

    SocketEndPoint(HttpSocket socket) {
      super(connector.getScheduler());
      this.socket = socket;
    }

    @Override
    public int fill(ByteBuffer buffer) {
      int before = buffer.remaining();
      int position = BufferUtil.flipToFill(buffer);
      socket.read(buffer);
      BufferUtil.flipToFlush(buffer, position);
      if (buffer.remaining() > before) {
        notIdle();
      } else if (socket.isAtEnd()) {
        shutdownInput();
        return -1;
      }
      return isOpen() ? buffer.remaining() - before : -1;
    }

    @Override
    protected void needsFillInterest() throws EofException {
      if (!isOpen()) {
        throw new EofException();
      }
      var _ = socket.readable().thenRunAsync(getFillInterest()::fillable, connector.getExecutor());
    }

    /** Sends one part, and reports success only when the last one has been sent. */
    @Override
    public boolean flush(ByteBuffer... buffers) throws EofException {
      if (!sent.getNow(true)) {
        throw new EofException();
      }
      long remaining = BufferUtil.remaining(buffers);
      if (!sent.isDone() || remaining == 0) {
        return sent.getNow(false) && remaining == 0;
      }
      ByteBuffer part = BufferUtil.allocate((int) Math.min(remaining, WRITE_BYTES));
      for (ByteBuffer buffer : buffers) {
        BufferUtil.append(part, buffer);
      }
      notIdle();
      sent = socket.write(part);
      return false;
    }

    @Override
    protected void onIncompleteFlush() {
      var _ = sent.thenRunAsync(getWriteFlusher()::completeWrite, connector.getExecutor());
    }

    @Override
    protected void doShutdownOutput() {
      socket.shutdownOutput();
    }

    @Override
    protected void doClose() {
      socket.abort();
    }

    @Override
    public SocketAddress getLocalSocketAddress() {
      return socket.localAddress();
    }

    @Override
    public SocketAddress getRemoteSocketAddress() {
      return socket.remoteAddress();
    }

    @Override
    public Object getTransport() {
      return socket;
    }
  }
}
