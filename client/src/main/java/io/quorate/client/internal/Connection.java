package io.quorate.client.internal;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.WritePriority;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.Topology;
import io.quorate.retry.SendWindow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/*
 * Requests are queued and written as one frame whenever the stream is writable. A frame holds a
 * single request when the client is idle, and hundreds under load (see RequestBatchingPolicy).
 *
 * Nothing can overtake a request that gRPC has accepted. Normal writes therefore wait here while
 * the send window is full, and lease operations have a queue of their own.
 *
 * No request is passed to gRPC until the node has sent its first frame. A paused or hung node
 * still accepts connections, and once gRPC has a request, the client can no longer tell whether
 * the node received it.
 */
/**
 * A connection to one node, with the gRPC stream that carries reads and writes. A broken connection
 * is replaced rather than reused. Confined to the event loop.
 */
final class Connection extends ClientCall.Listener<ServerFrame> {
  private static final int FRAME_REQUESTS = 512;
  private static final int FRAME_BYTES = 1 << 20;
  private static final int WINDOW_FRAMES = 16;

  /**
   * The reason for closing a connection to a node in an older epoch. Responses from a former
   * primary must not be accepted.
   */
  static final String OUTDATED_EPOCH = "the node is in an outdated epoch";

  /**
   * How long a connection counts as busy after it has been handed to an application thread for a
   * unary gRPC call. This keeps the connection from being closed as idle before the thread has
   * started the call.
   */
  private static final long HAND_OUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Receives connection events on the event loop. */
  interface Events {
    void onUp(Connection connection);

    void onTopology(Connection connection, Topology topology);

    void onReply(CallAttempt attempt, Reply reply);

    /**
     * Called when the node's current connection has closed or has exceeded its connect timeout.
     * {@code pending} holds every attempt without a response, whether or not it was sent.
     */
    void onDown(Connection connection, String reason, List<CallAttempt> pending);
  }

  private final Endpoint node;
  private final ClientEventLoop loop;
  private final Events events;
  private final ClusterIdentityInterceptor identity;
  private final ChannelSecurity security;
  private final long openedNanos = System.nanoTime();
  private final ManagedChannel channel;

  /** The number of running commands, plus one until the node is ejected. */
  private final AtomicInteger channelUsers = new AtomicInteger(1);

  private final InFlightCallCounter unaryCallsInFlight = new InFlightCallCounter();
  private final Channel unaryChannel;
  private final ClientCall<ClientFrame, ServerFrame> stream;
  private final ArrayDeque<CallAttempt> urgent = new ArrayDeque<>();
  private final ArrayDeque<CallAttempt> queue = new ArrayDeque<>();

  /** The normal writes that wait for room in the window before they join the queue. */
  private final ArrayDeque<CallAttempt> backlog = new ArrayDeque<>();

  private final SendWindow window = new SendWindow();
  private final Map<Long, CallAttempt> sent = new LinkedHashMap<>();

  /** The abandoned writes that may still be queued on the stream, by request ID. */
  private final TreeMap<Long, SendWindow.Permit> undelivered = new TreeMap<>();

  private long lastId;
  private long lastPingId;
  private boolean established;
  private boolean closed;
  private boolean flushQueued;

  /**
   * Whether sending has been postponed briefly so that more requests can be batched into one
   * message.
   */
  private boolean flushDelayed;

  /** Whether the queue of unsent requests contains a read. */
  private boolean hasQueuedRead;

  private long epoch;
  private long lastFrame = System.nanoTime();
  private long lastReceivedNanos;
  private long lastWriteReplyNanos = openedNanos;
  private long handedOutNanos = System.nanoTime() - HAND_OUT_NANOS;

  /**
   * Creates a connection. Each IP address of the node has half of {@code connectTimeoutMs} to
   * accept the TCP connection.
   */
  Connection(
      Endpoint node,
      ClientEventLoop loop,
      ChannelFactory channels,
      long connectTimeoutMs,
      Events events) {
    this.node = node;
    this.loop = loop;
    this.events = events;
    identity = channels.identity;
    security = channels.security;
    channel = channels.open(node.address(), connectTimeoutMs);
    unaryChannel = ClientInterceptors.intercept(channel, unaryCallsInFlight);
    stream = channel.newCall(KvGrpc.getStreamMethod(), CallOptions.DEFAULT);
  }

  void open() {
    stream.start(this, new Metadata());
    stream.request(WINDOW_FRAMES);
  }

  Endpoint node() {
    return node;
  }

  /** Returns the cluster epoch that the node last reported. */
  long epoch() {
    return epoch;
  }

  /** Returns the channel for unary calls, which do not use the stream. */
  Channel channel() {
    return unaryChannel;
  }

  /**
   * Returns whether the client's certificate or token may have been replaced between the opening of
   * this connection and the given {@link System#nanoTime}.
   */
  boolean mayHaveOlderCredentials(long nanos) {
    return security.usesTls() && openedNanos - nanos < 0;
  }

  boolean isUp() {
    return established && !closed;
  }

  /** Records that a caller is about to start a unary call on this connection. */
  void handOut() {
    handedOutNanos = System.nanoTime();
  }

  /**
   * Returns whether the connection is unused, with no requests queued, in flight or about to start.
   */
  boolean isIdle() {
    return queue.isEmpty()
        && urgent.isEmpty()
        && backlog.isEmpty()
        && sent.isEmpty()
        && unaryCallsInFlight.isEmpty()
        && System.nanoTime() - handedOutNanos > HAND_OUT_NANOS;
  }

  /** Returns the {@link System#nanoTime} at which the last frame was received from the node. */
  long lastReceivedNanos() {
    return lastReceivedNanos;
  }

  /** Returns the {@link System#nanoTime} at which the node last acknowledged a write. */
  long lastWriteReplyNanos() {
    return lastWriteReplyNanos;
  }

  void send(CallAttempt attempt) {
    var call = attempt.call;
    (call.isWrite(WritePriority.NORMAL) ? backlog : call.isWrite() ? urgent : queue)
        .addLast(attempt);
    hasQueuedRead |= !call.isWrite();
    flushSoon();
  }

  private void flushSoon() {
    if (!flushQueued) {
      flushQueued = true;
      loop.tryExecute(this::flush);
    }
  }

  /**
   * Discards an attempt that is no longer needed because its call has completed. If the request is
   * still queued, it is never sent. If it was already sent, its response is ignored, and the node
   * is asked to stop a long read. A sent write stays in the window until the node has received it,
   * which any response to it or to a later request proves.
   */
  void abandon(CallAttempt attempt) {
    attempt.abandoned = true;
    var inFlight = attempt.isSent() && sent.remove(attempt.id()) != null;
    if (inFlight && attempt.permit != null) {
      undelivered.put(attempt.id(), attempt.permit);
      // The write's own response may have to wait for a member that is down.
      if (lastPingId < attempt.id()) {
        sendPing();
      }
      return;
    }
    leaveWindow(attempt, false);
    if (inFlight && !attempt.call.isWrite() && attempt.call.isLongRunning()) {
      stream.sendMessage(ClientFrame.newBuilder().addCanceledIds(attempt.id()).build());
    }
  }

  void leaveWindow(CallAttempt attempt, boolean completed) {
    if (attempt.permit != null) {
      attempt.permit.release(completed);
    }
    if (!backlog.isEmpty()) {
      flushSoon();
    }
  }

  private void fillWindow() {
    for (var next = backlog.peekFirst(); next != null; next = backlog.peekFirst()) {
      // The latency of a write that needs an embedder says nothing about the backlog.
      if (!next.abandoned && !next.call.isLongRunning()) {
        var bytes = RequestEncoder.size(next.call.request);
        if (!window.hasRoom(bytes)) {
          return;
        }
        next.permit = window.acquire(bytes);
      }
      queue.addLast(backlog.removeFirst());
    }
  }

  /**
   * Sends a liveness probe. Any frame that the node sends back updates {@link #lastReceivedNanos}.
   */
  void ping() {
    if (isUp() && stream.isReady()) {
      sendPing();
    }
  }

  private void sendPing() {
    lastPingId = ++lastId;
    stream.sendMessage(ClientFrame.newBuilder().addRequests(RequestEncoder.ping(lastId)).build());
  }

  private void flush() {
    flushQueued = false;
    fillWindow();
    var wait = queue.isEmpty() || !urgent.isEmpty() ? 0 : batchDelayNanos();
    if (wait == 0) {
      drain();
    } else if (!flushDelayed) {
      flushDelayed = true;
      var unused = loop.schedule(this::flushAfterDelay, wait);
    }
  }

  private void flushAfterDelay() {
    flushDelayed = false;
    flush();
  }

  /**
   * Returns how long to wait for more requests before sending the next batch. If a read is queued,
   * the delay is derived from the read latency alone, so that slow writes do not hold up fast
   * reads.
   */
  private long batchDelayNanos() {
    var roundTrip = hasQueuedRead ? node.readRoundTrip : node.roundTrip;
    return RequestBatchingPolicy.waitNanos(
        queue.size(), sent.size(), roundTrip.smoothed(), System.nanoTime() - lastFrame);
  }

  private void drain() {
    while (isUp() && !(urgent.isEmpty() && queue.isEmpty()) && stream.isReady()) {
      // The queues take turns, so that lease operations cannot starve other requests.
      sendFrame(urgent);
      sendFrame(queue);
    }
    hasQueuedRead &= !queue.isEmpty();
  }

  private void sendFrame(ArrayDeque<CallAttempt> from) {
    var now = System.nanoTime();
    var frame = ClientFrame.newBuilder();
    var bytes = 0;
    for (var attempt = from.peekFirst();
        attempt != null && frame.getRequestsCount() < FRAME_REQUESTS;
        attempt = from.peekFirst()) {
      // The dispatcher is about to fail a canceled call, which also releases its permit.
      if (!attempt.abandoned && !attempt.call.scope.isCancelled()) {
        bytes += RequestEncoder.size(attempt.call.request);
        if (bytes > FRAME_BYTES && frame.getRequestsCount() > 0) {
          break;
        }
        attempt.markSent(++lastId, now);
        sent.put(lastId, attempt);
        frame.addRequests(RequestEncoder.request(attempt, now));
      }
      from.removeFirst();
    }
    if (frame.getRequestsCount() > 0) {
      stream.sendMessage(frame.build());
      lastFrame = System.nanoTime();
    }
  }

  @Override
  public void onReady() {
    loop.run(this::flush);
  }

  /**
   * Verifies that the node belongs to the client's cluster and is not in an outdated epoch. gRPC
   * delivers the response headers before any message, so this check runs before any request is
   * sent.
   */
  @Override
  public void onHeaders(Metadata headers) {
    loop.run(() -> {
      var rejection = identity.rejection(headers);
      node.rejection = rejection;
      epoch = identity.epoch();
      if (rejection != null) {
        close(ErrorMapper.text(rejection));
      }
    });
  }

  @Override
  public void onMessage(ServerFrame frame) {
    loop.run(() -> read(frame));
  }

  private void read(ServerFrame frame) {
    if (closed) {
      return;
    }
    lastReceivedNanos = System.nanoTime();
    stream.request(1);
    var first = !established;
    if (first) {
      established = true;
      node.select(this);
    }
    if (frame.hasTopology()) {
      epoch = Math.max(epoch, frame.getTopology().getEpoch());
      identity.advanceEpoch(epoch);
      events.onTopology(this, frame.getTopology());
    }
    if (first) {
      events.onUp(this);
    }
    for (var reply : frame.getRepliesList()) {
      if (reply.hasWrite() && reply.getWrite().getToken().getEpoch() < identity.epoch()) {
        // The node is in an older epoch, so it may be a former primary whose acknowledged writes
        // will be lost. Close the connection so that pending writes are resent to the new primary.
        close(OUTDATED_EPOCH);
        return;
      }
      if (!undelivered.isEmpty()) {
        var delivered = undelivered.headMap(reply.getId(), true);
        delivered.values().forEach(permit -> permit.release(false));
        delivered.clear();
        flushSoon();
      }
      var attempt = sent.remove(reply.getId());
      if (attempt != null) {
        lastWriteReplyNanos = reply.hasWrite() ? lastReceivedNanos : lastWriteReplyNanos;
        leaveWindow(attempt, reply.hasWrite());
        events.onReply(attempt, reply);
      }
    }
    if (flushDelayed) {
      // The batching delay depends on the number of requests in flight, which has just dropped.
      // Check whether the queued requests can now be sent.
      flush();
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    loop.run(() -> {
      if (closed) {
        return;
      }
      var error = security.withHint(StatusDetails.error(trailers));
      if (error == null && !established) {
        error = security.handshakeError(status);
      }
      // The failure of a slow attempt must not erase what a newer attempt has found out.
      if (error != null || node.connection == this) {
        node.onClosed(error, openedNanos);
      }
      close(
          error == null
              ? ErrorMapper.text(node.address(), status, trailers)
              : ErrorMapper.text(error));
    });
  }

  /** Closes the connection and passes the pending attempts to {@link Events#onDown}. */
  void close(String reason) {
    close(reason, channel::shutdownNow);
  }

  private void close(String reason, Runnable closeChannel) {
    if (closed) {
      return;
    }
    closed = true;
    stream.cancel(reason, null);
    closeChannel.run();
    if (node.slowAttempts.remove(this)) {
      // The node has already been reported as down, and this connection never had a request.
      if (node.rejection != null) {
        node.downReason = ErrorMapper.text(node.rejection);
      }
      return;
    }
    var pending = new ArrayList<>(sent.values());
    sent.clear();
    for (var unsent : List.of(urgent, queue, backlog)) {
      unsent.stream().filter(attempt -> !attempt.abandoned).forEach(pending::add);
      unsent.clear();
    }
    events.onDown(this, reason, pending);
  }

  /**
   * Closes the connection to a node that may only be slow. Unlike {@link #close(String)}, this lets
   * the calls of {@link #runCommand} finish.
   */
  void eject(String reason) {
    close(reason, this::releaseChannel);
  }

  /**
   * Runs a unary call that cannot be repeated on another node, and whose outcome would therefore be
   * unknown if it were canceled. Thread-safe.
   */
  <A> A runCommand(Supplier<A> call) {
    channelUsers.incrementAndGet();
    try {
      return call.get();
    } finally {
      releaseChannel();
    }
  }

  private void releaseChannel() {
    if (channelUsers.decrementAndGet() == 0) {
      var unused = channel.shutdownNow();
    }
  }

  /** Counts the gRPC calls that are in flight on a channel. Thread-safe. */
  private static final class InFlightCallCounter implements ClientInterceptor {
    private final AtomicInteger count = new AtomicInteger();

    boolean isEmpty() {
      return count.get() == 0;
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          count.incrementAndGet();
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  count.decrementAndGet();
                  super.onClose(status, trailers);
                }
              },
              headers);
        }
      };
    }
  }
}
