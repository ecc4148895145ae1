package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.ratis.workaround.DurableAppendInterceptor;
import io.quorate.server.ratis.workaround.FollowerLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
 * Tests a real Ratis follower against a leader that resends entries over a second connection. A
 * leader does this after a connection error, because it does not know which entries arrived.
 */
@SuppressWarnings("NullAway.Init") // every test calls start()
@Tag("integration")
class AcknowledgedAppendsTest {
  private static final int ROUNDS = 10;
  private static final Duration NEVER = Duration.ofMinutes(5);

  @TempDir Path directory;

  private RaftServer follower;
  private DurableAppendInterceptor appends;
  private SimulatedLeader first;
  private SimulatedLeader second;
  private int port;

  /**
   * While this latch's count is above zero, replies are dropped before {@link
   * DurableAppendInterceptor} sees them, as on a broken stream.
   */
  private volatile CountDownLatch repliesToDrop = new CountDownLatch(0);

  private void start(boolean voter) throws IOException {
    port = TestRatis.freePort();
    PeerAddress self = TestRatis.peer("follower", port);
    GroupSpec others =
        GroupSpec.bootstrap(
            SimulatedLeader.GROUP.toString(),
            List.of(TestRatis.peer("leader", 1), TestRatis.peer("third", 2)));
    List<PeerAddress> voters = Stream.concat(others.voters().stream(), Stream.of(self)).toList();
    appends = new DurableAppendInterceptor(FollowerLog.of(this::division), NOPLogger.NOP_LOGGER);
    follower =
        TestRatis.start(
            "follower",
            voter
                ? GroupSpec.bootstrap(SimulatedLeader.GROUP.toString(), voters)
                : others.withLearner(self),
            new RaftServerHost.HostedGroup(
                TestRatis.settings(directory.resolve("raft"), port, NEVER),
                TestRatis.host(directory.resolve("state")),
                new ReplicationTracker(Runnable::run),
                _ -> Optional.empty(),
                new DiskFence(),
                () -> true,
                List.of(new ReplyDropper(), appends)));
    first = new SimulatedLeader("follower", port);
    second = new SimulatedLeader("follower", port);
  }

  @AfterEach
  void stop() throws IOException {
    first.close();
    second.close();
    follower.close();
  }

  /**
   * Runs with both a voting and a non-voting follower, because a non-voting replica's
   * acknowledgments also count toward the primary's write quorum.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void acknowledgesOnlyEntriesThatAreInTheLog(boolean voter) throws Exception {
    start(voter);
    for (long round = 0; round < ROUNDS; round++) {
      long start = log().getNextIndex();
      CountDownLatch release = blockCommonPool();
      append(first, start, start + 2);
      append(second, start, start + 5);
      release.countDown();
      assertDurable(first.reply());
      assertDurable(second.reply());
      // Whether the two overlapping appends succeeded or not, the follower must eventually accept
      // the remaining entries.
      Awaitility.await()
          .until(
              () -> {
                append(first, start, start + 5);
                AppendEntriesReplyProto reply = first.reply();
                assertDurable(reply);
                return log().getNextIndex() == start + 6;
              });
    }
  }

  @Test
  void acknowledgesOverwritingEntriesAfterTheFirstReplyWasLost() throws Exception {
    start(true);
    append(first, 0, 3);
    assertEquals(AppendResult.SUCCESS, first.reply().getResult());

    try (var later = new SimulatedLeader("third", 2, "follower", port)) {
      repliesToDrop = new CountDownLatch(1);
      append(later, 0, 1);
      assertTrue(repliesToDrop.await(20, TimeUnit.SECONDS));

      Awaitility.await()
          .until(
              () -> {
                // Resend the same entries, because a leader that is not ready yet has no new ones.
                later.append(0, 1);
                return later.reply().getResult() == AppendResult.SUCCESS;
              });
    }
  }

  private final class ReplyDropper implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R message) {
              if (repliesToDrop.getCount() == 0) {
                super.sendMessage(message);
              } else {
                repliesToDrop.countDown();
              }
            }
          },
          headers);
    }
  }

  /**
   * Asserts that a successful reply acknowledges only entries of the leader's term that are on
   * disk.
   */
  private void assertDurable(AppendEntriesReplyProto reply) {
    if (reply.getResult() != AppendResult.SUCCESS) {
      return;
    }
    var stored = log().getTermIndex(reply.getMatchIndex());
    assertNotNull(
        stored,
        () ->
            "acknowledged up to index %d, but the log ends before index %d"
                .formatted(reply.getMatchIndex(), log().getNextIndex()));
    assertTrue(
        stored.getTerm() == SimulatedLeader.TERM && log().getFlushIndex() >= reply.getMatchIndex());
  }

  /**
   * Occupies all threads of the common pool until the returned latch is released, which delays any
   * append processing that Ratis does there.
   */
  private static CountDownLatch blockCommonPool() {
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

  /** Sends entries and waits until the request has reached the follower. */
  private void append(SimulatedLeader leader, long from, long to) {
    long before = appends.receivedBytes();
    leader.append(from, to);
    Awaitility.await().until(() -> appends.receivedBytes() > before);
  }
}
