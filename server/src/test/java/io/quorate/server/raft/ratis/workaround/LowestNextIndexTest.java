package io.quorate.server.raft.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.Test;

class LowestNextIndexTest {
  @Test
  void aFollowerAsksForNothingThatItsCheckpointHas() {
    assertEquals(547, asked(545, 546));
    assertEquals(547, asked(546, 546));
  }

  @Test
  void aFollowerStillAsksForWhatIsNotCommitted() {
    assertEquals(600, asked(600, 546));
    assertEquals(0, asked(0, -1));
  }

  private static long asked(long next, long committed) {
    var refusal =
        AppendEntriesReplyProto.newBuilder()
            .setResult(AppendResult.INCONSISTENCY)
            .setNextIndex(next)
            .setFollowerCommit(committed);
    return LowestNextIndex.corrected(refusal.build(), next).getNextIndex();
  }
}
