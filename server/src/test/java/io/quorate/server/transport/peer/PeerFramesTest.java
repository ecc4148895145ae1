package io.quorate.server.transport.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.CommonLog;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.LinkHello;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.TermRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.transport.rpc.Dialer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What frames between nodes say of themselves, as one sees it who sends them by hand. */
class PeerFramesTest {
  private static final GroupFrames OURS = GroupFrames.of(FakeGroup.GROUP);
  private static final GroupFrames OTHERS = GroupFrames.of("00000000-0000-0000-0000-000000000001");

  private final TestPeerServer server = new TestPeerServer(new FakeGroup("b", "a", "b").leads(7));
  private final ManagedChannel channel = Dialer.plaintext().dial(server.address());
  private final List<LinkFrame> answers = new CopyOnWriteArrayList<>();
  private final StreamObserver<LinkFrame> link =
      NodeGrpc.newStub(channel)
          .link(
              new StreamObserver<>() {
                @Override
                public void onNext(LinkFrame frame) {
                  answers.add(frame);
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

  private LinkFrame answer(LinkFrame frame) {
    int before = answers.size();
    link.onNext(frame);
    await().until(() -> answers.size() > before);
    return answers.getLast();
  }

  private static LinkFrame.Builder hello() {
    return LinkFrame.newBuilder()
        .setHello(LinkHello.newBuilder().setGroupId(FakeGroup.GROUP).setFrom("a").setTo("b"));
  }

  private static LinkFrame.Builder term(long id) {
    return LinkFrame.newBuilder().setId(id).setTermRequest(TermRequest.getDefaultInstance());
  }

  @Test
  void eachAnswerNamesItsGroupAndProtocol() {
    for (LinkFrame answer : List.of(answer(OURS.sign(hello())), answer(OURS.sign(term(1))))) {
      assertEquals(GroupIdCodec.bytes(FakeGroup.GROUP), answer.getGroupId());
      assertEquals(1, answer.getProtocol());
    }
  }

  @Test
  void framesOfOlderNodesNameNoneAndAreTaken() {
    assertEquals("b", answer(hello().build()).getHello().getFrom());
    assertEquals(7, answer(term(1).build()).getTerm().getTerm());
  }

  @Test
  void aFrameForAnotherGroupIsAnsweredSoWhateverItIs() {
    answer(OURS.sign(hello()));
    LinkFrame refused = answer(OTHERS.sign(term(3)));
    assertEquals(3, refused.getId());
    assertEquals(ErrorCode.WRONG_CLUSTER, refused.getError().getCode());
    assertEquals(Outcome.NOT_APPLIED, refused.getError().getOutcome());
    var news = LinkFrame.newBuilder().setCommonLog(CommonLog.newBuilder().setMatchIndex(5));
    assertEquals(ErrorCode.WRONG_CLUSTER, answer(OTHERS.sign(news)).getError().getCode());
    assertEquals(List.of(), server.commonLogs);
    assertEquals(7, answer(OURS.sign(term(4))).getTerm().getTerm(), "the link goes on");
  }

  @Test
  void aProtocolThatIsNotKnownIsRefused() {
    answer(OURS.sign(hello()));
    var newer = OURS.sign(term(1)).toBuilder().setProtocol(2).build();
    assertEquals(ErrorCode.INVALID_ARGUMENT, answer(newer).getError().getCode());
    var damaged = term(2).setGroupId(ByteString.copyFromUtf8("?")).build();
    assertEquals(ErrorCode.WRONG_CLUSTER, answer(damaged).getError().getCode());
  }
}
