package io.quorate.server.cluster.warmup;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.failover.FastFailover;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ratis.WarmupMember;
import io.quorate.server.transport.grpc.GrpcServer;
import io.quorate.server.transport.peer.PeerConnectionListener;
import io.quorate.server.transport.peer.PeerConnectionManager;
import io.quorate.server.transport.peer.PeerRequestDispatcher;
import io.quorate.server.transport.peer.PeerRequestHandlers;
import io.quorate.server.transport.rpc.Dialer;
import io.quorate.server.transport.rpc.StatusMapper;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.helpers.NOPLogger;

/**
 * A member with its port for the others and its links to them, which notices when one of them is
 * gone. To them it is itself gone as soon as this is closed.
 */
final class WarmupNode implements PeerConnectionListener, AutoCloseable {
  private final Ticker ticker = new Ticker();
  private final Set<String> linked = ConcurrentHashMap.newKeySet();
  private final GrpcServer edge;
  private final PeerConnectionManager links;
  private final FastFailover failover;

  WarmupNode(WarmupMember member) {
    links = new PeerConnectionManager(member, Dialer.plaintext(), ticker, NOPLogger.NOP_LOGGER);
    links.listen(this);
    failover = new FastFailover(member, member, links, true, 0, NOPLogger.NOP_LOGGER);
    PeerRequestDispatcher handler = new PeerRequestDispatcher(member, answers(failover));
    int port = member.membership().peer(member.self()).map(WarmupNode::port).orElseThrow();
    edge = new GrpcServer("127.0.0.1", port, Dialer.FRAME_BYTES, new StatusMapper("rehearsal"));
    edge.add(
        new NodeGrpc.NodeImplBase() {
          @Override
          public StreamObserver<LinkFrame> link(StreamObserver<LinkFrame> replies) {
            return handler.serve(replies);
          }
        });
    try {
      edge.start();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private static int port(PeerAddress peer) {
    return Integer.parseInt(peer.grpc().substring(peer.grpc().lastIndexOf(':') + 1));
  }

  /** Nobody asks anything in a rehearsal. */
  private static PeerRequestHandlers answers(FastFailover failover) {
    return new PeerRequestHandlers(
        (writes, call, answering) -> List.of(),
        request -> none(),
        () -> true,
        NodeStatus::getDefaultInstance,
        progress -> {},
        replicas -> {},
        () -> {},
        index -> {},
        failover::heard,
        intent -> {},
        (asking, question) -> none(),
        former -> none(),
        step -> none());
  }

  private static <T> CompletableFuture<T> none() {
    return CompletableFuture.failedFuture(RequestException.unavailable("this is a rehearsal"));
  }

  /** How many others it has a link to. */
  int linked() {
    return linked.size();
  }

  @Override
  public void up(String peer, boolean renewed) {
    linked.add(peer);
  }

  @Override
  public void down(String peer) {
    linked.remove(peer);
  }

  @Override
  public void close() {
    edge.stop(Duration.ZERO);
    failover.close();
    links.close();
    ticker.close();
  }
}
