package io.quorate.server.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.shipping.TailStream;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Implements the gRPC {@code LogShipping} service, which mirrors call on a member or on another
 * mirror. Thread-safe.
 */
public final class LogShippingService extends LogShippingGrpc.LogShippingImplBase {
  private final Supplier<LogShipper> shipper;

  private final GrpcErrorMapper errors;

  /**
   * Creates the service.
   *
   * @param shipper supplies the node's current shipper, or throws a {@link RequestException} that
   *     says why there is none
   */
  public LogShippingService(Supplier<LogShipper> shipper, GrpcErrorMapper errors) {
    this.shipper = shipper;

    this.errors = errors;
  }

  @Override
  public StreamObserver<TailRequest> tail(StreamObserver<TailResponse> responses) {
    var call = (ServerCallStreamObserver<TailResponse>) responses;
    TailStream stream;
    try {
      stream = shipper.get().open(new Sink(call));
    } catch (RequestException e) {
      call.onError(errors.toStatus(e));
      return new Requests(_ -> {}, () -> {});
    }
    Runnable onClosed = () -> stream.end("the connection was closed");
    call.setOnReadyHandler(stream::onReady);
    call.setOnCancelHandler(onClosed);
    return new Requests(stream::onRequest, onClosed);
  }

  @Override
  public void status(StatusRequest request, StreamObserver<ClusterStatus> reply) {
    Deadline deadline = AdminService.deadline(Deadline.DEFAULT);
    new UnaryReplies(errors).send(reply, () -> shipper.get().upstream().clusterStatus(deadline));
  }

  private record Sink(ServerCallStreamObserver<TailResponse> call) implements TailStream.Sink {
    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public void send(TailResponse response) {
      call.onNext(response);
    }

    @Override
    public void close() {
      call.onCompleted();
    }
  }

  private record Requests(Consumer<TailRequest> onRequest, Runnable onClosed)
      implements StreamObserver<TailRequest> {
    @Override
    public void onNext(TailRequest request) {
      onRequest.accept(request);
    }

    @Override
    public void onError(Throwable failure) {
      onClosed.run();
    }

    @Override
    public void onCompleted() {
      onClosed.run();
    }
  }
}
