package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.server.config.Setting;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.net.Socket;
import org.eclipse.jetty.http.HttpTester;
import org.jspecify.annotations.Nullable;

/** Sends HTTP requests as one role, and reconnects when necessary. Not thread-safe. */
final class HttpConnection {
  /**
   * A request, with one byte in each character.
   *
   * @param target the path and the query string
   * @param headers lines that end with a line feed, without Host and Content-Length
   */
  record Request(String method, String target, String headers, String body) {
    String path() {
      return target.split("[?#]", 2)[0];
    }
  }

  private final FuzzedNode node;
  private final Role role;
  private final Setting<Integer> port;
  private @Nullable Socket socket;

  HttpConnection(FuzzedNode node, Role role, Setting<Integer> port) {
    this.port = port;
    this.node = node;
    this.role = role;
  }

  /**
   * Returns everything that arrives before the response ends or times out, including the status
   * line and the headers.
   */
  String send(Request request) throws Exception {
    if (socket == null) socket = node.connectHttp(role, port);
    var text =
        "%s %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n%s\r\n%s"
            .formatted(
                request.method,
                request.target,
                Workspace.HOST,
                request.body.length(),
                request.headers.replace("\n", "\r\n"),
                request.body);
    var received = new ByteArrayOutputStream();
    HttpTester.Response response;
    try {
      socket.setSoTimeout((int) FuzzedNode.TIMEOUT.toMillis());
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(text.getBytes(ISO_8859_1));
      var input = HttpTester.from(new RecordingStream(socket, received));
      response = HttpTester.parseResponse(input, request.method.equals("HEAD"));
    } catch (IOException e) {
      response = null;
    }
    if (response == null || response.contains("Connection", "close")) {
      socket.close();
      socket = null;
    }
    return received.toString(ISO_8859_1);
  }

  /** Copies what the parser reads, because it returns nothing for an unfinished event stream. */
  private static final class RecordingStream extends FilterInputStream {
    private final Socket socket;
    private final ByteArrayOutputStream copy;

    RecordingStream(Socket socket, ByteArrayOutputStream copy) throws IOException {
      super(socket.getInputStream());
      this.socket = socket;
      this.copy = copy;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      var count = super.read(buffer, offset, length);
      if (count > 0) copy.write(buffer, offset, count);
      socket.setSoTimeout((int) FuzzedNode.STREAM_TIMEOUT.toMillis());
      return count;
    }
  }
}
