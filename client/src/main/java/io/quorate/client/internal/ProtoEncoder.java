package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.Bytes;
import io.quorate.client.DeleteOptions;
import io.quorate.client.PutOptions;
import io.quorate.client.ScanOptions;
import io.quorate.client.WriteConcern;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.Transaction;
import org.jspecify.annotations.Nullable;

/** Converts the client's API types to protobuf messages. */
public final class ProtoEncoder {
  private ProtoEncoder() {}

  public static ByteString bytes(Bytes bytes) {
    return ByteString.copyFrom(bytes.asByteBuffer());
  }

  static ConsistencyToken token(io.quorate.client.ConsistencyToken token) {
    return ConsistencyToken.newBuilder()
        .setGroup(bytes(token.group()))
        .setEpoch(token.epoch())
        .setTerm(token.term())
        .setIndex(token.index())
        .setRevision(token.revision())
        .setOperation(token.operation())
        .build();
  }

  /**
   * A client-side sentinel for the "committed" write concern, which is never sent to the server.
   * For this sentinel, the request omits the write concern and instead tells the leader not to
   * acknowledge the write before it is committed.
   */
  static final Concern COMMITTED = Concern.newBuilder().setKind(Concern.Kind.DEFAULT).build();

  /**
   * Converts a write concern to its protobuf form. Returns null for the default write concern,
   * which depends on the cluster's replication mode.
   */
  static @Nullable Concern concern(WriteConcern concern) {
    if (concern.kind() == WriteConcern.Kind.DEFAULT && !concern.applied()) {
      // Omit the write concern so that the server applies its default.
      return null;
    }
    var kind =
        switch (concern.kind()) {
          case DEFAULT, COMMITTED -> Concern.Kind.DEFAULT;
          case MAJORITY -> Concern.Kind.MAJORITY;
          case ALL -> Concern.Kind.ALL;
          case MEMBERS -> Concern.Kind.MEMBERS;
          case LOCAL -> Concern.Kind.LOCAL;
        };
    return Concern.newBuilder()
        .setKind(kind)
        .setMembers(concern.members())
        .setApplied(concern.applied())
        .build();
  }

  public static Put.Builder put(Bytes key, Bytes value, PutOptions options) {
    return ((Put) options.content).toBuilder().setKey(bytes(key)).setValue(bytes(value));
  }

  public static Delete.Builder delete(Bytes key, DeleteOptions options) {
    return ((Delete) options.content).toBuilder().setKey(bytes(key));
  }

  public static DeleteRange deleteRange(Bytes start, Bytes end, int limit) {
    return DeleteRange.newBuilder()
        .setStart(bytes(start))
        .setEnd(bytes(end))
        .setUnbounded(start.isEmpty() || end.isEmpty())
        .setLimit(limit)
        .build();
  }

  static ScanRequest scan(ScanOptions options) {
    return (ScanRequest) options.content;
  }

  static Transaction transaction(io.quorate.client.Transaction transaction) {
    return (Transaction) transaction.content;
  }
}
