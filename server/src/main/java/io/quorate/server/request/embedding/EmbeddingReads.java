package io.quorate.server.request.embedding;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestTrace.Phase;
import io.quorate.server.rpc.AsyncCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Replaces the {@code query} of a search with its vector. Thread-safe; never blocks. */
public record EmbeddingReads(ReadApi reads, Embedders embedders) implements ReadApi {
  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    if (request.getSearchDocuments().getQuery().isEmpty()) {
      return reads.read(request, context);
    }
    Deadline deadline = Deadline.ofRequest(request.getOptions().getTimeoutMs());
    return search(request, context.withDeadline(deadline.orEarlier(context.deadline())));
  }

  /** Embeds the query again if the collection was redefined before the search ran. */
  private CompletableFuture<ReadReply> search(ReadRequest request, RequestContext context) {
    return AsyncCalls.callOn(
            AsyncCalls.VIRTUAL_THREADS, () -> reads.read(embed(request, context), context))
        .exceptionallyCompose(failure ->
            ExceptionCauses.of(failure) instanceof RequestException e
                    && e.error().getCode() == ErrorCode.PRECONDITION_FAILED
                    && !request.getSearchDocuments().hasCollectionRevision()
                    && !context.deadline().isPast()
                ? search(request, context)
                : CompletableFuture.failedFuture(failure));
  }

  private ReadRequest embed(ReadRequest request, RequestContext context) {
    SearchDocuments search = request.getSearchDocuments();
    if (search.getVectorCount() > 0) {
      throw RequestException.invalid("a search takes a vector or a text to embed, but not both");
    }
    Collection collection =
        collectionWithEmbedder(reads, search.getCollection(), request.getOptions(), context);
    var embedded = search.toBuilder().clearQuery();
    if (!search.hasCollectionRevision()) {
      embedded.setCollectionRevision(collection.getRevision());
    }
    List<String> texts = List.of(search.getQuery());
    for (float number : embed(embedders, collection, texts, context).getFirst()) {
      embedded.addVector(number);
    }
    return request.toBuilder().setSearchDocuments(embedded).build();
  }

  /** Calls the embedder of a collection as a phase of the request. Blocks. */
  static List<float[]> embed(
      Embedders embedders, Collection collection, List<String> texts, RequestContext context) {
    Supplier<List<float[]>> call =
        () -> embedders.embed(collection, texts, context.caller().client(), context.deadline());
    return context.inPhase(Phase.EMBED, call);
  }

  /** Reads the definition of a collection, which must have an embedder. Blocks. */
  static Collection collectionWithEmbedder(
      ReadApi reads, String name, ReadOptions options, RequestContext context) {
    var request =
        ReadRequest.newBuilder()
            .setOptions(options)
            .setListCollections(ListCollections.newBuilder().setName(name));
    // An empty name would list all collections.
    List<Collection> found =
        name.isEmpty()
            ? List.of()
            : reads.read(request.build(), context).join().getCollections().getCollectionsList();
    if (found.isEmpty()) {
      throw RequestException.notFound("collection \"%s\" does not exist".formatted(name));
    }
    if (found.getFirst().getEmbedder().getUrl().isEmpty()) {
      throw RequestException.invalid(
          "collection \"%s\" has no embedder; send a vector, or ask an administrator to set one"
              .formatted(name));
    }
    return found.getFirst();
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    return reads.readAll(gets, context, replyExecutor);
  }
}
