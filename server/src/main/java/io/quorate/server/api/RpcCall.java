package io.quorate.server.api;

import com.google.protobuf.Message;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The transport's side of a call, over gRPC or HTTP. Thread-safe once the call has been started on
 * its executor.
 */
public interface RpcCall {
  RpcMethod method();

  Caller caller();

  /** Returns the client's deadline for the whole call, or null if it has none. */
  @Nullable Deadline deadline();

  /** Returns an entry of the call's metadata, given its name in lowercase. */
  @Nullable String metadata(String name);

  /** Returns whether the call arrived as JSON on the HTTP port. */
  boolean isHttp();

  boolean isEncrypted();

  /** Returns the executor that runs the call's tasks one at a time. They must not block. */
  Executor executor();

  /** Makes the transport poll the call's {@link RpcStream} once it can send a response. */
  void wake();

  /** Notes that the call may take effect, so that a lack of memory must not reject its reply. */
  void beginWrite();

  /** Sets how failures are reported. Until then, the call may fail only with an RpcException. */
  void mapErrors(Function<Throwable, RpcException> mapper);

  /**
   * Replaces the caller, and throws unless the transport's limits and protections allow the call.
   *
   * @param authenticated whether the method requires authentication
   */
  void admit(Caller verified, boolean authenticated);

  /**
   * Starts to exchange messages on an admitted call.
   *
   * @param receiver checks each request, and passes it to {@link RpcStream#receive}
   */
  void start(
      RpcStream<?, ? extends Message> stream, Function<Message, CompletableFuture<?>> receiver);

  /** Ends the call with an error, unless it has already ended. */
  void fail(Throwable cause);

  /** Returns a future that completes on {@link #executor} when the call ends for any reason. */
  CompletableFuture<Void> ended();
}
