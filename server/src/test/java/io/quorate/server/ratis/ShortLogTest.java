package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.Engine;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a follower whose state machine is ahead of its log. This happens if the follower is killed
 * while installing a snapshot, or loses power before the log is written. Ratis appends nothing to
 * such a log until the leader changes, so the node deletes the log at startup.
 */
class ShortLogTest {
  private final PeerAddress self;
  private final int port;
  private final Path directory;

  ShortLogTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    port = TestRatis.freePort();
    self = TestRatis.peer("follower", port);
  }

  private RaftServer start() throws IOException {
    return TestRatis.start(
        self.id(),
        GroupSpec.bootstrap(
            SimulatedLeader.GROUP.toString(),
            List.of(TestRatis.peer("leader", 1), self, TestRatis.peer("c", 2))),
        new RaftServerHost.HostedGroup(
            TestRatis.settings(directory.resolve("raft"), port, Duration.ofMinutes(5)),
            TestRatis.host(directory.resolve("state")),
            new ReplicationTracker(Runnable::run),
            _ -> Optional.empty(),
            new DiskFence(),
            () -> true,
            List.of()));
  }

  private AppendResult append(long from, long to) throws InterruptedException {
    try (var leader = new SimulatedLeader(self.id(), port)) {
      leader.append(from, to);
      return leader.reply().getResult();
    }
  }

  @Test
  void resumesReplicationFromTheAppliedIndex() throws Exception {
    try (var _ = start()) {
      assertEquals(AppendResult.SUCCESS, append(0, 5));
    }
    try (var engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL)) {
      engine.advance(1, 10);
      engine.flush();
    }
    LogSegmentFile.deleteAll(
        directory.resolve("raft").resolve(SimulatedLeader.GROUP.toString()).resolve("current"));
    try (var _ = start()) {
      assertEquals(AppendResult.SUCCESS, append(11, 12));
    }
  }
}
