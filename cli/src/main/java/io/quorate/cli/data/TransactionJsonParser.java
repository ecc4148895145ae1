package io.quorate.cli.data;

import io.quorate.cli.data.JsonInput.Field;
import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.Compare.Operand;
import io.quorate.client.Compare.Relation;
import io.quorate.client.Document;
import io.quorate.client.Op;
import io.quorate.client.Transaction;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Parses a transaction from JSON field by field, so that every error is reported with its line and
 * column.
 */
final class TransactionJsonParser {
  private static final Map<String, Relation> RELATIONS =
      Map.of(
          "=", Relation.EQUAL, "!=", Relation.NOT_EQUAL, "<", Relation.LESS, ">", Relation.GREATER);

  private final JsonInput input;

  private TransactionJsonParser(JsonInput input) {
    this.input = input;
  }

  /**
   * Parses a transaction.
   *
   * @param name the file name to use in error messages
   * @throws io.quorate.cli.CommandFailure if the text is not a valid transaction; the message
   *     includes the line and column
   */
  static Transaction parse(String name, String text) throws IOException {
    try (var input = new JsonInput(name, text)) {
      var transaction = new TransactionJsonParser(input).transaction();
      input.expectEnd();
      return transaction;
    }
  }

  private Transaction transaction() throws IOException {
    var compares = new ArrayList<Compare>();
    var then = new ArrayList<Op>();
    var otherwise = new ArrayList<Op>();
    input.object(
        "a transaction",
        List.of(
            new Field("compare", () -> input.list("compare", () -> compares.add(compare()))),
            new Field("then", () -> input.list("then", () -> then.add(operation()))),
            new Field("else", () -> input.list("else", () -> otherwise.add(operation())))));
    return new Transaction(compares, then, otherwise);
  }

  private Compare compare() throws IOException {
    var key = new OptionalJsonField<Bytes>();
    var collection = new OptionalJsonField<String>();
    var operand = new OptionalJsonField<Operand>();
    var relation = new OptionalJsonField<Relation>();
    var position = input.currentPosition();
    input.object(
        "a comparison",
        concat(
            bytes("key", key),
            List.of(
                new Field("collection", () -> set(collection, input::string)),
                new Field(
                    "revision", () -> set(operand, () -> new Operand.Revision(input.revision()))),
                new Field(
                    "create_revision",
                    () -> set(operand, () -> new Operand.CreateRevision(input.revision()))),
                new Field("version", () -> set(operand, () -> new Operand.Version(input.number()))),
                new Field("lease", () -> set(operand, () -> new Operand.LeaseId(input.number()))),
                new Field("exists", () -> set(operand, () -> new Operand.Exists(input.bool()))),
                new Field(
                    "value",
                    () -> set(operand, () -> new Operand.Value(Bytes.utf8(input.string())))),
                new Field("value_base64", () -> set(operand, () -> new Operand.Value(base64()))),
                new Field("is", () -> set(relation, this::relation)))));
    return new Compare(
        collection.get().orElse(""),
        require(position, key, "a comparison needs a \"key\""),
        relation.get().orElse(Relation.EQUAL),
        require(
            position,
            operand,
            "a comparison needs one of revision, create_revision, version, lease, exists, value"));
  }

  private Relation relation() throws IOException {
    var text = input.string();
    var relation = RELATIONS.get(text);
    if (relation == null)
      throw input.error("\"is\" must be one of =, !=, <, >; found \"" + text + "\"");
    return relation;
  }

  private Op operation() throws IOException {
    var operation = new OptionalJsonField<Op>();
    var position = input.currentPosition();
    input.object(
        "an operation",
        List.of(
            new Field("put", () -> set(operation, this::put)),
            new Field("delete", () -> set(operation, this::delete)),
            new Field("delete_range", () -> set(operation, this::deleteRange)),
            new Field("get", () -> set(operation, this::get)),
            new Field("put_documents", () -> set(operation, this::putDocuments)),
            new Field("update_documents", () -> set(operation, this::updateDocuments)),
            new Field("delete_documents", () -> set(operation, this::deleteDocuments))));
    return require(
        position,
        operation,
        "an operation must be one of put, delete, delete_range, get, put_documents,"
            + " update_documents, delete_documents");
  }

  private Op putDocuments() throws IOException {
    var collection = new OptionalJsonField<String>();
    var documents = new ArrayList<Document>();
    var position = input.currentPosition();
    input.object(
        "put_documents",
        List.of(
            new Field("collection", () -> set(collection, input::string)),
            new Field(
                "documents",
                () ->
                    input.list(
                        "documents",
                        () -> documents.add(DocumentParser.document("a document", input.any()))))));
    return new Op.PutDocuments(
        require(position, collection, "put_documents needs a \"collection\""), documents);
  }

  private Op updateDocuments() throws IOException {
    var collection = new OptionalJsonField<String>();
    var ids = new ArrayList<String>();
    var metadata = new OptionalJsonField<Map<String, ?>>();
    var remove = new ArrayList<String>();
    var position = input.currentPosition();
    input.object(
        "update_documents",
        List.of(
            new Field("collection", () -> set(collection, input::string)),
            new Field("ids", () -> input.list("ids", () -> ids.add(input.string()))),
            new Field(
                "set", () -> set(metadata, () -> DocumentParser.metadata("\"set\"", input.any()))),
            new Field("unset", () -> input.list("unset", () -> remove.add(input.string())))));
    return new Op.UpdateDocuments(
        require(position, collection, "update_documents needs a \"collection\""),
        ids,
        metadata.get().orElse(Map.of()),
        remove);
  }

  private Op deleteDocuments() throws IOException {
    var collection = new OptionalJsonField<String>();
    var ids = new ArrayList<String>();
    var position = input.currentPosition();
    input.object(
        "delete_documents",
        List.of(
            new Field("collection", () -> set(collection, input::string)),
            new Field("ids", () -> input.list("ids", () -> ids.add(input.string())))));
    return new Op.DeleteDocuments(
        require(position, collection, "delete_documents needs a \"collection\""), ids);
  }

  private Op put() throws IOException {
    var key = new OptionalJsonField<Bytes>();
    var value = new OptionalJsonField<Bytes>();
    var lease = new OptionalJsonField<Long>();
    var ttl = new OptionalJsonField<Duration>();
    var previous = new OptionalJsonField<Boolean>();
    var position = input.currentPosition();
    input.object(
        "a put",
        concat(
            concat(bytes("key", key), bytes("value", value)),
            List.of(
                new Field("lease", () -> set(lease, () -> input.number())),
                new Field("ttl_ms", () -> set(ttl, () -> Duration.ofMillis(input.number()))),
                new Field("previous", () -> set(previous, () -> input.bool())))));
    try {
      return new Op.Put(
          require(position, key, "a put needs a \"key\""),
          require(position, value, "a put needs a \"value\""),
          lease.get().orElse(0L),
          previous.get().orElse(false),
          ttl.get());
    } catch (IllegalArgumentException e) {
      throw input.error(position, String.valueOf(e.getMessage()));
    }
  }

  private Op delete() throws IOException {
    var key = new OptionalJsonField<Bytes>();
    var previous = new OptionalJsonField<Boolean>();
    var position = input.currentPosition();
    input.object(
        "a delete",
        concat(
            bytes("key", key),
            List.of(new Field("previous", () -> set(previous, () -> input.bool())))));
    return new Op.Delete(
        require(position, key, "a delete needs a \"key\""), previous.get().orElse(false));
  }

  private Op get() throws IOException {
    var key = new OptionalJsonField<Bytes>();
    var position = input.currentPosition();
    input.object("a get", bytes("key", key));
    return new Op.Get(require(position, key, "a get needs a \"key\""));
  }

  private Op deleteRange() throws IOException {
    var start = new OptionalJsonField<Bytes>();
    var end = new OptionalJsonField<Bytes>();
    var limit = new OptionalJsonField<Long>();
    var position = input.currentPosition();
    input.object(
        "a delete_range",
        concat(
            concat(bytes("start", start), bytes("end", end)),
            List.of(
                new Field("limit", () -> set(limit, () -> input.number())),
                new Field("prefix", () -> prefix(Bytes.utf8(input.string()), start, end)),
                new Field("prefix_base64", () -> prefix(base64(), start, end)))));
    if (isEmpty(start) || isEmpty(end))
      throw input.error(
          position,
          "\"start\", \"end\" and \"prefix\" must not be empty, because the range would be"
              + " unbounded");
    return new Op.DeleteRange(
        require(position, start, "a delete_range needs a \"start\" or a \"prefix\""),
        end.get().orElse(Bytes.EMPTY),
        Math.toIntExact(Math.min(limit.get().orElse(0L), Integer.MAX_VALUE)));
  }

  private void prefix(Bytes prefix, OptionalJsonField<Bytes> start, OptionalJsonField<Bytes> end)
      throws IOException {
    set(start, () -> prefix);
    if (!prefix.prefixEnd().isEmpty()) set(end, prefix::prefixEnd);
  }

  private static boolean isEmpty(OptionalJsonField<Bytes> bound) {
    return bound.get().filter(Bytes::isEmpty).isPresent();
  }

  private List<Field> bytes(String name, OptionalJsonField<Bytes> target) {
    return List.of(
        new Field(name, () -> set(target, () -> Bytes.utf8(input.string()))),
        new Field(name + "_base64", () -> set(target, this::base64)));
  }

  private Bytes base64() throws IOException {
    try {
      return ByteEncoding.BASE64.decode(input.string());
    } catch (IllegalArgumentException e) {
      throw input.error(String.valueOf(e.getMessage()));
    }
  }

  private static List<Field> concat(List<Field> first, List<Field> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private <T> void set(OptionalJsonField<T> target, ValueReader<T> value) throws IOException {
    if (target.get().isPresent())
      throw input.error("this field conflicts with an earlier one; specify only one of them");
    target.set(value.read());
  }

  /** Reads a value at the current position of the input. */
  private interface ValueReader<T> {
    T read() throws IOException;
  }

  private <T> T require(JsonInput.Position position, OptionalJsonField<T> value, String message) {
    return value.get().orElseThrow(() -> input.error(position, message));
  }
}
