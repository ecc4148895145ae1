package io.quorate.document;

import com.google.protobuf.CodedOutputStream;
import io.quorate.command.Limits;
import io.quorate.command.MetadataPaths;
import io.quorate.command.MetadataValueOrder;
import io.quorate.command.Results;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.store.WorkBudget;
import org.jspecify.annotations.Nullable;

/**
 * Applies the changes of an update to stored documents, and enforces the limits that a put of the
 * result would have to meet. A document that already exceeds a limit on its number of values can be
 * updated as long as that number does not grow.
 */
record MetadataPatch(StoredCollection collection, UpdateDocuments update, WorkBudget budget) {
  /** Sets the document's metadata to the updated stored metadata. Returns a rejection or null. */
  @Nullable OperationResult apply(DocumentRecord stored, Document.Builder document) {
    String id = document.getId();
    Fields before = stored.fields();
    int valuesBefore = MetadataValueOrder.count(before);
    budget.compare(valuesBefore + update.getSet().getFieldsCount() + update.getUnsetCount(), 0);
    var editor = new MetadataEditor(before);
    update.getUnsetList().forEach(editor::unset);
    for (Field field : update.getSet().getFieldsList()) {
      if (!editor.set(field.getName(), field.getValue())) {
        return Results.rejected(
            ErrorCode.INVALID_ARGUMENT,
            "cannot set \"%s\" in document \"%s\", because one of its parents is not an object"
                .formatted(field.getName(), id));
      }
    }
    Fields after = editor.build();
    if (stored.hasVector() && changesEmbeddedText(before, after)) {
      return Results.rejected(
          ErrorCode.INVALID_ARGUMENT,
          "cannot update field \"%s\" of document \"%s\", because its vector would no longer match the text; upsert the document instead"
              .formatted(collection.options().getEmbedder().getField(), id));
    }
    int values = MetadataValueOrder.count(after);
    budget.compare(Math.max(0, values - valuesBefore), 0);
    if (values > Math.max(valuesBefore, Limits.WRITE_VALUES)) {
      return tooLarge(id, values + " metadata values", Limits.WRITE_VALUES);
    }
    int bytes = document.setMetadata(after).build().getSerializedSize() + vectorBytes(stored);
    if (bytes > Limits.DOCUMENT_BYTES) {
      return tooLarge(id, bytes + " bytes", Limits.DOCUMENT_BYTES);
    }
    int indexed = collection.indexedValues(after);
    if (indexed > Limits.INDEXED_VALUES && indexed > collection.indexedValues(before)) {
      return Results.rejected(
          ErrorCode.INVALID_ARGUMENT, StoredCollection.tooManyIndexedValues(id, indexed));
    }
    return null;
  }

  private boolean changesEmbeddedText(Fields before, Fields after) {
    String field = collection.options().getEmbedder().getField();
    return collection.options().hasEmbedder()
        && !new MetadataPaths(before)
            .scalars(field)
            .equals(new MetadataPaths(after).scalars(field));
  }

  /** Returns the size that the stored vector has within an encoded document. */
  private int vectorBytes(DocumentRecord stored) {
    int bytes = Float.BYTES * collection.options().getDimension();
    return stored.hasVector()
        ? CodedOutputStream.computeUInt32Size(Document.VECTOR_FIELD_NUMBER, bytes) + bytes
        : 0;
  }

  private static OperationResult tooLarge(String id, String size, int limit) {
    return Results.rejected(
        ErrorCode.TOO_LARGE,
        "document \"%s\" would have %s after the update, but at most %s are allowed"
            .formatted(id, size, limit));
  }
}
