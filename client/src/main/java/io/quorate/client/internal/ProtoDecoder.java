package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.Bytes;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.KeyValue;
import io.quorate.client.Lease;
import io.quorate.client.LeaseInfo;
import io.quorate.client.OpResult;
import io.quorate.client.OperationId;
import io.quorate.client.ResponseHeader;
import io.quorate.client.Topology;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteInfo;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.LeaseResult;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.WriteReply;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts protobuf messages to the client's API types. */
final class ProtoDecoder {
  private ProtoDecoder() {}

  static Bytes bytes(ByteString bytes) {
    return Bytes.copyOf(bytes.asReadOnlyByteBuffer());
  }

  static ConsistencyToken token(io.quorate.proto.v1.ConsistencyToken token) {
    return new Results.ConsistencyToken(
        bytes(token.getGroup()),
        token.getEpoch(),
        token.getTerm(),
        token.getIndex(),
        token.getRevision(),
        token.getOperation());
  }

  static KeyValue keyValue(io.quorate.proto.v1.KeyValue kv) {
    return new Results.KeyValue(
        bytes(kv.getKey()),
        bytes(kv.getValue()),
        kv.getVersion(),
        nonZero(kv.getLeaseId()),
        kv.getRevision(),
        kv.getCreateRevision(),
        kv.hasTtlMs() ? Optional.of(Duration.ofMillis(kv.getTtlMs())) : Optional.empty());
  }

  static List<KeyValue> keyValues(List<io.quorate.proto.v1.KeyValue> kvs) {
    return kvs.stream().map(ProtoDecoder::keyValue).toList();
  }

  static Optional<KeyValue> found(GetResult result) {
    return result.getFound() ? Optional.of(keyValue(result.getKv())) : Optional.empty();
  }

  static ResponseHeader header(io.quorate.proto.v1.ResponseHeader header) {
    return new Results.ResponseHeader(
        header.getNode(),
        header.getRole(),
        header.getEpoch(),
        header.getTerm(),
        header.getAppliedIndex(),
        nonZero(header.getReadIndex()),
        header.getMethod(),
        header.getStalenessMs() < 0
            ? Optional.empty()
            : Optional.of(Duration.ofMillis(header.getStalenessMs())),
        token(header.getToken()),
        header.getRevision());
  }

  static WriteInfo writeInfo(WriteReply reply, OperationId operation) {
    return new Results.WriteInfo(
        token(reply.getToken()),
        concern(reply.getConcern()),
        reply.getAcknowledgedByList(),
        reply.getDuplicate(),
        operation,
        reply.getNode(),
        reply.getResult().getRevision());
  }

  private static WriteConcern concern(Concern concern) {
    var stored =
        switch (concern.getKind()) {
          case ALL -> WriteConcern.ALL;
          case MEMBERS -> WriteConcern.members(Math.max(1, concern.getMembers()));
          case LOCAL -> WriteConcern.LOCAL;
          case DEFAULT -> WriteConcern.DEFAULT;
          case MAJORITY, UNRECOGNIZED -> WriteConcern.MAJORITY;
        };
    return concern.getApplied() ? stored.withApplied() : stored;
  }

  /**
   * Converts the protobuf result of a successful operation. The caller must handle rejected
   * operations before calling this method.
   */
  static OpResult result(OperationResult result) {
    return switch (result.getKindCase()) {
      case PUT -> {
        var put = result.getPut();
        yield new Results.Put(
            put.getVersion(),
            put.getCreateRevision(),
            put.hasPrevious() ? Optional.of(keyValue(put.getPrevious())) : Optional.empty());
      }
      case DELETE -> {
        var delete = result.getDelete();
        yield new Results.Delete(
            delete.getDeleted(),
            delete.hasPrevious() ? Optional.of(keyValue(delete.getPrevious())) : Optional.empty());
      }
      case DELETE_RANGE -> {
        var range = result.getDeleteRange();
        yield new Results.DeleteRange(
            range.getDeleted(), range.getMore(), bytes(range.getResume()));
      }
      case TRANSACTION -> {
        var transaction = result.getTransaction();
        yield new Results.Transaction(
            transaction.getSucceeded(),
            transaction.getResultsList().stream().map(ProtoDecoder::result).toList());
      }
      case GET -> new Results.Get(found(result.getGet()));
      case GET_RANGE -> {
        var range = result.getGetRange();
        yield new Results.GetRange(
            keyValues(range.getKvsList()),
            range.getMore(),
            Math.max(range.getCount(), range.getKvsCount()));
      }
      case LEASE -> {
        var lease = result.getLease();
        // This stored result may be old, so the lease's remaining time in it is out of date. Clear
        // that field.
        var recorded = lease(lease.toBuilder().clearRemainingMs().build(), System.nanoTime());
        yield new Results.LeaseChange(recorded, lease.getKeysDeleted(), lease.getMore());
      }
      case COLLECTION ->
          new Results.CollectionChange(
              DocumentCodec.collection(result.getCollection().getCollection()));
      case PUT_DOCUMENTS -> new Results.PutDocuments(result.getPutDocuments().getVersionsList());
      case DELETE_DOCUMENTS ->
          new Results.DeleteDocuments(
              result.getDeleteDocuments().getDeleted(), result.getDeleteDocuments().getRemaining());
      case UPDATE_DOCUMENTS ->
          new Results.UpdateDocuments(result.getUpdateDocuments().getVersionsList());
      case SESSION, RESOLVE, REJECTED, EMPTY, KIND_NOT_SET -> new Results.Done();
    };
  }

  static Lease lease(LeaseResult lease, long sentNanos) {
    return new Results.Lease(
        lease.getLeaseId(),
        Duration.ofMillis(lease.getTtlMs()),
        Duration.ofMillis(lease.getRemainingMs()),
        sentNanos);
  }

  static LeaseInfo leaseInfo(io.quorate.proto.v1.LeaseInfo lease, long sentNanos) {
    return new Results.LeaseInfo(
        new Results.Lease(
            lease.getLeaseId(),
            Duration.ofMillis(lease.getTtlMs()),
            Duration.ofMillis(lease.getRemainingMs()),
            sentNanos),
        lease.getKeys());
  }

  static Topology.Node node(io.quorate.proto.v1.TopologyNode node) {
    return new Results.Node(
        node.getName(),
        node.getAddress(),
        node.getVoter(),
        node.getServing(),
        node.getId(),
        nonEmpty(node.getRegion()),
        node.hasReadWeight() ? node.getReadWeight() : 1);
  }

  /** Converts a protobuf string in which the empty string means absent. */
  static Optional<String> nonEmpty(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(text);
  }

  /** Converts a time in milliseconds since 1970, in which zero means absent. */
  static Optional<Instant> instant(long epochMs) {
    return epochMs > 0 ? Optional.of(Instant.ofEpochMilli(epochMs)) : Optional.empty();
  }

  /** Converts a protobuf number in which zero means absent. */
  static OptionalLong nonZero(long value) {
    return value == 0 ? OptionalLong.empty() : OptionalLong.of(value);
  }
}
