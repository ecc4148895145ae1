package io.quorate.server.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.quorate.server.admin.AdminCall;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.rpc.CallerInterceptor;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Binds the administrative calls of one gRPC service. They run on the gRPC server's blocking thread
 * pool.
 */
record AdminService(List<AdminCall<?, ?>> calls, AdminServices node, UnaryReplies replies)
    implements BindableService {
  private static final long MAX_REPLY_TIME_MS = 100;

  @Override
  public ServerServiceDefinition bindService() {
    MethodDescriptor<?, ?> first = calls.getFirst().method();
    // The schema of a method includes that of its service, which the reflection service needs.
    return ServiceRegistry.define(
        Objects.requireNonNull(first.getServiceName()),
        first.getSchemaDescriptor(),
        calls.stream().map(this::bind).toArray(ServerMethodDefinition<?, ?>[]::new));
  }

  private <Q extends Message, A extends Message> ServerMethodDefinition<Q, A> bind(
      AdminCall<Q, A> call) {
    return ServerMethodDefinition.create(
        call.method(),
        ServerCalls.asyncUnaryCall((request, reply) -> {
          var context = new RequestContext(deadline(call.timeout()), CallerInterceptor.caller());
          replies.send(reply, () -> completedFuture(call.run(node, request, context)));
        }));
  }

  /**
   * Returns a deadline shortly before that of the current gRPC call, so that the caller still
   * receives this node's error, with its reason and outcome.
   */
  static Deadline deadline(Duration defaultTimeout) {
    var limit = Context.current().getDeadline();
    if (limit == null) {
      return Deadline.after(defaultTimeout);
    }
    long millis = Math.clamp(limit.timeRemaining(TimeUnit.MILLISECONDS), 0, Integer.MAX_VALUE);
    return Deadline.after(Duration.ofMillis(millis - Math.min(MAX_REPLY_TIME_MS, millis / 10)));
  }
}
