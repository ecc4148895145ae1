package io.quorate.server.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLogger;

class DurableAppendInterceptorTest {
  private static final long TERM = 2;

  private final FakeLog log = new FakeLog();
  private final DurableAppendInterceptor appends =
      new DurableAppendInterceptor(log, NOPLogger.NOP_LOGGER);
  private final Connection connection = new Connection();

  @Test
  void forwardsAValidAcknowledgment() {
    log.add(TERM, 0, 4);
    connection.sendAppend(1, TERM, 5, 7);
    log.add(TERM, 5, 7);
    log.flushed = 7;

    AppendEntriesReplyProto reply = connection.success(1, 7);

    assertSame(reply, connection.lastSent());
  }

  @Test
  void rejectsEntriesThatWereNeverAppended() {
    log.add(TERM, 0, 4);
    connection.sendAppend(1, TERM, 5, 9);
    // A different append with the same start index adds only entries 5 to 7.
    log.add(TERM, 5, 7);
    log.flushed = 7;

    connection.success(1, 9);

    assertEquals(AppendResult.INCONSISTENCY, connection.lastSent().getResult());
    assertEquals(8, connection.lastSent().getNextIndex());
    assertEquals(-1, connection.lastSent().getMatchIndex());
  }

  @Test
  void rejectsEntriesOfAnotherTermAtTheSameIndex() {
    log.add(1, 0, 9);
    log.flushed = 9;
    connection.sendAppend(1, TERM, 5, 9);

    connection.success(1, 9);

    assertEquals(AppendResult.INCONSISTENCY, connection.lastSent().getResult());
  }

  @Test
  void rejectsAfterTheTermHasAdvanced() {
    connection.sendAppend(1, TERM, 0, 3);
    log.add(TERM, 0, 3);
    log.flushed = 3;
    log.term = TERM + 1;

    connection.success(1, 3);

    assertEquals(AppendResult.INCONSISTENCY, connection.lastSent().getResult());
  }

  @Test
  void rejectsADuplicateAppendUntilItsEntriesAreFsynced() {
    log.add(TERM, 0, 3);
    log.flushed = 1;
    connection.sendAppend(1, TERM, 0, 3);
    connection.success(1, 3);
    assertEquals(AppendResult.INCONSISTENCY, connection.lastSent().getResult());
    assertEquals(2, connection.lastSent().getNextIndex());

    log.flushed = 3;
    connection.sendAppend(2, TERM, 0, 3);
    connection.success(2, 3);
    assertEquals(AppendResult.SUCCESS, connection.lastSent().getResult());
  }

  @Test
  void reportsWhetherTheDiskKeepsUp() {
    assertTrue(appends.isDiskKeepingUp());
    log.flushed = 3;
    connection.sendAppend(1, TERM, 4, 11);
    assertTrue(appends.isDiskKeepingUp());
    connection.sendAppend(2, TERM, 12, 12);
    assertFalse(appends.isDiskKeepingUp());
    log.flushed = 4;
    assertTrue(appends.isDiskKeepingUp());
  }

  @Test
  void doesNotTrustTheFsyncedIndexWhileATruncationIsQueued() {
    log.add(1, 0, 9);
    log.flushed = 9;
    connection.sendAppend(1, TERM, 5, 6);
    log.truncateTo(5);
    log.add(TERM, 5, 6);
    // The leader resends the request on another connection before the follower has fsynced it. The
    // follower's flushed index still refers to the old entries that the request overwrites.
    Connection other = new Connection();
    other.sendAppend(1, TERM, 5, 6);
    other.success(1, 6);
    assertEquals(AppendResult.INCONSISTENCY, other.lastSent().getResult());
    assertEquals(-1, other.heartbeatMatchIndex(6));

    log.flushed = 6;
    connection.success(1, 6);
    assertEquals(AppendResult.SUCCESS, connection.lastSent().getResult());
    other.sendAppend(2, TERM, 5, 6);
    other.success(2, 6);
    assertEquals(AppendResult.SUCCESS, other.lastSent().getResult());
  }

  /** The append could otherwise truncate an entry that the heartbeat has just committed. */
  @Test
  void theFirstHeartbeatOfATermWaitsForAnAppendOfAnEarlierOne() throws InterruptedException {
    assertTrue(heartbeatWaitsForAnAppend(TERM));
    assertFalse(heartbeatWaitsForAnAppend(TERM));
    assertTrue(heartbeatWaitsForAnAppend(TERM + 1));
  }

  private boolean heartbeatWaitsForAnAppend(long term) throws InterruptedException {
    var request = AppendEntriesRequestProto.newBuilder().setLeaderTerm(term).build();
    var heartbeat = new Thread(() -> connection.requests.onMessage(request));
    boolean waited =
        appends.withAppendsBlocked(() -> {
          heartbeat.start();
          return Awaitility.await().until(heartbeat::getState, it -> it != Thread.State.RUNNABLE)
              == Thread.State.BLOCKED;
        });
    heartbeat.join();
    return waited;
  }

  @Test
  void aHeartbeatAcknowledgesItsPreviousEntryOnlyIfThatIsDurableInTheSameTerm() {
    log.add(TERM, 0, 3);
    log.flushed = 2;
    assertEquals(-1, connection.heartbeatMatchIndex(3));
    log.flushed = 3;
    assertEquals(3, connection.heartbeatMatchIndex(3));
    assertEquals(2, connection.heartbeatMatchIndex(2));
    log.term = TERM + 1;
    assertEquals(-1, connection.heartbeatMatchIndex(3));
  }

  @Test
  void forwardsRejectionsAndHeartbeatsWithoutAPreviousEntryUnchanged() {
    AppendEntriesReplyProto heartbeat =
        reply(1, AppendResult.SUCCESS, -1).setIsHearbeat(true).build();
    connection.responses.sendMessage(heartbeat);
    assertSame(heartbeat, connection.lastSent());

    AppendEntriesReplyProto rejection = reply(2, AppendResult.NOT_LEADER, -1).build();
    connection.responses.sendMessage(rejection);
    assertSame(rejection, connection.lastSent());
  }

  @Test
  void rejectsASuccessWithoutAMatchingRequest() {
    log.add(TERM, 0, 3);
    log.flushed = 3;
    connection.success(5, 3);
    assertFalse(connection.lastSent().getResult() == AppendResult.SUCCESS);
  }

  private static AppendEntriesReplyProto.Builder reply(long call, AppendResult result, long match) {
    return AppendEntriesReplyProto.newBuilder()
        .setServerReply(RaftRpcReplyProto.newBuilder().setCallId(call))
        .setResult(result)
        .setTerm(TERM)
        .setMatchIndex(match)
        .setNextIndex(match + 1);
  }

  /**
   * One connection from a leader to a stubbed Ratis server, whose replies the test sends
   * explicitly.
   */
  private final class Connection {
    private final List<AppendEntriesReplyProto> sent = new ArrayList<>();
    private ServerCall<Object, Object> responses = new Outgoing(sent);
    private final ServerCall.Listener<Object> requests =
        appends.interceptCall(
            responses,
            new Metadata(),
            (call, _) -> {
              responses = call;
              return new ServerCall.Listener<>() {};
            });

    void sendAppend(long call, long term, long first, long last) {
      requests.onMessage(
          AppendEntriesRequestProto.newBuilder()
              .setServerRequest(RaftRpcRequestProto.newBuilder().setCallId(call))
              .setLeaderTerm(term)
              .addAllEntries(
                  LongStream.rangeClosed(first, last)
                      .mapToObj(
                          index -> LogEntryProto.newBuilder().setTerm(term).setIndex(index).build())
                      .toList())
              .build());
    }

    /**
     * Sends the successful AppendEntries reply that Ratis would produce for the given call and
     * match index.
     */
    AppendEntriesReplyProto success(long call, long match) {
      AppendEntriesReplyProto reply = reply(call, AppendResult.SUCCESS, match).build();
      responses.sendMessage(reply);
      return reply;
    }

    /** Returns the match index in the reply to a heartbeat that Ratis accepts. */
    long heartbeatMatchIndex(long previous) {
      requests.onMessage(
          AppendEntriesRequestProto.newBuilder()
              .setLeaderTerm(TERM)
              .setPreviousLog(TermIndex.valueOf(TERM, previous).toProto())
              .build());
      responses.sendMessage(reply(0, AppendResult.SUCCESS, -1).setIsHearbeat(true).build());
      assertEquals(AppendResult.SUCCESS, lastSent().getResult());
      return lastSent().getMatchIndex();
    }

    AppendEntriesReplyProto lastSent() {
      return sent.getLast();
    }
  }

  private static final class Outgoing extends ServerCall<Object, Object> {
    private final List<AppendEntriesReplyProto> sent;

    Outgoing(List<AppendEntriesReplyProto> sent) {
      this.sent = sent;
    }

    @Override
    public void sendMessage(Object message) {
      sent.add((AppendEntriesReplyProto) message);
    }

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Object, Object> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }

  private static final class FakeLog implements FollowerLog {
    private final List<Long> terms = new ArrayList<>();
    private long flushed = -1;
    private long term = TERM;

    void add(long entryTerm, long first, long last) {
      assertEquals(first, terms.size());
      for (long index = first; index <= last; index++) {
        terms.add(entryTerm);
      }
    }

    void truncateTo(int index) {
      terms.subList(index, terms.size()).clear();
    }

    @Override
    public long nextIndex() {
      return terms.size();
    }

    @Override
    public boolean contains(TermIndex entry) {
      return entry.getIndex() < terms.size()
          && terms.get(Math.toIntExact(entry.getIndex())) == entry.getTerm();
    }

    @Override
    public long flushedIndex() {
      return flushed;
    }

    @Override
    public void afterQueuedWrites(Runnable task) {}

    @Override
    public boolean isInTerm(long expected) {
      return term == expected;
    }
  }
}
