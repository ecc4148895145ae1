package io.quorate.server.peer;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.FailureReportReply;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.LeaderLost;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.internal.v1.ReadIndexReply;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.WriteApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Serves peer streams on a loopback port, and records the requests and notifications that it
 * receives.
 */
public final class TestPeerServer implements AutoCloseable {
  final AtomicInteger progressWanted = new AtomicInteger();
  final List<Long> minMatchIndexes = Collections.synchronizedList(new ArrayList<>());
  final List<Progress> progress = Collections.synchronizedList(new ArrayList<>());
  public final List<LeadershipIntent> intents = Collections.synchronizedList(new ArrayList<>());
  final List<FormerLeader> formerLeaders = Collections.synchronizedList(new ArrayList<>());
  final List<CompletableFuture<WriteReply>> writes =
      Collections.synchronizedList(new ArrayList<>());
  final List<CompletableFuture<ReadIndexReply>> readIndexes =
      Collections.synchronizedList(new ArrayList<>());
  volatile boolean healthy = true;

  private final FakeGroup group;
  private final int port;
  private Server server;

  private final BiConsumer<String, LeaderLost> leaderLost;
  private final Consumer<LeadershipIntent> intent;

  TestPeerServer(FakeGroup group) {
    this(group, (from, lost) -> {}, intent -> {});
  }

  /**
   * Starts a server that invokes the given callbacks when a peer reports that it has lost the
   * leader, or announces that it intends to become the leader.
   */
  public TestPeerServer(
      FakeGroup group,
      BiConsumer<String, LeaderLost> leaderLost,
      Consumer<LeadershipIntent> intent) {
    this.group = group;
    this.leaderLost = leaderLost;
    this.intent = intent;
    this.server = start(0);
    this.port = server.getPort();
  }

  private Server start(int onPort) {
    WriteApi write =
        (requests, context, replyExecutor) -> {
          List<CompletableFuture<WriteReply>> replies =
              requests.stream().map(_ -> new CompletableFuture<WriteReply>()).toList();
          writes.addAll(replies);
          return replies;
        };
    PeerRequestDispatcher dispatcher = new PeerRequestDispatcher(group, () -> healthy);
    dispatcher.onForwardedWrites(write, ProcessResources.unshared().requests(), _ -> {});
    dispatcher.onRequest(
        KindCase.READ_INDEX_REQUEST,
        (_, _) -> {
          readIndexes.add(new CompletableFuture<>());
          return readIndexes.getLast().thenApply(PeerFrame.newBuilder()::setReadIndex);
        });
    dispatcher.onRequest(
        KindCase.STATUS_REQUEST,
        (_, _) ->
            CompletableFuture.completedFuture(
                PeerFrame.newBuilder()
                    .setStatus(NodeStatus.newBuilder().setId("status of " + group.self()))));
    dispatcher.onRequest(
        KindCase.FAILURE_REPORT_REQUEST,
        (peer, _) ->
            CompletableFuture.completedFuture(
                PeerFrame.newBuilder()
                    .setFailureReport(
                        FailureReportReply.newBuilder().setVoted(true).setProbeResult(peer))));
    dispatcher.onRequest(
        KindCase.FORMER_LEADER,
        (_, frame) -> {
          formerLeaders.add(frame.getFormerLeader());
          return CompletableFuture.completedFuture(
              PeerFrame.newBuilder().setFailureReport(FailureReportReply.getDefaultInstance()));
        });
    dispatcher.onRequest(
        KindCase.COMPARE,
        (_, _) ->
            CompletableFuture.completedFuture(
                PeerFrame.newBuilder().setCompareReply(CompareReply.newBuilder().setRecords(7))));
    dispatcher.onNotification(KindCase.PROGRESS, (_, frame) -> progress.add(frame.getProgress()));
    dispatcher.onNotification(KindCase.REPLICAS, (_, _) -> {});
    dispatcher.onNotification(
        KindCase.PROGRESS_REQUEST, (_, _) -> progressWanted.incrementAndGet());
    dispatcher.onLeaderNotification(
        KindCase.MIN_MATCH_INDEX,
        (_, frame) -> minMatchIndexes.add(frame.getMinMatchIndex().getMatchIndex()));
    dispatcher.onNotification(
        KindCase.LEADER_LOST, (peer, frame) -> leaderLost.accept(peer, frame.getLeaderLost()));
    dispatcher.onNotification(
        KindCase.LEADERSHIP_INTENT,
        (_, frame) -> {
          intents.add(frame.getLeadershipIntent());
          intent.accept(frame.getLeadershipIntent());
        });
    try {
      return NettyServerBuilder.forAddress(new InetSocketAddress("localhost", onPort))
          .directExecutor()
          .addService(
              new NodeGrpc.NodeImplBase() {
                @Override
                public StreamObserver<PeerFrame> peerStream(StreamObserver<PeerFrame> replies) {
                  ((ServerCallStreamObserver<PeerFrame>) replies).setOnCancelHandler(() -> {});
                  return dispatcher.serve(replies);
                }
              })
          .build()
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String address() {
    return "localhost:" + port;
  }

  public void stop() {
    server.shutdownNow();
    try {
      server.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Restarts the server on the same port. The server gets a new random incarnation ID, which lets
   * peers detect the restart.
   */
  public void restart() {
    server = start(port);
  }

  @Override
  public void close() {
    stop();
  }
}
