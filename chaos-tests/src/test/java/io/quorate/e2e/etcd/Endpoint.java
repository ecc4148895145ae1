package io.quorate.e2e.etcd;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.etcd.proto.WatchGrpc;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Calls one store through gRPC or the JSON gateway, without a client library that could retry or
 * interpret anything. All replies are returned as JSON. A gRPC error has the fields {@code code}
 * and {@code message}, and a gateway's reply also has {@code http_status} and {@code content_type}.
 */
final class Endpoint implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final ManagedChannel channel;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(Runnable::run).build();
  private final String address;

  Endpoint(String address) {
    this.address = address;
    channel =
        Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  /** Sends one request, and closes the client's side of the call. */
  ReplyStream call(MethodDescriptor<?, ?> method, Message request) {
    var stream = open(method, true);
    stream.send(request);
    return stream;
  }

  ReplyStream openWatchStream() {
    return open(WatchGrpc.getWatchMethod(), false);
  }

  @SuppressWarnings("unchecked") // All requests and replies are protobuf messages.
  private ReplyStream open(MethodDescriptor<?, ?> method, boolean singleRequest) {
    var replies = new LinkedBlockingQueue<ObjectNode>();
    var call = channel.newCall((MethodDescriptor<Message, Message>) method, CallOptions.DEFAULT);
    var requests =
        ClientCalls.asyncBidiStreamingCall(
            call,
            new StreamObserver<Message>() {
              @Override
              public void onNext(Message reply) {
                replies.add((ObjectNode) toJson(reply));
              }

              @Override
              public void onError(Throwable failure) {
                var status = Status.fromThrowable(failure);
                replies.add(error(status.getDescription()).put("code", status.getCode().value()));
              }

              @Override
              public void onCompleted() {
                replies.add(error("the server ended the call"));
              }
            });
    return new ReplyStream(
        replies,
        request -> {
          requests.onNext(request);
          if (singleRequest) requests.onCompleted();
        },
        () -> call.cancel("the test is done with the call", null));
  }

  /** Sends a request to the gateway. Each line of the response is one reply. */
  ReplyStream post(String path, String body) {
    var replies = new LinkedBlockingQueue<ObjectNode>();
    var request =
        HttpRequest.newBuilder(URI.create("http://" + address + path))
            .POST(BodyPublishers.ofString(body))
            .build();
    var pending = http.sendAsync(request, BodyHandlers.ofLines());
    Thread.startVirtualThread(() -> {
      try {
        var response = pending.join();
        var type = response.headers().firstValue("Content-Type").orElse("");
        response
            .body()
            .map(line ->
                parse(line).put("http_status", response.statusCode()).put("content_type", type))
            .forEach(replies::add);
      } catch (RuntimeException e) {
        replies.add(error(e.toString()));
      }
    });
    return new ReplyStream(
        replies,
        _ -> {
          throw new UnsupportedOperationException("the request's body is complete");
        },
        () -> pending.join().body().close());
  }

  /** Returns a reply without the envelope that the gateway adds to the messages of a stream. */
  static ObjectNode unwrap(ObjectNode reply) {
    return reply.get("result") instanceof ObjectNode result ? result : reply;
  }

  /**
   * Converts a message or a field's value as the gateway does, but much faster than through text.
   */
  private static JsonNode toJson(Object value) {
    return switch (value) {
      case Message message -> {
        var object = JSON.createObjectNode();
        message
            .getAllFields()
            .forEach((field, child) -> object.set(field.getName(), toJson(child)));
        if (message.getUnknownFields().getSerializedSize() > 0) {
          object.put("unknown", message.getUnknownFields().toString());
        }
        yield object;
      }
      case List<?> list -> JSON.createArrayNode().addAll(Lists.transform(list, Endpoint::toJson));
      case ByteString bytes ->
          new TextNode(Base64.getEncoder().encodeToString(bytes.toByteArray()));
      case Boolean flag -> BooleanNode.valueOf(flag);
      default -> new TextNode(value.toString());
    };
  }

  private static ObjectNode parse(String text) {
    try {
      return JSON.readValue(text, ObjectNode.class);
    } catch (JsonProcessingException e) {
      return error("not a JSON object: " + text);
    }
  }

  private static ObjectNode error(@Nullable String message) {
    return JSON.createObjectNode().put("message", message);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    http.shutdownNow();
  }
}
