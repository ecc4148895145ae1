package io.quorate.server.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.Test;

class NextIndexBackoffFixTest {
  @Test
  void doesNotRequestEntriesCoveredByTheSnapshot() {
    assertEquals(547, requestedIndex(545, 546));
    assertEquals(547, requestedIndex(546, 546));
  }

  @Test
  void stillRequestsUncommittedEntries() {
    assertEquals(600, requestedIndex(600, 546));
    assertEquals(0, requestedIndex(0, -1));
  }

  private static long requestedIndex(long next, long committed) {
    var rejection =
        AppendEntriesReplyProto.newBuilder()
            .setResult(AppendResult.INCONSISTENCY)
            .setNextIndex(next)
            .setFollowerCommit(committed);
    return NextIndexBackoffFix.corrected(rejection.build(), next).getNextIndex();
  }
}
