package io.quorate.server.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests how peer "new" checks the recipient of incoming Raft requests after it has taken over the
 * address of peer "old".
 */
class RaftRecipientInterceptorTest {
  /** A Raft method descriptor. Any would do, because the check reads only the service name. */
  @SuppressWarnings("unchecked")
  private static final MethodDescriptor<Object, Object> ANY =
      (MethodDescriptor<Object, Object>)
          (MethodDescriptor<?, ?>) RaftServerProtocolServiceGrpc.getAppendEntriesMethod();

  private boolean running = true;
  private final RaftRecipientInterceptor filter =
      new RaftRecipientInterceptor(
          "new", group -> running ? Optional.of(List.of()) : Optional.empty());
  private final List<String> received = new ArrayList<>();
  private final RecordedCall call = new RecordedCall();
  private final ServerCall.Listener<Object> stream =
      filter.interceptCall(call, new Metadata(), (_, _) -> new Service());

  /**
   * Stands in for the Ratis gRPC service, and records the callbacks that the interceptor lets
   * through.
   */
  private final class Service extends ServerCall.Listener<Object> {
    @Override
    public void onMessage(Object message) {
      received.add(message.getClass().getSimpleName());
    }

    @Override
    public void onHalfClose() {
      received.add("half-closed");
    }

    @Override
    public void onCancel() {
      received.add("cancelled");
    }
  }

  private static final class RecordedCall extends ServerCall<Object, Object> {
    @Nullable Status closed;

    @Override
    public void close(Status status, Metadata trailers) {
      closed = status;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(Object message) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Object, Object> getMethodDescriptor() {
      return ANY;
    }
  }

  private static RaftRpcRequestProto.Builder to(String peer) {
    return RaftRpcRequestProto.newBuilder().setReplyId(ByteString.copyFromUtf8(peer));
  }

  private static AppendEntriesRequestProto append(String peer, int entries) {
    AppendEntriesRequestProto.Builder append =
        AppendEntriesRequestProto.newBuilder().setServerRequest(to(peer));
    for (int i = 0; i < entries; i++) {
      append.addEntries(LogEntryProto.newBuilder().setIndex(i));
    }
    return append.build();
  }

  private static List<Object> requests(String peer) {
    return List.of(
        append(peer, 1),
        RequestVoteRequestProto.newBuilder().setServerRequest(to(peer)).build(),
        InstallSnapshotRequestProto.newBuilder().setServerRequest(to(peer)).build(),
        StartLeaderElectionRequestProto.newBuilder().setServerRequest(to(peer)).build(),
        ReadIndexRequestProto.newBuilder().setServerRequest(to(peer)).build());
  }

  @Test
  void forwardsRequestsAddressedToThisPeer() {
    requests("new").forEach(stream::onMessage);
    stream.onHalfClose();
    assertEquals(
        List.of(
            "AppendEntriesRequestProto",
            "RequestVoteRequestProto",
            "InstallSnapshotRequestProto",
            "StartLeaderElectionRequestProto",
            "ReadIndexRequestProto",
            "half-closed"),
        received);
    assertNull(call.closed);
  }

  @Test
  void rejectsEveryRequestTypeAddressedToAnotherPeer() {
    for (Object request : requests("old")) {
      received.clear();
      RecordedCall rejected = new RecordedCall();
      ServerCall.Listener<Object> one =
          filter.interceptCall(rejected, new Metadata(), (_, _) -> new Service());
      one.onMessage(request);
      assertEquals(List.of(), received, request.getClass().getSimpleName());
      Status status = rejected.closed;
      assertTrue(status != null && status.getCode() == Status.Code.FAILED_PRECONDITION);
      assertEquals("this is peer new, not old", status.getDescription());
    }
  }

  @Test
  void ignoresFurtherEventsOnARejectedStream() {
    stream.onMessage(append("old", 1));
    stream.onMessage(append("new", 1));
    stream.onHalfClose();
    stream.onCancel();
    assertEquals(List.of(), received);
  }

  @Test
  void cancelsAStreamOnItsFirstMisaddressedRequest() {
    stream.onMessage(append("new", 0));
    stream.onMessage(append("old", 0));
    assertEquals(List.of("AppendEntriesRequestProto", "cancelled"), received);
  }

  @Test
  void rejectsRequestsWhileTheDivisionIsStarting() {
    running = false;
    for (Object request : requests("new")) {
      RecordedCall rejected = new RecordedCall();
      filter.interceptCall(rejected, new Metadata(), (_, _) -> new Service()).onMessage(request);
      assertTrue(rejected.closed != null && rejected.closed.getCode() == Status.Code.UNAVAILABLE);
    }
    assertEquals(List.of(), received);
    running = true;
    stream.onMessage(append("new", 1));
    assertEquals("AppendEntriesRequestProto", received.getLast());
  }

  @Test
  void passesACallThroughTheInterceptorsOfItsGroup() {
    var one = RaftGroupIdProto.newBuilder().setId(ByteString.copyFromUtf8("one"));
    var groups =
        new RaftRecipientInterceptor(
            "new",
            group -> Optional.of(List.of(new Named(group.toStringUtf8()), new Named("last"))));
    groups
        .interceptCall(call, new Metadata(), (_, _) -> new Service())
        .onMessage(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(to("new").setRaftGroupId(one))
                .build());
    assertEquals(List.of("last", "one", "RequestVoteRequestProto"), received);
  }

  private final class Named implements ServerInterceptor {
    private final String name;

    Named(String name) {
      this.name = name;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> filtered, Metadata headers, ServerCallHandler<Q, R> next) {
      received.add(name);
      return next.startCall(filtered, headers);
    }
  }
}
