package io.quorate.server.peer;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.internal.v1.ForwardReply;
import io.quorate.proto.internal.v1.ForwardRequest;
import io.quorate.proto.internal.v1.ForwardResult;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.internal.v1.PeerHello;
import io.quorate.proto.internal.v1.TermReply;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WriteApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Serves the streams that peers open to this node, and dispatches each frame to the handler that is
 * registered for its kind. The requesting side limits the number of in-flight requests per stream.
 *
 * <p>All handlers must be registered before the first call to {@link #serve}. They report failures
 * as {@link RequestException}. A handler delays the stream's later frames, and runs on a gRPC event
 * loop unless it {@linkplain #mayBlock may block}.
 */
public final class PeerRequestDispatcher implements AutoCloseable {
  /** The backlog of responses to one peer above which large results of writes are dropped. */
  private static final long MAX_UNSENT_BYTES = 2L * Dialer.MAX_FRAME_BYTES;

  /** The size of forwarded writes above which their validation would hold up an event loop. */
  private static final int MAX_INLINE_BYTES = 64 << 10;

  /** Computes the response to a request from the peer with the given ID. */
  public interface RequestHandler {
    CompletableFuture<PeerFrame.Builder> handle(String peer, PeerFrame request);
  }

  private final Consensus consensus;
  private final BooleanSupplier healthy;
  private final Map<KindCase, RequestHandler> requests = new EnumMap<>(KindCase.class);
  private final Map<KindCase, BiConsumer<String, PeerFrame>> notifications =
      new EnumMap<>(KindCase.class);
  private final PeerFrameHeaderCodec frames;

  private final Set<ServedStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /** A random ID that lets peers detect that this process has restarted. */
  private final long incarnation = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);

  /**
   * Creates a dispatcher. Until more handlers are registered, it serves only requests for this
   * node's current Raft term, which a leader sends to confirm its leadership.
   *
   * @param healthy returns whether this node's data can be trusted; an unhealthy node refuses to
   *     confirm the leader
   */
  public PeerRequestDispatcher(Consensus consensus, BooleanSupplier healthy) {
    this.consensus = consensus;
    this.healthy = healthy;
    this.frames = PeerFrameHeaderCodec.of(consensus.groupId());
    onRequest(KindCase.TERM_REQUEST, (_, _) -> CompletableFuture.completedFuture(term()));
  }

  /** Returns false for the frames that are part of a client's small write or linearizable read. */
  public static boolean mayBlock(PeerFrame frame) {
    return switch (frame.getKindCase()) {
      case TERM_REQUEST, READ_INDEX_REQUEST -> false;
      case FORWARD -> frame.getSerializedSize() > MAX_INLINE_BYTES;
      default -> true;
    };
  }

  public void onRequest(KindCase kind, RequestHandler handler) {
    requests.put(kind, handler);
  }

  /**
   * Registers the handler for one type of one-way notification from peers. The handler receives the
   * sender's peer ID and the message.
   */
  public void onNotification(KindCase kind, BiConsumer<String, PeerFrame> handler) {
    notifications.put(kind, handler);
  }

  /**
   * Registers a handler like {@link #onNotification}, but drops the notifications of all peers
   * except the current leader.
   */
  public void onLeaderNotification(KindCase kind, BiConsumer<String, PeerFrame> handler) {
    onNotification(
        kind,
        (peer, frame) -> {
          if (peer.equals(consensus.leadership().leader())) {
            handler.accept(peer, frame);
          }
        });
  }

  /**
   * Registers the API that executes the writes that other members forward to this node.
   *
   * @param onReply receives the ID of the member before each reply to it; must not block
   */
  public void onForwardedWrites(
      WriteApi api, RequestMemoryLimiter limiter, Consumer<String> onReply) {
    onRequest(
        KindCase.FORWARD,
        (peer, frame) ->
            forward(api, limiter, frame.getForward(), peer)
                .whenComplete((_, _) -> onReply.accept(peer)));
  }

  /**
   * Starts serving a peer's stream and returns the observer for its incoming frames. The caller
   * must already have installed a cancel handler on {@code replies}.
   */
  public StreamObserver<PeerFrame> serve(StreamObserver<PeerFrame> replies) {
    ServedStream stream = new ServedStream((ServerCallStreamObserver<PeerFrame>) replies);
    streams.add(stream);
    if (closed) {
      close();
    }
    return stream;
  }

  /**
   * Closes all incoming peer streams. The peers then reconnect, and reach a new dispatcher if this
   * node restarts its Raft group.
   */
  @Override
  public void close() {
    closed = true;
    terminateStreams("the peer's replication group is shutting down");
  }

  /**
   * Makes the peers reconnect. An isolated node keeps their streams open but drops all frames, and
   * a peer would otherwise keep waiting for the responses.
   */
  public void onIsolationEnded() {
    terminateStreams("the peer was isolated");
  }

  private void terminateStreams(String reason) {
    streams.forEach(stream ->
        stream.terminate(Status.UNAVAILABLE.withDescription(reason).asRuntimeException()));
  }

  private final class ServedStream implements StreamObserver<PeerFrame> {
    // Access to this observer is synchronized on the observer itself, because responses are sent
    // from any thread.
    private final ServerCallStreamObserver<PeerFrame> replies;
    // The ID of the connected peer is empty until the handshake provides it.
    private String peer = "";
    // This flag needs no lock, because frames are handled one at a time.
    private boolean handshakeDone;
    private boolean terminated;

    /** The size of the frames that were sent since the connection last had room. */
    private long unsentBytes;

    ServedStream(ServerCallStreamObserver<PeerFrame> replies) {
      this.replies = replies;
    }

    @Override
    public void onNext(PeerFrame frame) {
      if (terminated || consensus.isIsolated()) {
        return;
      }
      if (frame.hasHello()) {
        handleHello(frame);
      } else if (handshakeDone) {
        dispatch(frame);
      } else {
        reject(RequestException.invalid("a peer stream must begin with a hello frame"));
      }
    }

    @Override
    public void onError(Throwable failure) {
      // The peer has disconnected. Its requests keep running, and their responses are dropped.
      streams.remove(this);
    }

    @Override
    public void onCompleted() {
      streams.remove(this);
      synchronized (replies) {
        if (!terminated) {
          terminated = true;
          replies.onCompleted();
        }
      }
    }

    private void handleHello(PeerFrame frame) {
      PeerHello hello = frame.getHello();
      if (!hello.getTo().equals(consensus.self())) {
        reject(
            RequestException.refused(
                "this is node " + consensus.self() + ", not " + hello.getTo()));
      } else if (!hello.getGroupId().equals(consensus.groupId())) {
        reject(
            RequestException.of(
                ErrorCode.WRONG_CLUSTER,
                Outcome.NOT_APPLIED,
                "this node is a member of group "
                    + consensus.groupId()
                    + ", not "
                    + hello.getGroupId()));
      } else {
        handshakeDone = true;
        peer = hello.getFrom();
        var response =
            PeerHello.newBuilder()
                .setGroupId(consensus.groupId())
                .setFrom(consensus.self())
                .setTo(hello.getFrom())
                .setIncarnation(incarnation);
        reply(PeerFrame.newBuilder().setId(frame.getId()).setHello(response));
      }
    }

    private void dispatch(PeerFrame frame) {
      try {
        frames
            .rejection(frame.getProtocol(), frame.getGroupId())
            .ifPresent(rejection -> {
              throw rejection;
            });
        var request = requests.get(frame.getKindCase());
        var notification = notifications.get(frame.getKindCase());
        if (request != null) {
          reply(frame, request.handle(peer, frame));
        } else if (notification != null) {
          notification.accept(peer, frame);
        } else {
          throw RequestException.invalid("frame type is not a request: " + frame.getKindCase());
        }
      } catch (RuntimeException e) {
        reply(PeerFrame.newBuilder().setId(frame.getId()).setError(GrpcErrorMapper.errorOf(e)));
      }
    }

    private void reply(PeerFrame request, CompletableFuture<PeerFrame.Builder> response) {
      NodeThreads.whenDone(
          response,
          (frame, failure) ->
              reply(
                  (frame == null
                          ? PeerFrame.newBuilder().setError(GrpcErrorMapper.errorOf(failure))
                          : frame)
                      .setId(request.getId())));
    }

    private void reply(PeerFrame.Builder frame) {
      synchronized (replies) {
        if (!terminated && !consensus.isIsolated()) {
          unsentBytes = replies.isReady() ? 0 : unsentBytes;
          if (unsentBytes > MAX_UNSENT_BYTES && frame.hasForwarded()) {
            var results = frame.getForwarded().getResultsList().stream();
            frame.setForwarded(
                ForwardReply.newBuilder()
                    .addAllResults(
                        results.map(it -> limitSize(it, WriteApi.SMALL_RESULT_BYTES)).toList()));
          }
          PeerFrame built = frames.stamp(frame);
          unsentBytes += built.getSerializedSize();
          replies.onNext(built);
        }
      }
    }

    private void reject(RequestException reason) {
      terminate(GrpcErrorMapper.peerRejection(reason));
    }

    private void terminate(StatusRuntimeException status) {
      streams.remove(this);
      synchronized (replies) {
        if (!terminated) {
          terminated = true;
          replies.onError(status);
        }
      }
    }
  }

  /**
   * Builds the response to a leader that is confirming its leadership. The response contains only
   * this node's current Raft term. That is sufficient, because a voter increases its term before it
   * votes for another leader. If the cluster has several voters, a non-voting member rejects the
   * request.
   */
  private PeerFrame.Builder term() {
    if (!healthy.getAsBoolean()) {
      throw RequestException.unavailable("this node is halted and cannot confirm leadership");
    }
    Membership membership = consensus.membership();
    boolean followsPrimary = membership.allVoters().count() == 1;
    if (!followsPrimary && membership.allVoters().noneMatch(consensus.self()::equals)) {
      throw RequestException.unavailable("this node is not a voter and cannot confirm leadership");
    }
    Leadership leadership = consensus.leadership();
    if (leadership.role() == Role.NONE) {
      throw RequestException.unavailable(
          "this node is not active in its group and cannot confirm leadership");
    }
    return PeerFrame.newBuilder().setTerm(TermReply.newBuilder().setTerm(leadership.term()));
  }

  private CompletableFuture<PeerFrame.Builder> forward(
      WriteApi api, RequestMemoryLimiter limiter, ForwardRequest request, String peer) {
    List<WriteRequest> writes = request.getWritesList();
    Deadline latest = Deadline.ofRequest(1);
    for (WriteRequest write : writes) {
      latest = latest.orLater(Deadline.ofRequest(write.getTimeoutMs()));
    }
    DelegatedCaller client = request.getCaller();
    var context =
        new RequestContext(
            latest,
            new Caller(
                Caller.Origin.NODE,
                consensus.membership().nameOf(peer),
                new Credentials.Delegated(client)));
    ClientKey owner = ClientKey.of(client.getUser(), client.getAddress());
    var memory = limiter.open(request.getUrgent() ? owner.with(Priority.URGENT) : owner);
    memory.grow(writes.stream().mapToLong(PeerRequestDispatcher::heapBytes).sum());
    List<CompletableFuture<ForwardResult>> results =
        AsyncCalls.callAll(
                writes.size(), () -> api.writeAll(writes, context, AsyncCalls.eventLoop()))
            .stream()
            .map(write ->
                write.handle((reply, failure) ->
                    reply == null
                        ? ForwardResult.newBuilder()
                            .setError(GrpcErrorMapper.errorOf(failure))
                            .build()
                        : ForwardResult.newBuilder().setReply(reply).build()))
            .toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
        .thenApply(done -> {
          memory.close();
          var reply = ForwardReply.newBuilder();
          int remainingBytes = Dialer.MAX_FRAME_BYTES - 1024 * results.size();
          for (CompletableFuture<ForwardResult> result : results) {
            ForwardResult limited = limitSize(result.join(), remainingBytes);
            remainingBytes -= limited.getSerializedSize();
            reply.addResults(limited);
          }
          return PeerFrame.newBuilder().setForwarded(reply);
        });
  }

  /**
   * Estimates how many bytes of heap a forwarded write occupies until it is applied. The estimate
   * assumes about two Java objects per document metadata value.
   */
  private static long heapBytes(WriteRequest write) {
    return 2L * write.getSerializedSize()
        + 2L * DecodedSizeEstimator.OBJECT_BYTES * WriteApi.metadataValues(write.getOperation());
  }

  /**
   * Returns the result of a forwarded write, or a RESULT_TOO_LARGE error if the result does not fit
   * in the response message. An oversized message would break the connection and fail all in-flight
   * requests.
   */
  private static ForwardResult limitSize(ForwardResult result, int remainingBytes) {
    if (result.getSerializedSize() <= remainingBytes || result.hasError()) {
      return result;
    }
    String reason = "is too large to forward; send such writes directly to the leader";
    return ForwardResult.newBuilder()
        .setError(WriteApi.resultDropped(result.getReply(), reason).error())
        .build();
  }
}
