package io.quorate.e2e.monitoring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * An OTLP/HTTP endpoint that keeps the spans that it receives. It decodes them by the field numbers
 * of OTLP's trace.proto.
 */
final class FakeCollector implements AutoCloseable {
  /**
   * A received span.
   *
   * @param source the {@code service.instance.id} of the sender, or "app" if it has none
   */
  record ReceivedSpan(
      String source,
      String name,
      String traceId,
      String id,
      String parentId,
      long startNanos,
      long endNanos,
      Map<String, String> attributes) {}

  private final HttpServer server;
  private final List<ReceivedSpan> spans = new CopyOnWriteArrayList<>();
  private final List<String> bodies = new CopyOnWriteArrayList<>();

  FakeCollector() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext("/v1/traces", this::receive);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns the spans of a trace that have arrived, in no particular order. */
  List<ReceivedSpan> trace(String traceId) {
    return spans.stream().filter(span -> span.traceId().equals(traceId)).toList();
  }

  List<ReceivedSpan> all() {
    return List.copyOf(spans);
  }

  /** Returns whether the text occurs anywhere in the received requests. */
  boolean hasReceived(String text) {
    return bodies.stream().anyMatch(body -> body.contains(text));
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      bodies.add(new String(body, ISO_8859_1));
      for (var resourceSpans : messages(UnknownFieldSet.parseFrom(body), 1)) {
        var resource = attributes(messages(resourceSpans, 1).getFirst(), 1);
        String source = resource.getOrDefault("service.instance.id", "app");
        for (var scopeSpans : messages(resourceSpans, 2)) {
          messages(scopeSpans, 2).forEach(span -> spans.add(decode(source, span)));
        }
      }
      exchange.sendResponseHeaders(200, -1);
    }
  }

  private static ReceivedSpan decode(String source, UnknownFieldSet span) {
    return new ReceivedSpan(
        source,
        bytes(span, 5).toStringUtf8(),
        HexFormat.of().formatHex(bytes(span, 1).toByteArray()),
        HexFormat.of().formatHex(bytes(span, 2).toByteArray()),
        HexFormat.of().formatHex(bytes(span, 4).toByteArray()),
        span.getField(7).getFixed64List().getFirst(),
        span.getField(8).getFixed64List().getFirst(),
        attributes(span, 9));
  }

  /** Returns the attributes in a field, with the values of strings, booleans and integers. */
  private static Map<String, String> attributes(UnknownFieldSet message, int field) {
    Map<String, String> attributes = new TreeMap<>();
    for (var attribute : messages(message, field)) {
      var value = messages(attribute, 2).getFirst();
      var numbers = value.getField(value.hasField(2) ? 2 : 3).getVarintList();
      attributes.put(
          bytes(attribute, 1).toStringUtf8(),
          numbers.isEmpty()
              ? bytes(value, 1).toStringUtf8()
              : Objects.toString(numbers.getFirst()));
    }
    return attributes;
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return ByteString.copyFrom(message.getField(field).getLengthDelimitedList());
  }

  private static List<UnknownFieldSet> messages(UnknownFieldSet message, int field) {
    return message.getField(field).getLengthDelimitedList().stream()
        .map(FakeCollector::parse)
        .toList();
  }

  private static UnknownFieldSet parse(ByteString bytes) {
    try {
      return UnknownFieldSet.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
