package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.Bytes;
import io.quorate.client.Op;
import io.quorate.client.Precondition;
import io.quorate.client.ScanOptions;
import io.quorate.client.WriteConcern;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.DocumentCompare;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.Transaction;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts the client's API types to protobuf messages. */
final class ProtoEncoder {
  private ProtoEncoder() {}

  static ByteString bytes(Bytes bytes) {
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
    if (concern.equals(WriteConcern.DEFAULT)) {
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

  /** Returns empty for an unconditional write, because the server rejects an empty message. */
  static Optional<io.quorate.proto.v1.Precondition> precondition(Precondition precondition) {
    if (precondition.equals(Precondition.NONE)) {
      return Optional.empty();
    }
    return Optional.of(
        io.quorate.proto.v1.Precondition.newBuilder()
            .setAbsent(precondition.absent())
            .setVersion(precondition.version())
            .setCreateRevision(precondition.createRevision())
            .setRevision(precondition.revision())
            .build());
  }

  /** Starts a put. The time to live is rounded up, so that the key never expires early. */
  static Put.Builder put(Bytes key, Bytes value, Optional<Duration> ttl) {
    var put = Put.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    return ttl.isEmpty() ? put : put.setTtlMs(ttl.get().plusNanos(999_999).toMillis());
  }

  static DeleteRange deleteRange(Bytes start, Bytes end, int limit) {
    return DeleteRange.newBuilder()
        .setStart(bytes(start))
        .setEnd(bytes(end))
        .setUnbounded(start.isEmpty() || end.isEmpty())
        .setLimit(limit)
        .build();
  }

  static ScanRequest scan(ScanOptions options) {
    return ScanRequest.newBuilder()
        .setStart(bytes(options.start()))
        .setEnd(bytes(options.end()))
        .setLimit(options.limit())
        .setPageBytes(options.pageBytes())
        .setKeysOnly(options.keysOnly())
        .setDescending(options.descending())
        .setAtRevision(options.revision())
        .setPin(true)
        .build();
  }

  private static GetRange.Builder getRange(Op.GetRange range) {
    var options = range.options();
    return GetRange.newBuilder()
        .setStart(bytes(options.start()))
        .setEnd(bytes(options.end()))
        .setLimit(options.limit())
        .setKeysOnly(options.keysOnly())
        .setDescending(options.descending())
        .setCountOnly(range.countOnly());
  }

  static Transaction transaction(io.quorate.client.Transaction transaction) {
    var message = Transaction.newBuilder();
    transaction.compares().forEach(compare -> message.addCompares(compare(compare)));
    transaction.then().forEach(op -> message.addThen(op(op)));
    transaction.otherwise().forEach(op -> message.addOtherwise(op(op)));
    return message.build();
  }

  private static Compare compare(io.quorate.client.Compare compare) {
    var message =
        Compare.newBuilder()
            .setKey(bytes(compare.key()))
            .setRelation(
                switch (compare.relation()) {
                  case EQUAL -> Relation.EQUAL;
                  case NOT_EQUAL -> Relation.NOT_EQUAL;
                  case LESS -> Relation.LESS;
                  case GREATER -> Relation.GREATER;
                });
    compare.end().ifPresent(end -> message.setEnd(bytes(end)));
    var operand = compare.operand();
    if (operand instanceof io.quorate.client.Compare.Operand.Revision last) {
      message.setRevision(last.revision());
    } else if (operand instanceof io.quorate.client.Compare.Operand.CreateRevision first) {
      message.setCreateRevision(first.revision());
    } else if (operand instanceof io.quorate.client.Compare.Operand.Version version) {
      message.setVersion(version.version());
    } else if (operand instanceof io.quorate.client.Compare.Operand.LeaseId lease) {
      message.setLeaseId(lease.id());
    } else if (operand instanceof io.quorate.client.Compare.Operand.Value value) {
      message.setValue(bytes(value.value()));
    } else if (operand instanceof io.quorate.client.Compare.Operand.Exists exists) {
      message.setExists(exists.exists());
    }
    return compare.collection().isEmpty()
        ? message.build()
        : Compare.newBuilder()
            .setDocument(
                DocumentCompare.newBuilder()
                    .setCollection(compare.collection())
                    .setCompare(message))
            .build();
  }

  static Operation op(Op op) {
    var message = Operation.newBuilder();
    var encoded =
        switch (op.kind()) {
          case PUT -> {
            var put = (Op.Put) op;
            yield message.setPut(
                put(put.key(), put.value(), put.ttl())
                    .setLeaseId(put.leaseId())
                    .setReturnPrevious(put.returnPrevious()));
          }
          case DELETE -> {
            var delete = (Op.Delete) op;
            yield message.setDelete(
                Delete.newBuilder()
                    .setKey(bytes(delete.key()))
                    .setReturnPrevious(delete.returnPrevious()));
          }
          case DELETE_RANGE -> {
            var range = (Op.DeleteRange) op;
            yield message.setDeleteRange(deleteRange(range.start(), range.end(), range.limit()));
          }
          case GET -> message.setGet(Get.newBuilder().setKey(bytes(((Op.Get) op).key())));
          case GET_RANGE -> message.setGetRange(getRange((Op.GetRange) op));
          case NESTED -> message.setTransaction(transaction(((Op.Nested) op).transaction()));
          case PUT_DOCUMENTS -> {
            var put = (Op.PutDocuments) op;
            yield message.setPutDocuments(DocumentCodec.put(put.collection(), put.documents()));
          }
          case UPDATE_DOCUMENTS ->
              message.setUpdateDocuments(DocumentCodec.update((Op.UpdateDocuments) op));
          case DELETE_DOCUMENTS -> {
            var delete = (Op.DeleteDocuments) op;
            yield message.setDeleteDocuments(
                DeleteDocuments.newBuilder()
                    .setCollection(delete.collection())
                    .addAllIds(DocumentCodec.ids(delete.ids())));
          }
        };
    return encoded.build();
  }
}
