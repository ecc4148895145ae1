package io.quorate.server.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.MinMatchIndex;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerHello;
import io.quorate.proto.internal.v1.TermRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.rpc.Dialer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Sends handcrafted node-to-node messages to test that the receiver validates their Raft group ID
 * and protocol version.
 */
class PeerFramesTest {
  private static final PeerFrameHeaderCodec OWN_GROUP = PeerFrameHeaderCodec.of(FakeGroup.GROUP);
  private static final PeerFrameHeaderCodec OTHER_GROUP =
      PeerFrameHeaderCodec.of("00000000-0000-0000-0000-000000000001");

  private final TestPeerServer server =
      new TestPeerServer(new FakeGroup("b", "a", "b").becomeLeader(7));
  private final ManagedChannel channel = Dialer.plaintext().dial(server.address());
  private final List<PeerFrame> responses = new CopyOnWriteArrayList<>();
  private final StreamObserver<PeerFrame> stream =
      NodeGrpc.newStub(channel)
          .peerStream(
              new StreamObserver<>() {
                @Override
                public void onNext(PeerFrame frame) {
                  responses.add(frame);
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {}
              });

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  private PeerFrame exchange(PeerFrame frame) {
    int before = responses.size();
    stream.onNext(frame);
    await().until(() -> responses.size() > before);
    return responses.getLast();
  }

  private static PeerFrame.Builder hello() {
    return PeerFrame.newBuilder()
        .setHello(PeerHello.newBuilder().setGroupId(FakeGroup.GROUP).setFrom("a").setTo("b"));
  }

  private static PeerFrame.Builder term(long id) {
    return PeerFrame.newBuilder().setId(id).setTermRequest(TermRequest.getDefaultInstance());
  }

  @Test
  void everyResponseCarriesTheGroupIdAndProtocolVersion() {
    for (PeerFrame response :
        List.of(exchange(OWN_GROUP.stamp(hello())), exchange(OWN_GROUP.stamp(term(1))))) {
      assertEquals(GroupIdCodec.bytes(FakeGroup.GROUP), response.getGroupId());
      assertEquals(1, response.getProtocol());
    }
  }

  @Test
  void rejectsAFrameWithoutAGroupId() {
    exchange(OWN_GROUP.stamp(hello()));
    assertEquals(ErrorCode.WRONG_CLUSTER, exchange(term(1).build()).getError().getCode());
  }

  @Test
  void rejectsRequestsAndNotificationsForAnotherGroup() {
    exchange(OWN_GROUP.stamp(hello()));
    PeerFrame rejected = exchange(OTHER_GROUP.stamp(term(3)));
    assertEquals(3, rejected.getId());
    assertEquals(ErrorCode.WRONG_CLUSTER, rejected.getError().getCode());
    assertEquals(Outcome.NOT_APPLIED, rejected.getError().getOutcome());
    var notification =
        PeerFrame.newBuilder().setMinMatchIndex(MinMatchIndex.newBuilder().setMatchIndex(5));
    assertEquals(
        ErrorCode.WRONG_CLUSTER, exchange(OTHER_GROUP.stamp(notification)).getError().getCode());
    assertEquals(List.of(), server.minMatchIndexes);
    assertEquals(
        7, exchange(OWN_GROUP.stamp(term(4))).getTerm().getTerm(), "the stream should stay open");
  }

  @Test
  void rejectsAnUnknownProtocolVersion() {
    exchange(OWN_GROUP.stamp(hello()));
    var newer = OWN_GROUP.stamp(term(1)).toBuilder().setProtocol(2).build();
    assertEquals(ErrorCode.INVALID_ARGUMENT, exchange(newer).getError().getCode());
    var malformed = term(2).setGroupId(ByteString.copyFromUtf8("?")).build();
    assertEquals(ErrorCode.WRONG_CLUSTER, exchange(malformed).getError().getCode());
  }
}
