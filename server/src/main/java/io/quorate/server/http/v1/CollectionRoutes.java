package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.emptyToNull;
import static io.quorate.server.http.route.JsonFields.orEmpty;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.quorate.command.DocumentValidator;
import io.quorate.command.Limits;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.DropCollection;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.proto.v1.SetAlias;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.InRange;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.KvRequestExecutor;
import io.quorate.server.http.route.Route;
import io.quorate.server.rpc.AsyncCalls;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the {@code /v1} endpoints that manage collections and their aliases. */
public final class CollectionRoutes {
  static final String PATH = "/v1/collections/{collection}";
  private static final String ALIAS_PATH = "/v1/aliases/{alias}";

  private static final String CANDIDATES =
      "the default number of candidates of a search, at most 10000; 0 lets the server choose";
  private static final String QUANTIZATION =
      "auto (default) lets the vector index quantize vectors if that preserves the nearest"
          + " neighbors, and off keeps them at full precision";

  private CollectionRoutes() {}

  public enum Metric {
    COSINE,
    DOT,
    EUCLIDEAN
  }

  public enum Quantization {
    AUTO,
    OFF;

    static Quantization of(Collection collection) {
      return valueOf(collection.getQuantization().name().replace("QUANTIZATION_", ""));
    }

    io.quorate.proto.v1.Quantization toProto() {
      return io.quorate.proto.v1.Quantization.valueOf("QUANTIZATION_" + name());
    }
  }

  public record Embedder(
      @JsonPropertyDescription(
              "the URL of an OpenAI-compatible embeddings endpoint; only a cluster administrator"
                  + " can set it")
          @Nullable String url,
      @Nullable String model,
      @JsonPropertyDescription("the metadata field that holds the text to embed; default: text")
          @Nullable String field) {
    EmbedderConfig toProto() {
      return EmbedderConfig.newBuilder()
          .setUrl(orEmpty(url))
          .setModel(orEmpty(model))
          .setField(orEmpty(field))
          .build();
    }
  }

  record Definition(
      String collection,
      @JsonPropertyDescription(
              "the number of dimensions of the documents' vectors; omit for a collection without"
                  + " vectors")
          @InRange(min = 0, max = Limits.DIMENSION)
          @Nullable Integer dimension,
      @JsonPropertyDescription("the similarity metric for vectors; default: cosine")
          @Nullable Metric metric,
      @JsonPropertyDescription("the metadata fields to index for faster filtering")
          @Nullable List<String> indexes,
      @JsonPropertyDescription("the metadata fields to index for full-text search")
          @Nullable List<String> textFields,
      @JsonPropertyDescription(
              "the language of the text fields, such as english, for stemming and stop words;"
                  + " cannot be changed; default: language-neutral")
          @Nullable String language,
      @Nullable Embedder embedder,
      @JsonPropertyDescription(CANDIDATES) @InRange(min = 0, max = Limits.CANDIDATES)
          @Nullable Integer candidates,
      @JsonPropertyDescription(QUANTIZATION) @Nullable Quantization quantization) {
    Operation.Builder toOperation() {
      Operation.Builder operation = Operation.newBuilder();
      Collection.Builder created =
          operation
              .getCreateCollectionBuilder()
              .getCollectionBuilder()
              .setName(collection)
              .setDimension(dimension == null ? 0 : dimension)
              .setCandidates(candidates == null ? 0 : candidates)
              .addAllIndexes(orEmpty(indexes))
              .addAllTextFields(orEmpty(textFields))
              .setLanguage(orEmpty(language));
      if (metric != null) {
        created.setMetric(DistanceMetric.valueOf(metric.name()));
      }
      if (embedder != null) {
        created.setEmbedder(embedder.toProto());
      }
      if (quantization != null) {
        created.setQuantization(quantization.toProto());
      }
      return operation;
    }
  }

  record Alter(
      String collection,
      @JsonPropertyDescription("the metadata fields to index in the background")
          @Nullable List<String> addIndexes,
      @Nullable List<String> dropIndexes,
      @Nullable Embedder embedder,
      @JsonPropertyDescription(
              "confirms that the embedder produces the stored vectors; without it, the model and"
                  + " the field cannot change while the collection has vectors")
          @Nullable Boolean sameModel,
      @JsonPropertyDescription(CANDIDATES) @InRange(min = 0, max = Limits.CANDIDATES)
          @Nullable Integer candidates,
      @JsonPropertyDescription(QUANTIZATION) @Nullable Quantization quantization) {}

  record Name(String collection) {}

  record AliasName(String alias) {}

  record AliasTarget(
      String alias,
      @JsonPropertyDescription("the collection that the alias refers to") String collection) {}

  record AliasWritten(
      String alias,
      @JsonPropertyDescription("the alias's previous collection, unless the alias is new")
          @Nullable String previous,
      @JsonUnwrapped WriteReceipt receipt) {}

  record Page(@JsonPropertyDescription(DocumentFields.PAGE) @Nullable String page) {}

  public record CollectionInfo(
      @JsonPropertyDescription("the collection's own name, also if the request used an alias")
          String name,
      List<String> aliases,
      @JsonPropertyDescription("the vector dimension, or 0 if the documents have no vectors")
          long dimension,
      Metric metric,
      List<String> indexes,
      @JsonPropertyDescription("the indexes that are still being built")
          List<String> buildingIndexes,
      List<String> textFields,
      @Nullable String language,
      @Nullable Embedder embedder,
      @JsonPropertyDescription(CANDIDATES) int candidates,
      Quantization quantization,
      @JsonPropertyDescription("the number of documents") long documents,
      List<IndexProgress> indexing,
      @Nullable RecallEstimate recall) {
    public static CollectionInfo of(Collection collection) {
      EmbedderConfig embedder = collection.getEmbedder();
      return new CollectionInfo(
          collection.getName(),
          collection.getAliasesList(),
          collection.getDimension(),
          Metric.valueOf(collection.getMetric().name()),
          collection.getIndexesList(),
          collection.getBuildingIndexesList(),
          collection.getTextFieldsList(),
          emptyToNull(collection.getLanguage()),
          collection.hasEmbedder()
              ? new Embedder(embedder.getUrl(), embedder.getModel(), embedder.getField())
              : null,
          collection.getCandidates(),
          Quantization.of(collection),
          collection.getDocuments(),
          collection.getIndexingList(),
          collection.hasRecall() ? collection.getRecall() : null);
    }
  }

  record CollectionResponse(@JsonUnwrapped CollectionInfo collection, ReadHeader header) {}

  record CollectionPage(
      List<CollectionInfo> collections,
      @JsonPropertyDescription(DocumentFields.NEXT_PAGE) @Nullable String nextPage,
      ReadHeader header) {}

  record CollectionWritten(
      @JsonUnwrapped CollectionInfo collection, @JsonUnwrapped WriteReceipt receipt) {
    static CollectionWritten of(WriteReply reply) {
      return new CollectionWritten(
          CollectionInfo.of(reply.getResult().getCollection().getCollection()),
          WriteReceipt.of(reply));
    }
  }

  public static List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", "/v1/collections", "listCollections", "lists the collections")
            .read(Page.class, CollectionPage.class, CollectionRoutes::list),
        Route.v1(
                "PUT", PATH, "createCollection", "creates a collection, unless an equal one exists")
            .withStatuses(201, 200)
            .write(Definition.class, CollectionWritten.class, CollectionRoutes::create),
        Route.v1("GET", PATH, "getCollection", "describes a collection")
            .read(Name.class, CollectionResponse.class, CollectionRoutes::get),
        Route.v1(
                "PATCH",
                PATH,
                "alterCollection",
                "changes the indexes, embedder or search settings")
            .write(Alter.class, CollectionWritten.class, CollectionRoutes::alter),
        Route.v1("DELETE", PATH, "dropCollection", "deletes a collection and its documents")
            .write(Name.class, CollectionWritten.class, CollectionRoutes::drop),
        Route.v1("PUT", ALIAS_PATH, "setAlias", "creates an alias, or switches it atomically")
            .write(AliasTarget.class, AliasWritten.class, CollectionRoutes::setAlias),
        Route.v1("DELETE", ALIAS_PATH, "dropAlias", "drops an alias, and keeps its collection")
            .write(AliasName.class, AliasWritten.class, CollectionRoutes::dropAlias));
  }

  private static CompletableFuture<AliasWritten> setAlias(AliasTarget request, ApiCall call) {
    return write(
        SetAlias.newBuilder().setAlias(request.alias).setCollection(request.collection), call);
  }

  private static CompletableFuture<AliasWritten> dropAlias(AliasName request, ApiCall call) {
    return write(SetAlias.newBuilder().setAlias(request.alias).setDrop(true), call);
  }

  private static CompletableFuture<AliasWritten> write(SetAlias.Builder set, ApiCall call) {
    return call.write(Operation.newBuilder().setSetAlias(set))
        .thenApply(reply ->
            new AliasWritten(
                set.getAlias(),
                emptyToNull(reply.getResult().getCollection().getPrevious()),
                WriteReceipt.of(reply)));
  }

  private static CompletableFuture<CollectionPage> list(Page request, ApiCall call) {
    var list = ListCollections.newBuilder().setPage(orEmpty(request.page));
    return call.read(ReadRequest.newBuilder().setListCollections(list))
        .thenApply(reply ->
            new CollectionPage(
                reply.getCollections().getCollectionsList().stream()
                    .map(CollectionInfo::of)
                    .toList(),
                emptyToNull(reply.getCollections().getNextPage()),
                ReadHeader.of(reply)));
  }

  private static CompletableFuture<CollectionResponse> get(Name request, ApiCall call) {
    return read(request.collection, call)
        .thenApply(reply ->
            new CollectionResponse(
                CollectionInfo.of(reply.getCollections().getCollections(0)), ReadHeader.of(reply)));
  }

  /** Reads the list that consists of one collection, or fails with NOT_FOUND. */
  static CompletableFuture<ReadReply> read(String name, ApiCall call) {
    var list = ListCollections.newBuilder().setName(name);
    return call.read(ReadRequest.newBuilder().setListCollections(list))
        .thenApply(reply -> {
          if (reply.getCollections().getCollectionsCount() == 0) {
            throw RequestException.notFound("collection " + name + " does not exist");
          }
          return reply;
        });
  }

  private static CompletableFuture<CollectionWritten> create(Definition request, ApiCall call) {
    return call.write(request.toOperation())
        .thenApply(CollectionWritten::of)
        // The write may complete on the apply thread, which the read must not block.
        .exceptionallyComposeAsync(
            failure ->
                KvRequestExecutor.hasCode(failure, ErrorCode.ALREADY_EXISTS)
                    ? read(request.collection, call)
                        .thenApply(reply -> existing(request, reply, call))
                    : CompletableFuture.failedFuture(failure),
            AsyncCalls.VIRTUAL_THREADS);
  }

  private static CollectionWritten existing(Definition request, ReadReply reply, ApiCall call) {
    Collection found = reply.getCollections().getCollections(0);
    Collection wanted =
        DocumentValidator.normalize(request.toOperation().getCreateCollection().getCollection());
    // Operators tune the search settings, which must not fail a request that omits them.
    if (!definition(found).equals(definition(wanted))
        || (request.candidates != null && request.candidates != found.getCandidates())
        || (request.quantization != null && request.quantization != Quantization.of(found))) {
      throw new HttpException(
          409,
          ErrorCode.ALREADY_EXISTS,
          "collection %s exists with a different definition; use PATCH to change its indexes, embedder or search settings"
              .formatted(found.getName()));
    }
    call.setStatus(200);
    ReadHeader header = ReadHeader.of(reply);
    return new CollectionWritten(
        CollectionInfo.of(found),
        new WriteReceipt("0", header.revision(), header.token(), List.of()));
  }

  /** Returns the properties that a client chooses, in a form that can be compared. */
  private static List<Object> definition(Collection collection) {
    return List.of(
        collection.getDimension(),
        collection.getMetric(),
        Set.copyOf(collection.getIndexesList()),
        Set.copyOf(collection.getTextFieldsList()),
        collection.getLanguage(),
        collection.getEmbedder());
  }

  private static CompletableFuture<CollectionWritten> alter(Alter request, ApiCall call) {
    var alter =
        AlterCollection.newBuilder()
            .setName(request.collection)
            .setSameModel(Boolean.TRUE.equals(request.sameModel))
            .addAllAddIndexes(orEmpty(request.addIndexes))
            .addAllDropIndexes(orEmpty(request.dropIndexes));
    if (request.embedder != null) {
      alter.setEmbedder(request.embedder.toProto());
    }
    if (request.candidates != null) {
      alter.setCandidates(request.candidates);
    }
    if (request.quantization != null) {
      alter.setQuantization(request.quantization.toProto());
    }
    return call.write(Operation.newBuilder().setAlterCollection(alter))
        .thenApply(CollectionWritten::of);
  }

  private static CompletableFuture<CollectionWritten> drop(Name request, ApiCall call) {
    var drop = DropCollection.newBuilder().setName(request.collection);
    return call.write(Operation.newBuilder().setDropCollection(drop))
        .thenApply(CollectionWritten::of);
  }
}
