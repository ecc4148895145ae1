package io.quorate.server.http;

import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.EventSource;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response.
 *
 * @param body the content, split into small chunks because the JDK copies each buffer into direct
 *     memory to send it
 * @param events the source of the content if it is an event stream; the body is then empty
 */
record HttpReply(
    int status,
    Map<String, String> headers,
    String type,
    List<ByteBuffer> body,
    @Nullable EventSource events) {
  /** The content type of the Prometheus text format. Only metrics are returned as text. */
  private static final String METRICS = "text/plain; version=0.0.4; charset=utf-8";

  /** The headers that keep caches and nginx from holding back the events of a stream. */
  static final Map<String, String> UNBUFFERED =
      Map.of("Cache-Control", "no-store", "X-Accel-Buffering", "no");

  /** A response body that determines its own HTTP status code, such as a failed health probe. */
  interface WithStatus {
    int status();
  }

  /**
   * Encodes the result of a route, which is a record, a protobuf message, an event source or text.
   *
   * @param reserve a callback that receives the size of each JSON chunk and may throw to abort
   */
  static HttpReply of(int status, Object content, LongConsumer reserve) {
    return switch (content) {
      case String text -> text(status, METRICS, text);
      case EventSource events ->
          new HttpReply(status, UNBUFFERED, EventStreamWriter.MEDIA_TYPE, List.of(), events);
      case WithStatus fields -> json(fields.status(), Map.of(), fields, reserve);
      default -> json(status, Map.of(), content, reserve);
    };
  }

  static HttpReply text(int status, String type, String text) {
    var body = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    return new HttpReply(status, Map.of(), type, List.of(body), null);
  }

  static HttpReply json(int status, Map<String, String> headers, Object fields) {
    return json(status, headers, fields, bytes -> {});
  }

  private static HttpReply json(
      int status, Map<String, String> headers, Object fields, LongConsumer reserve) {
    return new HttpReply(
        status, headers, "application/json", ApiJson.chunks(fields, reserve), null);
  }

  /** Returns a response with the same body that asks the client to repeat its request elsewhere. */
  HttpReply redirectTo(String url) {
    return new HttpReply(307, Map.of("Location", url), type, body, null);
  }

  /** Returns the size of the body in bytes. */
  long size() {
    return body.stream().mapToLong(ByteBuffer::limit).sum();
  }

  /** Returns the size of the body without its large tail, whose memory is counted elsewhere. */
  long heapBytes() {
    return body.stream().filter(part -> !part.isDirect()).mapToLong(ByteBuffer::capacity).sum();
  }
}
