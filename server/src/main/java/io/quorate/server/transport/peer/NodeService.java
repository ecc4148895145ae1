package io.quorate.server.transport.peer;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.CheckpointChunk;
import io.quorate.proto.internal.v1.CheckpointCloseReply;
import io.quorate.proto.internal.v1.CheckpointCloseRequest;
import io.quorate.proto.internal.v1.CheckpointManifest;
import io.quorate.proto.internal.v1.CheckpointOpenRequest;
import io.quorate.proto.internal.v1.CheckpointReadRequest;
import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.bootstrap.HelloService;
import io.quorate.server.cluster.membership.JoinService;
import io.quorate.server.concurrent.NodeThreads;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * node.proto on the wire. Hello and checkpoints are answered from the start, joins once this node
 * is a running member, a link once its group is open.
 */
public final class NodeService extends NodeGrpc.NodeImplBase {
  private final HelloService hello;
  private final CheckpointEndpoints checkpoints;
  private final Function<String, Optional<PeerRequestDispatcher>> links;
  private final Function<TakeOverRequest, TakeOverReply> takeOvers;
  private final BiConsumer<String, String> strangers;
  private volatile @Nullable JoinService joins;

  /**
   * @param links by group id; empty = it is not open here
   * @param takeOvers may block
   * @param strangers told group id and address of each member of a group that is not open here, and
   *     counts this node's address among its own
   */
  public NodeService(
      HelloService hello,
      CheckpointEndpoints checkpoints,
      Function<String, Optional<PeerRequestDispatcher>> links,
      Function<TakeOverRequest, TakeOverReply> takeOvers,
      BiConsumer<String, String> strangers) {
    this.strangers = strangers;
    this.hello = hello;
    this.checkpoints = checkpoints;
    this.links = links;
    this.takeOvers = takeOvers;
  }

  /** This node is a member from now on: others can join here. */
  public void joinedBy(JoinService service) {
    joins = service;
  }

  @Override
  public void hello(HelloRequest request, StreamObserver<HelloReply> reply) {
    reply.onNext(hello.hello(request));
    reply.onCompleted();
  }

  @Override
  public void takeOver(TakeOverRequest request, StreamObserver<TakeOverReply> reply) {
    reply.onNext(takeOvers.apply(request));
    reply.onCompleted();
  }

  @Override
  public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
    JoinService service = joins;
    if (service == null) {
      RequestException starting = RequestException.unavailable("this node is starting");
      reply.onNext(JoinReply.newBuilder().setError(starting.error()).build());
      reply.onCompleted();
      return;
    }
    NodeThreads.whenDone(
        service.join(request),
        (answer, failure) -> {
          if (failure != null) {
            reply.onError(Status.INTERNAL.withDescription(failure.toString()).asRuntimeException());
          } else {
            reply.onNext(answer);
            reply.onCompleted();
          }
        });
  }

  @Override
  public StreamObserver<LinkFrame> link(StreamObserver<LinkFrame> replies) {
    // Else an answer to a peer that is gone would throw.
    ((ServerCallStreamObserver<LinkFrame>) replies).setOnCancelHandler(() -> {});
    return new Greeted(replies);
  }

  @Override
  public void checkpointOpen(
      CheckpointOpenRequest request, StreamObserver<CheckpointManifest> reply) {
    checkpoints.open(request, reply);
  }

  @Override
  public void checkpointRead(
      CheckpointReadRequest request, StreamObserver<CheckpointChunk> chunks) {
    checkpoints.read(request, chunks);
  }

  @Override
  public void checkpointClose(
      CheckpointCloseRequest request, StreamObserver<CheckpointCloseReply> reply) {
    checkpoints.close(request, reply);
  }

  /** The first frame, the hello, says which group the stream is for. */
  private final class Greeted implements StreamObserver<LinkFrame> {
    private final StreamObserver<LinkFrame> replies;
    private @Nullable StreamObserver<LinkFrame> group;
    private boolean refused;

    Greeted(StreamObserver<LinkFrame> replies) {
      this.replies = replies;
    }

    @Override
    public void onNext(LinkFrame frame) {
      if (group == null && !refused) {
        Optional<PeerRequestDispatcher> handler = links.apply(frame.getHello().getGroupId());
        refused = handler.isEmpty();
        if (refused) {
          strangers.accept(frame.getHello().getGroupId(), frame.getHello().getGrpc());
          replies.onError(CheckpointStatus.toWire(refusal(frame)));
        } else {
          group = handler.get().serve(replies);
        }
      }
      if (group != null) {
        group.onNext(frame);
      }
    }

    private RequestException refusal(LinkFrame frame) {
      if (!frame.hasHello()) {
        return RequestException.invalid("a stream between nodes begins with a hello");
      }
      return joins == null
          ? RequestException.unavailable("this node is starting")
          : RequestException.of(
              ErrorCode.WRONG_CLUSTER,
              Outcome.NOT_APPLIED,
              "this node is no member of group " + frame.getHello().getGroupId());
    }

    @Override
    public void onError(Throwable failure) {
      if (group != null) {
        group.onError(failure);
      }
    }

    @Override
    public void onCompleted() {
      if (group != null) {
        group.onCompleted();
      } else if (!refused) {
        replies.onCompleted();
      }
    }
  }
}
