package io.quorate.server.warmup;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.command.Entry;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.Topology;
import io.quorate.server.admission.Admission;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.TopologySource;
import io.quorate.server.cluster.failover.FastFailover;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.grpc.KvService;
import io.quorate.server.peer.PeerConnectionListener;
import io.quorate.server.peer.PeerConnectionManager;
import io.quorate.server.peer.PeerRequestDispatcher;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.SuccessorRank;
import io.quorate.server.ratis.WarmupMember;
import io.quorate.server.request.load.LoadTracker;
import io.quorate.server.request.write.EarlyAckPolicy;
import io.quorate.server.request.write.LargeWriteLimiter;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.request.write.ReplicaPacer;
import io.quorate.server.request.write.WriteConcernWaiter;
import io.quorate.server.request.write.WriteReplyBuilder;
import io.quorate.server.request.write.WriteService;
import io.quorate.server.request.write.WriteValidator;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.PeerVerifier;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.NOPLogger;

/**
 * The gRPC server, write path, peer connections and failure detector of one member of the temporary
 * Raft group. Closing it looks like a process exit to the other members.
 */
final class WarmupNode implements PeerConnectionListener, AutoCloseable {
  private static final Proposer.Bounds BOUNDS = new Proposer.Bounds(1000, 1 << 20, 100, 1 << 20, 4);
  private static final int VALUE_BYTES = 256;

  /** The write path is the only one that clients wait for after a failover. */
  private static final ReadApi NO_READS = (_, _) -> unsupported();

  private final Admission admission = Admission.unrestricted();
  private final CloseableStack resources = new CloseableStack();
  private final Set<String> connectedPeers = ConcurrentHashMap.newKeySet();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final Dialer dialer;
  private final String address;
  private volatile @Nullable String writeFailure;

  /**
   * Starts the node. Its port uses the verifier's TLS, and serves only what that verifier admits.
   */
  WarmupNode(WarmupMember member, PeerVerifier verifier) {
    this.dialer = Dialer.of(verifier.security());
    this.address = member.membership().peer(member.self()).orElseThrow().grpc();
    try {
      start(member, verifier);
    } catch (RuntimeException e) {
      resources.close();
      throw e;
    }
  }

  private void start(WarmupMember member, PeerVerifier verifier) {
    Ticker ticker = resources.add(new Ticker());
    var connections =
        resources.add(new PeerConnectionManager(member, dialer, ticker, NOPLogger.NOP_LOGGER));
    connections.addListener(this);
    var failover =
        resources.add(
            new FastFailover(
                member,
                member.electionControl(),
                connections,
                verifier.security().resolver(),
                true,
                () -> new SuccessorRank(member.self(), 0, false, 0),
                NOPLogger.NOP_LOGGER));
    var dispatcher = new PeerRequestDispatcher(member, () -> true);
    dispatcher.onNotification(
        KindCase.LEADER_LOST,
        (peer, frame) -> failover.onLeaderLostReport(peer, frame.getLeaderLost()));
    var errors = new GrpcErrorMapper("warmup");
    var server =
        new GrpcServer(
            "127.0.0.1",
            Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)),
            Dialer.MAX_FRAME_BYTES,
            errors,
            () -> "this port is only used to warm up the node",
            verifier.security(),
            admission,
            List.of());
    server.addForPeers(
        new NodeGrpc.NodeImplBase() {
          @Override
          public StreamObserver<PeerFrame> peerStream(StreamObserver<PeerFrame> replies) {
            return dispatcher.serve(replies);
          }
        },
        verifier);
    // Real writes are timed, so the code must be compiled for that case.
    var api =
        new KvApi(
            writeService(member, ticker),
            NO_READS,
            (_, _) -> CompletableFuture.failedFuture(new UnsupportedOperationException()));
    KvApi tracked = new LoadTracker("warm-up", Duration.ofDays(1), System::nanoTime).decorate(api);
    var kv = new KvService(tracked.writes(), NO_READS, new NoTopology(), errors);
    server.addForPeers(resources.add(kv), verifier);
    resources.add(() -> server.stop(Duration.ZERO));
    server.start();
  }

  private WriteService writeService(WarmupMember member, Ticker ticker) {
    var proposer =
        new Proposer(
            member,
            BOUNDS,
            new EmptyState(),
            System::nanoTime,
            (_, _) -> {},
            ticker,
            EarlyAckPolicy.none(),
            ReplicaPacer.none(),
            LargeWriteLimiter.none());
    return new WriteService(
        member,
        resources.add(proposer),
        new WriteConcernWaiter(member, new ReplicationTracker(Runnable::run), _ -> false),
        (requests, _, _) -> Collections.nCopies(requests.size(), unsupported()),
        _ -> false,
        new WriteValidator(VALUE_BYTES),
        new WriteReplyBuilder(member.groupId(), member.self(), _ -> 0),
        Optional::empty,
        _ -> false,
        admission.authorizer(),
        admission.process().requests());
  }

  private static <T> CompletableFuture<T> unsupported() {
    return CompletableFuture.failedFuture(
        RequestException.unavailable("the warm-up supports only writes on the leader"));
  }

  /** Opens a client's stream to this node, which lasts until the node is closed. */
  StreamObserver<ClientFrame> connectClient() {
    ManagedChannel channel = dialer.dial(address);
    resources.add(channel::shutdownNow);
    return KvGrpc.newStub(channel).stream(new Replies());
  }

  static ClientFrame put(int number) {
    var frame = ClientFrame.newBuilder();
    frame
        .addRequestsBuilder()
        .setId(number)
        .getWriteBuilder()
        .getOperationBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("warmup/" + number))
        .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]));
    return frame.build();
  }

  /** Returns the number of puts that the client has seen succeed, or throws if one has failed. */
  int acknowledged() {
    if (writeFailure != null) {
      throw new IllegalStateException("a write failed: " + writeFailure);
    }
    return acknowledged.get();
  }

  int connectedPeers() {
    return connectedPeers.size();
  }

  @Override
  public void onPeerUp(String peer, boolean renewed) {
    connectedPeers.add(peer);
  }

  @Override
  public void onPeerDown(String peer) {
    connectedPeers.remove(peer);
  }

  @Override
  public void close() {
    resources.close();
  }

  private final class Replies implements StreamObserver<ServerFrame> {
    @Override
    public void onNext(ServerFrame frame) {
      for (Reply reply : frame.getRepliesList()) {
        if (reply.hasWrite()) {
          acknowledged.incrementAndGet();
        } else {
          writeFailure = reply.getError().getMessage();
        }
      }
    }

    @Override
    public void onError(Throwable cause) {
      writeFailure = cause.toString();
    }

    @Override
    public void onCompleted() {}
  }

  private record NoTopology() implements TopologySource {
    @Override
    public Topology current() {
      return Topology.getDefaultInstance();
    }

    @Override
    public Subscription onChange(Runnable listener) {
      return () -> {};
    }
  }

  private record EmptyState() implements Proposer.Source {
    @Override
    public int entryVersion() {
      return Entry.VERSION;
    }

    @Override
    public long appliedTimeMs() {
      return 0;
    }

    @Override
    public long revisionBase(long term, long wallMs) {
      return 0;
    }
  }
}
