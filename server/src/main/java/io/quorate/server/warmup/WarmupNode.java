package io.quorate.server.warmup;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.server.cluster.failover.FastFailover;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.peer.PeerConnectionListener;
import io.quorate.server.peer.PeerConnectionManager;
import io.quorate.server.peer.PeerRequestDispatcher;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.WarmupMember;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.helpers.NOPLogger;

/**
 * The gRPC server, peer connections and failure detector of one member of the temporary Raft group
 * that is used for JIT warm-up. Closing it looks like a process exit to the other members.
 */
final class WarmupNode implements PeerConnectionListener, AutoCloseable {
  private final Ticker ticker = new Ticker();
  private final Set<String> connectedPeers = ConcurrentHashMap.newKeySet();
  private final GrpcServer server;
  private final PeerConnectionManager connections;
  private final FastFailover failover;

  WarmupNode(WarmupMember member) {
    connections =
        new PeerConnectionManager(member, Dialer.plaintext(), ticker, NOPLogger.NOP_LOGGER);
    connections.addListener(this);
    failover = new FastFailover(member, member, connections, true, 0, NOPLogger.NOP_LOGGER);
    PeerRequestDispatcher handler = new PeerRequestDispatcher(member, () -> true);
    handler.onNotification(
        KindCase.LEADER_LOST,
        (peer, frame) -> failover.onLeaderLostReport(peer, frame.getLeaderLost()));
    int port = member.membership().peer(member.self()).map(WarmupNode::port).orElseThrow();
    server =
        new GrpcServer("127.0.0.1", port, Dialer.MAX_FRAME_BYTES, new GrpcErrorMapper("warmup"));
    server.add(
        new NodeGrpc.NodeImplBase() {
          @Override
          public StreamObserver<PeerFrame> peerStream(StreamObserver<PeerFrame> replies) {
            return handler.serve(replies);
          }
        });
    try {
      server.start();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private static int port(PeerAddress peer) {
    return Integer.parseInt(peer.grpc().substring(peer.grpc().lastIndexOf(':') + 1));
  }

  /** Returns the number of peers that this member is connected to. */
  int connectedCount() {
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
    server.stop(Duration.ZERO);
    failover.close();
    connections.close();
    ticker.close();
  }
}
