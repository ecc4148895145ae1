package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.isTrue;
import static io.quorate.server.http.route.JsonFields.orEmpty;
import static io.quorate.server.http.v1.DocumentFields.fields;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteDocumentsResult;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields.StringOrInteger;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.InQuery;
import io.quorate.server.rpc.AsyncCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the {@code /v1} endpoints that write, update and delete documents. */
public final class DocumentWriteRoutes {
  private static final String COLLECTION = CollectionRoutes.PATH;
  private static final String DOCUMENT = COLLECTION + "/documents/{id}";

  private static final String TEXT =
      "a text that is stored in the embedder's field, and embedded unless a vector is given";
  private static final String EMBED =
      "if true, a document without a vector gets one from the text in the embedder's field;"
          + " implied by \"text\"";
  private static final String IF_REVISION = "the revision that the stored document must have";
  private static final String IF_VERSION = "the version that the stored document must have";
  private static final String SET = "the metadata values to set, by dotted path";
  private static final String UNSET = "the dotted paths to remove";

  private DocumentWriteRoutes() {}

  record NewDocument(
      @JsonDeserialize(using = StringOrInteger.class) String id,
      @Nullable ObjectNode metadata,
      @Nullable List<Double> vector,
      @JsonPropertyDescription(DocumentFields.VECTOR_BASE64) @Nullable String vectorBase64,
      @JsonPropertyDescription(TEXT) @Nullable String text) {}

  record PutOne(
      String collection,
      @InQuery @JsonDeserialize(using = StringOrInteger.class) String id,
      @Nullable ObjectNode metadata,
      @Nullable List<Double> vector,
      @JsonPropertyDescription(DocumentFields.VECTOR_BASE64) @Nullable String vectorBase64,
      @JsonPropertyDescription(TEXT) @Nullable String text,
      @JsonPropertyDescription(EMBED) @Nullable Boolean embed,
      @JsonPropertyDescription(IF_REVISION) @Nullable String ifRevision,
      @JsonPropertyDescription(IF_VERSION) @Nullable Long ifVersion,
      @JsonPropertyDescription("if true, the document must not exist")
          @Nullable Boolean ifAbsent) {}

  record PutMany(
      String collection,
      List<NewDocument> documents,
      @JsonPropertyDescription(EMBED) @Nullable Boolean embed,
      @JsonPropertyDescription("if true, none of the documents may exist")
          @Nullable Boolean ifAbsent) {}

  record UpdateOne(
      String collection,
      @InQuery String id,
      @JsonPropertyDescription(SET) @Nullable ObjectNode set,
      @JsonPropertyDescription(UNSET) @Nullable List<String> unset,
      @JsonPropertyDescription(IF_REVISION) @Nullable String ifRevision,
      @JsonPropertyDescription(IF_VERSION) @Nullable Long ifVersion) {}

  record UpdateMany(
      String collection,
      @JsonDeserialize(contentUsing = StringOrInteger.class) List<String> ids,
      @JsonPropertyDescription(SET) @Nullable ObjectNode set,
      @JsonPropertyDescription(UNSET) @Nullable List<String> unset) {}

  record DeleteOne(
      String collection,
      String id,
      @JsonPropertyDescription(IF_REVISION) @Nullable String ifRevision,
      @JsonPropertyDescription(IF_VERSION) @Nullable Long ifVersion) {}

  record DeleteMany(
      String collection,
      @JsonPropertyDescription("the IDs of at most 1000 documents")
          @JsonDeserialize(contentUsing = StringOrInteger.class)
          @Nullable List<String> ids,
      @JsonPropertyDescription("a filter on metadata that a document must match to be deleted")
          @Nullable ObjectNode filter,
      @JsonPropertyDescription("must be true to delete without IDs and without a filter")
          @Nullable Boolean all) {}

  public record DocumentWritten(String id, long version, @JsonUnwrapped WriteReceipt receipt) {}

  record DocumentsWritten(
      @JsonPropertyDescription("the new versions, in the order of the request") List<Long> versions,
      @JsonUnwrapped WriteReceipt receipt) {
    static DocumentsWritten of(WriteReply reply) {
      OperationResult result = reply.getResult();
      return new DocumentsWritten(
          result.hasUpdateDocuments()
              ? result.getUpdateDocuments().getVersionsList()
              : result.getPutDocuments().getVersionsList(),
          WriteReceipt.of(reply));
    }

    DocumentWritten only(String id) {
      return new DocumentWritten(id, versions.getFirst(), receipt);
    }
  }

  record DocumentDeleted(
      @JsonPropertyDescription("false if the document did not exist") boolean deleted,
      @JsonUnwrapped WriteReceipt receipt) {}

  record DocumentsDeleted(
      long deleted,
      @JsonPropertyDescription("true if another request is needed to delete the rest") boolean more,
      @JsonPropertyDescription("the number of distinct IDs at the end of \"ids\" to send again")
          @Nullable Integer remaining,
      @JsonUnwrapped WriteReceipt receipt) {}

  public static List<Route<?, ?>> all() {
    return Route.withQueryVariants(
        "/documents/{id}",
        "/document",
        Route.v1("PUT", DOCUMENT, "putDocument", "creates or replaces a document")
            .write(PutOne.class, DocumentWritten.class, DocumentWriteRoutes::putOne),
        Route.v1("PATCH", DOCUMENT, "updateDocument", "changes metadata fields of a document")
            .write(UpdateOne.class, DocumentWritten.class, DocumentWriteRoutes::updateOne),
        Route.v1("DELETE", DOCUMENT, "deleteDocument", "deletes a document")
            .write(DeleteOne.class, DocumentDeleted.class, DocumentWriteRoutes::deleteOne),
        Route.v1("POST", COLLECTION + "/documents", "putDocuments", "writes documents atomically")
            .write(
                PutMany.class,
                DocumentsWritten.class,
                (request, call) ->
                    put(request, KeyRoutes.condition(null, null, request.ifAbsent), call)),
        Route.v1("POST", COLLECTION + "/update", "updateDocuments", "updates documents atomically")
            .write(
                UpdateMany.class,
                DocumentsWritten.class,
                (request, call) -> update(request, null, call)),
        Route.v1("POST", COLLECTION + "/delete", "deleteDocuments", "deletes by IDs or by filter")
            .write(DeleteMany.class, DocumentsDeleted.class, DocumentWriteRoutes::deleteMany));
  }

  private static CompletableFuture<DocumentWritten> putOne(PutOne request, ApiCall call) {
    var document =
        new NewDocument(
            request.id, request.metadata, request.vector, request.vectorBase64, request.text);
    return put(
            new PutMany(request.collection, List.of(document), request.embed, null),
            KeyRoutes.condition(request.ifRevision, request.ifVersion, request.ifAbsent),
            call)
        .thenApply(written -> written.only(request.id));
  }

  private static CompletableFuture<DocumentsWritten> put(
      PutMany request, @Nullable Precondition precondition, ApiCall call) {
    boolean hasText = request.documents.stream().anyMatch(document -> document.text != null);
    var put =
        PutDocuments.newBuilder()
            .setCollection(request.collection)
            .setEmbed(hasText || isTrue(request.embed));
    if (precondition != null) {
      put.setPrecondition(precondition);
    }
    return (hasText ? textField(request.collection, call) : CompletableFuture.completedFuture(""))
        .thenCompose(textField -> {
          for (NewDocument document : request.documents) {
            put.addDocumentsBuilder()
                .setId(document.id)
                .setMetadata(fields(metadata(document, textField)))
                .addAllVector(DocumentFields.vector(document.vector, document.vectorBase64));
          }
          return call.write(Operation.newBuilder().setPutDocuments(put));
        })
        .thenApply(DocumentsWritten::of);
  }

  /** Returns the metadata field whose text the collection's embedder reads. */
  private static CompletableFuture<String> textField(String collection, ApiCall call) {
    return CollectionRoutes.read(collection, call)
        .thenApplyAsync(
            reply -> {
              Collection found = reply.getCollections().getCollections(0);
              if (!found.hasEmbedder()) {
                throw HttpException.invalid(
                    "\"text\" requires an embedder, but collection %s has none; send \"metadata\" and \"vector\" instead"
                        .formatted(collection));
              }
              return found.getEmbedder().getField();
            },
            AsyncCalls.VIRTUAL_THREADS);
  }

  /** Returns a document's metadata, with its text at the given dotted path. */
  private static @Nullable ObjectNode metadata(NewDocument document, String textField) {
    if (document.text == null) {
      return document.metadata;
    }
    ObjectNode root =
        document.metadata == null ? JsonNodeFactory.instance.objectNode() : document.metadata;
    ObjectNode parent = root;
    List<String> path = Splitter.on('.').splitToList(textField);
    for (String name : path.subList(0, path.size() - 1)) {
      if (parent.hasNonNull(name) && !parent.get(name).isObject()) {
        throw HttpException.invalid(
            "\"text\" is stored in field %s, so metadata field \"%s\" must be an object"
                .formatted(textField, name));
      }
      parent = parent.withObjectProperty(name);
    }
    parent.put(path.getLast(), document.text);
    return root;
  }

  private static CompletableFuture<DocumentWritten> updateOne(UpdateOne request, ApiCall call) {
    return update(
            new UpdateMany(request.collection, List.of(request.id), request.set, request.unset),
            KeyRoutes.condition(request.ifRevision, request.ifVersion, null),
            call)
        .thenApply(written -> written.only(request.id));
  }

  private static CompletableFuture<DocumentsWritten> update(
      UpdateMany request, @Nullable Precondition precondition, ApiCall call) {
    var update =
        UpdateDocuments.newBuilder()
            .setCollection(request.collection)
            .addAllIds(request.ids)
            .setSet(fields(request.set))
            .addAllUnset(orEmpty(request.unset));
    if (precondition != null) {
      update.setPrecondition(precondition);
    }
    return call.write(Operation.newBuilder().setUpdateDocuments(update))
        .thenApply(DocumentsWritten::of);
  }

  private static CompletableFuture<DocumentDeleted> deleteOne(DeleteOne request, ApiCall call) {
    var delete = DeleteDocuments.newBuilder().setCollection(request.collection).addIds(request.id);
    Precondition precondition = KeyRoutes.condition(request.ifRevision, request.ifVersion, null);
    if (precondition != null) {
      delete.setPrecondition(precondition);
    }
    return call.write(Operation.newBuilder().setDeleteDocuments(delete))
        .thenApply(reply ->
            new DocumentDeleted(
                reply.getResult().getDeleteDocuments().getDeleted() > 0, WriteReceipt.of(reply)));
  }

  private static CompletableFuture<DocumentsDeleted> deleteMany(DeleteMany request, ApiCall call) {
    Fields filter = fields(request.filter);
    boolean selective = request.ids != null || filter.getFieldsCount() > 0;
    if (selective == isTrue(request.all)) {
      throw HttpException.invalid(
          "specify the documents to delete either with \"ids\" or a nonempty \"filter\", or with"
              + " \"all\": true");
    }
    var delete =
        DeleteDocuments.newBuilder()
            .setCollection(request.collection)
            .setFilter(filter)
            .setPartial(true);
    if (request.ids == null) {
      return deleteMatching(delete, call);
    }
    return call.write(Operation.newBuilder().setDeleteDocuments(delete.addAllIds(request.ids)))
        .thenApply(reply -> {
          DeleteDocumentsResult result = reply.getResult().getDeleteDocuments();
          int remaining = result.getRemaining();
          return new DocumentsDeleted(
              result.getDeleted(), remaining > 0, remaining, WriteReceipt.of(reply));
        });
  }

  /** Finds the first matching documents, and deletes those that still match. */
  private static CompletableFuture<DocumentsDeleted> deleteMatching(
      DeleteDocuments.Builder delete, ApiCall call) {
    var query =
        QueryDocuments.newBuilder()
            .setCollection(delete.getCollection())
            .setFilter(delete.getFilter())
            .setIdsOnly(true)
            .setLimit(Limits.DOCUMENTS);
    return call.read(ReadRequest.newBuilder().setQueryDocuments(query))
        .thenCompose(found -> {
          DocumentList page = found.getDocuments();
          page.getDocumentsList().forEach(document -> delete.addIds(document.getId()));
          return call.write(Operation.newBuilder().setDeleteDocuments(delete))
              .thenApply(reply -> deleted(page, reply));
        });
  }

  private static DocumentsDeleted deleted(DocumentList page, WriteReply reply) {
    DeleteDocumentsResult result = reply.getResult().getDeleteDocuments();
    boolean more =
        result.getRemaining() > 0
            || !page.getNextPage().isEmpty()
            // A replayed write has not deleted the documents that this attempt found.
            || (reply.getDuplicate() && page.getDocumentsCount() > 0);
    return new DocumentsDeleted(result.getDeleted(), more, null, WriteReceipt.of(reply));
  }
}
