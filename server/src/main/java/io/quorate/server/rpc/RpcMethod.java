package io.quorate.server.rpc;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.quorate.server.admission.CallType;
import io.quorate.server.admission.CallType.Kind;
import io.quorate.server.api.Priority;
import io.quorate.server.security.Rule;
import java.util.function.Consumer;

/**
 * A method that is served with an {@link RpcCall}.
 *
 * @param prototype any instance of the request type
 * @param bidirectional whether a call can have more than one request
 * @param mutating whether the HTTP port must protect the method as one that modifies state
 * @param maxRequestBytes a limit that applies in addition to {@code limits.message_bytes}
 * @param open starts or fails a call. No request is read before that
 */
public record RpcMethod(
    CallType type,
    Message prototype,
    boolean bidirectional,
    boolean mutating,
    int maxRequestBytes,
    Consumer<RpcCall> open) {
  /** Returns a method whose calls all fail. */
  public static RpcMethod refusing(RpcException reason) {
    var type = new CallType("", Rule.PUBLIC, Kind.UNARY, Priority.NORMAL);
    return new RpcMethod(
        type, Empty.getDefaultInstance(), false, false, 0, call -> call.fail(reason));
  }

  public boolean isStreaming() {
    return type.kind() == Kind.STREAM || type.kind() == Kind.WATCH;
  }
}
