package io.quorate.client.internal;

import io.quorate.client.CollectionChanges;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.Consistency;
import io.quorate.client.DeleteDocumentsResult;
import io.quorate.client.DocumentPage;
import io.quorate.client.DocumentQuery;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.ExplainedCount;
import io.quorate.client.Filter;
import io.quorate.client.OpResult;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.Quantization;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.WriteDocumentsResult;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.CreateCollection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DropCollection;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.UpdateDocuments;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the operations on a collection and its documents. The returned futures complete on the
 * event loop.
 *
 * @param name the name of the collection
 * @param embed whether puts ask the server to compute missing vectors
 */
record DocumentCalls(KvCalls kv, String name, boolean embed) {
  static final Precondition ABSENT = Precondition.newBuilder().setAbsent(true).build();

  private static final DeleteDocumentsResult NONE_DELETED =
      new Results.DeleteDocumentsResult(0, Optional.empty());

  DocumentCalls(KvCalls kv, String name) {
    this(kv, name, false);
  }

  DocumentCalls withServerEmbedding() {
    return new DocumentCalls(kv, name, true);
  }

  static CompletableFuture<List<CollectionInfo>> list(
      KvCalls kv, CallOptions callOptions, CallScope scope) {
    return list(kv, callOptions, "", new ArrayList<>(), scope);
  }

  private static CompletableFuture<List<CollectionInfo>> list(
      KvCalls kv,
      CallOptions callOptions,
      String from,
      List<CollectionInfo> found,
      CallScope scope) {
    var list = ListCollections.newBuilder().setPage(from);
    return kv.read(callOptions, ReadRequest.newBuilder().setListCollections(list), scope)
        .thenCompose(reply -> {
          var page = reply.getCollections();
          page.getCollectionsList()
              .forEach(collection -> found.add(DocumentCodec.collection(collection)));
          return page.getNextPage().isEmpty()
              ? CompletableFuture.completedFuture(List.copyOf(found))
              : list(kv, callOptions, page.getNextPage(), found, scope);
        });
  }

  CompletableFuture<CollectionInfo> create(
      CallOptions callOptions, CollectionOptions options, CallScope scope) {
    var collection = ((Collection) options.content).toBuilder().setName(name);
    var create = CreateCollection.newBuilder().setCollection(collection);
    return change(callOptions, Operation.newBuilder().setCreateCollection(create), scope);
  }

  CompletableFuture<CollectionInfo> createIfAbsent(
      CallOptions callOptions, CollectionOptions options, CallScope scope) {
    return describe(callOptions.with(Consistency.LINEARIZABLE), scope)
        .thenCompose(existing -> {
          if (existing.isEmpty()) {
            return retryConflict(
                create(callOptions, options, scope),
                () -> createIfAbsent(callOptions, options, scope));
          }
          requireOptions(name, existing.get().options(), options);
          return CompletableFuture.completedFuture(existing.get());
        });
  }

  /** Checks that an existing collection can stand in for one with the requested options. */
  static void requireOptions(String name, CollectionOptions found, CollectionOptions requested) {
    var differences = new ArrayList<String>();
    if (found.dimension() != requested.dimension()) {
      differences.add(difference("dimension", found.dimension(), requested.dimension()));
    } else if (found.dimension() != 0 && found.metric() != requested.metric()) {
      differences.add(difference("metric", found.metric(), requested.metric()));
    }
    if (!found.indexes().containsAll(requested.indexes())) {
      differences.add(difference("indexes", found.indexes(), requested.indexes()));
    }
    if (!Set.copyOf(found.textFields()).equals(Set.copyOf(requested.textFields()))) {
      differences.add(difference("text fields", found.textFields(), requested.textFields()));
    }
    if (!found.language().equals(requested.language())) {
      differences.add(
          difference(
              "language", found.language().orElse("none"), requested.language().orElse("none")));
    }
    if (requested.embedder().isPresent() && !requested.embedder().equals(found.embedder())) {
      var embedder = found.embedder().map(String::valueOf).orElse("none");
      differences.add(difference("embedder", embedder, requested.embedder().get()));
    }
    if (requested.candidates() != 0 && requested.candidates() != found.candidates()) {
      differences.add(difference("candidates", found.candidates(), requested.candidates()));
    }
    if (requested.quantization() != Quantization.AUTO
        && requested.quantization() != found.quantization()) {
      differences.add(difference("quantization", found.quantization(), requested.quantization()));
    }
    if (!differences.isEmpty()) {
      var message = "collection %s exists with %s".formatted(name, String.join(", ", differences));
      throw new PreconditionFailedException(
          ErrorDetails.of(ErrorCode.PRECONDITION_FAILED, Outcome.NOT_APPLIED, message), 0, 0, 0);
    }
  }

  private static String difference(String option, Object found, Object requested) {
    return "%s %s instead of %s".formatted(option, found, requested);
  }

  /**
   * Retries a conditional write until it succeeds or the deadline passes. Retrying is safe, because
   * a write whose precondition failed has no effect.
   */
  private static <T> CompletableFuture<T> retryConflict(
      CompletableFuture<T> write, Supplier<CompletableFuture<T>> retry) {
    return write.exceptionallyCompose(failure ->
        ClientContext.unwrap(failure) instanceof PreconditionFailedException
            ? retry.get()
            : CompletableFuture.failedFuture(failure));
  }

  CompletableFuture<CollectionInfo> alter(
      CallOptions callOptions, CollectionChanges changes, CallScope scope) {
    var alter = ((AlterCollection) changes.content).toBuilder().setName(name);
    return change(callOptions, Operation.newBuilder().setAlterCollection(alter), scope);
  }

  CompletableFuture<CollectionInfo> drop(CallOptions callOptions, CallScope scope) {
    var drop = DropCollection.newBuilder().setName(name);
    return change(callOptions, Operation.newBuilder().setDropCollection(drop), scope);
  }

  private CompletableFuture<CollectionInfo> change(
      CallOptions callOptions, Operation.Builder operation, CallScope scope) {
    return kv.write(callOptions, operation.build(), scope)
        .thenApply(written ->
            DocumentCodec.collection(written.reply().getResult().getCollection().getCollection()));
  }

  CompletableFuture<Optional<CollectionInfo>> describe(CallOptions callOptions, CallScope scope) {
    var list = ListCollections.newBuilder().setName(name);
    return kv.read(callOptions, ReadRequest.newBuilder().setListCollections(list), scope)
        .thenApply(reply ->
            reply.getCollections().getCollectionsList().stream()
                .findFirst()
                .map(DocumentCodec::collection));
  }

  CompletableFuture<WriteDocumentsResult> put(
      CallOptions callOptions,
      PutDocuments documents,
      @Nullable Precondition precondition,
      CallScope scope) {
    var put = documents.toBuilder().setEmbed(embed);
    if (precondition != null) {
      put.setPrecondition(precondition);
    }
    return kv.write(callOptions, Operation.newBuilder().setPutDocuments(put).build(), scope)
        .thenApply(written ->
            new Results.WriteDocumentsResult(
                written.reply().getResult().getPutDocuments().getVersionsList(), written.info()));
  }

  /** Returns the precondition for replacing a document: it must still have the given version. */
  static Precondition hasVersion(long version) {
    // Reject version 0, because the write would be sent without a precondition.
    if (version < 1) {
      throw new IllegalArgumentException(
          "version must be from 1 to %d; found %d. Pass the version of the document that was read, not of a modified copy"
              .formatted(Long.MAX_VALUE, version));
    }
    return Precondition.newBuilder().setVersion(version).build();
  }

  static Precondition hasRevision(long revision) {
    return Precondition.newBuilder().setRevision(Ranges.atLeast("revision", revision, 1)).build();
  }

  CompletableFuture<WriteDocumentsResult> update(
      CallOptions callOptions, UpdateDocuments update, CallScope scope) {
    return kv.write(callOptions, Operation.newBuilder().setUpdateDocuments(update).build(), scope)
        .thenApply(written ->
            new Results.WriteDocumentsResult(
                written.reply().getResult().getUpdateDocuments().getVersionsList(),
                written.info()));
  }

  CompletableFuture<DocumentPage> get(CallOptions callOptions, List<String> ids, CallScope scope) {
    var get =
        GetDocuments.newBuilder()
            .setCollection(name)
            .addAllIds(DocumentCodec.ids(ids))
            .setVectors(true);
    return kv.read(callOptions, ReadRequest.newBuilder().setGetDocuments(get), scope)
        .thenApply(DocumentCalls::page);
  }

  CompletableFuture<Long> count(CallOptions callOptions, Filter filter, CallScope scope) {
    return kv.read(callOptions, countRequest(filter, false), scope).thenApply(ReadReply::getCount);
  }

  CompletableFuture<ExplainedCount> explainCount(
      CallOptions callOptions, Filter filter, CallScope scope) {
    return kv.read(callOptions, countRequest(filter, true), scope)
        .thenApply(reply ->
            new Results.ExplainedCount(
                reply.getCount(), DocumentCodec.explanation(reply.getExplanation())));
  }

  private ReadRequest.Builder countRequest(Filter filter, boolean explain) {
    var count = CountDocuments.newBuilder().setCollection(name).setExplain(explain);
    return ReadRequest.newBuilder()
        .setCountDocuments(count.setFilter(DocumentCodec.fields(filter.json())));
  }

  private static DocumentPage page(ReadReply reply) {
    var list = reply.getDocuments();
    var next = list.getNextPage().toByteArray();
    return new Results.DocumentPage(
        list.getDocumentsList().stream().map(DocumentCodec::document).toList(),
        next.length == 0
            ? Optional.empty()
            : Optional.of(Base64.getUrlEncoder().withoutPadding().encodeToString(next)),
        reply.hasExplanation()
            ? Optional.of(DocumentCodec.explanation(reply.getExplanation()))
            : Optional.empty(),
        ProtoDecoder.header(reply.getHeader()));
  }

  CompletableFuture<DeleteDocumentsResult> delete(
      CallOptions callOptions, List<String> ids, CallScope scope) {
    var distinct = DocumentCodec.ids(ids).stream().distinct().toList();
    return distinct.isEmpty()
        ? CompletableFuture.completedFuture(NONE_DELETED)
        : delete(callOptions, distinct, Fields.getDefaultInstance(), NONE_DELETED, true, scope);
  }

  /**
   * Deletes the documents, in as many requests as the server's work limit requires.
   *
   * @param before the result accumulated by earlier requests of the same call
   * @param isLast whether these are the last IDs that the call will delete
   */
  private CompletableFuture<DeleteDocumentsResult> delete(
      CallOptions callOptions,
      List<String> ids,
      Fields filter,
      DeleteDocumentsResult before,
      boolean isLast,
      CallScope scope) {
    var delete =
        DeleteDocuments.newBuilder()
            .setCollection(name)
            .addAllIds(ids)
            .setFilter(filter)
            .setPartial(true);
    return kv.write(callOptions, Operation.newBuilder().setDeleteDocuments(delete).build(), scope)
        .exceptionallyCompose(failure -> chunkFailure(before, failure, isLast))
        .thenCompose(written -> {
          var chunk = written.reply().getResult().getDeleteDocuments();
          var total =
              new Results.DeleteDocumentsResult(
                  before.deleted() + chunk.getDeleted(), Optional.of(written.info()));
          var rest = ids.subList(ids.size() - chunk.getRemaining(), ids.size());
          scope.restartTimeout();
          return rest.isEmpty()
              ? CompletableFuture.completedFuture(total)
              : delete(callOptions, rest, filter, total, isLast, scope);
        });
  }

  /**
   * Deletes the documents that match a filter. Queries their IDs page by page, and deletes each
   * document only if it still matches when the delete is applied.
   */
  CompletableFuture<DeleteDocumentsResult> delete(
      CallOptions callOptions, Filter filter, CallScope scope) {
    var query =
        QueryDocuments.newBuilder()
            .setCollection(name)
            .setFilter(DeleteFilterValidator.encode(filter))
            .setLimit(1000)
            .setIdsOnly(true);
    // Query the IDs with linearizable reads, because a weaker level could miss recently written
    // documents.
    var linearizable = callOptions.with(Consistency.LINEARIZABLE);
    return delete(linearizable, query, NONE_DELETED, scope);
  }

  private CompletableFuture<DeleteDocumentsResult> delete(
      CallOptions callOptions,
      QueryDocuments.Builder query,
      DeleteDocumentsResult before,
      CallScope scope) {
    return kv.read(callOptions, ReadRequest.newBuilder().setQueryDocuments(query), scope)
        .exceptionallyCompose(failure -> chunkFailure(before, failure, false))
        .thenCompose(reply -> {
          var found = reply.getDocuments();
          if (found.getDocumentsCount() == 0) {
            return CompletableFuture.completedFuture(before);
          }
          var isLast = found.getNextPage().isEmpty();
          var ids = found.getDocumentsList().stream().map(Document::getId).toList();
          var all = delete(callOptions, ids, query.getFilter(), before, isLast, scope);
          return isLast
              ? all
              : all.thenCompose(
                  done -> delete(callOptions, query.setPage(found.getNextPage()), done, scope));
        });
  }

  /**
   * Builds the error for a multi-request delete after one of its requests has failed. If earlier
   * requests deleted documents, the error reports that the delete was partially applied.
   */
  private static <T> CompletableFuture<T> chunkFailure(
      DeleteDocumentsResult before, Throwable failure, boolean isLast) {
    var cause = ClientContext.unwrap(failure);
    var describesEntireCall =
        cause instanceof ConcernNotMetException unmet
            ? isLast
                && !(unmet.result().orElse(null) instanceof OpResult.DeleteDocuments chunk
                    && chunk.remaining() > 0)
            : before.deleted() == 0;
    return CompletableFuture.failedFuture(
        describesEntireCall
            ? cause
            : KvCalls.partiallyDeleted("%,d documents or more".formatted(before.deleted()), cause));
  }

  CompletableFuture<DocumentPage> query(
      CallOptions callOptions, DocumentQuery query, CallScope scope) {
    var message = ((QueryDocuments) query.content).toBuilder().setCollection(name);
    return kv.read(callOptions, ReadRequest.newBuilder().setQueryDocuments(message), scope)
        .thenApply(DocumentCalls::page);
  }

  CompletableFuture<SearchResult> search(
      CallOptions callOptions,
      float[] vector,
      String text,
      SearchDocuments.Builder search,
      CallScope scope) {
    for (var number : vector) {
      search.addVector(number);
    }
    return search(callOptions, search.setText(text), scope);
  }

  CompletableFuture<SearchResult> searchSimilar(
      CallOptions callOptions, String query, String text, SearchOptions options, CallScope scope) {
    if (query.isEmpty()) {
      throw new IllegalArgumentException("the query must not be empty");
    }
    return search(callOptions, request(options).setQuery(query).setText(text), scope);
  }

  static SearchDocuments.Builder request(SearchOptions options) {
    return ((SearchDocuments) options.content).toBuilder();
  }

  private CompletableFuture<SearchResult> search(
      CallOptions callOptions, SearchDocuments.Builder search, CallScope scope) {
    search.setCollection(name);
    return kv.read(callOptions, ReadRequest.newBuilder().setSearchDocuments(search), scope)
        .thenApply(reply ->
            DocumentCodec.result(reply.getSearch(), ProtoDecoder.header(reply.getHeader())));
  }
}
