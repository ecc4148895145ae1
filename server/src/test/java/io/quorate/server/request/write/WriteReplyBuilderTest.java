package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.TestResults;
import io.quorate.server.api.GroupIdCodec;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteReplyBuilderTest {
  private static final String GROUP = "00000000-0000-0000-0000-000000000001";
  private final WriteReplyBuilder replies = new WriteReplyBuilder(GROUP, "n1", _ -> 0);

  @Test
  void doesNotReuseACachedReplyForAnotherEntryOrConcern() {
    var all = Concern.newBuilder().setKind(Concern.Kind.ALL).build();
    var none = Concern.getDefaultInstance();
    check(1, 7, none, List.of("n1", "n2"), 1, false);
    check(1, 7, none, List.of("n1", "n2"), 2, true);
    check(1, 7, none, List.of("n1", "n2", "n3"), 3, false);
    check(1, 7, all, List.of("n1", "n2", "n3"), 4, false);
    check(1, 8, all, List.of("n1", "n2", "n3"), 5, false);
    check(2, 8, all, List.of("n1", "n2", "n3"), 6, false);
    check(TermHistory.TERMS_PER_EPOCH + 1, 9, all, List.of("n1", "n2", "n3"), 7, false);
  }

  private void check(
      long term,
      long index,
      Concern concern,
      List<String> holders,
      long version,
      boolean duplicate) {
    var result = TestResults.put(version, 1, null);
    WriteReply expected =
        WriteReply.newBuilder()
            .setResult(result)
            .setToken(
                ConsistencyToken.newBuilder()
                    .setGroup(GroupIdCodec.bytes(GROUP))
                    .setEpoch(TermHistory.epochOf(term))
                    .setTerm(term)
                    .setIndex(index))
            .setConcern(concern)
            .addAllAcknowledgedBy(holders)
            .setDuplicate(duplicate)
            .setNode("n1")
            .build();
    assertEquals(
        expected,
        replies.of(
            new Proposer.ProposalResult(term, index, new AppliedCommand(result, index, duplicate)),
            concern,
            holders));
  }
}
