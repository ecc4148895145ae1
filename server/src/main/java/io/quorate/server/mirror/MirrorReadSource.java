package io.quorate.server.mirror;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.api.Deadline;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.request.read.ReadSource;
import io.quorate.status.NodeRole;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects the read path to a mirror's data and to the source of its read indexes. */
record MirrorReadSource(String nodeId, MirrorState state, MirrorSource source)
    implements ReadSource {
  @Override
  public String groupId() {
    return state.groupId();
  }

  @Override
  public void describe(ResponseHeader.Builder header) {
    header.setRole(NodeRole.MIRROR.label()).setTerm(state.applied().term());
  }

  @Override
  public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
    return source.readIndex(level, deadline);
  }

  @Override
  public @Nullable ConfirmedReadIndex latestReadIndex() {
    return state.confirmation();
  }
}
