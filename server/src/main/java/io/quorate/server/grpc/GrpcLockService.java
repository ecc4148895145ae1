package io.quorate.server.grpc;

import io.grpc.ServerServiceDefinition;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.LockApi;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestContext;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.SingleReply;
import java.util.concurrent.CompletableFuture;

/** Implements the gRPC {@code Lock} service of lock.proto on Netty's event loops. */
public record GrpcLockService(LockApi locks, GrpcErrorMapper errors) implements NonBlockingService {
  @Override
  public ServerServiceDefinition bindService() {
    return ServiceRegistry.define(
        LockGrpc.SERVICE_NAME,
        LockGrpc.getServiceDescriptor().getSchemaDescriptor(),
        GrpcRpcCall.bindNative(
            LockGrpc.getAcquireMethod(),
            Priority.MAX_URGENT_BYTES,
            errors,
            call -> new SingleReply<>(request -> acquire(request, call))),
        GrpcRpcCall.bindNative(
            LockGrpc.getReleaseMethod(),
            Priority.MAX_URGENT_BYTES,
            errors,
            call -> new SingleReply<>(request -> locks.release(request, context(call)))));
  }

  private CompletableFuture<AcquireLockReply> acquire(AcquireLockRequest request, RpcCall call) {
    var reply = locks.acquire(request, context(call));
    NodeThreads.whenDone(call.ended(), (_, _) -> reply.cancel(false));
    return reply;
  }

  private static RequestContext context(RpcCall call) {
    return new RequestContext(Deadline.after(Deadline.DEFAULT), call.caller());
  }
}
