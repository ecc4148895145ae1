package io.quorate.server.transport.peer;

import io.grpc.ManagedChannel;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.LinkHello;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.transport.rpc.Dialer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The links of this node to the other members, at the addresses that the membership names. A link
 * is kept open from the start, moved when the peer's address changes and closed when the peer is no
 * longer a member.
 */
public final class PeerConnectionManager
    implements PeerTransport, PeerConnectionListener, AutoCloseable {
  /** In sweeps. */
  private static final int FOLLOW_EVERY = 20;

  private static final Duration RECONNECT_DELAY = Duration.ofMillis(300);

  private final Consensus replicator;
  private final Dialer dialer;
  private final Duration reconnectDelay;
  private final Logger log;
  private final GroupFrames frames;
  private final ConcurrentHashMap<String, PeerConnection> links = new ConcurrentHashMap<>();

  /** Of all links. What comes after the end is refused on the thread that asks. */
  private final ExecutorService sender =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          NodeThreads.platform().name("quorate-links").factory(),
          (refusal, ended) -> refusal.run());

  private final Ticker.Look sweeping;
  private int sweeps; // only touched by the ticker
  private final List<PeerConnectionListener> listeners = new CopyOnWriteArrayList<>();
  private final Set<String> up = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public PeerConnectionManager(Consensus replicator, Dialer dialer, Ticker ticker, Logger log) {
    this(replicator, dialer, ticker, RECONNECT_DELAY, log);
  }

  /**
   * @param reconnectDelay between attempts to reach a peer while nobody uses the link: to dial
   *     takes time of the processors
   * @param log for links that broke
   */
  public PeerConnectionManager(
      Consensus replicator, Dialer dialer, Ticker ticker, Duration reconnectDelay, Logger log) {
    this.log = log;
    this.reconnectDelay = reconnectDelay;
    this.replicator = replicator;
    this.dialer = dialer;
    this.frames = GroupFrames.of(replicator.groupId());
    this.sweeping = ticker.each(this::sweep);
  }

  /** It hears of what happens from now on. */
  public void listen(PeerConnectionListener listener) {
    listeners.add(listener);
  }

  /** Of the peer's process that answered last, random; 0 = none did yet. */
  public long incarnation(String peer) {
    PeerConnection link = links.get(peer);
    return link == null ? 0 : link.incarnation();
  }

  /** To the peer and back, at best; empty = not known. */
  public Optional<Duration> roundTrip(String peer) {
    PeerConnection link = links.get(peer);
    return link == null ? Optional.empty() : link.roundTrip();
  }

  @Override
  public CompletableFuture<LinkFrame> ask(String peer, LinkFrame question, Deadline deadline) {
    PeerConnection link = link(peer);
    if (link == null) {
      return CompletableFuture.failedFuture(
          PeerConnectionException.broken(
              false, closed ? "the links are closed" : "no address is known for node " + peer));
    }
    return link.ask(question, deadline);
  }

  @Override
  public void tell(String peer, LinkFrame news) {
    PeerConnection link = link(peer);
    if (link != null) {
      link.tell(news);
    }
  }

  private @Nullable PeerConnection link(String peer) {
    Optional<String> address = address(peer);
    if (closed || address.isEmpty()) {
      return null;
    }
    PeerConnection link = links.get(peer);
    if (link != null && link.address().equals(address.get())) {
      return link;
    }
    PeerConnection current =
        links.compute(
            peer,
            (id, known) ->
                known != null && known.address().equals(address.get())
                    ? known
                    : new PeerConnection(
                        peer,
                        address.get(),
                        dialer,
                        frames,
                        () -> hello(peer),
                        this,
                        sender,
                        reconnectDelay,
                        log));
    if (link != null && link != current) {
      var _ = link.close();
    }
    return current;
  }

  private Optional<String> address(String peer) {
    return replicator
        .membership()
        .peer(peer)
        .map(PeerAddress::grpc)
        .filter(grpc -> !grpc.isEmpty());
  }

  private LinkHello hello(String peer) {
    return LinkHello.newBuilder()
        .setGroupId(replicator.groupId())
        .setFrom(replicator.self())
        .setTo(peer)
        .setGrpc(address(replicator.self()).orElse(""))
        .build();
  }

  private void sweep() {
    if (sweeps++ % FOLLOW_EVERY == 0) {
      followMembership();
    }
    links.values().forEach(PeerConnection::sweep);
  }

  private void followMembership() {
    for (PeerAddress peer : replicator.membership().peers()) {
      if (!peer.id().equals(replicator.self())) {
        var _ = link(peer.id());
      }
    }
    links.forEach(
        (peer, link) -> {
          if (address(peer).isEmpty() && links.remove(peer, link)) {
            var _ = link.close();
          }
        });
  }

  @Override
  public boolean isUp(String peer) {
    return up.contains(peer);
  }

  @Override
  public boolean isBroken(String peer) {
    PeerConnection link = links.get(peer);
    return link != null && link.isBroken();
  }

  @Override
  public void up(String peer, boolean renewed) {
    up.add(peer);
    listeners.forEach(listener -> listener.up(peer, renewed));
  }

  @Override
  public void down(String peer) {
    up.remove(peer);
    listeners.forEach(listener -> listener.down(peer));
  }

  /** Fails what is in flight; waits up to a second for the connections to end. */
  @Override
  public void close() {
    closed = true;
    sweeping.close();
    for (PeerConnection link : links.values()) {
      ManagedChannel channel = link.close().join();
      if (channel != null) {
        awaitEnd(channel);
      }
    }
    links.clear();
    sender.shutdown();
  }

  private void awaitEnd(ManagedChannel channel) {
    try {
      if (!channel.awaitTermination(1, TimeUnit.SECONDS)) {
        log.warn("the connection of a link did not end within a second");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
