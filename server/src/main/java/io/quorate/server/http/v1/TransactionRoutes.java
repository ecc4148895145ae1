package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.orEmpty;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentCompare;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionResult;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.JsonFields.StringOrInteger;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.v1.KeyRoutes.KeyDeleteResult;
import io.quorate.server.http.v1.KeyRoutes.KeyPutResult;
import io.quorate.server.http.v1.KeyRoutes.RangeDeleteResult;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the endpoint for transactions. {@code quorate txn} reads and prints the same records. */
public final class TransactionRoutes {
  private TransactionRoutes() {}

  public record RunTransaction(
      @Nullable List<Comparison> compare,
      @JsonPropertyDescription("the operations to apply if all comparisons hold")
          @Nullable List<TransactionStep> then,
      @JsonProperty("else") @JsonPropertyDescription("the operations to apply otherwise")
          @Nullable List<TransactionStep> otherwise) {
    /**
     * Converts the request.
     *
     * @throws HttpException if a comparison or an operation is invalid
     */
    public Transaction toProto() {
      Transaction.Builder transaction = Transaction.newBuilder();
      orEmpty(compare)
          .forEach(comparison -> transaction.addCompares(TransactionRoutes.compare(comparison)));
      orEmpty(then).forEach(step -> transaction.addThen(operation(step)));
      orEmpty(otherwise).forEach(step -> transaction.addOtherwise(operation(step)));
      return transaction.build();
    }
  }

  record Comparison(
      @Nullable String key,
      @Nullable String keyBase64,
      @JsonPropertyDescription("if given, key is the ID of a document in this collection")
          @Nullable String collection,
      @JsonPropertyDescription("the operator: = (default), !=, < or >") @Nullable String is,
      @Nullable String revision,
      @Nullable String createRevision,
      @Nullable Long version,
      @JsonDeserialize(using = StringOrInteger.class) @Nullable String lease,
      @Nullable Boolean exists,
      @Nullable String value,
      @Nullable String valueBase64) {}

  record TransactionStep(
      @Nullable PutStep put,
      @Nullable DeleteStep delete,
      KeyRoutes.@Nullable DeleteKeys deleteRange,
      KeyRoutes.@Nullable GetKey get,
      @Nullable PutDocumentsStep putDocuments,
      @Nullable UpdateDocumentsStep updateDocuments,
      @Nullable DeleteDocumentsStep deleteDocuments) {}

  record PutStep(
      @Nullable String key,
      @Nullable String keyBase64,
      @Nullable String value,
      @Nullable String valueBase64,
      @JsonDeserialize(using = StringOrInteger.class) @Nullable String lease,
      @JsonPropertyDescription(KeyRoutes.TTL) @Nullable Long ttlMs,
      @Nullable Boolean previous) {}

  record DeleteStep(@Nullable String key, @Nullable String keyBase64, @Nullable Boolean previous) {}

  record TransactionDocument(
      @JsonDeserialize(using = StringOrInteger.class) String id,
      @Nullable ObjectNode metadata,
      @Nullable List<Double> vector,
      @JsonPropertyDescription(DocumentFields.VECTOR_BASE64) @Nullable String vectorBase64) {}

  record PutDocumentsStep(String collection, List<TransactionDocument> documents) {}

  record UpdateDocumentsStep(
      String collection,
      @JsonDeserialize(contentUsing = StringOrInteger.class) List<String> ids,
      @JsonPropertyDescription("the values to set, by dotted path") @Nullable ObjectNode set,
      @JsonPropertyDescription("the dotted paths to remove") @Nullable List<String> unset) {}

  record DeleteDocumentsStep(
      String collection, @JsonDeserialize(contentUsing = StringOrInteger.class) List<String> ids) {}

  public record TransactionOutcome(
      @JsonPropertyDescription("whether all comparisons held") boolean succeeded,
      @JsonPropertyDescription("one result for each operation of the branch that ran")
          List<StepResult> results) {
    public static TransactionOutcome of(TransactionResult result) {
      return new TransactionOutcome(
          result.getSucceeded(), result.getResultsList().stream().map(StepResult::of).toList());
    }
  }

  public record TransactionResponse(
      @JsonUnwrapped TransactionOutcome outcome, @JsonUnwrapped WriteReceipt receipt) {
    public static TransactionResponse of(WriteReply reply) {
      return new TransactionResponse(
          TransactionOutcome.of(reply.getResult().getTransaction()), WriteReceipt.of(reply));
    }
  }

  /** The result of one operation. Only the field that is named after the operation is present. */
  public record StepResult(
      @Nullable KeyPutResult put,
      @Nullable KeyDeleteResult delete,
      @Nullable RangeDeleteResult deleteRange,
      @Nullable GetStepResult get,
      @Nullable DocumentVersions putDocuments,
      @Nullable DocumentVersions updateDocuments,
      @Nullable DeletedDocumentCount deleteDocuments) {
    public static StepResult of(OperationResult result) {
      return switch (result.getKindCase()) {
        case PUT -> {
          var json = KeyPutResult.of(result.getPut());
          yield new StepResult(json, null, null, null, null, null, null);
        }
        case DELETE -> {
          var json = KeyDeleteResult.of(result.getDelete());
          yield new StepResult(null, json, null, null, null, null, null);
        }
        case DELETE_RANGE -> {
          var json = RangeDeleteResult.of(result.getDeleteRange());
          yield new StepResult(null, null, json, null, null, null, null);
        }
        case GET -> {
          var json = GetStepResult.of(result.getGet());
          yield new StepResult(null, null, null, json, null, null, null);
        }
        case PUT_DOCUMENTS -> {
          var json = new DocumentVersions(result.getPutDocuments().getVersionsList());
          yield new StepResult(null, null, null, null, json, null, null);
        }
        case UPDATE_DOCUMENTS -> {
          var json = new DocumentVersions(result.getUpdateDocuments().getVersionsList());
          yield new StepResult(null, null, null, null, null, json, null);
        }
        case DELETE_DOCUMENTS -> {
          var json = new DeletedDocumentCount(result.getDeleteDocuments().getDeleted());
          yield new StepResult(null, null, null, null, null, null, json);
        }
        case GET_RANGE,
            TRANSACTION,
            LEASE,
            SESSION,
            RESOLVE,
            REJECTED,
            EMPTY,
            COLLECTION,
            KIND_NOT_SET ->
            new StepResult(null, null, null, null, null, null, null);
      };
    }
  }

  record GetStepResult(boolean found, @JsonUnwrapped @Nullable KeyRecord record) {
    static GetStepResult of(GetResult get) {
      return new GetStepResult(get.getFound(), get.getFound() ? KeyRecord.of(get.getKv()) : null);
    }
  }

  record DocumentVersions(List<Long> versions) {}

  public record DeletedDocumentCount(long deleted) {}

  public static List<Route<?, ?>> all() {
    return List.of(
        Route.v1(
                "POST",
                "/v1/transactions",
                "runTransaction",
                "evaluates comparisons and applies one of two lists of operations atomically")
            .write(RunTransaction.class, TransactionResponse.class, TransactionRoutes::run));
  }

  private static CompletableFuture<TransactionResponse> run(RunTransaction request, ApiCall call) {
    return call.write(Operation.newBuilder().setTransaction(request.toProto()))
        .thenApply(TransactionResponse::of);
  }

  private static void requireOne(String message, @Nullable Object... alternatives) {
    if (Arrays.stream(alternatives).filter(Objects::nonNull).count() != 1) {
      throw HttpException.invalid(message);
    }
  }

  private static Compare.Builder compare(Comparison json) {
    ByteString value = JsonFields.optionalBytes("value", json.value, json.valueBase64);
    requireOne(
        "a comparison needs exactly one of revision, create_revision, version, lease, exists and"
            + " value",
        json.revision,
        json.createRevision,
        json.version,
        json.lease,
        json.exists,
        value);
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(JsonFields.bytes("key", json.key, json.keyBase64))
            .setRelation(relation(Objects.requireNonNullElse(json.is, "=")));
    if (json.revision != null) {
      compare.setRevision(JsonFields.parseUnsigned("revision", json.revision));
    } else if (json.createRevision != null) {
      compare.setCreateRevision(JsonFields.parseUnsigned("create_revision", json.createRevision));
    } else if (json.version != null) {
      compare.setVersion(notNegative("version", json.version));
    } else if (json.lease != null) {
      compare.setLeaseId(JsonFields.parseUnsigned("lease", json.lease));
    } else if (json.exists != null) {
      compare.setExists(json.exists);
    } else if (value != null) {
      compare.setValue(value);
    }
    return json.collection == null
        ? compare
        : Compare.newBuilder()
            .setDocument(
                DocumentCompare.newBuilder().setCollection(json.collection).setCompare(compare));
  }

  private static long notNegative(String name, long value) {
    return JsonFields.inRange(name, value, 0, Long.MAX_VALUE);
  }

  private static Relation relation(String symbol) {
    return switch (symbol) {
      case "=" -> Relation.EQUAL;
      case "!=" -> Relation.NOT_EQUAL;
      case "<" -> Relation.LESS;
      case ">" -> Relation.GREATER;
      default -> throw HttpException.invalid("\"is\" must be =, !=, < or >; found " + symbol);
    };
  }

  private static Operation.Builder operation(TransactionStep step) {
    requireOne(
        "an operation needs exactly one of put, delete, delete_range, get, put_documents,"
            + " update_documents and delete_documents",
        step.put,
        step.delete,
        step.deleteRange,
        step.get,
        step.putDocuments,
        step.updateDocuments,
        step.deleteDocuments);
    Operation.Builder operation = Operation.newBuilder();
    if (step.put != null) {
      PutStep put = step.put;
      operation.setPut(
          KeyRoutes.put(
                  JsonFields.bytes("key", put.key, put.keyBase64),
                  JsonFields.bytes("value", put.value, put.valueBase64),
                  put.lease,
                  put.ttlMs)
              .setReturnPrevious(Boolean.TRUE.equals(put.previous)));
    } else if (step.delete != null) {
      DeleteStep delete = step.delete;
      operation.setDelete(
          Delete.newBuilder()
              .setKey(JsonFields.bytes("key", delete.key, delete.keyBase64))
              .setReturnPrevious(Boolean.TRUE.equals(delete.previous)));
    } else if (step.deleteRange != null) {
      KeyRoutes.DeleteKeys range = step.deleteRange;
      operation.setDeleteRange(range.toDelete(range.limit(), range.unbounded()));
    } else if (step.get != null) {
      KeyRoutes.GetKey get = step.get;
      operation.setGet(
          Get.newBuilder().setKey(JsonFields.bytes("key", get.key(), get.keyBase64())));
    } else if (step.putDocuments != null) {
      PutDocumentsStep put = step.putDocuments;
      operation.setPutDocuments(
          PutDocuments.newBuilder()
              .setCollection(put.collection)
              .addAllDocuments(put.documents.stream().map(TransactionRoutes::document).toList()));
    } else if (step.updateDocuments != null) {
      UpdateDocumentsStep update = step.updateDocuments;
      operation.setUpdateDocuments(
          UpdateDocuments.newBuilder()
              .setCollection(update.collection)
              .addAllIds(update.ids)
              .setSet(DocumentFields.fields(update.set))
              .addAllUnset(orEmpty(update.unset)));
    } else if (step.deleteDocuments != null) {
      DeleteDocumentsStep delete = step.deleteDocuments;
      operation.setDeleteDocuments(
          DeleteDocuments.newBuilder().setCollection(delete.collection).addAllIds(delete.ids));
    }
    return operation;
  }

  private static Document document(TransactionDocument json) {
    return Document.newBuilder()
        .setId(json.id)
        .setMetadata(DocumentFields.fields(json.metadata))
        .addAllVector(DocumentFields.vector(json.vector, json.vectorBase64))
        .build();
  }
}
