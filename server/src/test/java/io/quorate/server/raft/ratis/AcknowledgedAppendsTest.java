package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.ratis.workaround.DurableAppends;
import io.quorate.server.raft.ratis.workaround.FollowerLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.helpers.NOPLogger;

/**
 * A follower on Ratis as we set it up, and a leader that sends what it has sent before once more,
 * over another connection: as after an error, when it does not know what has arrived.
 */
@SuppressWarnings("NullAway.Init") // each test starts
@Tag("integration")
class AcknowledgedAppendsTest {
  private static final int ROUNDS = 10;
  private static final Duration NEVER = Duration.ofMinutes(5);

  @TempDir Path directory;

  private RaftServer follower;
  private DurableAppends appends;
  private SimulatedLeader first;
  private SimulatedLeader second;
  private int port;

  /** While it is open, replies get lost before our filter has seen them: as on a broken stream. */
  private volatile CountDownLatch lost = new CountDownLatch(0);

  private void start(boolean voter) throws IOException {
    port = TestRatis.freePort();
    PeerAddress self = TestRatis.peer("follower", port);
    GroupSpec others =
        GroupSpec.founded(
            SimulatedLeader.GROUP.toString(),
            List.of(TestRatis.peer("leader", 1), TestRatis.peer("third", 2)));
    List<PeerAddress> voters = Stream.concat(others.voters().stream(), Stream.of(self)).toList();
    appends = new DurableAppends(FollowerLog.of(this::division), NOPLogger.NOP_LOGGER);
    follower =
        TestRatis.start(
            "follower",
            voter
                ? GroupSpec.founded(SimulatedLeader.GROUP.toString(), voters)
                : others.withLearner(self),
            new RatisHost.Hosted(
                TestRatis.settings(directory.resolve("raft"), port, NEVER),
                TestRatis.host(directory.resolve("state")),
                new ReplicationTracker(Runnable::run),
                new DiskFence(),
                () -> true,
                List.of(new LostReplies(), appends)));
    first = new SimulatedLeader("follower", port);
    second = new SimulatedLeader("follower", port);
  }

  @AfterEach
  void stop() throws IOException {
    first.close();
    second.close();
    follower.close();
  }

  /** A replica of a primary has no vote, and its word counts all the same. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void everyAcknowledgedEntryIsInTheLog(boolean voter) throws Exception {
    start(voter);
    for (long round = 0; round < ROUNDS; round++) {
      long start = log().getNextIndex();
      CountDownLatch release = holdCommonPool();
      append(first, start, start + 2);
      append(second, start, start + 5);
      release.countDown();
      check(first.reply());
      check(second.reply());
      // Whatever came of it, the rest arrives.
      Awaitility.await()
          .until(
              () -> {
                append(first, start, start + 5);
                AppendEntriesReplyProto reply = first.reply();
                check(reply);
                return log().getNextIndex() == start + 6;
              });
    }
  }

  @Test
  void entriesThatReplacedOthersAreAcknowledgedAlthoughTheFirstReplyWasLost() throws Exception {
    start(true);
    append(first, 0, 3);
    assertEquals(AppendResult.SUCCESS, first.reply().getResult());

    try (var later = new SimulatedLeader("third", 2, "follower", port)) {
      lost = new CountDownLatch(1);
      append(later, 0, 1);
      assertTrue(lost.await(20, TimeUnit.SECONDS));

      Awaitility.await()
          .until(
              () -> {
                later.append(0, 1); // a leader that is not ready has nothing more to send
                return later.reply().getResult() == AppendResult.SUCCESS;
              });
    }
  }

  private final class LostReplies implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R message) {
              if (lost.getCount() == 0) {
                super.sendMessage(message);
              } else {
                lost.countDown();
              }
            }
          },
          headers);
    }
  }

  /** Only what is on the disk, in this term, may be acknowledged. */
  private void check(AppendEntriesReplyProto reply) {
    if (reply.getResult() != AppendResult.SUCCESS) {
      return;
    }
    var held = log().getTermIndex(reply.getMatchIndex());
    assertNotNull(
        held,
        () ->
            "acknowledged up to %d, and the log ends before %d"
                .formatted(reply.getMatchIndex(), log().getNextIndex()));
    assertTrue(
        held.getTerm() == SimulatedLeader.TERM && log().getFlushIndex() >= reply.getMatchIndex());
  }

  /** Ratis may do something there with what it is sent, and then cannot for a while. */
  private static CountDownLatch holdCommonPool() {
    var release = new CountDownLatch(1);
    for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
      ForkJoinPool.commonPool()
          .execute(
              () -> {
                try {
                  release.await();
                } catch (InterruptedException e) {
                  Thread.currentThread().interrupt();
                }
              });
    }
    return release;
  }

  private RaftServer.Division division() {
    try {
      return follower.getDivision(RaftGroupId.valueOf(SimulatedLeader.GROUP));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private RaftLog log() {
    return division().getRaftLog();
  }

  /** Returns when the request has reached the node. */
  private void append(SimulatedLeader leader, long from, long to) {
    long before = appends.receivedBytes();
    leader.append(from, to);
    Awaitility.await().until(() -> appends.receivedBytes() > before);
  }
}
