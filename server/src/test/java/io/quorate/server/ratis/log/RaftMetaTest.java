package io.quorate.server.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.EpochLogMigration;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftMetaTest {
  @TempDir Path current;

  @Test
  void aReplayedConfigurationDoesNotReplaceThatOfASnapshot() throws IOException {
    RaftMeta.storeConfiguration(current, configuration(5, 100));
    RaftMeta.storeConfiguration(current, configuration(4, 20));
    RaftMeta.storeConfiguration(current, configuration(5, 30));
    assertStored(configuration(5, 100));
  }

  /** The configuration that arrives with a snapshot may never be committed. */
  @Test
  void aConfigurationOfALaterTermWinsEvenAtALowerIndex() throws IOException {
    RaftMeta.storeConfiguration(current, configuration(5, 100));
    RaftMeta.storeConfiguration(current, configuration(6, 99));
    assertStored(configuration(6, 99));
  }

  @Test
  void aConfigurationOfTheNewPrimaryReplacesTheInitialOneOfItsEpoch() throws IOException {
    var self = new PeerAddress("a", "n1", "a:1", "a:2", "a:3");
    var group = GroupSpec.bootstrap(UUID.randomUUID().toString(), List.of(self));
    long term = group.termBefore() + 1;
    EpochLogMigration.prepare(current, group, new TermIndex(term, 500), true);
    RaftMeta.storeConfiguration(current, configuration(term, 450));
    assertStored(configuration(term, 450));
  }

  private void assertStored(LogEntryProto expected) throws IOException {
    assertEquals(Optional.of(expected), OfflineLogEditor.committedConfiguration(current));
  }

  private static LogEntryProto configuration(long term, long index) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setConfigurationEntry(RaftConfigurationProto.getDefaultInstance())
        .build();
  }
}
