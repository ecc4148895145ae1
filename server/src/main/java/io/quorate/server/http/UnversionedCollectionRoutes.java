package io.quorate.server.http;

import static io.quorate.server.http.JsonFields.orEmpty;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.document.TextFields;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DropCollection;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.security.Rule;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines the unversioned HTTP endpoints for collections. They build their requests with the code
 * of the {@code /v1} endpoints.
 */
record UnversionedCollectionRoutes(KvRequestExecutor requests) {
  record CreateRequest(
      String name,
      @Nullable Integer dimension,
      CollectionRoutes.@Nullable Metric metric,
      @Nullable List<String> indexes,
      @JsonPropertyDescription("the metadata fields to index for full-text search")
          @Nullable List<String> texts) {}

  record CollectionReply(
      String name,
      long dimension,
      CollectionRoutes.Metric metric,
      List<String> indexes,
      List<String> texts,
      @JsonPropertyDescription(
              "the version of the text analyzer; 0 if the collection has no text fields")
          long analyzer,
      long documents) {
    static CollectionReply of(Collection collection) {
      return new CollectionReply(
          collection.getName(),
          collection.getDimension(),
          CollectionRoutes.Metric.valueOf(collection.getMetric().name()),
          List.copyOf(collection.getIndexesList()),
          List.copyOf(collection.getTextFieldsList()),
          TextFields.analyzerOf(collection),
          collection.getDocuments());
    }
  }

  record ListRequest(
      @JsonPropertyDescription("the name to start from; pass \"next\" from the previous response")
          @Nullable String from,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {}

  record ListReply(
      List<CollectionReply> collections,
      @JsonPropertyDescription("the value of \"from\" for the next page; absent on the last page")
          @Nullable String next) {}

  record NameRequest(String name) {}

  record DropReply(boolean dropped, String name, long documents) {}

  List<Route<?, ?>> all() {
    return List.of(
        new Route<>(
            Rule.AUTHENTICATED,
            "POST",
            "/collections/create",
            "creates a collection of documents",
            CreateRequest.class,
            CollectionReply.class,
            this::create),
        new Route<>(
            Rule.AUTHENTICATED,
            "GET",
            "/collections/list",
            "lists the collections",
            ListRequest.class,
            ListReply.class,
            this::list),
        new Route<>(
            Rule.AUTHENTICATED,
            "DELETE",
            "/collections/drop/{name}",
            "deletes a collection and its documents",
            NameRequest.class,
            DropReply.class,
            this::drop));
  }

  private CompletableFuture<CollectionReply> create(CreateRequest request, RequestContext context) {
    var definition =
        new CollectionRoutes.Definition(
            request.name, request.dimension, request.metric, request.indexes, request.texts, null);
    return requests
        .write(definition.toOperation(), null, context)
        .thenApply(reply -> CollectionReply.of(reply.getResult().getCollection().getCollection()));
  }

  private CompletableFuture<ListReply> list(ListRequest request, RequestContext context) {
    var list = ListCollections.newBuilder().setFrom(orEmpty(request.from));
    return requests
        .read(ReadRequest.newBuilder().setListCollections(list), request.consistency, context)
        .thenApply(
            reply ->
                new ListReply(
                    reply.getCollections().getCollectionsList().stream()
                        .map(CollectionReply::of)
                        .toList(),
                    JsonFields.emptyToNull(reply.getCollections().getNext())));
  }

  private CompletableFuture<DropReply> drop(NameRequest request, RequestContext context) {
    var drop = DropCollection.newBuilder().setName(request.name);
    return requests
        .write(Operation.newBuilder().setDropCollection(drop), null, context)
        .thenApply(
            reply -> {
              Collection dropped = reply.getResult().getCollection().getCollection();
              return new DropReply(true, dropped.getName(), dropped.getDocuments());
            });
  }
}
