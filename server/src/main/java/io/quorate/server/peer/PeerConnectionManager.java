package io.quorate.server.peer;

import io.grpc.ManagedChannel;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerHello;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.rpc.Dialer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Maintains this node's connections to the other members, at the addresses in the current
 * membership. Connections are opened eagerly, replaced when a peer's address changes, and closed
 * when the peer leaves the group or this node is isolated. Thread-safe.
 */
public final class PeerConnectionManager
    implements PeerTransport, PeerConnectionListener, AutoCloseable {
  /** The interval between checks of the membership and of idle connections. */
  private static final Duration SWEEP_INTERVAL = Duration.ofMillis(200);

  private static final Duration MIN_SWEEP_INTERVAL = Duration.ofMillis(10);

  private static final Duration RECONNECT_DELAY = Duration.ofMillis(300);

  private final Consensus consensus;
  private final Dialer dialer;
  private final LongSupplier clock;
  private final Duration reconnectDelay;
  private final Logger log;
  private final PeerFrameHeaderCodec frames;
  private final ConcurrentHashMap<String, PeerConnection> connections = new ConcurrentHashMap<>();

  private final BackgroundTask sweepTask;

  private final List<PeerConnectionListener> listeners = new CopyOnWriteArrayList<>();
  private final Set<String> connectedPeers = ConcurrentHashMap.newKeySet();
  private volatile String lastLeader = "";
  private volatile boolean closed;

  public PeerConnectionManager(Consensus consensus, Dialer dialer, Ticker ticker, Logger log) {
    this(consensus, dialer, ticker, RECONNECT_DELAY, log);
  }

  /**
   * Creates the manager and starts connecting to the other members.
   *
   * @param reconnectDelay the delay between attempts to reach a peer while no request needs the
   *     connection; dialing costs CPU time
   * @param log the logger for connection failures
   */
  public PeerConnectionManager(
      Consensus consensus, Dialer dialer, Ticker ticker, Duration reconnectDelay, Logger log) {
    this.log = log;
    this.reconnectDelay = reconnectDelay;
    this.consensus = consensus;
    this.dialer = dialer;
    this.clock = ticker.clock();
    this.frames = PeerFrameHeaderCodec.of(consensus.groupId());
    this.sweepTask = ticker.newTask(this::sweep);
    sweepTask.every(SWEEP_INTERVAL).wakeIn(MIN_SWEEP_INTERVAL);
  }

  /** Registers a listener for future connection events. */
  public void addListener(PeerConnectionListener listener) {
    listeners.add(listener);
  }

  /**
   * Returns the random ID that the peer process sent in the last handshake, or 0 if there has been
   * no handshake. The ID changes when the peer restarts.
   */
  public long incarnation(String peer) {
    PeerConnection connection = connections.get(peer);
    return connection == null ? 0 : connection.incarnation();
  }

  /** Returns the minimum recent round-trip time to the peer, or empty if it is unknown. */
  public Optional<Duration> roundTrip(String peer) {
    PeerConnection connection = connections.get(peer);
    return connection == null ? Optional.empty() : connection.roundTrip();
  }

  @Override
  public CompletableFuture<PeerFrame> request(
      String peer, PeerFrame request, Deadline sendBy, Deadline deadline) {
    PeerConnection connection = connectionTo(peer);
    if (connection == null) {
      return CompletableFuture.failedFuture(
          PeerConnectionException.broken(false, noConnectionReason(peer)));
    }
    return connection.request(request, sendBy, deadline);
  }

  private String noConnectionReason(String peer) {
    if (consensus.isIsolated()) {
      return "this node is isolated from its peers";
    }
    return closed ? "the peer connections are closed" : "no address is known for node " + peer;
  }

  @Override
  public void sendNotification(String peer, PeerFrame notification) {
    PeerConnection connection = connectionTo(peer);
    if (connection != null) {
      connection.sendNotification(notification);
    }
  }

  private @Nullable PeerConnection connectionTo(String peer) {
    Optional<String> address = address(peer);
    if (closed || address.isEmpty() || consensus.isIsolated()) {
      return null;
    }
    PeerConnection connection = connections.get(peer);
    if (connection != null && connection.address().equals(address.get())) {
      return connection;
    }
    PeerConnection current =
        connections.compute(
            peer,
            (id, existing) ->
                existing != null && existing.address().equals(address.get())
                    ? existing
                    : new PeerConnection(
                        peer,
                        address.get(),
                        dialer,
                        frames,
                        () -> hello(peer),
                        this,
                        this::sweepBy,
                        clock,
                        reconnectDelay,
                        log));
    if (connection != null && connection != current) {
      var _ = connection.close();
    }
    return current;
  }

  private Optional<String> address(String peer) {
    return consensus.membership().peer(peer).map(PeerAddress::grpc).filter(grpc -> !grpc.isEmpty());
  }

  private PeerHello hello(String peer) {
    return PeerHello.newBuilder()
        .setGroupId(consensus.groupId())
        .setFrom(consensus.self())
        .setTo(peer)
        .setGrpc(address(consensus.self()).orElse(""))
        .build();
  }

  private void sweepBy(Deadline deadline) {
    sweepTask.wakeBy(deadline.orLater(Deadline.after(MIN_SWEEP_INTERVAL, clock)));
  }

  /** Follows the membership, and handles the timeouts of all connections. */
  void sweep() {
    syncWithMembership();
    String leader = consensus.leadership().leader();
    if (!leader.isEmpty() && !leader.equals(lastLeader)) {
      connections.forEach(
          (peer, connection) -> connection.setReplacedAsLeader(peer.equals(lastLeader)));
      lastLeader = leader;
    }
    connections.values().forEach(PeerConnection::sweep);
  }

  private void syncWithMembership() {
    for (PeerAddress peer : consensus.membership().peers()) {
      if (!peer.id().equals(consensus.self())) {
        var _ = connectionTo(peer.id());
      }
    }
    connections.forEach((peer, connection) -> {
      if ((address(peer).isEmpty() || consensus.isIsolated())
          && connections.remove(peer, connection)) {
        var _ = connection.close();
      }
    });
  }

  @Override
  public boolean isUp(String peer) {
    return connectedPeers.contains(peer);
  }

  @Override
  public boolean isBroken(String peer) {
    PeerConnection connection = connections.get(peer);
    return connection != null && connection.isBroken();
  }

  @Override
  public void onPeerUp(String peer, boolean restarted) {
    connectedPeers.add(peer);
    listeners.forEach(listener -> listener.onPeerUp(peer, restarted));
  }

  @Override
  public void onPeerDown(String peer) {
    connectedPeers.remove(peer);
    listeners.forEach(listener -> listener.onPeerDown(peer));
  }

  /** Fails all in-flight requests, and waits up to one second for each connection to close. */
  @Override
  public void close() {
    closed = true;
    sweepTask.close();
    for (PeerConnection connection : connections.values()) {
      ManagedChannel channel = connection.close().join();
      if (channel != null) {
        awaitTermination(channel);
      }
    }
    connections.clear();
  }

  private void awaitTermination(ManagedChannel channel) {
    try {
      if (!channel.awaitTermination(1, TimeUnit.SECONDS)) {
        log.warn("a peer connection did not close within 1 s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
