package io.quorate.server.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ReleaseLockReply;
import io.quorate.proto.v1.ReleaseLockRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.LockApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;

/** Implements the gRPC {@code Lock} service of lock.proto on Netty's event loops. */
public final class GrpcLockService extends LockGrpc.LockImplBase implements NonBlockingService {
  private final LockApi locks;
  private final UnaryReplies replies;

  public GrpcLockService(LockApi locks, GrpcErrorMapper errors) {
    this.locks = locks;
    this.replies = new UnaryReplies(errors);
  }

  @Override
  public void acquire(AcquireLockRequest request, StreamObserver<AcquireLockReply> reply) {
    replies.sendCancelable(reply, locks.acquire(request, context()));
  }

  @Override
  public void release(ReleaseLockRequest request, StreamObserver<ReleaseLockReply> reply) {
    replies.send(reply, () -> locks.release(request, context()));
  }

  private static RequestContext context() {
    return new RequestContext(Deadline.after(Deadline.DEFAULT), CallerInterceptor.caller());
  }
}
