package io.quorate.server.http;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/**
 * Writes each part of a streamed response as a complete HTTP chunk, one write at a time.
 *
 * <p>Jetty sends the CRLF that ends a chunk only with the next chunk. Python's urllib3 waits for
 * that CRLF, so its users would see each event only after the next one, and Patroni would not
 * notice that its leader key has expired. Jetty therefore writes only the headers and the last
 * part.
 */
final class ChunkWriter implements Content.Sink {
  private final Response response;
  private final EndPoint client;
  private volatile boolean writing;

  private ChunkWriter(Response response) {
    this.response = response;
    this.client = response.getRequest().getConnectionMetaData().getConnection().getEndPoint();
  }

  /** Returns the sink for the body of a response that is not committed yet. */
  static Content.Sink of(Response response) {
    Request request = response.getRequest();
    if (request.getConnectionMetaData().getHttpVersion() != HttpVersion.HTTP_1_1) {
      return response;
    }
    // Otherwise, Jetty would not use chunks after "Connection: close".
    response.getHeaders().put(HttpHeader.TRANSFER_ENCODING, "chunked");
    var writer = new ChunkWriter(response);
    // Jetty times out only its own writes.
    request.addIdleTimeoutListener(timeout -> {
      if (writer.writing) {
        writer.client.close(timeout);
      }
      return false;
    });
    return writer;
  }

  /** Writes several buffers as one chunk, to a sink that {@link #of} has returned. */
  static void write(Content.Sink sink, List<ByteBuffer> parts, Callback callback) {
    if (sink instanceof ChunkWriter writer) {
      writer.write(parts, callback);
    } else {
      sink.write(
          false,
          parts.getFirst(),
          parts.size() == 1
              ? callback
              : Callback.from(
                  () -> write(sink, parts.subList(1, parts.size()), callback), callback::failed));
    }
  }

  @Override
  public void write(boolean last, ByteBuffer content, Callback callback) {
    if (!last && content.hasRemaining()) {
      write(List.of(content), callback);
    } else {
      afterHeaders(() -> response.write(last, content, callback), callback);
    }
  }

  private void write(List<ByteBuffer> parts, Callback callback) {
    var chunk = new ArrayList<>(parts);
    long size = parts.stream().mapToLong(ByteBuffer::remaining).sum();
    chunk.addFirst(BufferUtil.toBuffer(Long.toHexString(size) + "\r\n"));
    chunk.addLast(BufferUtil.toBuffer("\r\n"));
    afterHeaders(
        () -> {
          writing = true;
          client.write(
              Callback.from(() -> writing = false, callback), chunk.toArray(ByteBuffer[]::new));
        },
        callback);
  }

  private void afterHeaders(Runnable write, Callback callback) {
    if (response.isCommitted()) {
      write.run();
    } else {
      response.write(false, BufferUtil.EMPTY_BUFFER, Callback.from(write, callback::failed));
    }
  }
}
