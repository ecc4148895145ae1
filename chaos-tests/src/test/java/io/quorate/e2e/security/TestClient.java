package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.tls.BearerToken;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Sends any gRPC call or HTTP request to one node, without retries. */
record TestClient(
    ClusterNode node, ManagedChannel channel, HttpClient http, @Nullable BearerToken token) {

  /**
   * The result of a call.
   *
   * @param code OK, or the name of an error code
   * @param text everything that the caller received
   */
  record Result(String code, String text, List<Message> messages, Error error) {
    <T extends Message> T first(Class<T> type) {
      assertEquals("OK", code, text);
      return type.cast(messages.getFirst());
    }
  }

  /** A gRPC call in progress. */
  static final class Call<Q, R> extends ClientCall.Listener<R> {
    final List<Message> messages = new CopyOnWriteArrayList<>();
    final ClientCall<Q, R> call;
    private final MethodDescriptor<Q, R> method;
    private final CompletableFuture<Result> result = new CompletableFuture<>();
    private final CompletableFuture<Void> responded = new CompletableFuture<>();

    private Call(MethodDescriptor<Q, R> method, ClientCall<Q, R> call) {
      this.method = method;
      this.call = call;
    }

    /** Sends a request that is given in the protobuf text format. */
    @SuppressWarnings("unchecked") // The prototype has the type Q.
    Call<Q, R> send(String request) {
      call.sendMessage((Q) parse(method, request));
      return this;
    }

    Result finish() {
      call.halfClose();
      return awaitEnd();
    }

    /** Ends a stream that the server would keep open, and reports it as OK if it has a response. */
    Result finishAtFirstResponse() {
      call.halfClose();
      var accepted = new Result("OK", "", messages, Error.getDefaultInstance());
      var _ = responded.thenRun(() -> result.complete(accepted));
      Result first = awaitEnd();
      call.cancel("done", null);
      return first;
    }

    /** Returns everything that the caller has received so far. */
    String received() {
      return result.isDone() ? result.join().text() : messages.toString();
    }

    Result awaitEnd() {
      return result.orTimeout(30, TimeUnit.SECONDS).join();
    }

    @Override
    public void onMessage(R message) {
      messages.add((Message) message);
      responded.complete(null);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      Error error =
          status.isOk()
              ? messages.stream()
                  .flatMap(TestClient::errors)
                  .findFirst()
                  .orElse(Error.getDefaultInstance())
              : GrpcErrorMapper.fromStatus(status.asException(trailers)).error();
      String code =
          error.getCode() == ErrorCode.ERROR_CODE_UNSPECIFIED ? "OK" : error.getCode().name();
      result.complete(new Result(code, messages + " " + status + " " + error, messages, error));
    }
  }

  /** Connects to a node, with a client certificate unless it is null. */
  static TestClient connect(Cluster cluster, ClusterNode node, @Nullable CertifiedKey certificate)
      throws GeneralSecurityException {
    var trusted = TrustAnchors.load(cluster.security().certificates().ca());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        certificate == null ? new KeyManager[0] : new KeyManager[] {certificate.keyManager()},
        new TrustManager[] {trusted.trustManager()},
        null);
    HttpClient http =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(context).build();
    cluster.onClose(http::shutdownNow);
    return new TestClient(node, cluster.connect(node, certificate), http, null);
  }

  /** Connects to a node with one of the cluster's certificates, such as "admin" or "n1". */
  static TestClient connectAs(Cluster cluster, ClusterNode node, String name)
      throws GeneralSecurityException {
    return connect(cluster, node, cluster.security().certificates().read(name));
  }

  /** Returns the complete records that a node has written to its audit log so far. */
  static List<JsonNode> audit(ClusterNode node) throws IOException {
    Path file = node.effectiveConfig().get(SecuritySettings.AUDIT_PATH);
    String text = Files.exists(file) ? Files.readString(file) : "";
    return new ObjectMapper()
        .readerFor(JsonNode.class)
        .<JsonNode>readValues(text.substring(0, text.lastIndexOf('\n') + 1))
        .readAll();
  }

  private static Stream<Error> errors(Message message) {
    return switch (message) {
      case ServerFrame frame -> frame.getRepliesList().stream().flatMap(TestClient::errors);
      case Reply reply when reply.hasError() -> Stream.of(reply.getError());
      case Reply reply -> errors(reply.getWrite());
      case WriteReply write when write.getResult().hasRejected() ->
          Stream.of(Error.newBuilder().setCode(write.getResult().getRejected().getCode()).build());
      default -> Stream.of();
    };
  }

  static Message parse(MethodDescriptor<?, ?> method, String request) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    Message.Builder builder =
        ((Message) Objects.requireNonNull(marshaller.getMessagePrototype())).newBuilderForType();
    try {
      TextFormat.merge(request, builder);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(request, e);
    }
    return builder.build();
  }

  TestClient with(@Nullable BearerToken other) {
    return new TestClient(node, channel, http, other);
  }

  <Q, R> Call<Q, R> open(MethodDescriptor<Q, R> method, Metadata headers) {
    if (token != null) {
      headers.put(
          Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
          "Bearer " + token.secretText());
    }
    var call = new Call<>(method, channel.newCall(method, CallOptions.DEFAULT));
    call.call.start(call, headers);
    call.call.request(Integer.MAX_VALUE);
    return call;
  }

  Result call(MethodDescriptor<?, ?> method, String request) {
    Call<?, ?> call = open(method, new Metadata()).send(request);
    return method.equals(WatchGrpc.getWatchMethod()) ? call.finishAtFirstResponse() : call.finish();
  }

  /** Sends an HTTP request, which is given as "METHOD /path" and an optional JSON body. */
  HttpResponse<String> send(String request) throws IOException, InterruptedException {
    return http.send(build(request), HttpResponse.BodyHandlers.ofString());
  }

  void disconnect() {
    channel.shutdownNow();
    http.shutdownNow();
  }

  HttpRequest build(String request) {
    String[] parts = request.split(" ", 3);
    String address = parts[1].startsWith("/v3/") ? node.etcd() : node.http();
    var builder = HttpRequest.newBuilder(URI.create("https://" + address + parts[1]));
    if (parts.length == 3) {
      builder.header("Content-Type", "application/json");
    }
    if (token != null) {
      builder.header("Authorization", "Bearer " + token.secretText());
    }
    builder.method(
        parts[0],
        parts.length == 3
            ? BodyPublishers.ofString(parts[2].replace('\'', '"'))
            : BodyPublishers.noBody());
    return builder.build();
  }

  Result request(String request) throws IOException, InterruptedException {
    HttpResponse<String> response = send(request);
    String code =
        response.statusCode() < 300
            ? "OK"
            : new ObjectMapper().readTree(response.body()).path("code").asText();
    return new Result(
        code, response.headers() + response.body(), List.of(), Error.getDefaultInstance());
  }
}
