package io.quorate.client.internal;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.MultiGet;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteRequest;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Builds the protobuf request for each attempt of a client call. */
final class RequestEncoder {
  private static final long MAX_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The maximum size of a request. It is below gRPC's 4 MiB message limit, because an oversized
   * message would make the server close the stream that all calls share.
   */
  static final int MAX_REQUEST_BYTES = (4 << 20) - (64 << 10);

  private RequestEncoder() {}

  /**
   * Returns the serialized size of the request in bytes, excluding a few bytes of session fields.
   */
  static int size(Request request) {
    if (request instanceof Request.Write write) {
      return write.operation().getSerializedSize();
    } else if (request instanceof Request.Read read) {
      return read.request().getSerializedSize();
    } else if (request instanceof Request.Page page) {
      return page.request().getSerializedSize();
    }
    return 0;
  }

  static io.quorate.proto.v1.Request request(CallAttempt attempt, long now) {
    var request = io.quorate.proto.v1.Request.newBuilder().setId(attempt.id());
    var call = attempt.call;
    var timeoutMs = timeoutMs(call.scope.deadline() - now);
    var trace = call.span == null ? null : call.span.context();
    if (call.request instanceof Request.Write write) {
      request.setWrite(write(write, call, timeoutMs, trace));
    } else if (call.request instanceof Request.Read read) {
      request.setRead(read(read.request(), timeoutMs, trace));
    } else if (call.request instanceof Request.Page page) {
      request.setRead(read(page.request(), timeoutMs, trace));
    } else {
      throw new AssertionError("a connection request cannot be sent to a node");
    }
    return request.build();
  }

  private static WriteRequest write(
      Request.Write write, Call call, int timeoutMs, @Nullable TraceContext trace) {
    var request = WriteRequest.newBuilder().setOperation(write.operation()).setTimeoutMs(timeoutMs);
    var concern = write.concern();
    var committed = ProtoEncoder.COMMITTED.equals(concern);
    request.setAcceptTentative(write.operation().hasPut() && !committed);
    if (concern != null && !committed) {
      request.setConcern(concern);
    }
    if (trace != null) {
      request.setTrace(trace);
    }
    var session = call.session;
    if (session != null) {
      request
          .setSessionId(session.id())
          .setSequence(call.sequence)
          .setAcknowledged(session.acknowledged());
    }
    return request.build();
  }

  private static ReadRequest read(ReadRequest read, int timeoutMs, @Nullable TraceContext trace) {
    var request =
        read.toBuilder().setOptions(read.getOptions().toBuilder().setTimeoutMs(timeoutMs));
    if (trace != null) {
      request.setTrace(trace);
    }
    return request.build();
  }

  /**
   * Returns the timeout to send to the server. It is slightly shorter than the client's, so that
   * the server's more informative error arrives before the client times out.
   */
  private static int timeoutMs(long remainingNanos) {
    var serverNanos = remainingNanos - Math.min(MAX_MARGIN_NANOS, remainingNanos / 10);
    return (int)
        Math.min(Integer.MAX_VALUE, Math.max(1, TimeUnit.NANOSECONDS.toMillis(serverNanos)));
  }

  /**
   * Returns a liveness probe: an eventually consistent read, which any running node serves
   * immediately.
   */
  static io.quorate.proto.v1.Request ping(long id) {
    return io.quorate.proto.v1.Request.newBuilder()
        .setId(id)
        .setRead(
            ReadRequest.newBuilder()
                .setOptions(ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL))
                .setMultiGet(MultiGet.getDefaultInstance()))
        .build();
  }
}
