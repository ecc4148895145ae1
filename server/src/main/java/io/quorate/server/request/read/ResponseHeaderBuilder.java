package io.quorate.server.request.read;

import com.google.protobuf.ByteString;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.api.GroupIdCodec;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response header of a read, which reports the serving node, its log position and the
 * staleness bound.
 */
final class ResponseHeaderBuilder {
  private record Group(String id, ByteString bytes) {}

  private final ReadSource source;
  private final String nodeName;
  private volatile @Nullable Group group;

  ResponseHeaderBuilder(ReadSource source, String nodeName) {
    this.source = source;
    this.nodeName = nodeName;
  }

  ResponseHeader of(StateView view, ReadCondition condition, long stalenessMs) {
    ResponseHeader.Builder header = ResponseHeader.newBuilder();
    source.describe(header);
    return header
        .setNode(nodeName)
        .setEpoch(view.epoch())
        .setAppliedIndex(Math.max(0, view.applied().index()))
        .setReadIndex(Math.max(0, condition.index()))
        .setMethod(condition.method())
        .setStalenessMs(stalenessMs)
        .setRevision(view.revision())
        .setToken(
            ConsistencyToken.newBuilder()
                .setGroup(groupBytes())
                .setEpoch(view.epoch())
                .setTerm(view.applied().term())
                .setIndex(Math.max(0, view.applied().index()))
                .setRevision(view.revision()))
        .build();
  }

  private ByteString groupBytes() {
    String id = source.groupId();
    Group cached = group;
    if (cached == null || !cached.id.equals(id)) {
      cached = new Group(id, GroupIdCodec.bytes(id));
      group = cached;
    }
    return cached.bytes;
  }
}
