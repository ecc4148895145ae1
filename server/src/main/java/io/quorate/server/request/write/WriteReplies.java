package io.quorate.server.request.write;

import com.google.protobuf.ByteString;
import io.quorate.cluster.TermHistory;
import io.quorate.command.ResultCodec;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Token;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.GroupIdCodec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What writers are answered. The writes of an entry are answered together, and nearly all of them
 * the same but for their results: what is the same is made once. Any thread.
 */
public final class WriteReplies {
  private final ByteString group;
  private final ByteString node;
  private volatile @Nullable Shared last;

  private record Shared(
      long term, long index, Concern concern, List<String> holders, WriteReply reply) {
    boolean isFor(Proposer.Placed placed, Concern asked, List<String> acknowledgedBy) {
      return term == placed.term()
          && index == placed.entryIndex()
          && holders.equals(acknowledgedBy)
          && concern.equals(asked);
    }
  }

  /** Replies of the node with that name. */
  public WriteReplies(String groupId, String node) {
    this.group = GroupIdCodec.bytes(groupId);
    this.node = ByteString.copyFromUtf8(node);
  }

  WriteReply of(Proposer.Placed placed, Concern concern, List<String> holders) {
    return shared(placed, concern, holders).toBuilder()
        .setResult(ResultCodec.encode(placed.applied().result()))
        .setDuplicate(placed.applied().duplicate())
        .setTentative(placed.isTentative())
        .build();
  }

  private WriteReply shared(Proposer.Placed placed, Concern concern, List<String> holders) {
    Shared known = last;
    if (known == null || !known.isFor(placed, concern, holders)) {
      WriteReply.Builder reply =
          WriteReply.newBuilder()
              .setToken(
                  Token.newBuilder()
                      .setGroup(group)
                      .setEpoch(TermHistory.epochOf(placed.term()))
                      .setTerm(placed.term())
                      .setIndex(placed.entryIndex()))
              .setConcern(concern)
              .setNodeBytes(node);
      // As bytes: text would be encoded again for each reply.
      holders.forEach(holder -> reply.addAcknowledgedByBytes(ByteString.copyFromUtf8(holder)));
      known = new Shared(placed.term(), placed.entryIndex(), concern, holders, reply.build());
      last = known;
    }
    return known.reply;
  }
}
