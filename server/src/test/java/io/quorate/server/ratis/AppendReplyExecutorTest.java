package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.ratis.AppendReplyExecutor.ReplyDispatcher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

class AppendReplyExecutorTest {
  private final ArrayDeque<Runnable> offloaded = new ArrayDeque<>();
  private final List<Object> received = new ArrayList<>();
  private final List<Throwable> failures = new ArrayList<>();

  private final ClientCall.Listener<AppendEntriesReplyProto> replies =
      new ReplyDispatcher<>(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(AppendEntriesReplyProto reply) {
              if (reply.getMatchIndex() < 0) {
                throw new AssertionError("injected failure");
              }
              received.add(reply.getMatchIndex());
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              received.add(status.getCode());
            }
          },
          offloaded::add,
          failures::add);

  @Test
  void handlesASuccessfulReplyInline() {
    replies.onMessage(reply(AppendResult.SUCCESS, 1));
    assertEquals(List.of(1L), received);
  }

  @Test
  void offloadsTheCloseCallback() {
    replies.onClose(Status.UNAVAILABLE, new Metadata());
    assertEquals(List.of(), received);
    runOffloaded();
    assertEquals(List.of(Status.Code.UNAVAILABLE), received);
  }

  @Test
  void preservesOrderAfterARejection() {
    replies.onMessage(reply(AppendResult.INCONSISTENCY, 1));
    replies.onMessage(reply(AppendResult.SUCCESS, 2));
    assertEquals(List.of(), received);
    runOffloaded();
    assertEquals(List.of(1L, 2L), received);

    replies.onMessage(reply(AppendResult.SUCCESS, 3));
    assertEquals(List.of(1L, 2L, 3L), received);
  }

  @Test
  void reportsAnOffloadedFailureAndRunsLaterCallbacks() {
    replies.onMessage(reply(AppendResult.INCONSISTENCY, -1));
    replies.onClose(Status.CANCELLED, new Metadata());
    runOffloaded();
    assertEquals(1, failures.size());
    assertEquals(List.of(Status.Code.CANCELLED), received);
  }

  private void runOffloaded() {
    while (!offloaded.isEmpty()) {
      offloaded.remove().run();
    }
  }

  private static AppendEntriesReplyProto reply(AppendResult result, long matchIndex) {
    return AppendEntriesReplyProto.newBuilder().setResult(result).setMatchIndex(matchIndex).build();
  }
}
