package io.quorate.cli.data;

import io.quorate.client.KeyValue;
import io.quorate.client.OpResult;
import io.quorate.json.Json;
import java.util.Optional;

/**
 * Converts the result of one operation to a JSON object. The object has a single field named after
 * the operation type, such as {@code put}.
 */
final class OpResultJson {
  private static final ByteEncodingOptions ENCODING = new ByteEncodingOptions();

  private OpResultJson() {}

  static Json.Fields of(OpResult result) {
    return switch (result) {
      case OpResult.Put put ->
          Json.fields()
              .add(
                  "put",
                  previous(
                      Json.fields()
                          .add("version", put.version())
                          .add("create_revision", Long.toString(put.createRevision())),
                      put.previous()));
      case OpResult.Delete delete ->
          Json.fields()
              .add(
                  "delete",
                  previous(Json.fields().add("deleted", delete.deleted()), delete.previous()));
      case OpResult.DeleteRange range ->
          Json.fields()
              .add(
                  "delete_range",
                  Json.fields().add("deleted", range.deleted()).add("more", range.more()));
      case OpResult.Get get ->
          Json.fields()
              .add(
                  "get",
                  get.kv()
                      .map(kv -> ENCODING.record(kv, false))
                      .orElseGet(Json::fields)
                      .add("found", get.kv().isPresent()));
      case OpResult.Transaction transaction ->
          Json.fields()
              .add(
                  "transaction",
                  Json.fields()
                      .add("succeeded", transaction.succeeded())
                      .add(
                          "results",
                          transaction.results().stream().map(OpResultJson::of).toList()));
      case OpResult.LeaseChange change ->
          Json.fields()
              .add(
                  "lease",
                  Json.fields()
                      .add("lease", change.lease().id())
                      .add("ttl_ms", change.lease().ttl().toMillis())
                      .add("keys_deleted", change.keysDeleted()));
      case OpResult.PutDocuments put ->
          Json.fields().add("put_documents", Json.fields().add("versions", put.versions()));
      case OpResult.UpdateDocuments update ->
          Json.fields().add("update_documents", Json.fields().add("versions", update.versions()));
      case OpResult.DeleteDocuments delete ->
          Json.fields().add("delete_documents", Json.fields().add("deleted", delete.deleted()));
      case OpResult.CollectionChange change ->
          Json.fields().add("collection", DocumentParser.json(change.collection()));
      case OpResult.Done _ -> Json.fields().add("done", true);
    };
  }

  private static Json.Fields previous(Json.Fields fields, Optional<KeyValue> previous) {
    previous.ifPresent(kv -> fields.add("previous", ENCODING.record(kv, false)));
    return fields;
  }
}
