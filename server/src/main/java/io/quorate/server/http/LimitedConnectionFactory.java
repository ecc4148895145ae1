package io.quorate.server.http;

import java.util.concurrent.Semaphore;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap for request headers. Jetty limits only their size in each request, which is more
 * than the limits on connections allow for. Each field needs further memory, and a connection keeps
 * the buffer for its longest one.
 */
final class LimitedConnectionFactory extends HttpConnectionFactory {
  private static final int MAX_FIELDS = 100;
  private static final int SMALL_HEADER_BYTES = 2 << 10;

  /** Counts the connections that have received larger headers. Each needs up to 128 KiB. */
  private final Semaphore largeHeaders =
      new Semaphore((int) (Runtime.getRuntime().maxMemory() >> 20));

  LimitedConnectionFactory(HttpConfiguration configuration) {
    super(configuration);
  }

  @Override
  public Connection newConnection(Connector connector, EndPoint client) {
    var connection = new LimitedConnection(getHttpConfiguration(), connector, client);
    connection.setTransferEncodingChunkMaxLength(getTransferEncodingChunkMaxLength());
    return configure(connection, connector, client);
  }

  private final class LimitedConnection extends HttpConnection {
    private boolean counted;
    private boolean closed;

    LimitedConnection(HttpConfiguration configuration, Connector connector, EndPoint client) {
      super(configuration, connector, client);
    }

    @Override
    public void onFillable() {
      super.onFillable();
      if (!admitHeaders()) {
        getEndPoint().close();
      }
    }

    private synchronized boolean admitHeaders() {
      if (!counted && !closed && getParser().getHeaderLength() > SMALL_HEADER_BYTES) {
        counted = largeHeaders.tryAcquire();
        return counted;
      }
      return true;
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
      synchronized (this) {
        largeHeaders.release(counted ? 1 : 0);
        counted = false;
        closed = true;
      }
      super.onClose(cause);
    }

    @Override
    protected RequestHandler newRequestHandler() {
      return new RequestHandler() {
        private int fields;

        @Override
        public void startRequest(String method, String uri, HttpVersion version) {
          fields = 0;
          super.startRequest(method, uri, version);
        }

        @Override
        public void parsedHeader(HttpField field) {
          super.parsedHeader(count(field));
        }

        @Override
        public void parsedTrailer(HttpField field) {
          super.parsedTrailer(count(field));
        }

        @Override
        public boolean headerComplete() {
          if (!admitHeaders()) {
            throw new HttpException.RuntimeException(
                HttpStatus.SERVICE_UNAVAILABLE_503,
                "too many connections have sent large headers; retry later");
          }
          return super.headerComplete();
        }

        private HttpField count(HttpField field) {
          if (++fields > MAX_FIELDS) {
            throw new HttpException.RuntimeException(
                HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431,
                "a request may have at most " + MAX_FIELDS + " header fields");
          }
          return field;
        }
      };
    }
  }
}
