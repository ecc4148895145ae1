package io.quorate.server.rpc;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Priority;
import java.util.function.Consumer;

/**
 * A method of an {@link RpcService}.
 *
 * @param prototype any instance of the request type
 * @param mutating whether the method may modify state
 * @param urgent whether the method obtains or renews leases
 * @param maxRequestBytes a limit that applies in addition to {@code limits.message_bytes}
 * @param open authorizes a call, and then starts or fails it. No request is read before that
 */
public record RpcMethod(
    Kind kind,
    Message prototype,
    boolean mutating,
    boolean urgent,
    int maxRequestBytes,
    Consumer<RpcCall> open) {
  /** The shape of a call. {@code WAITING} is a unary call that may take indefinitely. */
  public enum Kind {
    UNARY,
    WAITING,
    SERVER_STREAMING,
    BIDIRECTIONAL
  }

  /** Returns a method whose calls all fail. */
  public static RpcMethod refusing(RpcException reason) {
    return new RpcMethod(
        Kind.UNARY, Empty.getDefaultInstance(), false, false, 0, call -> call.fail(reason));
  }

  /** Returns the share of the node's memory and open calls that a call uses. */
  public ClientKey shareOf(Caller caller) {
    return caller.client().with(urgent ? Priority.URGENT : Priority.NORMAL);
  }

  public boolean isStreaming() {
    return kind == Kind.SERVER_STREAMING || kind == Kind.BIDIRECTIONAL;
  }

  /** Returns whether calls wait for others' writes, and must therefore not use up their limits. */
  public boolean isPassive() {
    return kind == Kind.WAITING || (isStreaming() && !mutating);
  }
}
