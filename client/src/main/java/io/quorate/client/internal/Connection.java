package io.quorate.client.internal;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.Topology;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/*
 * Requests queue here and are written as one frame whenever the stream is free: alone when idle, hundreds at once under load
 * ({@link BatchPolicy}). Nothing is handed to gRPC before the node has sent its first frame: from the moment of handing over nobody can
 * tell whether the node got it, and a node that is stopped or stuck accepts connections but says nothing.
 */
/**
 * One connection to one node and the stream on it. It lives once: when it breaks the node makes
 * another. Only touched by the loop.
 */
final class Connection extends ClientCall.Listener<ServerFrame> {
  private static final int FRAME_REQUESTS = 512;
  private static final int FRAME_BYTES = 1 << 20;
  private static final int WINDOW_FRAMES = 16;

  /** A former primary must not answer any more. */
  static final String IN_A_FORMER_EPOCH = "in an epoch that is over";

  /** How long a caller may take to begin a call on a link that it was given. */
  private static final long HAND_OUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Hears what happens on links. */
  interface Events {
    void onUp(Connection link);

    void onTopology(Connection link, Topology topology);

    void onReply(Attempt attempt, Reply reply);

    /** {@code pending}: all attempts that were not answered, sent or not. */
    void onDown(Connection link, String why, List<Attempt> pending);
  }

  private final Endpoint node;
  private final ClientEventLoop loop;
  private final Events events;
  private final ClusterIdentity group;
  private final ManagedChannel channel;
  private final CallsInFlight besideInFlight = new CallsInFlight();
  private final Channel beside;
  private final ClientCall<ClientFrame, ServerFrame> stream;
  private final ArrayDeque<Attempt> queue = new ArrayDeque<>();
  private final Map<Long, Attempt> sent = new LinkedHashMap<>();
  private long lastId;
  private boolean up;
  private boolean closed;
  private boolean flushing;

  /** The queue waits for company, and is looked at again. */
  private boolean waiting;

  /** The queue has a read. */
  private boolean reading;

  private long epoch;
  private long lastFrame = System.nanoTime();
  private long received;
  private long handedOut = System.nanoTime() - HAND_OUT_NANOS;

  /** {@code patienceMs}: for the connection to come up. */
  Connection(
      Endpoint node, ClientEventLoop loop, Channels channels, long patienceMs, Events events) {
    this.node = node;
    this.loop = loop;
    this.events = events;
    group = channels.group;
    channel = channels.open(node.address(), patienceMs);
    beside = ClientInterceptors.intercept(channel, besideInFlight);
    stream = channel.newCall(KvGrpc.getStreamMethod(), CallOptions.DEFAULT);
  }

  void open() {
    stream.start(this, new Metadata());
    stream.request(WINDOW_FRAMES);
  }

  Endpoint node() {
    return node;
  }

  /** In which the node is, as it said last. */
  long epoch() {
    return epoch;
  }

  /** For calls beside the stream. */
  Channel channel() {
    return beside;
  }

  boolean isUp() {
    return up && !closed;
  }

  /** A caller is about to begin a call beside the stream. */
  void handOut() {
    handedOut = System.nanoTime();
  }

  /** Nothing waits for an answer, on the stream or beside it, or is about to be asked. */
  boolean isIdle() {
    return queue.isEmpty()
        && sent.isEmpty()
        && besideInFlight.isNone()
        && System.nanoTime() - handedOut > HAND_OUT_NANOS;
  }

  /** When the node was last heard, by {@link System#nanoTime}. */
  long received() {
    return received;
  }

  void send(Attempt attempt) {
    queue.addLast(attempt);
    reading |= !attempt.call.isWrite();
    if (!flushing) {
      flushing = true;
      loop.later(this::flush);
    }
  }

  /**
   * The call has ended otherwise: an answer is not awaited any more, and if it was not sent it
   * never will be.
   */
  void forget(Attempt attempt) {
    attempt.forgotten = true;
    if (attempt.isSent()) {
      sent.remove(attempt.id());
    }
  }

  /** Asks for a sign of life; whatever comes back moves {@link #received}. */
  void ping() {
    if (isUp() && stream.isReady()) {
      stream.sendMessage(
          ClientFrame.newBuilder().addRequests(RequestEncoder.ping(++lastId)).build());
    }
  }

  private void flush() {
    flushing = false;
    var wait = queue.isEmpty() ? 0 : companyNanos();
    if (wait == 0) {
      drain();
    } else if (!waiting) {
      waiting = true;
      var unused = loop.schedule(this::awake, wait);
    }
  }

  private void awake() {
    waiting = false;
    flush();
  }

  /** Reads may be quick where writes are slow, and do not wait then. */
  private long companyNanos() {
    var roundTrip = reading ? node.reads : node.roundTrip;
    return BatchPolicy.waitNanos(
        queue.size(), sent.size(), roundTrip.smoothed(), System.nanoTime() - lastFrame);
  }

  private void drain() {
    while (isUp() && !queue.isEmpty() && stream.isReady()) {
      var frame = nextFrame();
      if (frame.getRequestsCount() > 0) {
        stream.sendMessage(frame);
        lastFrame = System.nanoTime();
      }
    }
    reading &= !queue.isEmpty();
  }

  private ClientFrame nextFrame() {
    var now = System.nanoTime();
    var frame = ClientFrame.newBuilder();
    var bytes = 0;
    for (var attempt = queue.peekFirst();
        attempt != null && frame.getRequestsCount() < FRAME_REQUESTS;
        attempt = queue.peekFirst()) {
      if (!attempt.forgotten) {
        bytes += RequestEncoder.size(attempt.call.request);
        if (bytes > FRAME_BYTES && frame.getRequestsCount() > 0) {
          break;
        }
        attempt.send(++lastId, now);
        sent.put(lastId, attempt);
        frame.addRequests(RequestEncoder.request(attempt, now));
      }
      queue.removeFirst();
    }
    return frame.build();
  }

  @Override
  public void onReady() {
    loop.run(this::flush);
  }

  /** Comes before the first frame, so nothing is taken from a node, or sent to it, before this. */
  @Override
  public void onHeaders(Metadata headers) {
    loop.run(
        () -> {
          var stranger = group.refusal(headers);
          node.refusal = stranger;
          epoch = group.epoch();
          if (stranger != null) {
            close(Failures.text(stranger));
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
    received = System.nanoTime();
    stream.request(1);
    var first = !up;
    up = true;
    if (frame.hasTopology()) {
      epoch = Math.max(epoch, frame.getTopology().getEpoch());
      group.goneOn(epoch);
      events.onTopology(this, frame.getTopology());
    }
    if (first) {
      events.onUp(this);
    }
    for (var reply : frame.getRepliesList()) {
      if (reply.hasWrite() && reply.getWrite().getToken().getEpoch() < group.epoch()) {
        close(IN_A_FORMER_EPOCH); // the write may be lost: it is sent to the new primary
        return;
      }
      var attempt = sent.remove(reply.getId());
      if (attempt != null) {
        events.onReply(attempt, reply);
      }
    }
    if (waiting) {
      flush(); // less is unanswered
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    loop.run(
        () -> {
          if (!closed) {
            node.refusal = Failures.error(trailers);
          }
          close(Failures.text(status, trailers));
        });
  }

  /** Ends the connection; what was pending is handed to {@link Events#onDown}. */
  void close(String why) {
    if (closed) {
      return;
    }
    closed = true;
    stream.cancel(why, null);
    var unused = channel.shutdownNow();
    var pending = new ArrayList<>(sent.values());
    queue.stream().filter(attempt -> !attempt.forgotten).forEach(pending::add);
    sent.clear();
    queue.clear();
    events.onDown(this, why, pending);
  }
}
