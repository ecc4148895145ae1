package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.isTrue;
import static io.quorate.server.http.route.JsonFields.orEmpty;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.quorate.command.Limits;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentCompare;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.GetRangeResult;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionResult;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.InRange;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Defines the endpoint for transactions. {@code quorate txn} reads and prints the same records. */
public final class TransactionRoutes {
  private TransactionRoutes() {}

  public record RunTransaction(
      @Nullable List<Comparison> compares,
      @JsonPropertyDescription("the operations to apply if all comparisons hold")
          @Nullable List<TransactionStep> then,
      @JsonPropertyDescription("the operations to apply otherwise")
          @Nullable List<TransactionStep> otherwise) {
    /**
     * Converts the request.
     *
     * @throws HttpException if a comparison or an operation is invalid
     */
    public Transaction toProto() {
      return toProto(1);
    }

    private Transaction toProto(int depth) {
      if (depth > OperationInfo.MAX_DEPTH) {
        throw HttpException.invalid(
            "a transaction can have at most " + OperationInfo.MAX_DEPTH + " levels");
      }
      Transaction.Builder transaction = Transaction.newBuilder();
      orEmpty(compares).forEach(comparison -> transaction.addCompares(compare(comparison)));
      orEmpty(then).forEach(step -> transaction.addThen(operation(step, depth)));
      orEmpty(otherwise).forEach(step -> transaction.addOtherwise(operation(step, depth)));
      return transaction.build();
    }
  }

  record Comparison(
      @Nullable String key,
      @Nullable String keyBase64,
      @JsonPropertyDescription(
              "replaces key; the comparison must hold for every key with this prefix")
          @Nullable String prefix,
      @Nullable String prefixBase64,
      @JsonPropertyDescription(
              "replaces key; the comparison must hold for every key from start to end")
          @Nullable String start,
      @Nullable String startBase64,
      @JsonPropertyDescription(END) @Nullable String end,
      @Nullable String endBase64,
      @JsonPropertyDescription("if given, key is the ID of a document in this collection")
          @Nullable String collection,
      @JsonPropertyDescription("the operator: = (default), !=, < or >") @Nullable String relation,
      @Nullable String revision,
      @Nullable String createRevision,
      @Nullable Long version,
      @JsonDeserialize(using = StringOrInteger.class) @Nullable String leaseId,
      @Nullable Boolean exists,
      @Nullable String value,
      @Nullable String valueBase64)
      implements KeyRange {}

  record TransactionStep(
      @Nullable PutStep put,
      @Nullable DeleteStep delete,
      KeyRoutes.@Nullable DeleteKeys deleteRange,
      @Nullable GetStep get,
      @Nullable GetRangeStep getRange,
      @Nullable RunTransaction transaction,
      @Nullable PutDocumentsStep putDocuments,
      @Nullable UpdateDocumentsStep updateDocuments,
      @Nullable DeleteDocumentsStep deleteDocuments) {}

  record PutStep(
      @Nullable String key,
      @Nullable String keyBase64,
      @Nullable String value,
      @Nullable String valueBase64,
      @JsonDeserialize(using = StringOrInteger.class) @Nullable String leaseId,
      @JsonPropertyDescription(KeyRoutes.TTL) @InRange(max = Limits.KEY_TTL_MAX_MS)
          @Nullable Long ttlMs,
      @Nullable Boolean returnPrevious) {}

  record DeleteStep(
      @Nullable String key, @Nullable String keyBase64, @Nullable Boolean returnPrevious) {}

  record GetStep(@Nullable String key, @Nullable String keyBase64) {}

  record GetRangeStep(
      @Nullable String prefix,
      @Nullable String prefixBase64,
      @JsonPropertyDescription(START) @Nullable String start,
      @Nullable String startBase64,
      @JsonPropertyDescription(END) @Nullable String end,
      @Nullable String endBase64,
      @JsonPropertyDescription("the maximum number of keys; default: all") @InRange
          @Nullable Integer limit,
      @JsonPropertyDescription("whether to omit the values") @Nullable Boolean keysOnly,
      @JsonPropertyDescription("whether to list the keys from last to first")
          @Nullable Boolean descending,
      @JsonPropertyDescription("whether to only count the keys") @Nullable Boolean countOnly)
      implements KeyRange {
    GetRange.Builder toProto() {
      if (isTrue(countOnly) && limit != null) {
        throw HttpException.invalid(
            "\"count_only\" cannot be combined with \"limit\" in a transaction");
      }
      Bounds bounds = bounds();
      return GetRange.newBuilder()
          .setStart(bounds.start())
          .setEnd(bounds.end())
          .setLimit(JsonFields.orZero(limit))
          .setKeysOnly(isTrue(keysOnly))
          .setDescending(isTrue(descending))
          .setCountOnly(isTrue(countOnly));
    }
  }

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
      @Nullable GetRangeStepResult getRange,
      @Nullable TransactionOutcome transaction,
      @Nullable DocumentVersions putDocuments,
      @Nullable DocumentVersions updateDocuments,
      @Nullable DeletedDocumentCount deleteDocuments) {
    public static StepResult of(OperationResult result) {
      Record json =
          switch (result.getKindCase()) {
            case PUT -> KeyPutResult.of(result.getPut());
            case DELETE -> KeyDeleteResult.of(result.getDelete());
            case DELETE_RANGE -> RangeDeleteResult.of(result.getDeleteRange());
            case GET -> GetStepResult.of(result.getGet());
            case GET_RANGE -> GetRangeStepResult.of(result.getGetRange());
            case TRANSACTION -> TransactionOutcome.of(result.getTransaction());
            case PUT_DOCUMENTS -> new DocumentVersions(result.getPutDocuments().getVersionsList());
            case UPDATE_DOCUMENTS ->
                new DocumentVersions(result.getUpdateDocuments().getVersionsList());
            case DELETE_DOCUMENTS ->
                new DeletedDocumentCount(result.getDeleteDocuments().getDeleted());
            case LEASE, SESSION, RESOLVE, REJECTED, EMPTY, COLLECTION, KIND_NOT_SET -> null;
          };
      return new StepResult(
          json instanceof KeyPutResult it ? it : null,
          json instanceof KeyDeleteResult it ? it : null,
          json instanceof RangeDeleteResult it ? it : null,
          json instanceof GetStepResult it ? it : null,
          json instanceof GetRangeStepResult it ? it : null,
          json instanceof TransactionOutcome it ? it : null,
          json instanceof DocumentVersions it && result.hasPutDocuments() ? it : null,
          json instanceof DocumentVersions it && result.hasUpdateDocuments() ? it : null,
          json instanceof DeletedDocumentCount it ? it : null);
    }
  }

  record GetStepResult(boolean found, @JsonUnwrapped @Nullable KeyRecord record) {
    static GetStepResult of(GetResult get) {
      return new GetStepResult(get.getFound(), get.getFound() ? KeyRecord.of(get.getKv()) : null);
    }
  }

  record GetRangeStepResult(
      List<KeyRecord> items,
      @JsonPropertyDescription("whether the range has more keys than the limit") boolean more,
      @JsonPropertyDescription("the number of keys that were read or counted") long count) {
    static GetRangeStepResult of(GetRangeResult range) {
      return new GetRangeStepResult(
          range.getKvsList().stream().map(kv -> KeyRecord.of(kv, !range.getKeysOnly())).toList(),
          range.getMore(),
          Math.max(range.getCount(), range.getKvsCount()));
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
        "a comparison needs exactly one of revision, create_revision, version, lease_id, exists"
            + " and value",
        json.revision,
        json.createRevision,
        json.version,
        json.leaseId,
        json.exists,
        value);
    Compare.Builder compare =
        target(json).setRelation(relation(Objects.requireNonNullElse(json.relation, "=")));
    if (json.revision != null) {
      compare.setRevision(JsonFields.parseUnsigned("revision", json.revision));
    } else if (json.createRevision != null) {
      compare.setCreateRevision(JsonFields.parseUnsigned("create_revision", json.createRevision));
    } else if (json.version != null) {
      compare.setVersion(json.version);
    } else if (json.leaseId != null) {
      compare.setLeaseId(JsonFields.parseUnsigned("lease_id", json.leaseId));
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

  /** Starts a comparison with its key or its range. */
  private static Compare.Builder target(Comparison json) {
    if (Stream.of(
            json.prefix, json.prefixBase64, json.start, json.startBase64, json.end, json.endBase64)
        .allMatch(Objects::isNull)) {
      return Compare.newBuilder().setKey(JsonFields.bytes("key", json.key, json.keyBase64));
    }
    if (json.key != null || json.keyBase64 != null || json.collection != null) {
      throw HttpException.invalid(
          "\"prefix\", \"start\" and \"end\" cannot be combined with \"key\" or \"collection\"");
    }
    KeyRange.Bounds bounds = json.bounds();
    return Compare.newBuilder().setKey(bounds.start()).setEnd(bounds.end());
  }

  private static Relation relation(String symbol) {
    return switch (symbol) {
      case "=" -> Relation.EQUAL;
      case "!=" -> Relation.NOT_EQUAL;
      case "<" -> Relation.LESS;
      case ">" -> Relation.GREATER;
      default -> throw HttpException.invalid("\"relation\" must be =, !=, < or >; found " + symbol);
    };
  }

  private static Operation.Builder operation(TransactionStep step, int depth) {
    requireOne(
        "an operation needs exactly one of put, delete, delete_range, get, get_range,"
            + " transaction, put_documents, update_documents and delete_documents",
        step.put,
        step.delete,
        step.deleteRange,
        step.get,
        step.getRange,
        step.transaction,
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
                  put.leaseId,
                  put.ttlMs)
              .setReturnPrevious(Boolean.TRUE.equals(put.returnPrevious)));
    } else if (step.delete != null) {
      DeleteStep delete = step.delete;
      operation.setDelete(
          Delete.newBuilder()
              .setKey(JsonFields.bytes("key", delete.key, delete.keyBase64))
              .setReturnPrevious(Boolean.TRUE.equals(delete.returnPrevious)));
    } else if (step.deleteRange != null) {
      KeyRoutes.DeleteKeys range = step.deleteRange;
      operation.setDeleteRange(range.toDelete(range.limit(), range.unbounded()));
    } else if (step.get != null) {
      GetStep get = step.get;
      operation.setGet(
          Get.newBuilder().setKey(JsonFields.bytes("key", get.key(), get.keyBase64())));
    } else if (step.getRange != null) {
      operation.setGetRange(step.getRange.toProto());
    } else if (step.transaction != null) {
      operation.setTransaction(step.transaction.toProto(depth + 1));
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
