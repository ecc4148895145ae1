package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.raft.ratis.AcknowledgementThreads.Replies;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

class AcknowledgementThreadsTest {
  private final ArrayDeque<Runnable> aside = new ArrayDeque<>();
  private final List<Object> taken = new ArrayList<>();
  private final List<Throwable> failures = new ArrayList<>();

  private final ClientCall.Listener<AppendEntriesReplyProto> replies =
      new Replies<>(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(AppendEntriesReplyProto reply) {
              if (reply.getMatchIndex() < 0) {
                throw new AssertionError("of the test");
              }
              taken.add(reply.getMatchIndex());
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              taken.add(status.getCode());
            }
          },
          aside::add,
          failures::add);

  @Test
  void aSuccessIsTakenAtOnce() {
    replies.onMessage(reply(AppendResult.SUCCESS, 1));
    assertEquals(List.of(1L), taken);
  }

  @Test
  void theEndIsNot() {
    replies.onClose(Status.UNAVAILABLE, new Metadata());
    assertEquals(List.of(), taken);
    runAside();
    assertEquals(List.of(Status.Code.UNAVAILABLE), taken);
  }

  @Test
  void whatFollowsARefusalDoesNotOvertakeIt() {
    replies.onMessage(reply(AppendResult.INCONSISTENCY, 1));
    replies.onMessage(reply(AppendResult.SUCCESS, 2));
    assertEquals(List.of(), taken);
    runAside();
    assertEquals(List.of(1L, 2L), taken);

    replies.onMessage(reply(AppendResult.SUCCESS, 3));
    assertEquals(List.of(1L, 2L, 3L), taken);
  }

  @Test
  void aFailureAsideIsToldAndEndsNothingElse() {
    replies.onMessage(reply(AppendResult.INCONSISTENCY, -1));
    replies.onClose(Status.CANCELLED, new Metadata());
    runAside();
    assertEquals(1, failures.size());
    assertEquals(List.of(Status.Code.CANCELLED), taken);
  }

  private void runAside() {
    while (!aside.isEmpty()) {
      aside.remove().run();
    }
  }

  private static AppendEntriesReplyProto reply(AppendResult result, long matchIndex) {
    return AppendEntriesReplyProto.newBuilder().setResult(result).setMatchIndex(matchIndex).build();
  }
}
