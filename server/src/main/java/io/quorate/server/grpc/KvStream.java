package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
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
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.Priority;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.TopologySource;
import io.quorate.server.api.WriteApi;
import io.quorate.server.concurrent.CoalescingSerialTask;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves one client's bidirectional stream of key-value requests.
 *
 * <pre>
 * request frame ──► backlog ──► writes / reads ──► reply queue ──► reply frames
 * </pre>
 *
 * <p>Backpressure: the next request is dispatched only while queued replies plus the replies
 * expected from in-flight requests total less than {@link #SLOW_READER_BYTES}. The size of read
 * replies is estimated from recent reads on this stream. The next frame is requested only when the
 * backlog is empty. The server therefore stops reading from a client that does not read its
 * replies, and HTTP/2 flow control blocks that client.
 *
 * <p>Batching: replies that complete while the transport is busy are sent in one frame, so a busy
 * stream batches automatically and an idle stream adds no delay.
 *
 * <p>All processing happens in {@code step()}, on the connection's event loop. Completing a request
 * only queues its reply and schedules a step. That step runs as a separate task, so all replies
 * that one task completes are sent together.
 */
final class KvStream implements StreamObserver<ByteString> {
  /** The maximum number of in-flight requests per stream. Further requests fail with OVERLOADED. */
  static final int MAX_IN_FLIGHT = 10_000;

  /**
   * The backpressure threshold, in bytes. The stream stops processing requests once its unsent
   * replies, plus the estimated replies to in-flight requests, reach this size.
   */
  static final long SLOW_READER_BYTES = 8 << 20;

  /**
   * The maximum total size of queued replies. A read whose reply would exceed it fails with
   * OVERLOADED, which can happen if many large reads were in flight concurrently.
   */
  static final long MAX_UNREAD_BYTES = 32 << 20;

  /**
   * The estimated size of the reply to a write that returns stored values. The estimate counts
   * toward the stream's backpressure limit before the write runs, because a reply cannot be dropped
   * once the write has taken effect.
   */
  static final int RETURNED_VALUES_ESTIMATE_BYTES = 32 << 10;

  /** The maximum size of a reply frame. A single larger reply is sent in a frame of its own. */
  static final int FRAME_BYTES = 1 << 20;

  private static final int RETRY_AFTER_MS = 20;
  private static final int INITIAL_READ_ESTIMATE_BYTES = 1 << 10;

  /**
   * The maximum number of gets that are served as one batch. Gets are batched if they arrive in the
   * same frame with the same read options. Batches are limited because one get that waits for the
   * disk delays the others.
   */
  static final int MAX_GET_BATCH = 64;

  /**
   * A reply that waits to be sent. It keeps its request's memory reservation until it is handed to
   * the transport.
   */
  private record QueuedReply(Reply reply, int size, RequestMemoryLimiter.Reservation memory) {}

  /** A decoded request and the memory that is reserved for it until its reply is sent. */
  private record Admitted(Request request, RequestMemoryLimiter.Reservation memory) {}

  private final ServerCallStreamObserver<ServerFrame> frames;
  final Ticket ticket;
  private final WriteApi writes;
  private final ReadApi reads;
  private final TopologySource topology;
  private final GrpcErrorMapper errors;
  private final Consumer<KvStream> onClose;
  private final Executor loop;
  private final CoalescingSerialTask task;

  /**
   * The memory that is reserved for two buffers: the request message that is being processed, and
   * the last reply message, until gRPC has sent it.
   */
  private final RequestMemoryLimiter.Reservation buffers;

  /** The IDs of the reads in flight that may take long, except those that were canceled. */
  private final Set<Long> longReads = ConcurrentHashMap.newKeySet();

  private final Queue<QueuedReply> replyQueue = new ConcurrentLinkedQueue<>();
  private final AtomicLong unreadBytes = new AtomicLong();
  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicInteger readsInFlight = new AtomicInteger();
  private final AtomicInteger returningInFlight = new AtomicInteger();
  private final AtomicInteger expectedReadBytes = new AtomicInteger(INITIAL_READ_ESTIMATE_BYTES);

  /**
   * The message from the client that is waiting to be processed by {@code step()}, or null if there
   * is none.
   */
  private volatile @Nullable ByteString receivedFrame;

  private volatile boolean topologyChanged = true;
  private volatile boolean draining;
  private volatile boolean halfClosed;
  private volatile boolean cancelled;
  private volatile @Nullable RequestException aborted;

  // The following fields need no lock, because only step() accesses them, on the connection's
  // event loop.
  private final List<Admitted> pendingWrites = new ArrayList<>();
  private final List<Admitted> pendingGets = new ArrayList<>();
  private CodedInputStream backlog = ByteString.EMPTY.newCodedInput();
  private @Nullable ByteString nextRequest;
  private long frameBytes;
  private int unsentBytes;
  private boolean frameRequested;
  private boolean closed;
  private TopologySource.@Nullable Subscription subscription;
  private @Nullable Topology lastSentTopology;

  /**
   * Creates the handler for one client stream.
   *
   * @param loop the connection's event loop, which runs the stream's tasks sequentially
   */
  KvStream(
      ServerCallStreamObserver<ServerFrame> frames,
      Executor loop,
      Ticket ticket,
      WriteApi writes,
      ReadApi reads,
      TopologySource topology,
      GrpcErrorMapper errors,
      Consumer<KvStream> onClose) {
    this.frames = frames;
    this.writes = writes;
    this.reads = reads;
    this.loop = loop;
    this.ticket = ticket;
    this.buffers = ticket.openMemory();
    this.task = new CoalescingSerialTask(loop, this::step);
    this.topology = topology;
    this.errors = errors;
    this.onClose = onClose;
  }

  /**
   * Registers this stream's gRPC callbacks, which gRPC allows only while the call is starting.
   * Requests are processed from the first onReady event onward.
   */
  void open() {
    frames.disableAutoRequest();
    frames.setOnReadyHandler(task::signalInline);
    frames.setOnCancelHandler(this::cancel);
  }

  /** Closes the stream with an error, without replying to in-flight requests. */
  void abort(RequestException reason) {
    // Override the outcome with UNKNOWN, because in-flight writes may still be applied.
    aborted = reason.withOutcome(Outcome.UNKNOWN);
    task.signal();
  }

  /**
   * Rejects new requests, and closes the stream after the replies to all in-flight requests have
   * been sent.
   */
  void drain() {
    draining = true;
    task.signal();
  }

  @Override
  public void onNext(ByteString frame) {
    // This assignment never overwrites an unprocessed message, because the stream requests only
    // one message at a time from gRPC.
    receivedFrame = frame;
    task.signalInline();
  }

  @Override
  public void onError(Throwable failure) {
    cancel();
  }

  @Override
  public void onCompleted() {
    halfClosed = true;
    task.signalInline();
  }

  private void cancel() {
    cancelled = true;
    task.signal();
  }

  private void step() {
    if (closed) {
      dropReplies();
    } else if (cancelled) {
      close();
    } else {
      try {
        RequestException reason = aborted;
        if (reason != null) {
          throw reason;
        }
        process();
        if (!closed) {
          accountForBuffers();
        }
      } catch (RuntimeException | OutOfMemoryError e) {
        // Netty would only log a lack of direct memory, and the stream would hang. The error mapper
        // treats it as fatal, like a lack of heap.
        close();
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

  private void process() {
    if (subscription == null) {
      subscription = topology.onChange(this::topologyChanged);
    }
    send();
    // Check whether the client has finished sending before taking the next message. In the
    // opposite order, the client's last message could be missed.
    boolean noMoreFrames = halfClosed;
    takeFrame();
    if (nextRequest != null) {
      dispatchBacklog();
    }
    if (nextRequest != null || !readerKeepsUp()) {
      // The client is not reading its replies fast enough. Processing resumes when gRPC can send
      // more data.
      return;
    }
    if ((noMoreFrames || draining) && inFlight.get() == 0 && replyQueue.isEmpty()) {
      close();
      frames.onCompleted();
    } else if (!frameRequested && !noMoreFrames) {
      frameRequested = true;
      frames.request(1);
    }
  }

  private void dispatchBacklog() {
    try {
      while (nextRequest != null && readerKeepsUp()) {
        admit(nextRequest);
        nextRequest = RequestDecoder.nextRequest(backlog);
      }
    } finally {
      // Execute the requests that were already decoded, even if a later request in the message is
      // malformed. Otherwise their memory reservations would never be released.
      flushWrites();
      flushGets();
    }
    if (nextRequest == null) {
      backlog = ByteString.EMPTY.newCodedInput();
    }
  }

  /** Dispatches or rejects a request. */
  private void admit(ByteString encoded) {
    RequestMemoryLimiter.Reservation memory = ticket.openMemory();
    try {
      if (draining) {
        throw RequestException.unavailable("this node is shutting down");
      }
      if (inFlight.get() >= MAX_IN_FLIGHT && inFlight.get() >= maxInFlight(encoded)) {
        throw overloaded(
            MAX_IN_FLIGHT + " requests are already in flight on this stream; retry later");
      }
      Request request =
          RequestDecoder.decode(encoded, Request.getDefaultInstance(), ticket, memory);
      if (request.getKindCase() == Request.KindCase.KIND_NOT_SET) {
        throw RequestException.invalid(
            "the request is empty, or its type is not supported by this version");
      }
      ticket.acceptRequest();
      dispatch(new Admitted(request, memory));
    } catch (RequestException e) {
      memory.close();
      ticket.countIfLimited(e);
      enqueueReply(errorReply(RequestDecoder.id(encoded), e), memory);
    }
  }

  private static int maxInFlight(ByteString request) {
    Priority priority = RequestDecoder.priority(request, Request.getDefaultInstance());
    return priority == Priority.URGENT ? 2 * MAX_IN_FLIGHT : MAX_IN_FLIGHT;
  }

  private void takeFrame() {
    ByteString frame = receivedFrame;
    if (frame != null) {
      receivedFrame = null;
      frameRequested = false;
      frameBytes = frame.size();
      if (!longReads.isEmpty()) {
        RequestDecoder.forEachCanceledId(frame, longReads::remove);
      }
      backlog = frame.newCodedInput();
      backlog.enableAliasing(true);
      nextRequest = RequestDecoder.nextRequest(backlog);
    }
  }

  private void close() {
    closed = true;
    longReads.clear();
    backlog = ByteString.EMPTY.newCodedInput();
    nextRequest = null;
    buffers.close();
    dropReplies();
    if (subscription != null) {
      subscription.close();
    }
    onClose.accept(this);
  }

  private void dropReplies() {
    for (QueuedReply next = replyQueue.poll(); next != null; next = replyQueue.poll()) {
      next.memory().close();
    }
  }

  private void topologyChanged() {
    topologyChanged = true;
    task.signal();
  }

  private boolean readerKeepsUp() {
    long expected =
        (long) readsInFlight.get() * expectedReadBytes.get()
            + (long) returningInFlight.get() * RETURNED_VALUES_ESTIMATE_BYTES;
    return unreadBytes.get() + expected < SLOW_READER_BYTES;
  }

  private void dispatch(Admitted admitted) {
    Request request = admitted.request();
    inFlight.incrementAndGet();
    if (request.hasWrite()) {
      if (returnsValues(request)) {
        returningInFlight.incrementAndGet();
      }
      pendingWrites.add(admitted);
      return;
    }
    if (ReadApi.mayTakeLong(request.getRead())) {
      dispatchLongRead(admitted);
      return;
    }
    readsInFlight.incrementAndGet();
    if (request.getRead().hasGet()) {
      if (pendingGets.size() >= MAX_GET_BATCH
          || !(pendingGets.isEmpty()
              || hasSameReadOptions(pendingGets.getFirst().request(), request))) {
        flushGets();
      }
      pendingGets.add(admitted);
    } else {
      NodeThreads.whenDone(
          AsyncCalls.call(() ->
              reads.read(request.getRead(), requestContext(List.of(admitted), admitted.memory()))),
          (reply, failure) -> finishRead(admitted, reply, failure));
    }
  }

  /** Such a read causes no backpressure while it runs, or it would delay the client's renewals. */
  private void dispatchLongRead(Admitted admitted) {
    long id = admitted.request().getId();
    longReads.add(id);
    RequestContext context =
        requestContext(List.of(admitted), admitted.memory())
            .withCancellation(() -> !longReads.contains(id));
    NodeThreads.whenDone(
        AsyncCalls.call(() -> reads.read(admitted.request().getRead(), context)),
        (reply, failure) -> {
          longReads.remove(id);
          finish(
              failure == null ? readReply(id, reply) : errorReply(id, failure), admitted.memory());
        });
  }

  private static boolean returnsValues(Request write) {
    return WriteApi.returnsValues(write.getWrite().getOperation());
  }

  private static boolean hasSameReadOptions(Request get, Request other) {
    ReadOptions options = get.getRead().getOptions();
    ReadOptions otherOptions = other.getRead().getOptions();
    return options.getConsistency() == otherOptions.getConsistency()
        && options.getMaxStalenessMs() == otherOptions.getMaxStalenessMs()
        && options.getToken().equals(otherOptions.getToken())
        && options.hasToken() == otherOptions.hasToken();
  }

  private void flushWrites() {
    if (pendingWrites.isEmpty()) {
      return;
    }
    List<Admitted> batch = List.copyOf(pendingWrites);
    pendingWrites.clear();
    List<WriteRequest> requests =
        batch.stream().map(admitted -> admitted.request().getWrite()).toList();
    var replies =
        AsyncCalls.callAll(
            requests.size(),
            () ->
                writes.writeAll(
                    requests, requestContext(batch, RequestMemoryLimiter.unlimited()), loop));
    for (int i = 0; i < replies.size(); i++) {
      long id = batch.get(i).request().getId();
      boolean returning = returnsValues(batch.get(i).request());
      RequestMemoryLimiter.Reservation memory = batch.get(i).memory();
      NodeThreads.whenDone(
          replies.get(i),
          (reply, failure) -> {
            if (returning) {
              returningInFlight.decrementAndGet();
            }
            finish(failure == null ? writeReply(id, reply) : errorReply(id, failure), memory);
          });
    }
  }

  private void flushGets() {
    if (pendingGets.isEmpty()) {
      return;
    }
    List<Admitted> batch = List.copyOf(pendingGets);
    pendingGets.clear();
    List<ReadRequest> requests =
        batch.stream().map(admitted -> admitted.request().getRead()).toList();
    // Use a temporary memory reservation for all values of the batch while they are being read.
    // Afterward, each value counts toward the reservation of its own request.
    RequestMemoryLimiter.Reservation values = ticket.openMemory();
    var replies =
        AsyncCalls.callAll(
            requests.size(), () -> reads.readAll(requests, requestContext(batch, values), loop));
    for (int i = 0; i < replies.size(); i++) {
      Admitted get = batch.get(i);
      NodeThreads.whenDone(replies.get(i), (reply, failure) -> finishRead(get, reply, failure));
    }
    NodeThreads.whenDone(
        CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new)),
        (_, _) -> values.close());
  }

  /**
   * Creates the context for a batch, using the latest deadline of its requests. Clients enforce the
   * shorter deadlines themselves.
   */
  private RequestContext requestContext(
      List<Admitted> batch, RequestMemoryLimiter.Reservation memory) {
    Deadline latest = deadline(batch.getFirst().request());
    for (Admitted admitted : batch) {
      latest = latest.orLater(deadline(admitted.request()));
    }
    return new RequestContext(latest, ticket.caller(), memory);
  }

  private static Deadline deadline(Request request) {
    return Deadline.ofRequest(
        request.hasWrite()
            ? request.getWrite().getTimeoutMs()
            : request.getRead().getOptions().getTimeoutMs());
  }

  /** Completes a read by queuing its reply or error. Thread-safe. */
  private void finishRead(Admitted admitted, ReadReply reply, @Nullable Throwable failure) {
    long id = admitted.request().getId();
    if (failure == null) {
      expectedReadBytes.accumulateAndGet(
          reply.getSerializedSize(), (mean, latest) -> mean + (latest - mean) / 8);
    }
    finish(failure == null ? readReply(id, reply) : errorReply(id, failure), admitted.memory());
    readsInFlight.decrementAndGet();
    task.signal();
  }

  /** Queues the reply and removes its request from the in-flight count. Thread-safe. */
  private void finish(Reply reply, RequestMemoryLimiter.Reservation memory) {
    // Queue the reply before decrementing inFlight, so that a count of 0 means that all replies are
    // queued.
    enqueueReply(reply, memory);
    inFlight.decrementAndGet();
    task.signal();
  }

  private void enqueueReply(Reply reply, RequestMemoryLimiter.Reservation memory) {
    QueuedReply queued = new QueuedReply(reply, reply.getSerializedSize(), memory);
    memory.resize(
        reply.hasRead()
            ? Math.max(memory.bytes(), queued.size())
            : Math.max(queued.size(), WriteApi.heapBytes(reply.getWrite())));
    unreadBytes.addAndGet(queued.size());
    replyQueue.add(queued);
    task.signal();
  }

  private static Reply writeReply(long id, WriteReply reply) {
    return Reply.newBuilder().setId(id).setWrite(reply).build();
  }

  private Reply readReply(long id, ReadReply reply) {
    if (reply.getSerializedSize() > MAX_UNREAD_BYTES) {
      String message = Results.tooLarge(MAX_UNREAD_BYTES).getRejected().getMessage();
      return errorReply(
          id, RequestException.of(ErrorCode.RESULT_TOO_LARGE, Outcome.NOT_APPLIED, message));
    }
    return unreadBytes.get() + reply.getSerializedSize() <= MAX_UNREAD_BYTES
        ? Reply.newBuilder().setId(id).setRead(reply).build()
        : errorReply(
            id,
            overloaded(
                MAX_UNREAD_BYTES
                    + " bytes of replies are waiting on this stream; read them, then retry"));
  }

  private Reply errorReply(long id, Throwable failure) {
    return Reply.newBuilder().setId(id).setError(errors.toError(failure)).build();
  }

  private static RequestException overloaded(String message) {
    return RequestException.overloaded(RETRY_AFTER_MS, message);
  }

  /**
   * Sends queued replies and topology changes while the transport is ready. Yields after about
   * {@link #FRAME_BYTES}, because the event loop may serve other streams too.
   */
  private void send() {
    long sent = 0;
    while (frames.isReady() && (topologyChanged || !replyQueue.isEmpty())) {
      if (sent >= FRAME_BYTES) {
        task.signal();
        return;
      }
      ServerFrame.Builder frame = ServerFrame.newBuilder();
      if (topologyChanged) {
        // Clear the flag before reading the topology, so that a concurrent change is not lost.
        topologyChanged = false;
        Topology current = topology.current();
        if (!current.equals(lastSentTopology)) {
          frame.setTopology(current);
          lastSentTopology = current;
        }
      }
      int bytes = 0;
      for (QueuedReply next = replyQueue.peek();
          next != null && (bytes == 0 || bytes + next.size() <= FRAME_BYTES);
          next = replyQueue.peek()) {
        frame.addReplies(next.reply());
        bytes += next.size();
        replyQueue.remove().memory().close();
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
