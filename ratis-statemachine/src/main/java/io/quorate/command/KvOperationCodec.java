package io.quorate.command;

import static io.quorate.command.KeyValueCodec.bytes;
import static io.quorate.command.KeyValueCodec.wire;

import io.quorate.command.KvOperation.Delete;
import io.quorate.command.KvOperation.DeleteRange;
import io.quorate.command.KvOperation.Get;
import io.quorate.command.KvOperation.Put;
import io.quorate.command.KvOperation.Step;
import io.quorate.command.KvOperation.Transaction;
import io.quorate.proto.v1.DocumentCompare;
import io.quorate.proto.v1.Operation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts a {@link KvOperation} to and from protobuf. */
final class KvOperationCodec {
  private KvOperationCodec() {}

  static io.quorate.proto.v1.Put encode(Put put) {
    var wire =
        io.quorate.proto.v1.Put.newBuilder()
            .setKey(wire(put.key()))
            .setValue(wire(put.value()))
            .setLeaseId(put.leaseId())
            .setReturnPrevious(put.returnPrevious());
    if (put.ttlMs() != 0) {
      wire.setTtlMs(put.ttlMs());
    }
    if (!put.precondition().isNone()) {
      wire.setPrecondition(precondition(put.precondition()));
    }
    return wire.build();
  }

  static Put decode(io.quorate.proto.v1.Put wire) {
    return new Put(
        bytes(wire.getKey()),
        bytes(wire.getValue()),
        precondition(wire.hasPrecondition(), wire.getPrecondition()),
        wire.getLeaseId(),
        wire.getReturnPrevious(),
        wire.hasTtlMs() ? Put.checkTtl(wire.getTtlMs()) : 0);
  }

  static io.quorate.proto.v1.Delete encode(Delete delete) {
    var wire =
        io.quorate.proto.v1.Delete.newBuilder()
            .setKey(wire(delete.key()))
            .setReturnPrevious(delete.returnPrevious());
    if (!delete.precondition().isNone()) {
      wire.setPrecondition(precondition(delete.precondition()));
    }
    return wire.build();
  }

  static Delete decode(io.quorate.proto.v1.Delete wire) {
    return new Delete(
        bytes(wire.getKey()),
        precondition(wire.hasPrecondition(), wire.getPrecondition()),
        wire.getReturnPrevious());
  }

  static io.quorate.proto.v1.DeleteRange encode(DeleteRange range) {
    return io.quorate.proto.v1.DeleteRange.newBuilder()
        .setStart(wire(range.start()))
        .setEnd(wire(range.end()))
        .setLimit(range.limit())
        .build();
  }

  static DeleteRange decode(io.quorate.proto.v1.DeleteRange wire) {
    int limit = wire.getLimit() == 0 ? Limits.KEYS_PER_CHUNK : wire.getLimit();
    return new DeleteRange(bytes(wire.getStart()), bytes(wire.getEnd()), limit);
  }

  static io.quorate.proto.v1.Precondition precondition(Precondition precondition) {
    return io.quorate.proto.v1.Precondition.newBuilder()
        .setAbsent(precondition.absent())
        .setVersion(precondition.version())
        .setCreateRevision(precondition.createRevision())
        .setRevision(precondition.revision())
        .build();
  }

  static Precondition precondition(boolean present, io.quorate.proto.v1.Precondition wire) {
    return present
        ? new Precondition(
            wire.getAbsent(), wire.getVersion(), wire.getCreateRevision(), wire.getRevision())
        : Precondition.NONE;
  }

  static io.quorate.proto.v1.Transaction encode(Transaction transaction) {
    var wire = io.quorate.proto.v1.Transaction.newBuilder();
    for (Compare compare : transaction.compares()) {
      wire.addCompares(compare(compare));
    }
    for (Step step : transaction.then()) {
      wire.addThen(step(step));
    }
    for (Step step : transaction.otherwise()) {
      wire.addOtherwise(step(step));
    }
    if (transaction.replay() != null) {
      wire.setReplay(transaction.replay().encode());
    }
    return wire.build();
  }

  static Transaction decode(io.quorate.proto.v1.Transaction wire) {
    var compares = new ArrayList<Compare>(wire.getComparesCount());
    for (io.quorate.proto.v1.Compare compare : wire.getComparesList()) {
      compares.add(compare(compare));
    }
    return new Transaction(
        compares,
        steps(wire.getThenList()),
        steps(wire.getOtherwiseList()),
        wire.hasReplay() ? Replay.decode(wire.getReplay()) : null);
  }

  private static List<Step> steps(List<Operation> wire) {
    var steps = new ArrayList<Step>(wire.size());
    for (Operation step : wire) {
      steps.add(step(step));
    }
    return steps;
  }

  private static Operation step(Step step) {
    var wire = Operation.newBuilder();
    switch (step) {
      case Put put -> wire.setPut(encode(put));
      case Delete delete -> wire.setDelete(encode(delete));
      case DeleteRange range -> wire.setDeleteRange(encode(range));
      case Get get -> wire.getGetBuilder().setKey(wire(get.key()));
      case DocumentOperation.Put put -> wire.setPutDocuments(DocumentOperationCodec.encode(put));
      case DocumentOperation.Delete delete ->
          wire.setDeleteDocuments(DocumentOperationCodec.encode(delete));
      case DocumentOperation.Update update ->
          wire.setUpdateDocuments(DocumentOperationCodec.encode(update));
    }
    return wire.build();
  }

  private static Step step(Operation wire) {
    return switch (wire.getKindCase()) {
      case PUT -> decode(wire.getPut());
      case DELETE -> decode(wire.getDelete());
      case DELETE_RANGE -> decode(wire.getDeleteRange());
      case GET -> new Get(bytes(wire.getGet().getKey()));
      case PUT_DOCUMENTS -> DocumentOperationCodec.decode(wire.getPutDocuments());
      case DELETE_DOCUMENTS -> DocumentOperationCodec.decode(wire.getDeleteDocuments());
      case UPDATE_DOCUMENTS -> DocumentOperationCodec.decode(wire.getUpdateDocuments());
      default ->
          throw new InvalidCommandException(
              "a transaction may contain only operations on keys and documents");
    };
  }

  private static io.quorate.proto.v1.Compare compare(Compare compare) {
    var wire =
        io.quorate.proto.v1.Compare.newBuilder()
            .setKey(wire(compare.key()))
            .setRelation(relation(compare));
    switch (compare.target()) {
      case VERSION -> wire.setVersion(compare.number());
      case REVISION -> wire.setRevision(compare.number());
      case CREATE_REVISION -> wire.setCreateRevision(compare.number());
      case LEASE -> wire.setLeaseId(compare.number());
      case EXISTS -> wire.setExists(compare.number() != 0);
      case VALUE -> wire.setValue(wire(compare.requiredValue()));
    }
    return compare.collection().isEmpty()
        ? wire.build()
        : io.quorate.proto.v1.Compare.newBuilder()
            .setDocument(
                DocumentCompare.newBuilder().setCollection(compare.collection()).setCompare(wire))
            .build();
  }

  private static Compare compare(io.quorate.proto.v1.Compare wire) {
    if (!wire.hasDocument()) {
      return compare("", wire);
    }
    DocumentValidator.checkCollectionName(wire.getDocument().getCollection());
    return compare(wire.getDocument().getCollection(), wire.getDocument().getCompare());
  }

  private static Compare compare(String collection, io.quorate.proto.v1.Compare wire) {
    return switch (wire.getTargetCase()) {
      case VERSION -> compare(collection, wire, Compare.Target.VERSION, wire.getVersion(), null);
      case LEASE_ID -> compare(collection, wire, Compare.Target.LEASE, wire.getLeaseId(), null);
      case EXISTS ->
          compare(collection, wire, Compare.Target.EXISTS, wire.getExists() ? 1 : 0, null);
      case VALUE -> compare(collection, wire, Compare.Target.VALUE, 0, bytes(wire.getValue()));
      case REVISION -> compare(collection, wire, Compare.Target.REVISION, wire.getRevision(), null);
      case CREATE_REVISION ->
          compare(collection, wire, Compare.Target.CREATE_REVISION, wire.getCreateRevision(), null);
      case DOCUMENT, TARGET_NOT_SET ->
          throw new InvalidCommandException(
              "compare has no target, or has a target that this version does not support");
    };
  }

  private static Compare compare(
      String collection,
      io.quorate.proto.v1.Compare wire,
      Compare.Target target,
      long number,
      @Nullable Bytes value) {
    Compare.Relation relation =
        switch (wire.getRelation()) {
          case EQUAL -> Compare.Relation.EQUAL;
          case NOT_EQUAL -> Compare.Relation.NOT_EQUAL;
          case LESS -> Compare.Relation.LESS;
          case GREATER -> Compare.Relation.GREATER;
          case UNRECOGNIZED ->
              throw new InvalidCommandException(
                  "relation " + wire.getRelationValue() + " is not supported by this version");
        };
    return new Compare(collection, bytes(wire.getKey()), target, relation, number, value);
  }

  private static io.quorate.proto.v1.Relation relation(Compare compare) {
    return switch (compare.relation()) {
      case EQUAL -> io.quorate.proto.v1.Relation.EQUAL;
      case NOT_EQUAL -> io.quorate.proto.v1.Relation.NOT_EQUAL;
      case LESS -> io.quorate.proto.v1.Relation.LESS;
      case GREATER -> io.quorate.proto.v1.Relation.GREATER;
    };
  }
}
