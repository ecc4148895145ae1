package io.quorate.server.api;

import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteRequest;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The context of a request: its deadline, its caller, its memory reservation and its trace.
 *
 * @param memory tracks the memory that the request uses; the gRPC or HTTP server releases the
 *     reservation once the reply is sent
 * @param linger how long the leader may delay the request's writes, so that they share a log entry
 *     with the next write. It does not change the order of writes, and is not forwarded
 * @param traceParent the trace context from the headers of an HTTP request, or null if it has none
 * @param trace the recorder of the request's phases, or null for an internal request
 * @param canceled returns whether the client has stopped waiting, which ends a read early
 * @param sink the receiver of a large range, or null if the reply must contain all records
 */
public record RequestContext(
    Deadline deadline,
    Caller caller,
    RequestMemoryLimiter.Reservation memory,
    Duration linger,
    @Nullable TraceContext traceParent,
    @Nullable RequestTrace trace,
    BooleanSupplier canceled,
    @Nullable RecordSink sink) {
  /** Creates a context for a request whose writes are not delayed. */
  public RequestContext(Deadline deadline, Caller caller, RequestMemoryLimiter.Reservation memory) {
    this(deadline, caller, memory, Duration.ZERO, null, null, () -> false, null);
  }

  /** Creates a context for a request whose memory use is not limited. */
  public RequestContext(Deadline deadline, Caller caller) {
    this(deadline, caller, RequestMemoryLimiter.unlimited());
  }

  /** Returns a context for a request that this node makes itself. */
  public static RequestContext internal(Duration timeout) {
    return new RequestContext(Deadline.after(timeout), Caller.SELF);
  }

  public RequestContext withDeadline(Deadline other) {
    return new RequestContext(other, caller, memory, linger, traceParent, trace, canceled, sink);
  }

  public RequestContext withCaller(Caller other) {
    return new RequestContext(deadline, other, memory, linger, traceParent, trace, canceled, sink);
  }

  public RequestContext withLinger(Duration other) {
    return new RequestContext(deadline, caller, memory, other, traceParent, trace, canceled, sink);
  }

  /** Returns a copy of this context with a different parent for the request's spans. */
  public RequestContext withTraceParent(TraceContext other) {
    return new RequestContext(deadline, caller, memory, linger, other, trace, canceled, sink);
  }

  public RequestContext withTrace(@Nullable RequestTrace other) {
    return new RequestContext(deadline, caller, memory, linger, traceParent, other, canceled, sink);
  }

  public RequestContext withCancellation(BooleanSupplier other) {
    return new RequestContext(deadline, caller, memory, linger, traceParent, trace, other, sink);
  }

  public RequestContext withSink(RecordSink other) {
    return new RequestContext(
        deadline, caller, memory, linger, traceParent, trace, canceled, other);
  }

  /** Runs a phase of the request on the calling thread. */
  public <T> T inPhase(RequestTrace.Phase phase, Supplier<T> work) {
    return trace == null ? work.get() : trace.run(phase, work);
  }

  /** Returns the trace of one write of the batch, or null if that write is not being traced. */
  public @Nullable RequestTrace traceOf(WriteRequest write) {
    return trace == null ? null : trace.of(write);
  }
}
