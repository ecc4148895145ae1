package io.quorate.server.request.write;

import com.google.protobuf.ByteString;
import io.quorate.cluster.TermHistory;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.GroupIdCodec;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Builds the replies to writes. The writes in one log entry are acknowledged together and their
 * replies usually differ only in the result and the revision, so the common part is built once and
 * cached. Thread-safe.
 */
public final class WriteReplyBuilder {
  private final ByteString group;
  private final ByteString node;
  private final LongUnaryOperator termAt;
  private volatile @Nullable Shared last;

  private record Shared(
      long term, long index, Concern concern, List<String> holders, WriteReply reply) {
    boolean isFor(
        Proposer.ProposalResult proposal, Concern requested, List<String> acknowledgedBy) {
      return term == proposal.term()
          && index == proposal.entryIndex()
          && holders.equals(acknowledgedBy)
          && concern.equals(requested);
    }
  }

  /**
   * Creates a builder of replies that carry the given Raft group ID and node name.
   *
   * @param termAt returns the term of the applied entry at an index, or 0 if it is unknown
   */
  public WriteReplyBuilder(String groupId, String node, LongUnaryOperator termAt) {
    this.termAt = termAt;
    this.group = GroupIdCodec.bytes(groupId);
    this.node = ByteString.copyFromUtf8(node);
  }

  /**
   * Returns a retry's result at the position of the entry that first applied the write, so that the
   * reply repeats the original token. The retry's own position is kept if the original term is
   * unknown, as it is after a restore into a new cluster.
   */
  Proposer.ProposalResult original(Proposer.ProposalResult proposal) {
    long index = proposal.applied().index();
    long term = index == proposal.entryIndex() ? 0 : termAt.applyAsLong(index);
    return term == 0 ? proposal : new Proposer.ProposalResult(term, index, proposal.applied());
  }

  WriteReply of(Proposer.ProposalResult proposal, Concern concern, List<String> holders) {
    WriteReply shared = shared(proposal, concern, holders);
    long revision = proposal.applied().stateRevision();
    return shared.toBuilder()
        .setToken(
            shared.getToken().toBuilder().setRevision(revision).setOperation(proposal.operation()))
        .setResult(proposal.applied().result().toBuilder().setObservedRevision(revision))
        .setDuplicate(proposal.applied().duplicate())
        .setTentative(proposal.isTentative())
        .build();
  }

  private WriteReply shared(
      Proposer.ProposalResult proposal, Concern concern, List<String> holders) {
    Shared cached = last;
    if (cached == null || !cached.isFor(proposal, concern, holders)) {
      WriteReply.Builder reply =
          WriteReply.newBuilder()
              .setToken(
                  ConsistencyToken.newBuilder()
                      .setGroup(group)
                      .setEpoch(TermHistory.epochOf(proposal.term()))
                      .setTerm(proposal.term())
                      .setIndex(proposal.entryIndex()))
              .setConcern(concern)
              .setNodeBytes(node);
      // Add the member names as UTF-8 bytes, because protobuf would encode strings again for every
      // reply.
      holders.forEach(holder -> reply.addAcknowledgedByBytes(ByteString.copyFromUtf8(holder)));
      cached = new Shared(proposal.term(), proposal.entryIndex(), concern, holders, reply.build());
      last = cached;
    }
    return cached.reply;
  }
}
