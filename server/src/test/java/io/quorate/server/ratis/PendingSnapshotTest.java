package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.SnapshotTransfer;
import io.quorate.server.storage.state.StateMachineResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests elections and promotions that happen after a member has started to download a snapshot and
 * before it has installed the snapshot.
 */
@Tag("integration")
class PendingSnapshotTest implements SnapshotTransfer {
  private static final long FIRST = 100;
  private static final TermIndex FETCHED = new TermIndex(1, 120);

  @AutoClose private final StandaloneRaftHost host;
  private final BlockingQueue<CompletableFuture<TermIndex>> fetches = new LinkedBlockingQueue<>();
  private final LocalState state;
  private final GroupSpec group;
  private final RatisGroup member;
  private final SimulatedLeader first;
  private final SimulatedLeader second;
  private volatile Supplier<String> source = () -> "nobody";
  private final RaftMemberSupervisor supervisor;
  private volatile Optional<TermIndex> staged = Optional.empty();

  PendingSnapshotTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory);
    state = host.state;
    group = host.voters("first", "second").withLearner(host.self);
    member = host.create(group, new StateMachineResources(state, host::openState, this, false));
    member.start();
    supervisor = new RaftMemberSupervisor(member, state, () -> true, () -> {});
    first = host.leader("first", 1);
    second = host.leader("second", 2);
  }

  @AfterEach
  void stopTheSupervisor() {
    supervisor.close();
  }

  private void awaitInstalled(TermIndex snapshot) {
    Awaitility.await()
        .until(() -> state.applied().equals(snapshot) && supervisor.stopReason().isEmpty());
  }

  @Override
  public CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex) {
    source = () -> leader.get().name();
    var fetch = new CompletableFuture<TermIndex>();
    fetches.add(fetch);
    return fetch.whenComplete((position, _) -> staged = Optional.ofNullable(position));
  }

  @Override
  public boolean isRetrying() {
    return false;
  }

  @Override
  public void installStaged() {
    staged.ifPresent(position -> {
      try (Engine engine = host.openState()) {
        engine.advance(position.term(), position.index());
        engine.flush();
      }
    });
  }

  private CompletableFuture<TermIndex> beginFetch() throws Exception {
    assertEquals(InstallSnapshotResult.IN_PROGRESS, first.notifySnapshot(FIRST));
    var fetch = fetches.poll(10, TimeUnit.SECONDS);
    assertNotNull(fetch, "the member did not start fetching a snapshot");
    return fetch;
  }

  private static AppendResult append(SimulatedLeader leader, long to) throws InterruptedException {
    leader.append(0, to);
    return leader.reply().getResult();
  }

  @Test
  void installsTheSnapshotEvenIfALaterLeaderSendsNoNotice() throws Exception {
    var fetch = beginFetch();
    assertEquals(AppendResult.INCONSISTENCY, append(second, 3));
    fetch.complete(FETCHED);
    awaitInstalled(FETCHED);
    second.append(0, 3);
    assertEquals(FETCHED.index() + 1, second.reply().getNextIndex());
  }

  @Test
  void doesNotStartUntilItCanDiscardAConflictingLog() throws Exception {
    assertEquals(AppendResult.SUCCESS, append(first, 130));
    Path obstacle =
        Files.createDirectories(
            member.division().directory().installedSnapshot().resolve("obstacle"));
    var snapshot = new TermIndex(2, FETCHED.index());
    beginFetch().complete(snapshot);
    Awaitility.await()
        .until(() -> supervisor.stopReason().orElse("").contains("cannot be started"));

    Files.delete(obstacle);
    Files.delete(member.division().directory().installedSnapshot());

    awaitInstalled(snapshot);
    assertEquals(snapshot, member.log().end());
  }

  @Test
  void acceptsEntriesAgainAfterTheDownloadHasFailed() throws Exception {
    beginFetch().completeExceptionally(new IOException("the sender is gone"));
    assertEquals(AppendResult.SUCCESS, append(second, 3));
    assertEquals(Optional.empty(), member.appendBlockedReason());
  }

  @ParameterizedTest
  @CsvSource({"5, 1, false", "130, 2, false", "120, 2, false", "120, 1, true", "130, 1, true"})
  void keepsOnlyALogThatMatchesTheSnapshot(long logEnd, long snapshotTerm, boolean kept)
      throws Exception {
    assertEquals(AppendResult.SUCCESS, append(first, logEnd));
    var snapshot = new TermIndex(snapshotTerm, FETCHED.index());
    assertEquals(InstallSnapshotResult.IN_PROGRESS, second.notifySnapshot(FIRST));
    fetches.remove().complete(snapshot);
    awaitInstalled(snapshot);

    assertEquals(kept, member.log().entry(5).isPresent());
    assertEquals(kept ? new TermIndex(1, logEnd) : snapshot, member.log().end());
    assertEquals(2, member.currentTerm());
    second.append(snapshotTerm, List.of(SimulatedLeader.placeholder(2, snapshot.index() + 1)));
    assertEquals(AppendResult.SUCCESS, second.reply().getResult());
  }

  @Test
  void retriesTheFetchFromTheLaterLeader() throws Exception {
    var _ = beginFetch();
    assertEquals("first", source.get());

    assertEquals(AppendResult.INCONSISTENCY, append(second, 3));

    assertEquals("second", source.get());
  }

  @Test
  void installsForALaterLeaderWhoseLogStartsEarlier() throws Exception {
    var fetch = beginFetch();
    assertEquals(InstallSnapshotResult.IN_PROGRESS, second.notifySnapshot(FIRST - 10));
    fetch.complete(FETCHED);

    awaitInstalled(FETCHED);
    assertEquals(InstallSnapshotResult.ALREADY_INSTALLED, second.notifySnapshot(FIRST - 10));
  }

  @Test
  void uncommittedTailDoesNotStopTheNotifications() throws Exception {
    assertEquals(AppendResult.SUCCESS, append(first, FIRST + 1));
    var _ = beginFetch();

    first.append(List.of());

    assertEquals(0, first.reply().getNextIndex());
  }

  @Test
  void fetchesFromALeaderThatJoinedWhileTheMemberWasDown() throws Exception {
    var members = RaftPeerConverter.of(List.of(host.peer("joined"), host.self), List.of());
    var joined = host.leader("joined", 2);

    assertEquals(InstallSnapshotResult.IN_PROGRESS, joined.notifySnapshot(FIRST, members));
    assertEquals("joined", source.get());
    assertEquals(Set.of("first", "second"), member.membership().voters());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cannotContinueInTheNextEpochWhileFetching(boolean fetching) throws Exception {
    first.commit(3);
    assertEquals(AppendResult.SUCCESS, append(first, 3));
    Awaitility.await().until(() -> state.applied().index() == 3);
    if (fetching) {
      var _ = beginFetch();
    }
    assertEquals(!fetching, member.epochs().seal());

    // The promotion rolls back the last entry that the downloaded snapshot covers.
    assertEquals(
        !fetching, member.epochs().canContinueIn(nextEpoch(new TermIndex(1, FETCHED.index() - 1))));
  }

  private GroupSpec nextEpoch(TermIndex end) {
    var initialSet =
        new ReplicaSet("second", Set.of("second", "a"), 1, "async", 1, false, 2, false);
    var before = new EpochHistory.Ancestor(group.epochId(), 1, end.term(), end.index(), false);
    return new GroupSpec(
        group.groupId(),
        2,
        group.peers(),
        new EpochHistory("next", List.of(before), initialSet, List.of()));
  }
}
