package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.server.ratis.log.LogVerifier;
import io.quorate.server.ratis.log.TruncationMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower whose log does not match the leader's. */
@Timeout(60)
@Tag("integration")
class FollowerMismatchTest {
  @AutoClose private final StandaloneRaftHost host;
  private final Path log;
  private final RatisGroup follower;

  FollowerMismatchTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory);
    log = host.logDirectory();
    follower = host.start(host.voters("a", "old", "new"));
  }

  @Test
  void requestsTheEntryAfterItsCommitIndexWhenItsTailConflicts() throws Exception {
    var old = host.leader("old", 1);
    var next = host.leader("new", 2);
    old.commit(9);
    old.append(0, 129);
    assertEquals(AppendResult.SUCCESS, old.reply().getResult());

    next.append(120, 121);

    var reply = next.reply();
    assertEquals(AppendResult.INCONSISTENCY, reply.getResult());
    assertEquals(10, reply.getNextIndex());
  }

  @Test
  void replacesAConflictingFirstEntryAfterAHeartbeat() throws Exception {
    var old = host.leader("old", 1);
    var next = host.leader("new", 2);
    old.append(0, 0);
    assertEquals(AppendResult.SUCCESS, old.reply().getResult());
    next.commit(4);
    next.append(List.of());
    assertEquals(AppendResult.SUCCESS, next.reply().getResult());

    next.append(0, 4);

    assertEquals(AppendResult.SUCCESS, next.reply().getResult());
  }

  @Test
  void commitsNoFurtherThanTheEntriesOfARequestThatStartsTheLog() throws Exception {
    var leader = host.leader("old", 1);
    leader.append(0, 9);
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
    leader.commit(9);

    leader.append(0, 4);

    assertEquals(4, leader.reply().getFollowerCommit());
  }

  @Test
  void reportsThatItCannotAppendUntilItsLogMatches() throws Exception {
    var leader = host.leader("old", 1);
    leader.append(50, 51);
    assertEquals(AppendResult.INCONSISTENCY, leader.reply().getResult());
    leader.append(List.of());
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
    assertTrue(
        follower.appendBlockedReason().isPresent(),
        "a heartbeat does not prove that the logs match");

    leader.append(0, 51);
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
    assertEquals(Optional.empty(), follower.appendBlockedReason());
  }

  @Test
  void reportsThatItCannotAppendAfterAnAppendHasFailed() throws Exception {
    var leader = host.leader("old", 1);
    leader.append(0, 9);
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
    // The follower must truncate its log to accept the next leader's entries. Make the truncation
    // fail by creating a directory at the path of its marker file.
    Files.createDirectory(log.resolve("truncate-after_-1"));
    var next = host.leader("new", 2);
    next.append(0, 1);
    await().until(() -> follower.appendBlockedReason().orElse("").contains("cannot append"));
  }

  @Test
  void aDelayedWriteDoesNotLowerTheStoredTerm() throws IOException {
    var file =
        Objects.requireNonNull(follower.division().current()).getRaftStorage().getMetadataFile();
    file.persist(RaftStorageMetadata.valueOf(3, RaftPeerId.valueOf("new")));
    file.persist(RaftStorageMetadata.valueOf(2, RaftPeerId.valueOf("a")));
    assertEquals(3, LogVerifier.verify(log).term());
  }

  @Test
  void aTruncationLeavesNoMarkerAndALogThatVerifies() throws Exception {
    var old = host.leader("old", 1);
    var next = host.leader("new", 2);
    old.append(0, 19);
    assertEquals(AppendResult.SUCCESS, old.reply().getResult());
    next.append(0, 4);
    assertEquals(AppendResult.SUCCESS, next.reply().getResult());
    TruncationMarker.finish(log);
    assertEquals(new TermIndex(2, 4), LogVerifier.verify(log).last());
  }
}
