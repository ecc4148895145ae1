package io.quorate.server.transport.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemory;
import io.quorate.server.api.TopologySource;
import io.quorate.server.api.WriteApi;
import io.quorate.server.transport.rpc.Futures;
import io.quorate.server.transport.rpc.StatusMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/*
 * One client's stream.
 *
 *   frame ──► backlog ──► writes / reads ──► answers ──► frames while the transport is ready
 *
 * The next request is taken only while fewer than SLOW_READER_BYTES of answers wait to be taken or are expected from what is in flight
 * (from reads at the size that they have had lately on this stream), and the next frame only when the backlog is empty: so a client that
 * does not read is not read from either, and HTTP/2 flow control stops it. Answers that are complete while the transport is busy leave
 * together, in one frame: a busy stream batches by itself and an idle one does not wait.
 *
 * All of it happens in step(), on the event loop of the connection. Completing a request only queues the answer and signals; the step that
 * follows is a task of its own, so what one task completes leaves together.
 */
final class KvStream implements StreamObserver<ByteString> {
  /** More requests at a time are answered OVERLOADED. */
  static final int MAX_IN_FLIGHT = 10_000;

  /** Unread and expected answers at which the stream takes no more requests. */
  static final long SLOW_READER_BYTES = 8 << 20;

  /**
   * Unread answers at which a read that completes is answered OVERLOADED instead: many large ones
   * may have been in flight.
   */
  static final long MAX_UNREAD_BYTES = 32 << 20;

  /**
   * Expected of a write that returns values, which took effect and so must be answered, however
   * large its answer is.
   */
  static final int RETURNED_BYTES = 32 << 10;

  /** A frame grows no further once it has this size. */
  static final int FRAME_BYTES = 1 << 20;

  private static final int RETRY_AFTER_MS = 20;
  private static final int FIRST_GUESS_BYTES = 1 << 10;

  /**
   * Gets that came in one frame and ask for the same are served together, so many at most: one that
   * must wait for the disk holds the others up.
   */
  static final int MOST_TOGETHER = 64;

  /** A reply keeps the memory of its request until it is handed to the transport. */
  private record Answer(Reply reply, int size, RequestMemory.Reservation memory) {}

  /** A decoded request, and the memory that it holds until it is answered. */
  private record Admitted(Request request, RequestMemory.Reservation memory) {}

  private final ServerCallStreamObserver<ServerFrame> frames;
  private final Caller caller;
  private final WriteApi writes;
  private final ReadApi reads;
  private final TopologySource topology;
  private final StatusMapper errors;
  private final Consumer<KvStream> onEnd;
  private final Executor loop;
  private final SerialTask pump;

  /**
   * Covers the frame that is being dispatched, and the last one that the transport has not sent.
   */
  private final RequestMemory.Reservation buffers = RequestMemory.ofThisProcess().open();

  private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
  private final AtomicLong unreadBytes = new AtomicLong();
  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicInteger readsInFlight = new AtomicInteger();
  private final AtomicInteger returningInFlight = new AtomicInteger();
  private final AtomicInteger expectedReadBytes = new AtomicInteger(FIRST_GUESS_BYTES);

  /** The frame that was asked for, from its arrival until the pump takes it. */
  private volatile @Nullable ByteString arrived;

  private volatile boolean topologyChanged = true;
  private volatile boolean draining;
  private volatile boolean halfClosed;
  private volatile boolean cancelled;
  private volatile @Nullable RequestException aborted;

  // Only touched by the pump.
  private final List<Admitted> puts = new ArrayList<>();
  private final List<Admitted> gets = new ArrayList<>();
  private CodedInputStream backlog = ByteString.EMPTY.newCodedInput();
  private @Nullable ByteString nextRequest;
  private long frameBytes;
  private int unsentBytes;
  private boolean frameAsked;
  private boolean ended;
  private TopologySource.@Nullable Subscription subscription;
  private @Nullable Topology told;

  /**
   * @param loop runs what happens on the stream, one task after the other: the event loop of its
   *     connection
   */
  KvStream(
      ServerCallStreamObserver<ServerFrame> frames,
      Executor loop,
      Caller caller,
      WriteApi writes,
      ReadApi reads,
      TopologySource topology,
      StatusMapper errors,
      Consumer<KvStream> onEnd) {
    this.frames = frames;
    this.writes = writes;
    this.reads = reads;
    this.loop = loop;
    this.caller = caller;
    this.pump = new SerialTask(loop, this::step);
    this.topology = topology;
    this.errors = errors;
    this.onEnd = onEnd;
  }

  /** Within the call's start, as gRPC wants it; the first onReady gets the stream going. */
  void open() {
    frames.disableAutoRequest();
    frames.setOnReadyHandler(pump::signalHere);
    frames.setOnCancelHandler(this::cancel);
  }

  /** Ends the stream with an error. Requests in flight are not answered. */
  void abort(RequestException reason) {
    // Not the reason's own outcome: writes that are in flight may still be applied.
    aborted = new RequestException(reason.error().toBuilder().setOutcome(Outcome.UNKNOWN).build());
    pump.signal();
  }

  /** Refuses new requests; the stream ends when those in flight are answered. */
  void drain() {
    draining = true;
    pump.signal();
  }

  @Override
  public void onNext(ByteString frame) {
    arrived = frame; // the earlier one was taken, else no frame would have been asked for
    pump.signalHere();
  }

  @Override
  public void onError(Throwable failure) {
    cancel();
  }

  @Override
  public void onCompleted() {
    halfClosed = true;
    pump.signalHere();
  }

  private void cancel() {
    cancelled = true;
    pump.signal();
  }

  private void step() {
    if (ended) {
      dropAnswers();
    } else if (cancelled) {
      end();
    } else {
      try {
        RequestException reason = aborted;
        if (reason != null) {
          throw reason;
        }
        turn();
        if (!ended) {
          accountForBuffers();
        }
      } catch (RuntimeException e) {
        end();
        frames.onError(errors.toStatus(e));
      }
    }
  }

  private void accountForBuffers() {
    if (frames.isReady()) {
      unsentBytes = 0;
    }
    long bytes = (nextRequest == null ? 0 : frameBytes) + unsentBytes;
    if (bytes != buffers.bytes()) {
      buffers.resize(bytes);
    }
  }

  private void turn() {
    if (subscription == null) {
      subscription = topology.onChange(this::topologyChanged);
    }
    send();
    boolean noMoreFrames = halfClosed; // before the last one is taken, else it could be missed
    takeFrame();
    if (nextRequest != null) {
      dispatchBacklog();
    }
    if (nextRequest != null || !readerKeepsUp()) {
      return; // goes on when the transport is ready
    }
    if ((noMoreFrames || draining) && inFlight.get() == 0 && answers.isEmpty()) {
      end();
      frames.onCompleted();
    } else if (!frameAsked && !noMoreFrames) {
      frameAsked = true;
      frames.request(1);
    }
  }

  private void dispatchBacklog() {
    try {
      while (nextRequest != null && readerKeepsUp()) {
        admit(nextRequest);
        nextRequest = RequestDecoder.nextRequest(backlog);
      }
    } finally { // what was admitted before a malformed request must release its memory
      write();
      get();
    }
    if (nextRequest == null) {
      backlog = ByteString.EMPTY.newCodedInput();
    }
  }

  private void admit(ByteString encoded) {
    RequestMemory.Reservation memory = RequestMemory.ofThisProcess().open();
    try {
      if (draining) {
        throw RequestException.unavailable("this node is shutting down");
      }
      if (inFlight.get() >= MAX_IN_FLIGHT) {
        throw overloaded(MAX_IN_FLIGHT + " requests are in flight on this stream already");
      }
      Request request = RequestDecoder.decode(encoded, Request.getDefaultInstance(), memory);
      if (request.getKindCase() == Request.KindCase.KIND_NOT_SET) {
        throw RequestException.invalid(
            "the request is empty, or of a kind that this version does not know");
      }
      dispatch(new Admitted(request, memory));
    } catch (RequestException refused) {
      memory.close();
      answer(failed(RequestDecoder.id(encoded), refused), memory);
    }
  }

  private void takeFrame() {
    ByteString frame = arrived;
    if (frame != null) {
      arrived = null;
      frameAsked = false;
      frameBytes = frame.size();
      backlog = frame.newCodedInput();
      backlog.enableAliasing(true);
      nextRequest = RequestDecoder.nextRequest(backlog);
    }
  }

  private void end() {
    ended = true;
    backlog = ByteString.EMPTY.newCodedInput();
    nextRequest = null;
    buffers.close();
    dropAnswers();
    if (subscription != null) {
      subscription.close();
    }
    onEnd.accept(this);
  }

  private void dropAnswers() {
    for (Answer next = answers.poll(); next != null; next = answers.poll()) {
      next.memory().close();
    }
  }

  private void topologyChanged() {
    topologyChanged = true;
    pump.signal();
  }

  private boolean readerKeepsUp() {
    long expected =
        (long) readsInFlight.get() * expectedReadBytes.get()
            + (long) returningInFlight.get() * RETURNED_BYTES;
    return unreadBytes.get() + expected < SLOW_READER_BYTES;
  }

  private void dispatch(Admitted admitted) {
    Request request = admitted.request();
    inFlight.incrementAndGet();
    if (request.hasWrite()) {
      if (returnsValues(request)) {
        returningInFlight.incrementAndGet();
      }
      puts.add(admitted);
      return;
    }
    readsInFlight.incrementAndGet();
    if (request.getRead().hasGet()) {
      if (gets.size() >= MOST_TOGETHER
          || !(gets.isEmpty() || isLike(gets.getFirst().request(), request))) {
        get();
      }
      gets.add(admitted);
    } else {
      Futures.whenDone(
          Futures.call(
              () -> reads.read(request.getRead(), call(List.of(admitted), admitted.memory()))),
          (reply, failure) -> finishRead(admitted, reply, failure));
    }
  }

  private static boolean returnsValues(Request write) {
    return WriteApi.returnsValues(write.getWrite().getOperation());
  }

  private static boolean isLike(Request get, Request other) {
    ReadOptions mine = get.getRead().getOptions();
    ReadOptions its = other.getRead().getOptions();
    return mine.getConsistency() == its.getConsistency()
        && mine.getMaxStalenessMs() == its.getMaxStalenessMs()
        && mine.getToken().equals(its.getToken())
        && mine.hasToken() == its.hasToken();
  }

  private void write() {
    if (puts.isEmpty()) {
      return;
    }
    List<Admitted> together = List.copyOf(puts);
    puts.clear();
    List<WriteRequest> requests = together.stream().map(each -> each.request().getWrite()).toList();
    var replies =
        Futures.callAll(
            requests.size(),
            () -> writes.writeAll(requests, call(together, RequestMemory.unlimited()), loop));
    for (int i = 0; i < replies.size(); i++) {
      long id = together.get(i).request().getId();
      boolean returning = returnsValues(together.get(i).request());
      RequestMemory.Reservation memory = together.get(i).memory();
      Futures.whenDone(
          replies.get(i),
          (reply, failure) -> {
            if (returning) {
              returningInFlight.decrementAndGet();
            }
            finish(failure == null ? written(id, reply) : failed(id, failure), memory);
          });
    }
  }

  private void get() {
    if (gets.isEmpty()) {
      return;
    }
    List<Admitted> together = List.copyOf(gets);
    gets.clear();
    List<ReadRequest> requests = together.stream().map(each -> each.request().getRead()).toList();
    // Covers the values while they are read; afterwards each reply has its own reservation.
    RequestMemory.Reservation values = RequestMemory.ofThisProcess().open();
    var replies =
        Futures.callAll(
            requests.size(), () -> reads.readAll(requests, call(together, values), loop));
    for (int i = 0; i < replies.size(); i++) {
      Admitted get = together.get(i);
      Futures.whenDone(replies.get(i), (reply, failure) -> finishRead(get, reply, failure));
    }
    Futures.whenDone(
        CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new)),
        (_, _) -> values.close());
  }

  /** Until the latest deadline: who waits less has given up by itself. */
  private RequestContext call(List<Admitted> together, RequestMemory.Reservation memory) {
    Deadline latest = deadline(together.getFirst().request());
    for (Admitted each : together) {
      latest = latest.orLater(deadline(each.request()));
    }
    return new RequestContext(latest, caller, memory);
  }

  private static Deadline deadline(Request request) {
    return Deadline.ofRequest(
        request.hasWrite()
            ? request.getWrite().getTimeoutMs()
            : request.getRead().getOptions().getTimeoutMs());
  }

  /** On any thread. */
  private void finishRead(Admitted admitted, ReadReply reply, @Nullable Throwable failure) {
    long id = admitted.request().getId();
    finish(failure == null ? read(id, reply) : failed(id, failure), admitted.memory());
    readsInFlight.decrementAndGet();
    pump.signal();
  }

  /** On any thread. */
  private void finish(Reply reply, RequestMemory.Reservation memory) {
    answer(reply, memory); // first: when nothing is in flight, every answer is in the queue
    inFlight.decrementAndGet();
    pump.signal();
  }

  private void answer(Reply reply, RequestMemory.Reservation memory) {
    Answer answer = new Answer(reply, reply.getSerializedSize(), memory);
    memory.resize(reply.hasRead() ? Math.max(memory.bytes(), answer.size()) : answer.size());
    unreadBytes.addAndGet(answer.size());
    answers.add(answer);
    pump.signal();
  }

  private static Reply written(long id, WriteReply reply) {
    return Reply.newBuilder().setId(id).setWrite(reply).build();
  }

  private Reply read(long id, ReadReply reply) {
    int size = reply.getSerializedSize();
    if (!reply.hasScan()) { // a page says nothing of how large gets are
      expectedReadBytes.accumulateAndGet(size, (mean, latest) -> mean + (latest - mean) / 8);
    }
    return unreadBytes.get() + size <= MAX_UNREAD_BYTES
        ? Reply.newBuilder().setId(id).setRead(reply).build()
        : failed(id, overloaded(MAX_UNREAD_BYTES + " bytes of replies are unread on this stream"));
  }

  private Reply failed(long id, Throwable failure) {
    return Reply.newBuilder().setId(id).setError(errors.toError(failure)).build();
  }

  private static RequestException overloaded(String message) {
    return RequestException.overloaded(RETRY_AFTER_MS, message);
  }

  /** In one turn no more than a large frame: the thread may have others to serve. */
  private void send() {
    long sent = 0;
    while (frames.isReady() && (topologyChanged || !answers.isEmpty())) {
      if (sent >= FRAME_BYTES) {
        pump.signal();
        return;
      }
      ServerFrame.Builder frame = ServerFrame.newBuilder();
      if (topologyChanged) {
        topologyChanged = false; // before it is read: a change in between is told again
        Topology now = topology.current();
        if (!now.equals(told)) {
          frame.setTopology(now);
          told = now;
        }
      }
      int bytes = 0;
      for (Answer next = answers.peek();
          next != null && (bytes == 0 || bytes + next.size() <= FRAME_BYTES);
          next = answers.peek()) {
        frame.addReplies(next.reply());
        bytes += next.size();
        answers.remove().memory().close();
      }
      unreadBytes.addAndGet(-bytes);
      sent += bytes;
      unsentBytes = bytes;
      if (frame.hasTopology() || bytes > 0) {
        frames.onNext(frame.build());
      }
    }
  }
}
