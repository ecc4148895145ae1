package io.quorate.server.grpc;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.bootstrap.DiscoveryService;
import io.quorate.server.cluster.membership.JoinService;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.PeerRequestDispatcher;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements the gRPC {@code Node} service of node.proto, which only other nodes call. Identity
 * (Hello) requests are served from startup. Requests to join the cluster are served once this node
 * is a running member. Peer streams are accepted once their Raft group is running on this node.
 */
public final class NodeService extends NodeGrpc.NodeImplBase {
  private final DiscoveryService hello;
  private final Function<String, Optional<PeerRequestDispatcher>> dispatchers;
  private final Function<PromotionStepRequest, PromotionStepReply> promotions;
  private final BiConsumer<String, String> onUnknownGroup;
  private final Executor blockingExecutor;
  private volatile @Nullable JoinService joinService;

  /**
   * Creates the service.
   *
   * @param dispatchers a function that returns the request dispatcher for a Raft group ID, or empty
   *     if that group is not running on this node
   * @param promotions the handler for the requests that promote a new primary; may block
   * @param onUnknownGroup called with a peer's Raft group ID and address if the peer connects for a
   *     group that is not running on this node. This means that the peer's group lists this node's
   *     address as a member
   * @param blockingExecutor handles the frames of peer streams that must leave the event loop
   */
  public NodeService(
      DiscoveryService hello,
      Function<String, Optional<PeerRequestDispatcher>> dispatchers,
      Function<PromotionStepRequest, PromotionStepReply> promotions,
      BiConsumer<String, String> onUnknownGroup,
      Executor blockingExecutor) {
    this.blockingExecutor = blockingExecutor;
    this.onUnknownGroup = onUnknownGroup;
    this.hello = hello;
    this.dispatchers = dispatchers;
    this.promotions = promotions;
  }

  /**
   * Starts accepting requests from new nodes to join the cluster. Called once this node has itself
   * become a member.
   */
  public void enableJoins(JoinService service) {
    joinService = service;
  }

  @Override
  public void hello(HelloRequest request, StreamObserver<HelloReply> reply) {
    reply.onNext(hello.hello(request));
    reply.onCompleted();
  }

  @Override
  public void promotionStep(
      PromotionStepRequest request, StreamObserver<PromotionStepReply> reply) {
    reply.onNext(promotions.apply(request));
    reply.onCompleted();
  }

  @Override
  public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
    JoinService service = joinService;
    if (service == null) {
      RequestException starting = RequestException.unavailable("this node is starting");
      reply.onNext(JoinReply.newBuilder().setError(starting.error()).build());
      reply.onCompleted();
      return;
    }
    NodeThreads.whenDone(
        service.join(request),
        (response, failure) -> {
          if (failure != null) {
            reply.onError(Status.INTERNAL.withDescription(failure.toString()).asRuntimeException());
          } else {
            reply.onNext(response);
            reply.onCompleted();
          }
        });
  }

  @Override
  public StreamObserver<PeerFrame> peerStream(StreamObserver<PeerFrame> replies) {
    var call = (ServerCallStreamObserver<PeerFrame>) replies;
    // Without a cancel handler, replying to a disconnected peer would throw.
    call.setOnCancelHandler(() -> {});
    call.disableAutoRequest();
    call.request(1);
    return new GroupRouter(call);
  }

  /**
   * Routes an incoming peer stream to the dispatcher of the replication group named in the stream's
   * first frame (the handshake). Frames arrive on the event loop, and are handled one at a time.
   */
  private final class GroupRouter implements StreamObserver<PeerFrame> {
    private final ServerCallStreamObserver<PeerFrame> replies;
    private @Nullable StreamObserver<PeerFrame> delegate;
    private boolean rejected;
    private CompletableFuture<Void> handled = CompletableFuture.completedFuture(null);

    GroupRouter(ServerCallStreamObserver<PeerFrame> replies) {
      this.replies = replies;
    }

    @Override
    public void onNext(PeerFrame frame) {
      if (delegate == null && !rejected) {
        Optional<PeerRequestDispatcher> dispatcher =
            dispatchers.apply(frame.getHello().getGroupId());
        rejected = dispatcher.isEmpty();
        if (rejected) {
          onUnknownGroup.accept(frame.getHello().getGroupId(), frame.getHello().getGrpc());
          replies.onError(GrpcErrorMapper.peerRejection(rejection(frame)));
        } else {
          delegate = dispatcher.get().serve(replies);
        }
      }
      StreamObserver<PeerFrame> target = delegate;
      if (target == null) {
        return;
      }
      Executor executor =
          PeerRequestDispatcher.mayBlock(frame)
              ? task -> AsyncCalls.executeOrRun(blockingExecutor, task)
              : Runnable::run;
      handled = handled.thenRunAsync(() -> target.onNext(frame), executor);
      NodeThreads.whenDone(
          handled,
          (_, failure) -> {
            if (failure == null) {
              replies.request(1);
            } else {
              target.onError(failure);
              synchronized (replies) {
                replies.onError(failure);
              }
            }
          });
    }

    private RequestException rejection(PeerFrame frame) {
      if (!frame.hasHello()) {
        return RequestException.invalid("a peer stream must begin with a hello frame");
      }
      return joinService == null
          ? RequestException.unavailable("this node is starting")
          : RequestException.of(
              ErrorCode.WRONG_CLUSTER,
              Outcome.NOT_APPLIED,
              "this node is not a member of group " + frame.getHello().getGroupId());
    }

    @Override
    public void onError(Throwable failure) {
      if (delegate != null) {
        delegate.onError(failure);
      }
    }

    @Override
    public void onCompleted() {
      if (delegate != null) {
        delegate.onCompleted();
      } else if (!rejected) {
        replies.onCompleted();
      }
    }
  }
}
