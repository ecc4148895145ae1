package io.quorate.client;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.stub.StreamObserver;
import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteReplicaRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.RecoverClusterRequest;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.proto.v1.TransferRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** One node of a {@link FakeCluster}, backed by a real gRPC server on a free loopback port. */
final class FakeNode {
  private final FakeCluster cluster;
  private final String name;
  private final boolean voter;
  private final String host;
  private final ExecutorService executor = Executors.newSingleThreadExecutor();
  private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
  private final List<StreamObserver<ServerFrame>> streams = new CopyOnWriteArrayList<>();
  private final List<StreamObserver<ServerFrame>> heldStreams = new CopyOnWriteArrayList<>();
  private final List<Request> received = Collections.synchronizedList(new ArrayList<>());
  private final List<Long> canceledIds = new CopyOnWriteArrayList<>();
  private final int port;
  private volatile CompletableFuture<?> pingGate = CompletableFuture.completedFuture(null);
  private volatile @Nullable Server server;
  private volatile boolean frozen;
  private volatile boolean holdsNewStreams;
  private volatile long latencyMs;
  private volatile String region = "";
  private volatile int readWeight = 1;
  private volatile @Nullable Error rejection;
  private volatile @Nullable Topology fixedTopology;
  private volatile int largestFrame;
  private volatile @Nullable SslContext tls;
  final CompletableFuture<StreamObserver<LeaderChange>> pendingTransfer = new CompletableFuture<>();
  final AtomicInteger pings = new AtomicInteger();
  final AtomicInteger lockRequests = new AtomicInteger();
  private final List<String> callers = new CopyOnWriteArrayList<>();
  private final List<Integer> frames = new CopyOnWriteArrayList<>();

  FakeNode(FakeCluster cluster, String name, boolean voter, String host) {
    this.cluster = cluster;
    this.name = name;
    this.voter = voter;
    this.host = host;
    this.port = start(0);
  }

  String name() {
    return name;
  }

  String address() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  /** Returns the address that this node advertises to clients. */
  String advertised() {
    return cluster.advertiseUnreachable ? name + ".nowhere.invalid:7400" : address();
  }

  boolean isVoter() {
    return voter;
  }

  /**
   * Returns all requests received except pings, including those that arrived while the node was
   * frozen.
   */
  List<Request> received() {
    synchronized (received) {
      return List.copyOf(received);
    }
  }

  /** Returns the IDs of the requests that clients have canceled. */
  List<Long> canceledIds() {
    return List.copyOf(canceledIds);
  }

  /**
   * Delays the replies to pings until the future completes. The node still sends other frames, as
   * it would if the pings were queued on a slow link.
   */
  void holdPingsUntil(CompletableFuture<?> gate) {
    pingGate = gate;
  }

  int largestFrame() {
    return largestFrame;
  }

  /** Returns the size of each batch of requests that this node has received. */
  List<Integer> frames() {
    return List.copyOf(frames);
  }

  int streams() {
    return streams.size();
  }

  /** Withholds the first frame of new streams, as a node does that is slow to accept them. */
  void holdNewStreams() {
    holdsNewStreams = true;
  }

  /** Returns the number of streams that await their first frame and that the client keeps open. */
  int heldStreams() {
    return heldStreams.size();
  }

  /** Sends the first frame on a held stream. The oldest has index 0. */
  void releaseStream(int index) {
    var stream = heldStreams.remove(index);
    streams.add(stream);
    send(stream, topology());
  }

  /** Delays all responses, including those to pings. */
  void setLatency(long millis) {
    latencyMs = millis;
  }

  private int start(int requestedPort) {
    try {
      var started =
          NettyServerBuilder.forAddress(new InetSocketAddress(host, requestedPort))
              .executor(executor)
              .permitKeepAliveTime(5, TimeUnit.SECONDS)
              .sslContext(tls)
              .intercept(cluster.group)
              .intercept(new CallerRecorder())
              .addService(cluster.auth)
              .addService(cluster.watch.servedBy(this))
              .addService(new KvService())
              .addService(new ClusterService())
              .addService(new LockService())
              .build()
              .start();
      server = started;
      return started.getPort();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Simulates a paused process: the node accepts connections but sends nothing. */
  void freeze() {
    frozen = true;
  }

  /**
   * Makes this node reject new gRPC streams with the given error, like a node that has not joined
   * the cluster yet.
   */
  void reject(Error error) {
    rejection = error;
    closeStreams();
  }

  void thaw() {
    frozen = false;
  }

  boolean isAlive() {
    return !frozen && server != null;
  }

  /** Stops the server abruptly, like {@code kill -9}. */
  void kill() {
    var running = server;
    if (running != null) {
      running.shutdownNow();
      try {
        running.awaitTermination();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
      server = null;
      streams.clear();
    }
  }

  void restart() {
    var unused = start(port);
  }

  /** Restarts the node with a TLS context. */
  void restart(SslContext context) {
    kill();
    tls = context;
    restart();
  }

  /** Returns the authorization header, or else the certificate's subject, of each gRPC call. */
  List<String> callers() {
    return List.copyOf(callers);
  }

  private final class CallerRecorder implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      var caller = headers.get(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER));
      var session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      try {
        callers.add(
            caller != null ? caller : session == null ? "" : session.getPeerPrincipal().getName());
      } catch (SSLPeerUnverifiedException noCertificate) {
        callers.add("");
      }
      return next.startCall(call, headers);
    }
  }

  /** Closes all streams but keeps the server running. */
  void closeStreams() {
    for (var stream : streams) {
      synchronized (stream) {
        stream.onCompleted();
      }
    }
    streams.clear();
  }

  void close() {
    kill();
    executor.shutdownNow();
    scheduler.shutdownNow();
  }

  /** Sets the region and read weight that this node reports for itself, and pushes the topology. */
  void setReadSettings(String newRegion, int weight) {
    region = newRegion;
    readWeight = weight;
    pushTopology();
  }

  void pushTopology() {
    for (var stream : streams) {
      send(stream, topology());
    }
  }

  /** Makes this node report the given topology from now on, like a mirror that is cut off. */
  void fixTopology(Topology topology) {
    fixedTopology = topology;
  }

  Topology knownTopology() {
    var fixed = fixedTopology;
    return fixed == null ? cluster.topology() : fixed;
  }

  TopologyNode describeAsMirror() {
    return TopologyNode.newBuilder()
        .setName(name)
        .setId("id-" + name)
        .setAddress(advertised())
        .setRegion(region)
        .setReadWeight(readWeight)
        .setServing(readWeight > 0)
        .build();
  }

  private ServerFrame topology() {
    var topology = knownTopology().toBuilder().setSelf("id-" + name);
    var isLeader = topology.getLeader().equals(advertised());
    for (var node : topology.getNodesBuilderList()) {
      if (node.getName().equals(name)) {
        node.setRegion(region).setReadWeight(readWeight).setServing(readWeight > 0);
      } else if (!isLeader) {
        // Simulate a follower that does not know which other nodes are lagging.
        node.setServing(true);
      }
    }
    return ServerFrame.newBuilder().setTopology(topology).build();
  }

  private void send(StreamObserver<ServerFrame> stream, ServerFrame frame) {
    if (frozen) {
      return;
    }
    try {
      synchronized (stream) {
        stream.onNext(frame);
      }
    } catch (IllegalStateException | io.grpc.StatusRuntimeException e) {
      streams.remove(stream);
    }
  }

  private void reply(StreamObserver<ServerFrame> stream, Reply reply, long delayMs) {
    var frame = ServerFrame.newBuilder().addReplies(reply).build();
    if (delayMs + latencyMs == 0) {
      send(stream, frame);
    } else {
      var unused =
          scheduler.schedule(() -> send(stream, frame), delayMs + latencyMs, TimeUnit.MILLISECONDS);
    }
  }

  private static boolean isPing(Request request) {
    var read = request.getRead();
    return read.hasMultiGet()
        && read.getMultiGet().getKeysCount() == 0
        && read.getOptions().getConsistency() == Consistency.EVENTUAL;
  }

  private void handle(Request request, StreamObserver<ServerFrame> stream) {
    if (isPing(request)) {
      pings.incrementAndGet();
      if (!pingGate.isDone()) {
        send(stream, topology());
      }
      var pong = cluster.serve(this, request).toBuilder().setId(request.getId()).build();
      var unused = pingGate.thenRun(() -> reply(stream, pong, 0));
      return;
    }
    received.add(request);
    if (frozen) {
      return;
    }
    Reaction reaction = cluster.react(this, request);
    var applied = reaction.apply() ? cluster.serve(this, request) : Reply.getDefaultInstance();
    var served =
        reaction.error() == null ? applied : Reply.newBuilder().setError(reaction.error()).build();
    var reply = served.toBuilder().setId(request.getId()).build();
    switch (reaction.responseMode()) {
      case REPLY -> reply(stream, reply, reaction.delayMs());
      case CLOSE -> closeStreams();
      case NO_RESPONSE -> {}
    }
  }

  private final class KvService extends KvGrpc.KvImplBase {
    @Override
    public StreamObserver<ClientFrame> stream(StreamObserver<ServerFrame> out) {
      var error = rejection;
      if (error != null) {
        out.onError(FakeCluster.failure(error));
      } else if (holdsNewStreams) {
        heldStreams.add(out);
      } else if (!frozen) {
        streams.add(out);
        if (cluster.firstFrameDelayMs == 0) {
          send(out, topology());
        } else {
          var unused =
              scheduler.schedule(
                  () -> send(out, topology()), cluster.firstFrameDelayMs, TimeUnit.MILLISECONDS);
        }
      }
      return new StreamObserver<>() {
        @Override
        public void onNext(ClientFrame frame) {
          largestFrame = Math.max(largestFrame, frame.getSerializedSize());
          frames.add(frame.getRequestsCount());
          canceledIds.addAll(frame.getCanceledIdsList());
          frame.getRequestsList().forEach(request -> handle(request, out));
        }

        @Override
        public void onError(Throwable failure) {
          streams.remove(out);
          heldStreams.remove(out);
        }

        @Override
        public void onCompleted() {
          streams.remove(out);
        }
      };
    }
  }

  /** Counts the requests for a lock, and never responds. */
  private final class LockService extends LockGrpc.LockImplBase {
    @Override
    public void acquire(AcquireLockRequest request, StreamObserver<AcquireLockReply> out) {
      lockRequests.incrementAndGet();
    }
  }

  private final class ClusterService extends ClusterGrpc.ClusterImplBase {
    /** Removes this node from the topology immediately, and responds 500 ms later. */
    @Override
    public void removeNode(RemoveNodeRequest request, StreamObserver<MembershipReply> out) {
      cluster.remove(FakeNode.this);
      var unused =
          scheduler.schedule(
              () -> {
                out.onNext(MembershipReply.getDefaultInstance());
                out.onCompleted();
              },
              500,
              TimeUnit.MILLISECONDS);
    }

    /** Stalls this node, and leaves the response to the test. */
    @Override
    public void transferLeadership(TransferRequest request, StreamObserver<LeaderChange> out) {
      freeze();
      pendingTransfer.complete(out);
    }

    @Override
    public void promoteReplica(PromoteReplicaRequest request, StreamObserver<PromotionReply> out) {
      if (cluster.isMirror(FakeNode.this)) {
        out.onError(FakeCluster.failure(Error.newBuilder().setCode(ErrorCode.REFUSED).build()));
        return;
      }
      out.onNext(PromotionReply.newBuilder().setTo(name).setDone(!request.getDryRun()).build());
      out.onCompleted();
    }

    @Override
    public void recoverCluster(RecoverClusterRequest request, StreamObserver<PromotionReply> out) {
      promoteReplica(
          PromoteReplicaRequest.newBuilder().setDryRun(request.getDryRun()).build(), out);
    }

    @Override
    public void status(StatusRequest request, StreamObserver<ClusterStatus> out) {
      if (!frozen) {
        out.onNext(cluster.status());
        out.onCompleted();
      }
    }

    @Override
    public void localStatus(LocalStatusRequest request, StreamObserver<NodeStatus> out) {
      if (!frozen) {
        var status = NodeStatus.newBuilder().setId(name).setAddress(address());
        if (cluster.isMirror(FakeNode.this)) {
          status.getMirrorBuilder().setName(name);
        }
        out.onNext(status.build());
        out.onCompleted();
      }
    }
  }
}
