package io.quorate.server.ratis;

import static io.quorate.server.ratis.TestGroup.division;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.LogBarrier;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;
import org.apache.ratis.util.TimeDuration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests with two real Ratis voters that no work is lost where a thread is not woken up. The
 * election timeout is so long that Ratis' periodic checks cannot hide a missed event.
 */
@Tag("integration")
class ThreadHandoffsTest {
  private static final Duration NEVER = Duration.ofMinutes(5);

  @TempDir Path directory;

  private final RaftAdminRequestFactory requests =
      new RaftAdminRequestFactory("a", RaftGroupId.valueOf(TestGroup.ID));
  private final PendingEntries entries = new PendingEntries(new RaftExceptionTranslator(() -> ""));
  private final List<CompletableFuture<Void>> stalls = new ArrayList<>();

  /** For each successful reply to entries, whether the follower built it on an event loop. */
  private final Set<Boolean> repliedOnEventLoop = ConcurrentHashMap.newKeySet();

  private volatile boolean canAppendInline = true;
  private RaftServer leader;
  private RaftServer follower;

  @BeforeEach
  void start() throws IOException {
    var a = TestRatis.peer("a", TestRatis.freePort());
    leader = start(a, List.of(a));
    var b = TestRatis.peer("b", TestRatis.freePort());
    follower = start(b, List.of(a, b));
    RaftServerConfigKeys.Rpc.setRequestTimeout(
        leader.getProperties(), TimeDuration.valueOf(200, TimeUnit.MILLISECONDS));
    leader.startLeaderElection(
        RatisElectionControl.request(
            RaftGroupId.valueOf(TestGroup.ID), "a", "a", 0, new TermIndex(0, 0)));
    await(() -> division(leader).getInfo().isLeaderReady());
    LocalRaftMember.join(
        leader.setConfigurationAsync(
            requests.setConfiguration(
                TestGroup.membership(division(leader)), List.of(a, b), List.of())));
  }

  @AfterEach
  void stop() throws Exception {
    stalls.forEach(stall -> stall.complete(null));
    // Close the members concurrently, because each waits a second for its log writer.
    var closing =
        new FutureTask<>(
            () -> {
              follower.close();
              return true;
            });
    Thread.ofPlatform().start(closing);
    leader.close();
    closing.get();
  }

  @Test
  void commitsWhetherTheLeaderOrTheFollowerFsyncsLast() throws Exception {
    var leaderStall = stallDisk(leader);
    var first = write();
    await(() -> division(leader).getInfo().getFollowerMatchIndices()[0] == lastIndex(leader));
    assertFalse(first.isDone());
    leaderStall.complete(null);
    await(first::isDone);

    var followerStall = stallDisk(follower);
    var second = write();
    await(() -> division(leader).getRaftLog().getFlushIndex() == lastIndex(leader));
    assertFalse(second.isDone());
    followerStall.complete(null);
    await(second::isDone);
    assertEquals(first.get().position().index() + 1, second.get().position().index());
  }

  @Test
  void acknowledgmentThatCommitsNothingContinuesALeadershipTransfer() throws Exception {
    var _ = stallDisk(leader);
    var followerStall = stallDisk(follower);
    var _ = write();
    var _ = leader.transferLeadershipAsync(requests.transferLeadership("b", NEVER));
    followerStall.complete(null);
    await(() -> division(follower).getInfo().isLeader());
  }

  @Test
  void unansweredAppendsTimeOut() throws Exception {
    var _ = stallDisk(follower);
    // The last append can be sent only after an earlier one has timed out.
    for (int i = 0; i <= RatisProperties.OUTSTANDING_APPENDS; i++) {
      var _ = write();
      await(() -> lastIndex(follower) == lastIndex(leader));
    }
  }

  @Test
  void followerRepliesOnAnEventLoopUnlessThatMightBlock() throws Exception {
    for (boolean inline : List.of(true, false)) {
      var stall = stallDisk(follower);
      var written = write();
      await(() -> lastIndex(follower) == lastIndex(leader));
      repliedOnEventLoop.clear();
      canAppendInline = inline;
      stall.complete(null);
      await(written::isDone);
      assertTrue(repliedOnEventLoop.contains(inline));
    }
  }

  private RaftServer start(PeerAddress self, List<PeerAddress> voters) throws IOException {
    Path home = directory.resolve(self.id());
    int port = Integer.parseInt(self.raft().replaceFirst(".*:", ""));
    return TestRatis.start(
        self.id(),
        GroupSpec.bootstrap(TestGroup.ID.toString(), voters),
        new RaftServerHost.HostedGroup(
            TestRatis.settings(home.resolve("raft"), port, NEVER, Duration.ofMillis(50)),
            TestRatis.host(home.resolve("state")),
            new ReplicationTracker(Runnable::run),
            _ -> Optional.empty(),
            new DiskFence(),
            () -> canAppendInline && self.id().equals("b"),
            List.of(new ReplyRecorder())));
  }

  private CompletableFuture<CommittedEntry> write() throws IOException {
    var committed = entries.add();
    var entry = new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop())));
    entries.submit(division(leader), entry, committed);
    return committed;
  }

  /** Blocks the member's log writer until the returned future is completed. */
  private CompletableFuture<Void> stallDisk(RaftServer member) throws IOException {
    var stall = new CompletableFuture<Void>();
    stalls.add(stall);
    LogBarrier.offer(division(member).getRaftLog(), stall::join);
    return stall;
  }

  private static long lastIndex(RaftServer member) throws IOException {
    return division(member).getRaftLog().getNextIndex() - 1;
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().pollInterval(Duration.ofMillis(5)).until(condition);
  }

  private final class ReplyRecorder implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R message) {
              if (message instanceof AppendEntriesReplyProto reply && reply.getMatchIndex() > 0) {
                repliedOnEventLoop.add(ThreadExecutorMap.currentExecutor() != null);
              }
              super.sendMessage(message);
            }
          },
          headers);
    }
  }
}
