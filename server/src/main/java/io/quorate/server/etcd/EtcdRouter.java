package io.quorate.server.etcd;

import com.google.protobuf.Message;
import io.quorate.server.admission.CallType;
import io.quorate.server.admission.CallType.Kind;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Priority;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcMethod;
import io.quorate.server.rpc.RpcService;
import io.quorate.server.rpc.RpcStream;
import io.quorate.server.rpc.SingleReply;
import io.quorate.server.security.Rule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds etcd's methods by their gRPC names and gateway paths. Read-only once the node has started.
 *
 * <p>A service registers each method under the name of its {@code rpc} in etcd's protocol, such as
 * {@code "Range"}. Handlers start on {@link EtcdCall#executor}, may throw, and must not block. They
 * never see unknown fields or enum values.
 */
final class EtcdRouter implements RpcService {
  /** The size limit for requests that a stream keeps, that are urgent, or that are anonymous. */
  private static final int SMALL_REQUEST_BYTES = 64 << 10;

  /** The implementation of a method. */
  interface Endpoint extends Function<EtcdCall, RpcStream<Message, ? extends Message>> {}

  private final Map<String, RpcMethod> methods = new HashMap<>();
  private final BiConsumer<Endpoint, RpcCall> server;
  private final EtcdPages pages;

  EtcdRouter(BiConsumer<Endpoint, RpcCall> server, EtcdPages pages) {
    this.pages = pages;
    this.server = server;
    EtcdProtocol.METHODS.forEach((name, method) -> {
      var refusal = RpcMethod.refusing(EtcdProtocol.refusal(name));
      EtcdProtocol.addresses(method).forEach(address -> methods.put(address, refusal));
    });
  }

  @Override
  public @Nullable RpcMethod find(String nameOrPath) {
    return methods.get(nameOrPath);
  }

  @Override
  public @Nullable Page get(String path, List<String> query, Caller caller) {
    return pages.get(path, query, caller);
  }

  /** Adds a method that replies promptly. A node that stops lets its calls complete. */
  <Q extends Message> void unary(
      String name,
      Q prototype,
      BiFunction<Q, EtcdCall, CompletableFuture<? extends Message>> handler) {
    add(name, Kind.UNARY, prototype, call -> new SingleReply<Q>(q -> handler.apply(q, call)));
  }

  /**
   * Adds a unary method that may wait indefinitely. Its calls end like streams, and the handler
   * must then give up; see {@link EtcdCall#ended}.
   */
  <Q extends Message> void waiting(
      String name,
      Q prototype,
      BiFunction<Q, EtcdCall, CompletableFuture<? extends Message>> handler) {
    add(name, Kind.WAITING, prototype, call -> new SingleReply<Q>(q -> handler.apply(q, call)));
  }

  /**
   * Adds a server-streaming or bidirectional method. Its calls also end when the node stops, when
   * the caller's credentials are revoked, or when a required leader is lost.
   */
  <Q extends Message> void stream(
      String name, Q prototype, Function<EtcdCall, RpcStream<Q, ? extends Message>> open) {
    add(name, EtcdProtocol.READ_ONLY.contains(name) ? Kind.WATCH : Kind.STREAM, prototype, open);
  }

  @SuppressWarnings("unchecked") // The transports decode each request with the prototype.
  private <Q extends Message> void add(
      String name,
      Kind kind,
      Q prototype,
      Function<EtcdCall, RpcStream<Q, ? extends Message>> open) {
    var descriptor = Objects.requireNonNull(EtcdProtocol.METHODS.get(name), name);
    List<String> addresses = EtcdProtocol.addresses(descriptor);
    Rule rule = EtcdProtocol.PUBLIC.contains(name) ? Rule.PUBLIC : Rule.AUTHENTICATED;
    Endpoint endpoint = call -> (RpcStream<Message, ? extends Message>) open.apply(call);
    boolean urgent = EtcdProtocol.URGENT.contains(name);
    boolean small = urgent || rule == Rule.PUBLIC || descriptor.isServerStreaming();
    var method =
        new RpcMethod(
            new CallType(
                addresses.getFirst(), rule, kind, urgent ? Priority.URGENT : Priority.NORMAL),
            prototype,
            descriptor.isClientStreaming(),
            !EtcdProtocol.READ_ONLY.contains(name),
            small ? SMALL_REQUEST_BYTES : Integer.MAX_VALUE,
            call -> server.accept(endpoint, call));
    addresses.forEach(address -> methods.put(address, method));
  }
}
