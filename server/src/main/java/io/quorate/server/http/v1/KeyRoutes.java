package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.google.protobuf.ByteString;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteRangeResult;
import io.quorate.proto.v1.DeleteResult;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.MultiGet;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.InRange;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.InQuery;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints for keys under {@code /v1}. */
public final class KeyRoutes {
  static final String TTL = "the time after which the key is deleted; default: no expiry";
  private static final String IF_REVISION =
      "the revision that the key must have; \"0\" means that the key must not exist";
  private static final String IF_VERSION =
      "the version that the key must have; 0 means that the key must not exist";
  private static final String PREVIOUS = "whether to return the record that the key had before";
  private static final String AT_REVISION =
      "reads the state at this recent revision; requires the setting watch.previous_values";
  private static final int DEFAULT_PAGE_KEYS = 1000;

  private KeyRoutes() {}

  record GetKey(
      @Nullable String key,
      @Nullable String keyBase64,
      @JsonPropertyDescription(AT_REVISION) @Nullable String atRevision) {}

  public record GetKeyResponse(@JsonUnwrapped KeyRecord record, ReadHeader header) {}

  record PutKey(
      @InQuery @Nullable String key,
      @InQuery @Nullable String keyBase64,
      @Nullable String value,
      @JsonPropertyDescription("replaces value for binary data") @Nullable String valueBase64,
      @JsonPropertyDescription(TTL) @InRange(max = Limits.KEY_TTL_MAX_MS) @Nullable Long ttlMs,
      @JsonPropertyDescription("the ID of a lease whose end deletes the key")
          @Nullable String leaseId,
      @JsonPropertyDescription(IF_REVISION) @Nullable String ifRevision,
      @JsonPropertyDescription(IF_VERSION) @Nullable Long ifVersion,
      @JsonPropertyDescription("whether the key must not exist") @Nullable Boolean ifAbsent,
      @JsonPropertyDescription(PREVIOUS) @Nullable Boolean returnPrevious) {}

  public record KeyPutResult(long version, String createRevision, @Nullable KeyRecord previous) {
    static KeyPutResult of(PutResult put) {
      return new KeyPutResult(
          put.getVersion(),
          JsonFields.unsigned(put.getCreateRevision()),
          put.hasPrevious() ? KeyRecord.of(put.getPrevious()) : null);
    }
  }

  public record PutKeyResponse(
      @JsonUnwrapped KeyPutResult result, @JsonUnwrapped WriteReceipt receipt) {}

  record DeleteKey(
      @Nullable String key,
      @Nullable String keyBase64,
      @JsonPropertyDescription(IF_REVISION) @Nullable String ifRevision,
      @JsonPropertyDescription(IF_VERSION) @Nullable Long ifVersion,
      @JsonPropertyDescription(PREVIOUS) @Nullable Boolean returnPrevious) {}

  public record KeyDeleteResult(
      @JsonPropertyDescription("false if the key did not exist") boolean deleted,
      @Nullable KeyRecord previous) {
    static KeyDeleteResult of(DeleteResult delete) {
      return new KeyDeleteResult(
          delete.getDeleted(), delete.hasPrevious() ? KeyRecord.of(delete.getPrevious()) : null);
    }
  }

  public record DeleteKeyResponse(
      @JsonUnwrapped KeyDeleteResult result, @JsonUnwrapped WriteReceipt receipt) {}

  record ListKeys(
      @Nullable String prefix,
      @Nullable String prefixBase64,
      @JsonPropertyDescription(START) @Nullable String start,
      @Nullable String startBase64,
      @JsonPropertyDescription(END) @Nullable String end,
      @Nullable String endBase64,
      @JsonPropertyDescription(
              "the maximum number of keys; default: 1000; a page also ends after 32768 keys or"
                  + " 1 MiB")
          @InRange
          @Nullable Integer limit,
      @JsonPropertyDescription("next_page from the previous response") @Nullable String page,
      @JsonPropertyDescription("whether to omit the values") @Nullable Boolean keysOnly,
      @JsonPropertyDescription("whether to list the keys from last to first")
          @Nullable Boolean descending,
      @JsonPropertyDescription(
              "whether to return count instead of items; without a limit, it covers the whole"
                  + " range")
          @Nullable Boolean countOnly,
      @JsonPropertyDescription("whether all pages show the same state") @Nullable Boolean snapshot,
      @JsonPropertyDescription(AT_REVISION) @Nullable String atRevision)
      implements KeyRange {}

  public record ListKeysResponse(
      List<KeyRecord> items,
      @JsonPropertyDescription("with count_only, the number of keys that this page covers")
          @Nullable Long count,
      @JsonPropertyDescription("absent on the last page") @Nullable String nextPage,
      ReadHeader header) {}

  record DeleteKeys(
      @Nullable String prefix,
      @Nullable String prefixBase64,
      @JsonPropertyDescription(START) @Nullable String start,
      @Nullable String startBase64,
      @JsonPropertyDescription("the end of the range, which is excluded") @Nullable String end,
      @Nullable String endBase64,
      @JsonPropertyDescription("must be true to delete from a start without an end")
          @Nullable Boolean unbounded,
      @JsonPropertyDescription("the maximum number of keys to delete; default and maximum: 1000")
          @InRange(max = Limits.KEYS_PER_CHUNK)
          @Nullable Integer limit)
      implements KeyRange {}

  public record RangeDeleteResult(
      long deleted,
      @JsonPropertyDescription("whether keys remain; repeat the request to delete them")
          boolean more) {
    static RangeDeleteResult of(DeleteRangeResult range) {
      return new RangeDeleteResult(range.getDeleted(), range.getMore());
    }
  }

  public record DeleteKeysResponse(
      @JsonUnwrapped RangeDeleteResult result, @JsonUnwrapped WriteReceipt receipt) {}

  record BatchGet(
      @JsonPropertyDescription("at most 1000 keys") @Nullable List<String> keys,
      @JsonPropertyDescription("replaces keys for binary keys")
          @Nullable List<String> keysBase64) {}

  record BatchGetResponse(
      @JsonPropertyDescription("the keys that exist, in the order of the request")
          List<KeyRecord> items,
      ReadHeader header) {}

  public static List<Route<?, ?>> all() {
    return Route.withQueryVariants(
        "/keys/{key}",
        "/key",
        Route.v1("GET", "/v1/keys/{key}", "getKey", "returns a key, or 404 if it does not exist")
            .read(GetKey.class, GetKeyResponse.class, KeyRoutes::get)
            .asNonBlocking(),
        Route.v1("PUT", "/v1/keys/{key}", "putKey", "sets a key")
            .write(PutKey.class, PutKeyResponse.class, KeyRoutes::put)
            .asNonBlocking(),
        Route.v1("DELETE", "/v1/keys/{key}", "deleteKey", "deletes a key")
            .write(DeleteKey.class, DeleteKeyResponse.class, KeyRoutes::delete)
            .asNonBlocking(),
        Route.v1(
                "GET",
                "/v1/keys",
                "listKeys",
                "lists or counts the keys with a prefix or in a range")
            .read(ListKeys.class, ListKeysResponse.class, KeyRoutes::list),
        Route.v1("DELETE", "/v1/keys", "deleteKeys", "deletes keys with a prefix or in a range")
            .write(DeleteKeys.class, DeleteKeysResponse.class, KeyRoutes::deleteRange),
        Route.v1("POST", "/v1/batch-get", "batchGetKeys", "returns several keys from one snapshot")
            .read(BatchGet.class, BatchGetResponse.class, KeyRoutes::batchGet));
  }

  private static CompletableFuture<GetKeyResponse> get(GetKey request, ApiCall call) {
    ByteString key = JsonFields.bytes("key", request.key, request.keyBase64);
    Get.Builder get = Get.newBuilder().setKey(key).setAtRevision(atRevision(request.atRevision));
    return call.read(ReadRequest.newBuilder().setGet(get))
        .thenApply(reply -> {
          if (!reply.getGet().getFound()) {
            String absent =
                request.atRevision == null
                    ? " does not exist"
                    : " did not exist at revision " + request.atRevision;
            throw RequestException.notFound("key " + key.toStringUtf8() + absent);
          }
          return new GetKeyResponse(KeyRecord.of(reply.getGet().getKv()), ReadHeader.of(reply));
        });
  }

  private static long atRevision(@Nullable String text) {
    return text == null ? 0 : JsonFields.parse("at_revision", text, 1, Long.MAX_VALUE);
  }

  private static CompletableFuture<PutKeyResponse> put(PutKey request, ApiCall call) {
    Put.Builder put =
        put(
                JsonFields.bytes("key", request.key, request.keyBase64),
                JsonFields.bytes("value", request.value, request.valueBase64),
                request.leaseId,
                request.ttlMs)
            .setReturnPrevious(Boolean.TRUE.equals(request.returnPrevious));
    Precondition condition = condition(request.ifRevision, request.ifVersion, request.ifAbsent);
    if (condition != null) {
      put.setPrecondition(condition);
    }
    return call.write(Operation.newBuilder().setPut(put))
        .thenApply(reply ->
            new PutKeyResponse(
                KeyPutResult.of(reply.getResult().getPut()), WriteReceipt.of(reply)));
  }

  static Put.Builder put(
      ByteString key, ByteString value, @Nullable String leaseId, @Nullable Long ttlMs) {
    Put.Builder put = Put.newBuilder().setKey(key).setValue(value);
    if (leaseId != null) {
      put.setLeaseId(JsonFields.parseUnsigned("lease_id", leaseId));
    }
    if (ttlMs != null) {
      put.setTtlMs(ttlMs);
    }
    return put;
  }

  /**
   * Returns the condition of a write, or null if it has none. An absent key has revision and
   * version 0, whereas the protocol cannot distinguish 0 from an unset field.
   */
  static @Nullable Precondition condition(
      @Nullable String revision, @Nullable Long version, @Nullable Boolean absent) {
    boolean mustBeAbsent = Boolean.TRUE.equals(absent);
    int conditions =
        (revision == null ? 0 : 1) + (version == null ? 0 : 1) + (mustBeAbsent ? 1 : 0);
    if (conditions == 0) {
      return null;
    }
    if (conditions > 1) {
      throw HttpException.invalid(
          "only one of \"if_revision\", \"if_version\" and \"if_absent\" may be given");
    }
    Precondition.Builder condition = Precondition.newBuilder();
    if (revision != null) {
      condition.setRevision(JsonFields.parseUnsigned("if_revision", revision));
    }
    if (version != null) {
      condition.setVersion(version);
    }
    return condition.setAbsent(condition.getRevision() == 0 && condition.getVersion() == 0).build();
  }

  private static CompletableFuture<DeleteKeyResponse> delete(DeleteKey request, ApiCall call) {
    Delete.Builder delete =
        Delete.newBuilder()
            .setKey(JsonFields.bytes("key", request.key, request.keyBase64))
            .setReturnPrevious(Boolean.TRUE.equals(request.returnPrevious));
    Precondition condition = condition(request.ifRevision, request.ifVersion, null);
    if (condition != null) {
      delete.setPrecondition(condition);
    }
    return call.write(Operation.newBuilder().setDelete(delete))
        .thenApply(reply ->
            new DeleteKeyResponse(
                KeyDeleteResult.of(reply.getResult().getDelete()), WriteReceipt.of(reply)));
  }

  private static CompletableFuture<ListKeysResponse> list(ListKeys request, ApiCall call) {
    KeyRange.Bounds bounds = request.bounds();
    boolean keysOnly = Boolean.TRUE.equals(request.keysOnly);
    boolean countOnly = Boolean.TRUE.equals(request.countOnly);
    int limit = Objects.requireNonNullElse(request.limit, countOnly ? 0 : DEFAULT_PAGE_KEYS);
    ScanRequest.Builder scan =
        ScanRequest.newBuilder()
            .setStart(bounds.start())
            .setEnd(bounds.end())
            .setLimit(limit)
            .setPage(JsonFields.decodeBase64("page", Objects.requireNonNullElse(request.page, "")))
            .setKeysOnly(keysOnly)
            .setDescending(Boolean.TRUE.equals(request.descending))
            .setCountOnly(countOnly)
            .setAtRevision(atRevision(request.atRevision))
            .setSnapshot(Boolean.TRUE.equals(request.snapshot));
    return call.read(ReadRequest.newBuilder().setScan(scan))
        .thenApply(reply -> {
          ScanPage page = reply.getScan();

          return new ListKeysResponse(
              page.getKvsList().stream().map(kv -> KeyRecord.of(kv, !keysOnly)).toList(),
              countOnly ? page.getCount() : null,
              JsonFields.pageToken(page.getNextPage()),
              ReadHeader.of(reply));
        });
  }

  private static CompletableFuture<DeleteKeysResponse> deleteRange(
      DeleteKeys request, ApiCall call) {
    return call.write(
            Operation.newBuilder()
                .setDeleteRange(request.toDelete(request.limit, request.unbounded)))
        .thenApply(reply ->
            new DeleteKeysResponse(
                RangeDeleteResult.of(reply.getResult().getDeleteRange()), WriteReceipt.of(reply)));
  }

  private static CompletableFuture<BatchGetResponse> batchGet(BatchGet request, ApiCall call) {
    MultiGet.Builder keys = MultiGet.newBuilder();
    if (request.keys != null && request.keysBase64 == null) {
      request.keys.forEach(key -> keys.addKeys(ByteString.copyFromUtf8(key)));
    } else if (request.keys == null && request.keysBase64 != null) {
      request.keysBase64.forEach(key -> keys.addKeys(JsonFields.decodeBase64("keys_base64", key)));
    } else {
      throw HttpException.invalid("exactly one of \"keys\" and \"keys_base64\" is required");
    }
    return call.read(ReadRequest.newBuilder().setMultiGet(keys))
        .thenApply(reply ->
            new BatchGetResponse(
                reply.getMultiGet().getResultsList().stream()
                    .filter(GetResult::getFound)
                    .map(result -> KeyRecord.of(result.getKv()))
                    .toList(),
                ReadHeader.of(reply)));
  }
}
