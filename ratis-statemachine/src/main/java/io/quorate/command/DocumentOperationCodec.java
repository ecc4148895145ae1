package io.quorate.command;

import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.UpdateDocuments;

/** Converts operations on documents and collections to and from protobuf. */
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

  static UpdateDocuments encode(DocumentOperation.Update update) {
    var wire =
        UpdateDocuments.newBuilder()
            .setCollection(update.collection())
            .addAllIds(update.ids())
            .setSet(update.set())
            .addAllUnset(update.unset());
    if (!update.precondition().isNone()) {
      wire.setPrecondition(KvOperationCodec.precondition(update.precondition()));
    }
    return wire.build();
  }

  static DocumentOperation.Update decode(UpdateDocuments wire) {
    return new DocumentOperation.Update(
        wire.getCollection(),
        wire.getIdsList(),
        wire.getSet(),
        wire.getUnsetList(),
        KvOperationCodec.precondition(wire.hasPrecondition(), wire.getPrecondition()));
  }

  static AlterCollection encode(DocumentOperation.AlterCollection alter) {
    var wire =
        AlterCollection.newBuilder()
            .setName(alter.name())
            .addAllAddIndexes(alter.addIndexes())
            .addAllDropIndexes(alter.dropIndexes());
    if (alter.embedder() != null) {
      wire.setEmbedder(alter.embedder());
    }
    return wire.build();
  }

  static DocumentOperation.AlterCollection decode(AlterCollection wire) {
    return new DocumentOperation.AlterCollection(
        wire.getName(),
        wire.getAddIndexesList(),
        wire.getDropIndexesList(),
        wire.hasEmbedder() ? wire.getEmbedder() : null);
  }
}
