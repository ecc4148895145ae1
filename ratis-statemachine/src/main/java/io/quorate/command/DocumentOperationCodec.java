package io.quorate.command;

import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.PutDocuments;

/** Converts document puts and deletes to and from protobuf. */
final class DocumentOperationCodec {
  private DocumentOperationCodec() {}

  static PutDocuments encode(DocumentOperation.Put put) {
    var wire =
        PutDocuments.newBuilder().setCollection(put.collection()).addAllDocuments(put.documents());
    if (!put.precondition().isNone()) {
      wire.setPrecondition(KvOperationCodec.precondition(put.precondition()));
    }
    return wire.build();
  }

  static DocumentOperation.Put decode(PutDocuments wire) {
    return new DocumentOperation.Put(
        wire.getCollection(),
        wire.getDocumentsList(),
        KvOperationCodec.precondition(wire.hasPrecondition(), wire.getPrecondition()));
  }

  static DeleteDocuments encode(DocumentOperation.Delete delete) {
    var wire =
        DeleteDocuments.newBuilder()
            .setCollection(delete.collection())
            .addAllIds(delete.ids())
            .setFilter(delete.filter())
            .setPartial(delete.partial());
    if (!delete.precondition().isNone()) {
      wire.setPrecondition(KvOperationCodec.precondition(delete.precondition()));
    }
    return wire.build();
  }

  static DocumentOperation.Delete decode(DeleteDocuments wire) {
    return new DocumentOperation.Delete(
        wire.getCollection(),
        wire.getIdsList(),
        KvOperationCodec.precondition(wire.hasPrecondition(), wire.getPrecondition()),
        wire.getFilter(),
        wire.getPartial());
  }
}
