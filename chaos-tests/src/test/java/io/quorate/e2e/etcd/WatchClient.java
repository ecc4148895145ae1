package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.grpc.Channel;
import io.grpc.stub.BlockingClientCall;
import io.quorate.etcd.proto.WatchGrpc;
import io.quorate.etcd.proto.WatchRequest;
import io.quorate.etcd.proto.WatchResponse;
import io.quorate.server.rpc.BlockingCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A call of etcd's Watch service, which accepts responses only while the test reads them. */
record WatchClient(BlockingClientCall<WatchRequest, WatchResponse> call) implements AutoCloseable {
  WatchClient(Channel channel) {
    this(
        WatchGrpc.newBlockingV2Stub(channel)
            .withWaitForReady()
            .withDeadlineAfter(5, TimeUnit.MINUTES)
            .watch());
  }

  void send(String request) {
    assertDoesNotThrow(() -> call.write(TextFormat.parse(request, WatchRequest.class)));
  }

  WatchResponse next() {
    return assertDoesNotThrow(() -> call.read());
  }

  WatchResponse create(String fields) {
    send("create_request {" + fields + "}");
    WatchResponse reply = next();
    assertTrue(reply.getCreated() && !reply.getCanceled(), reply::toString);
    return reply;
  }

  /** Returns the reason for which a watch is refused. */
  String refusal(String fields) {
    send("create_request {" + fields + "}");
    WatchResponse reply = next();
    assertTrue(reply.getCreated() && reply.getCanceled(), reply::toString);
    assertEquals(-1, reply.getWatchId());
    return reply.getCancelReason();
  }

  /** Returns the compaction revision with which a new watch is canceled. */
  long compaction(String fields) {
    long id = create(fields).getWatchId();
    WatchResponse reply = next();
    assertTrue(reply.getCanceled() && reply.getWatchId() == id, reply::toString);
    return reply.getCompactRevision();
  }

  /** Requests progress, and returns the responses that precede the reply. */
  List<WatchResponse> drain() {
    send("progress_request {}");
    var responses = new ArrayList<WatchResponse>();
    for (var response = next(); response.getWatchId() != -1; response = next()) {
      assertFalse(response.getCanceled(), response::toString);
      responses.add(response);
    }
    return responses;
  }

  List<Long> drainRevisions() {
    return drain().stream()
        .flatMap(response -> response.getEventsList().stream())
        .map(event -> event.getKv().getModRevision())
        .toList();
  }

  @Override
  public void close() {
    BlockingCalls.cancel(call);
  }
}
