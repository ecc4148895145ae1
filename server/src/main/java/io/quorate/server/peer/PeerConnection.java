package io.quorate.server.peer;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerHello;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The connection to one peer at one address. It manages at most one gRPC stream, the requests in
 * flight on that stream, and the backoff before reconnecting.
 *
 * <p>The fields declared after {@code context} are accessed only within that gRPC {@code
 * SynchronizationContext}. The context runs tasks one at a time on the threads that submit them. No
 * thread therefore waits for a lock, and a callback cannot interrupt a running task. Responses are
 * handled outside the context.
 */
final class PeerConnection {
  /** More than the writes that can be forwarded at once, so that they leave room for reads. */
  static final int MAX_PENDING_REQUESTS = 50_000;

  static final long MAX_PENDING_BYTES = 64L * 1024 * 1024;

  private static final long BACKOFF_MIN = Duration.ofMillis(20).toNanos();
  private static final long BACKOFF_MAX = Duration.ofMillis(100).toNanos();

  /** The age of an incomplete handshake from which requests no longer wait for it. */
  private static final Duration SLOW_HANDSHAKE = Duration.ofSeconds(3);

  /**
   * The timeout of a handshake, which takes several round trips. It is long because an overloaded
   * peer would be no faster in a new attempt. The {@link Dialer} detects a lost host sooner.
   */
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

  /** The age up to which a channel is kept although the node at its address rejects streams. */
  private static final long REJECTED_CHANNEL_NANOS = Duration.ofSeconds(5).toNanos();

  private static final long PROBE_AFTER_NANOS = Duration.ofMillis(500).toNanos();
  private static final long PROBE_TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

  /** How long a replaced leader may take to answer a probe, in addition to the round trip. */
  private static final Duration FORMER_LEADER_PROBE_TIMEOUT = Duration.ofMillis(250);

  private static final class PendingRequest {
    final long id;
    final PeerFrame frame;
    final Deadline sendBy;
    final Deadline deadline;
    final CompletableFuture<PeerFrame> response = new CompletableFuture<>();
    // This flag needs no lock, because it is accessed only in the connection's gRPC
    // SynchronizationContext.
    boolean sent;

    PendingRequest(long id, PeerFrame frame, Deadline sendBy, Deadline deadline) {
      this.id = id;
      this.frame = frame;
      this.sendBy = sendBy;
      this.deadline = deadline;
    }
  }

  private final String peer;
  private final String address;
  private final Dialer dialer;
  private final PeerFrameHeaderCodec frames;
  private final Supplier<PeerHello> hello;
  private final PeerConnectionListener listener;
  private final Consumer<Deadline> sweepBy;
  private final LongSupplier clock;
  private final Duration reconnectDelay;
  private final Logger log;

  private final ConcurrentHashMap<Long, PendingRequest> pending = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();
  private final AtomicInteger pendingCount = new AtomicInteger();
  private final AtomicLong pendingBytes = new AtomicLong();
  private volatile long lastReceivedAt;

  /** Whether the peer has been replaced as the leader, and has sent nothing since. */
  private volatile boolean silentFormerLeader;

  private volatile long incarnation;
  private volatile boolean connected;
  private volatile boolean connectionBroken;
  private final RoundTripEstimator roundTrips = new RoundTripEstimator();

  private final SynchronizationContext context;
  private @Nullable Stream stream;
  private @Nullable ManagedChannel channel;

  /**
   * An error message that is set if an unexpected node responded at the peer's address, and is
   * empty otherwise.
   */
  private String wrongPeerReason = "";

  private long dialedAt;
  private long nextDialAt;
  private long nextIdleDialAt;
  private long backoff = BACKOFF_MIN;
  private boolean closed;

  /**
   * Creates a connection without dialing the peer.
   *
   * @param sweepBy requests a call of {@link #sweep} at the given time or earlier
   */
  PeerConnection(
      String peer,
      String address,
      Dialer dialer,
      PeerFrameHeaderCodec frames,
      Supplier<PeerHello> hello,
      PeerConnectionListener listener,
      Consumer<Deadline> sweepBy,
      LongSupplier clock,
      Duration reconnectDelay,
      Logger log) {
    this.peer = peer;
    this.address = address;
    this.dialer = dialer;
    this.frames = frames;
    this.hello = hello;
    this.listener = listener;
    this.sweepBy = sweepBy;
    this.clock = clock;
    this.nextDialAt = clock.getAsLong();
    this.nextIdleDialAt = nextDialAt;
    this.reconnectDelay = reconnectDelay;
    this.log = log;
    this.context =
        new SynchronizationContext(
            (_, failure) -> log.error("a peer connection task failed", failure));
  }

  String address() {
    return address;
  }

  /**
   * Returns the random ID that the peer process sent in the last handshake, or 0 if there has been
   * no handshake. The ID changes when the peer restarts.
   */
  long incarnation() {
    return incarnation;
  }

  /**
   * Returns whether the connection was closed, reset or refused, and no handshake has succeeded
   * since.
   */
  boolean isBroken() {
    return connectionBroken;
  }

  /** Returns the minimum recent round-trip time, or empty if it has not been measured yet. */
  Optional<Duration> roundTrip() {
    return roundTrips.shortest();
  }

  /** Records whether the last leader change replaced this peer. */
  void setReplacedAsLeader(boolean replaced) {
    silentFormerLeader = replaced;
  }

  CompletableFuture<PeerFrame> request(PeerFrame frame, Deadline sendBy, Deadline deadline) {
    long id = lastId.incrementAndGet();
    PendingRequest request =
        new PendingRequest(id, frames.stamp(frame.toBuilder().setId(id)), sendBy, deadline);
    int size = request.frame.getSerializedSize();
    if (size > Dialer.MAX_FRAME_BYTES) {
      return CompletableFuture.failedFuture(
          RequestException.tooLarge(
              "peer frame of "
                  + size
                  + " bytes exceeds the limit of "
                  + Dialer.MAX_FRAME_BYTES
                  + " bytes"));
    }
    boolean tooMany = pendingCount.incrementAndGet() > MAX_PENDING_REQUESTS;
    if (pendingBytes.addAndGet(size) > MAX_PENDING_BYTES || tooMany) {
      pendingCount.decrementAndGet();
      pendingBytes.addAndGet(-size);
      return CompletableFuture.failedFuture(
          RequestException.overloaded(
              20,
              "more than "
                  + MAX_PENDING_REQUESTS
                  + " requests or "
                  + MAX_PENDING_BYTES
                  + " bytes in flight to node "
                  + peer));
    }
    submit(() -> {
      // Register the request as pending only here, inside the synchronization context. If it
      // were registered earlier, a handshake that completes in the meantime would send the
      // request, and this task would then send it a second time.
      pending.put(id, request);
      sweepBy.accept(sendBy);
      send(request);
    });
    return request.response;
  }

  /** Runs a task on the calling thread, unless it may have to dial, which takes milliseconds. */
  private void submit(Runnable task) {
    context.executeLater(task);
    if (connected) {
      context.drain();
    } else {
      AsyncCalls.REPLIES.execute(context::drain);
    }
  }

  void sendNotification(PeerFrame frame) {
    submit(() -> {
      Stream open = ensureStream();
      if (open != null && open.handshakeDone && open.requests.isReady()) {
        write(open, frames.stamp(frame.toBuilder()));
      }
    });
  }

  /**
   * Reconnects if necessary, fails requests that are past their deadline, and closes an
   * unresponsive stream. Called periodically, and when this connection has requested it.
   */
  void sweep() {
    context.execute(() -> {
      for (PendingRequest request : pending.values()) {
        Deadline due = request.sent ? request.deadline : request.sendBy;
        if (due.isPast()) {
          fail(
              request,
              PeerConnectionException.timedOut(
                  request.sent, "no response from node " + peer + " within the deadline"));
        } else {
          sweepBy.accept(due);
        }
      }
      Stream current = clock.getAsLong() - nextIdleDialAt >= 0 ? ensureStream() : stream;
      if (current != null) {
        checkAlive(current);
      } else {
        sweepBy.accept(new Deadline(nextIdleDialAt, clock));
      }
    });
  }

  /**
   * Closes the connection and fails all pending requests. The future completes with the gRPC
   * channel that was open, or null if there was none, so that the caller can wait for the channel
   * to terminate.
   */
  CompletableFuture<@Nullable ManagedChannel> close() {
    var lastChannel = new CompletableFuture<@Nullable ManagedChannel>();
    context.execute(() -> {
      closed = true;
      ManagedChannel last = channel;
      if (stream == null) {
        closeChannel();
        failAll("the peer connection is closed");
      } else {
        discardBroken(stream, "the peer connection is closed");
      }
      lastChannel.complete(last);
    });
    return lastChannel;
  }

  private void closeChannel() {
    if (channel != null) {
      channel.shutdownNow();
      channel = null;
    }
  }

  private void send(PendingRequest request) {
    Stream open = ensureStream();
    if (open == null) {
      fail(
          request,
          wrongPeerReason.isEmpty()
              ? PeerConnectionException.broken(
                  false, "no connection to node " + peer + " at " + address)
              : PeerConnectionException.wrongPeer(wrongPeerReason));
    } else if (open.handshakeDone) {
      // Mark the request as sent before writing it to the stream, because the data may reach the
      // peer even if the write throws.
      request.sent = true;
      write(open, request.frame);
    }
    // If the handshake is still in progress, the request stays pending, and onHello() sends it
    // later.
  }

  private @Nullable Stream ensureStream() {
    if (stream == null && !closed && clock.getAsLong() - nextDialAt >= 0) {
      if (channel == null) {
        channel = dialer.dial(address);
        dialedAt = clock.getAsLong();
      }
      Stream opening = new Stream();
      stream = opening;
      opening.requests =
          (ClientCallStreamObserver<PeerFrame>) NodeGrpc.newStub(channel).peerStream(opening);
      write(opening, helloFrame());
    }
    return stream;
  }

  private PeerFrame helloFrame() {
    return frames.stamp(PeerFrame.newBuilder().setHello(hello.get()));
  }

  private void write(Stream open, PeerFrame frame) {
    try {
      open.requests.onNext(frame);
    } catch (IllegalStateException e) {
      // gRPC throws this exception if the stream has already been closed.
      discardBroken(open, "the stream is closed");
    }
  }

  private void onHello(Stream source, PeerHello response) {
    if (source != stream) {
      return;
    }
    if (!response.getFrom().equals(peer)) {
      wrongPeerReason = "a different node responded at " + address;
      discardBroken(source, wrongPeerReason);
      return;
    }
    if (!source.handshakeDone) {
      source.handshakeDone = true;
      connected = true;
      connectionBroken = false;
      wrongPeerReason = "";
      backoff = BACKOFF_MIN;
      long before = incarnation;
      incarnation = response.getIncarnation();
      listener.onPeerUp(peer, before != 0 && before != incarnation);
      for (PendingRequest waiting : pending.values()) {
        // Check that the request is still pending. Sending an earlier request in this loop may
        // have broken the stream, which fails all pending requests.
        if (!waiting.sent && pending.containsKey(waiting.id)) {
          send(waiting);
        }
      }
    }
  }

  private void checkAlive(Stream current) {
    long now = clock.getAsLong();
    if (!current.handshakeDone) {
      Duration age = Duration.ofNanos(now - current.openedAt);
      String cause = "handshake not completed within " + age.toSeconds() + " s";
      if (age.compareTo(HANDSHAKE_TIMEOUT) > 0) {
        discard(current, cause);
      } else if (age.compareTo(SLOW_HANDSHAKE) > 0) {
        failAll("no connection to node " + peer + " at " + address + ": " + cause);
      }
      return;
    }
    if (now - current.measuredAt > roundTrips.sampleInterval().toNanos()) {
      current.measuredAt = now;
      // Send a probe to measure the round-trip time. The message ID is the current time, and the
      // peer echoes the ID in its response.
      write(current, frames.stamp(PeerFrame.newBuilder().setId(now).setHello(hello.get())));
    }
    long idleNanos = now - lastReceivedAt;
    if (pending.isEmpty() || idleNanos < PROBE_AFTER_NANOS) {
      current.probed = false;
      if (!pending.isEmpty()) {
        sweepBy.accept(new Deadline(lastReceivedAt + PROBE_AFTER_NANOS, clock));
      }
    } else if (!current.probed) {
      current.probed = true;
      current.probedAt = now;
      write(current, helloFrame());
    } else if (now - current.probedAt > probeTimeoutNanos()) {
      discard(current, "no response for " + TimeUnit.NANOSECONDS.toMillis(idleNanos) + " ms");
    } else {
      sweepBy.accept(new Deadline(current.probedAt + probeTimeoutNanos(), clock));
    }
  }

  private long probeTimeoutNanos() {
    return silentFormerLeader
        ? FORMER_LEADER_PROBE_TIMEOUT
            .plus(roundTrip().orElse(FORMER_LEADER_PROBE_TIMEOUT))
            .toNanos()
        : PROBE_TIMEOUT_NANOS;
  }

  /**
   * Discards a gRPC stream that was closed or reset, and marks the connection as broken. This
   * method is not used for a stream that has only stopped responding, because the peer may still be
   * running.
   */
  private void discardBroken(Stream failed, String cause) {
    if (failed == stream) {
      connectionBroken = true;
    }
    discard(failed, cause);
  }

  /**
   * Discards the gRPC stream and fails its pending requests. The channel is discarded too, so that
   * gRPC's backoff does not delay the next connection attempt. If a node has rejected the stream,
   * such as a peer that is starting or its replacement, the channel is kept, because a TLS
   * handshake for every attempt would slow that node down. An old channel is still discarded,
   * because the host name may have a new IP address.
   */
  private void discard(Stream broken, String cause) {
    if (broken != stream) {
      return;
    }
    stream = null;
    connected = false;
    if (!closed) {
      // Notify the listener before failing the requests. If the lost peer is the leader, this node
      // should know that by the time the requests are retried.
      listener.onPeerDown(peer);
    }
    nextDialAt =
        clock.getAsLong() + backoff / 2 + ThreadLocalRandom.current().nextLong(backoff / 2);
    nextIdleDialAt = broken.handshakeDone ? nextDialAt : nextDialAt + reconnectDelay.toNanos();
    sweepBy.accept(new Deadline(nextIdleDialAt, clock));
    backoff = Math.min(BACKOFF_MAX, backoff * 2);
    if (!broken.rejected || clock.getAsLong() - dialedAt > REJECTED_CHANNEL_NANOS) {
      closeChannel();
    }
    if (broken.handshakeDone && !closed) {
      log.info(
          "lost the connection to node {} at {}: {}; reconnecting now, then every {} ms",
          peer,
          address,
          cause,
          reconnectDelay.toMillis());
    } else {
      log.debug("no connection to node {} at {}: {}", peer, address, cause);
    }
    failAll("the connection to node " + peer + " at " + address + " failed: " + cause);
  }

  private void failAll(String message) {
    List<PendingRequest> lost = new ArrayList<>(pending.values());
    for (PendingRequest request : lost) {
      fail(request, PeerConnectionException.broken(request.sent, message));
    }
  }

  private void fail(PendingRequest request, RuntimeException failure) {
    if (removePending(request.id) != null) {
      request.response.completeExceptionally(failure);
    }
  }

  private @Nullable PendingRequest removePending(long id) {
    PendingRequest request = pending.remove(id);
    if (request != null) {
      pendingCount.decrementAndGet();
      pendingBytes.addAndGet(-request.frame.getSerializedSize());
    }
    return request;
  }

  /** One gRPC stream to the peer, and the observer of its responses. */
  private final class Stream implements StreamObserver<PeerFrame> {
    final long openedAt = clock.getAsLong();

    // The field is never null when it is used, because it is assigned right after construction.
    @SuppressWarnings("NullAway.Init")
    ClientCallStreamObserver<PeerFrame> requests;

    boolean handshakeDone;
    boolean rejected;
    boolean probed;
    long probedAt;
    long measuredAt = openedAt;

    @Override
    public void onNext(PeerFrame frame) {
      lastReceivedAt = clock.getAsLong();
      silentFormerLeader = false;
      var rejection = frames.rejection(frame.getProtocol(), frame.getGroupId());
      if (rejection.isPresent()) {
        context.execute(() ->
            discardBroken(this, "received an incompatible frame: " + rejection.get().getMessage()));
        return;
      }
      if (frame.hasHello() && frame.getId() != 0) {
        roundTrips.addSample(lastReceivedAt - frame.getId());
        return;
      }
      if (frame.hasHello()) {
        context.execute(() -> onHello(this, frame.getHello()));
        return;
      }
      PendingRequest request = removePending(frame.getId());
      if (frame.hasError() && frame.getError().getCode() == ErrorCode.WRONG_CLUSTER) {
        log.debug("node {} rejected a frame: {}", peer, frame.getError().getCode());
      }
      if (request == null) {
        // Drop the response, because its request has already failed, for example with a timeout.
        return;
      }
      if (frame.hasError() && frame.getError().getCode() == ErrorCode.WRONG_CLUSTER) {
        // The responding node belongs to another cluster. Report a connection failure instead of
        // passing the error on to the client, so that the caller keeps looking for the right node.
        request.response.completeExceptionally(
            PeerConnectionException.broken(
                false, "node " + peer + " rejected the request: " + frame.getError().getMessage()));
      } else if (frame.hasError()) {
        request.response.completeExceptionally(new RequestException(frame.getError()));
      } else {
        request.response.complete(frame);
      }
    }

    @Override
    public void onError(Throwable failure) {
      Status status = Status.fromThrowable(failure);
      String detail = status.getDescription() == null ? "" : " " + status.getDescription();
      ErrorCode code = GrpcErrorMapper.fromStatus(failure).error().getCode();
      boolean wrongCluster = code == ErrorCode.WRONG_CLUSTER;
      context.execute(() -> {
        wrongPeerReason = wrongCluster ? "a node of another cluster responded at " + address : "";
        // Only a node sends this status; a failed connection has another one.
        rejected = status.getCode() == Status.Code.FAILED_PRECONDITION;
        discardBroken(this, status.getCode() + detail);
      });
    }

    @Override
    public void onCompleted() {
      context.execute(() -> discardBroken(this, "closed by the peer"));
    }
  }
}
