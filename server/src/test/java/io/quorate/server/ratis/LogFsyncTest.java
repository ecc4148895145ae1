package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the fsyncs that a member adds to those of Ratis. A simulated power cut rarely shows that
 * one is missing, because a later fsync often covers it.
 */
@Tag("integration")
class LogFsyncTest {
  @AutoClose private final StandaloneRaftHost host;
  private final RatisGroup member;
  private final SimulatedLeader leader;
  private final Path recordingFile;

  LogFsyncTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory.toRealPath());
    member = host.start(host.voters("a", "b"));
    leader = host.leader("b", 1);
    recordingFile = directory.resolve("fsyncs.jfr");
  }

  @Test
  void fsyncsTheDirectoryBeforeItGrantsAVote() throws Throwable {
    assertFsyncs(host.logDirectory(), () -> assertTrue(leader.requestVote(0, 0)));
  }

  @Test
  void fsyncsTheDirectoryBeforeItAcknowledgesAnEntryInANewSegment() throws Throwable {
    assertTrue(leader.requestVote(0, 0));
    assertFsyncs(host.logDirectory(), this::append);
  }

  @Test
  void fsyncsTheEntriesThatItFindsAtStartup() throws Throwable {
    append();
    member.division().stop();
    assertFsyncs(host.logDirectory().resolve("log_inprogress_0"), member.division()::start);
  }

  private void append() throws InterruptedException {
    leader.append(0, 0);
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
  }

  private void assertFsyncs(Path file, Executable action) throws Throwable {
    try (var recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      action.execute();
      recording.dump(recordingFile);
    }
    List<String> fsynced =
        RecordingFile.readAllEvents(recordingFile).stream()
            .map(event -> event.getString("path"))
            .toList();
    assertTrue(fsynced.contains(file.toString()), file + " is not among the fsyncs " + fsynced);
  }
}
