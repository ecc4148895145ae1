package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.ForwardingList;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogBarrier;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a follower that receives a request while an append from another stream is in progress. */
@SuppressWarnings("NullAway.Init") // every test calls start()
@Timeout(60)
@Tag("integration")
class OverlappingAppendsTest {
  private static final String BEFORE_APPEND = "RaftServerImpl.appendEntries";

  @AutoClose private final StandaloneRaftHost host;
  private final CompletableFuture<Void> resume = new CompletableFuture<>();
  private RaftServer.Division follower;
  private RaftLog log;

  OverlappingAppendsTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory);
  }

  private void start(boolean voter) throws IOException {
    var spec = voter ? host.voters("a", "b", "c") : host.voters("b", "c").withLearner(host.self);
    follower = Objects.requireNonNull(host.start(spec).division().current());
    log = follower.getRaftLog();
  }

  @AfterEach
  void resume() {
    CodeInjectionForTesting.remove(BEFORE_APPEND);
    resume.complete(null);
  }

  /**
   * Runs with both a voting and a non-voting follower, because a non-voting replica's
   * acknowledgments also count toward the primary's write quorum.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void acknowledgesOnlyEntriesThatAreInTheLog(boolean voter) throws Exception {
    start(voter);
    var first = host.leader("b", 1);
    var reconnected = host.leader("b", 1);
    LogBarrier.offer(log, resume::join);

    first.append(0, 2);
    await().until(() -> log.getNextIndex() == 3);
    reconnected.append(0, 5);
    await("the longer request is not taken for a duplicate").until(() -> log.getNextIndex() == 6);
    resume();

    assertAcknowledgedAndDurable(2, first.reply());
    assertAcknowledgedAndDurable(5, reconnected.reply());
  }

  private void assertAcknowledgedAndDurable(long index, AppendEntriesReplyProto reply) {
    assertEquals(index, reply.getMatchIndex());
    assertTrue(log.contains(TermIndex.valueOf(1, index)) && log.getFlushIndex() >= index);
  }

  @Test
  void acknowledgesOverwritingEntriesAfterTheFirstReplyWasLost() throws Exception {
    start(true);
    var old = host.leader("b", 1);
    old.append(0, 3);
    assertEquals(AppendResult.SUCCESS, old.reply().getResult());

    var later = host.leader("c", 2);
    LogBarrier.offer(log, resume::join);
    later.append(0, 1);
    later.breakStream();
    resume();

    var reconnected = host.leader("c", 2);
    await("the entries are acknowledged")
        .until(() -> {
          // Resend the same entries, because a leader that is not ready yet has no new ones.
          reconnected.append(0, 1);
          return reconnected.reply().getResult() == AppendResult.SUCCESS;
        });
  }

  @Test
  void doesNotAcknowledgeAnEntryThatItAppendsAfterVotingInALaterTerm() throws Exception {
    start(true);
    var deposed = host.leader("b", 2);
    var _ = pauseWhileReplacingEntryOne(deposed);

    assertTrue(host.leader("c", 3).requestVote(1, 1));
    resume();

    assertEquals(AppendResult.INCONSISTENCY, deposed.reply().getResult());
  }

  @Test
  void doesNotCommitAnEntryThatAnEarlierLeaderIsAboutToReplace() throws Exception {
    start(true);
    Thread appending = pauseWhileReplacingEntryOne(host.leader("b", 2));

    var leader = host.leader("c", 3);
    leader.commit(1);
    leader.heartbeat(TermIndex.valueOf(1, 1));
    await().until(() -> log.getLastCommittedIndex() == 1 || blocksAnotherThread(appending));
    resume();

    assertEquals(-1, leader.reply().getFollowerCommit(), "the commit index");
  }

  /**
   * Stores entries 0 and 1 of term 1, and lets a leader of term 2 replace entry 1. Returns the
   * thread of that append, which has passed the term check and waits for {@link #resume()}.
   */
  private Thread pauseWhileReplacingEntryOne(SimulatedLeader leader) throws Exception {
    var first = host.leader("c", 1);
    first.append(0, 1);
    assertEquals(AppendResult.SUCCESS, first.reply().getResult());
    // After a request so far ahead of its disk, the follower does not append on an event loop,
    // which other connections may share.
    first.append(100, 100);
    assertEquals(AppendResult.INCONSISTENCY, first.reply().getResult());

    var paused = new CompletableFuture<Thread>();
    CodeInjectionForTesting.put(
        BEFORE_APPEND,
        (_, _, arguments) -> {
          CodeInjectionForTesting.remove(BEFORE_APPEND);
          pauseAfterTermCheck((AppendEntriesRequestProto) arguments[1], paused);
          return true;
        });
    leader.append(1, List.of(SimulatedLeader.placeholder(2, 1)));
    return paused.get();
  }

  /** Ratis has no hook between the term check and the append, but it reads the entries there. */
  private void pauseAfterTermCheck(
      AppendEntriesRequestProto request, CompletableFuture<Thread> paused) {
    List<LogEntryProto> entries = request.getEntriesList();
    var pausing =
        new ForwardingList<LogEntryProto>() {
          @Override
          protected List<LogEntryProto> delegate() {
            if (follower.getInfo().getCurrentTerm() == request.getLeaderTerm()
                && !Thread.holdsLock(follower)
                && paused.complete(Thread.currentThread())) {
              resume.join();
            }
            return entries;
          }
        };
    try {
      var field = AppendEntriesRequestProto.class.getDeclaredField("entries_");
      field.setAccessible(true);
      field.set(request, pausing);
    } catch (ReflectiveOperationException e) {
      paused.completeExceptionally(e);
    }
  }

  private static boolean blocksAnotherThread(Thread owner) {
    return Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
        .anyMatch(thread -> thread.getLockOwnerId() == owner.threadId());
  }
}
