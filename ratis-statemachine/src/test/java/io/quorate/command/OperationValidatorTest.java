package io.quorate.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.command.Command.ClientOperation;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Checks each rule both for a request and for a log entry. */
class OperationValidatorTest {
  /** An unsigned number that is negative in Java. */
  private static final String HUGE = Long.toUnsignedString(-1);

  private static final String LONG_KEY = "k".repeat(Limits.KEY_BYTES + 1);
  private static final String LARGEST_VALUE = "v".repeat(Limits.VALUE_BYTES);

  private static final UnknownFieldSet NEWER =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  @Test
  void rejectsInvalidOperationsOnKeys() {
    invalid("", "empty");
    for (String kind : List.of("put", "delete", "get")) {
      invalid(kind + " {}", "at least 1 byte");
      tooLarge(kind + " { key: '" + LONG_KEY + "' }", "key has 16385 bytes");
    }
    tooLarge("put { key: 'k' value: 'v" + LARGEST_VALUE + "' }", "value has");
    for (String ttl : List.of("0", HUGE, Long.toString(Limits.KEY_TTL_MAX_MS + 1))) {
      invalid("put { key: 'k' ttl_ms: " + ttl + " }", "found " + Long.parseUnsignedLong(ttl));
    }
    invalid("put { key: 'k' ttl_ms: 1 lease_id: 1 }", "not both");
    invalid("delete_range { limit: 1001 }", "limit");
    invalid("delete_range { limit: 4294967295 }", "limit");
    invalid("delete_range { start: 'a' end: 'a' }", "range is empty");
    tooLarge("delete_range { start: 'k" + LONG_KEY + "' }", "range start");
    tooLarge("delete_range { end: 'k" + LONG_KEY + "' }", "range end");
  }

  @Test
  void rejectsInvalidPreconditions() {
    for (String operation :
        List.of(
            "put { key: 'k' ? }",
            "delete { key: 'k' ? }",
            "put_documents { collection: 'c' ? }",
            "delete_documents { collection: 'c' ? }",
            "update_documents { collection: 'c' ? }")) {
      for (String field : List.of("version", "revision", "create_revision")) {
        invalid(
            operation.replace("?", "precondition { " + field + ": " + HUGE + " }"),
            "invalid precondition");
        invalid(
            operation.replace("?", "precondition { absent: true " + field + ": 1 }"),
            "invalid precondition");
      }
      String conditional = operation.replace("?", "precondition { version: 1 }");
      invalid("transaction { otherwise { " + conditional + " } }", "cannot have preconditions");
    }
  }

  @Test
  void rejectsInvalidTransactions() {
    invalid("transaction {}", "at least one");
    invalid("transaction { then {} }", "empty");
    invalid("transaction { then { put {} } }", "at least 1 byte");
    for (String step :
        List.of(
            "transaction { then { lease_revoke {} } }",
            "lease_revoke {}",
            "close_session {}",
            "drop_collection { name: 'c' }")) {
      invalid(
          "transaction { otherwise { " + step + " } }", "only operations on keys and documents");
    }
    tooLarge(
        "transaction { compares { key: 'k' exists: true } "
            + "then { get { key: 'k' } } ".repeat(16_384)
            + "}",
        "16385 compares and operations");
    tooLarge(
        "transaction { compares { key: 'k' value: '?' } then { put { key: 'k' value: '?' } } otherwise { put { key: 'k' value: '?' } } }"
            .replace("?", LARGEST_VALUE),
        "4718595 bytes");
    String delete = "{ delete_documents { collection: 'c' " + ids(600) + " } }";
    tooLarge("transaction { then " + delete + " then " + delete + " }", "found 1200");
    var _ =
        new ClientOperation(parse("transaction { then " + delete + " otherwise " + delete + " }"));
  }

  @Test
  void rejectsInvalidRangesAndContradictoryOptions() {
    invalid("put { key: 'k' keep_value: true value: 'v' }", "keeps the value");
    invalid("put { key: 'k' keep_lease: true lease_id: 1 }", "keeps the lease");
    invalid("put { key: 'k' keep_lease: true ttl_ms: 1 }", "keeps the lease");
    invalid("delete_range { complete: true limit: 1 }", "cannot have a limit");
    invalid("get_range { order: 9 }", "order 9");
    invalid("get_range { max_revision: " + HUGE + " }", "max_revision must be from 0");
    tooLarge("get_range { end: 'k" + LONG_KEY + "' }", "range end");
    tooLarge(comparing("version: 1 end: 'k" + LONG_KEY + "'"), "range end");
    invalid(
        comparing("document { collection: 'c' compare { end: '' version: 1 } }"),
        "range of documents");
    var _ = new ClientOperation(parse("get_range { end: '" + LONG_KEY + "' }"));
  }

  @Test
  void theLimitsOfATransactionCoverAllLevels() {
    tooLarge(nested(Limits.TRANSACTION_DEPTH, "transaction {}"), "levels deep");
    tooLarge(nested(1, "transaction { " + "then { get_range {} } ".repeat(16_384) + "}"), "16385");
    invalid(nested(1, "transaction { replay {} }"), "cannot replay");
    String delete =
        "then { " + nested(1, "delete_documents { collection: 'c' " + ids(600) + " }") + " } ";
    tooLarge("transaction { " + delete + delete + "}", "found 1200");
  }

  @Test
  void theDeepestOperationCanBeDecoded() throws IOException {
    String metadata =
        "fields { name: 'f' value { object { ".repeat(Limits.METADATA_DEPTH + 1)
            + "} } } ".repeat(Limits.METADATA_DEPTH + 1);
    String put =
        "put_documents { collection: 'c' documents { id: 'd' metadata { " + metadata + "} } }";
    var entry = LogEntry.newBuilder().setVersion(1);
    entry.addCommandsBuilder().setOperation(parse(nested(Limits.TRANSACTION_DEPTH, put)));
    byte[] encoded = entry.build().toByteArray();
    assertEquals(1, EntryCodec.decode(encoded).commands().size());
    var in = CodedInputStream.newInstance(encoded);
    assertTrue(DecodedSizeEstimator.objects(LogEntry.getDescriptor(), in) > 0);
  }

  private static String nested(int levels, String step) {
    return "transaction { then { ".repeat(levels) + step + " } }".repeat(levels);
  }

  @Test
  void rejectsInvalidComparisons() {
    invalid(comparing("key: 'k'"), "no target");
    invalid(comparing("exists: true"), "at least 1 byte");
    invalid(comparing("key: 'k' exists: true relation: 9"), "relation 9");
    tooLarge(comparing("key: 'k' value: 'v" + LARGEST_VALUE + "'"), "value has");
    for (String target : List.of("version", "revision", "create_revision", "lease_id")) {
      invalid(comparing("key: 'k' " + target + ": " + HUGE), "must be from 0 to");
    }
    invalid(comparing("document { compare { key: 'd' version: 1 } }"), "collection name");
    String document = comparing("document { collection: 'c' compare { ? } }");
    invalid(document.replace("?", "version: 1"), "at least 1 byte");
    invalid(document.replace("?", "key: 'd' value: ''"), "value of a document");
    invalid(document.replace("?", "key: 'd' lease_id: 0"), "lease of a document");
    invalid(document.replace("?", "key: 'd' document {}"), "no target");
  }

  @Test
  void rejectsInvalidReplays() {
    String request = "transaction { replay { requests { ? } } }";
    String id = "id { session_id: 1 sequence: 1 }";
    invalid(request.replace("?", "id { session_id: 1 }"), "needs a session and a sequence");
    invalid(request.replace("?", "id { idempotency_key: '\\n' }"), "printable");
    invalid(
        request.replace("?", "id { idempotency_key: 'k' } request_hash: '" + "h".repeat(33) + "'"),
        "33 bytes");
    invalid(request.replace("?", id + " result { rejected {} }"), "rejected request");
    invalid(request.replace("?", id + " result {}"), "result is empty");
    invalid(request.replace("?", id + " result { transaction { results {} } }"), "result is empty");
    tooLarge(
        "transaction { replay { " + ("requests { " + id + " } ").repeat(257) + "} }", "found 257");
  }

  @Test
  void rejectsInvalidOperationsOnLeasesAndSessions() {
    invalid("lease_grant { ttl_ms: 999 }", "ttl_ms must be from 1000 to");
    invalid(
        "lease_grant { ttl_ms: " + (Limits.LOGGED_LEASE_TTL_MAX_MS + 1) + " }",
        "ttl_ms must be from 1000 to");
    invalid("lease_grant { ttl_ms: 1000 lease_id: " + HUGE + " }", "lease_id must be from 0");
    invalid("open_session { session_id: " + HUGE + " }", "session_id must be from 0");
    tooLarge("open_session { client: '" + "c".repeat(257) + "' }", "client name");
    invalid("resolve { session_id: 1 }", "resolve requires");
    invalid("resolve { session_id: 1 sequence: " + HUGE + " }", "resolve requires");
  }

  @Test
  void rejectsInvalidSearchSettings() {
    for (String request :
        List.of(
            "alter_collection { name: 'c' ? }",
            "create_collection { collection { name: 'c' dimension: 1 ? } }")) {
      invalid(request.replace("?", "candidates: 10001"), "found 10001");
      invalid(request.replace("?", "candidates: 4294967295"), "candidates must be");
      invalid(request.replace("?", "quantization: 7"), "quantization 7");
    }
    invalid("create_collection { collection { name: 'c' candidates: 1 } }", "no vectors");
    invalid("create_collection { collection { name: 'c' quantization: 1 } }", "no vectors");
  }

  @Test
  void rejectsInvalidOperationsOnDocuments() {
    for (String kind :
        List.of(
            "create_collection",
            "alter_collection",
            "drop_collection",
            "put_documents",
            "delete_documents",
            "update_documents")) {
      invalid(kind + " {}", "collection name");
    }
    invalid("alter_collection { name: 'c' }", "specify indexes");
    invalid("alter_collection { name: 'c' add_indexes: 'a' drop_indexes: 'a' }", "both added");
    invalid("alter_collection { name: 'c' add_indexes: ['a', 'a'] }", "distinct");
    invalid("alter_collection { name: 'c' drop_indexes: '' }", "must not be empty");
    invalid("alter_collection { name: 'c' embedder { url: 'ftp://host' } }", "embedder URL");
    invalid("put_documents { collection: 'c' documents {} }", "document ID");
    invalid(
        "put_documents { collection: 'c' documents: [{ id: 'd' }, { id: 'd' }] precondition {"
            + " absent: true } }",
        "occurs twice");
    invalid(
        "put_documents { collection: 'c' " + "documents { id: 'd' } ".repeat(1001) + "}",
        "1001 documents");
    String large =
        "documents { id: 'd' metadata { fields { name: 'f' value { text: '"
            + "t".repeat(800_000)
            + "' } } } } ";
    tooLarge("put_documents { collection: 'c' " + large.repeat(3) + "}", "document operation has");
    for (String kind : List.of("delete_documents", "update_documents")) {
      invalid(kind + " { collection: 'c' ids: '' }", "document ID");
      invalid(kind + " { collection: 'c' " + ids(1001) + " }", "1001 documents");
    }
    invalid(
        "delete_documents { collection: 'c' filter { fields { name: '$nonsense' } } }",
        "$nonsense");
    invalid("update_documents { collection: 'c' ids: ['d', 'd'] }", "distinct");
    invalid("update_documents { collection: 'c' precondition { absent: true } }", "absent");
    invalid("update_documents { collection: 'c' unset: ['a', 'a.b'] }", "both");
  }

  @Test
  void normalizesOperations() {
    normalizes("delete_range {}", "delete_range { limit: 1000 }");
    normalizes(
        "create_collection { collection { name: 'c' documents: 1 } }",
        "create_collection { collection { name: 'c' } }");
    normalizes(
        "put_documents { collection: 'c' documents { id: 'd' version: 1 } }",
        "put_documents { collection: 'c' documents { id: 'd' metadata {} } }");
    String delete = "delete_documents { collection: 'c' ids: 'd' filter {} ? }";
    normalizes(delete.replace("?", "ids: 'd' partial: true"), delete.replace("?", "partial: true"));
    for (String atomic :
        List.of(
            delete.replace("?", "precondition { version: 1 } ?"),
            "transaction { then { " + delete + " } }")) {
      normalizes(atomic.replace("?", "partial: true"), atomic.replace("?", ""));
    }
  }

  @Test
  void unknownFieldsOfARequestDoNotReachTheLog() {
    for (Command command : CodecTest.COMMANDS) {
      if (command instanceof ClientOperation(Operation operation)) {
        for (Message newer : withUnknownField(operation)) {
          Operation request = (Operation) newer;
          // An unknown field in an otherwise empty value or embedder makes the request invalid.
          try {
            assertEquals(command, ClientOperation.fromRequest(request));
          } catch (InvalidCommandException e) {
            assertTrue(e.toString().matches(".*(value type|embedder URL).*"), e::toString);
          }
        }
      }
    }
  }

  @Test
  void theShortcutsCoverAllNestedMessages() {
    // The validator removes the unknown fields of the conditions.
    assertEquals(
        Stream.concat(
                Operation.getDescriptor().getOneofs().getFirst().getFields().stream()
                    .map(FieldDescriptor::getName),
                Stream.of("conditions"))
            .toList(),
        messageFields(Operation.getDefaultInstance()));
    assertEquals(List.of("precondition"), messageFields(Put.getDefaultInstance()));
    assertEquals(List.of(), messageFields(Precondition.getDefaultInstance()));
  }

  private static List<String> messageFields(Message message) {
    return message.getDescriptorForType().getFields().stream()
        .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
        .map(FieldDescriptor::getName)
        .toList();
  }

  /** Returns one copy of a message for each of its nested messages, which gets an unknown field. */
  private static List<Message> withUnknownField(Message message) {
    var copies = new ArrayList<Message>();
    copies.add(message.toBuilder().setUnknownFields(NEWER).build());
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (value instanceof Message child) {
            withUnknownField(child)
                .forEach(it -> copies.add(message.toBuilder().setField(field, it).build()));
          } else if (value instanceof List<?> list && list.getLast() instanceof Message child) {
            withUnknownField(child)
                .forEach(it ->
                    copies.add(
                        message.toBuilder().setRepeatedField(field, list.size() - 1, it).build()));
          }
        });
    return copies;
  }

  private static String comparing(String fields) {
    return "transaction { compares { " + fields + " } }";
  }

  private static String ids(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> "ids: '" + i + "'")
        .collect(Collectors.joining(" "));
  }

  private static void normalizes(String request, String expected) {
    assertEquals(parse(expected), ClientOperation.fromRequest(parse(request)).operation());
    assertEquals(parse(expected), new ClientOperation(parse(expected)).operation());
  }

  private static void invalid(String operation, String message) {
    rejects(InvalidCommandException.class, parse(operation), message);
  }

  private static void tooLarge(String operation, String message) {
    rejects(TooLargeException.class, parse(operation), message);
  }

  private static void rejects(
      Class<? extends RuntimeException> type, Operation operation, String message) {
    var entry = LogEntry.newBuilder().setVersion(1);
    entry.addCommandsBuilder().setOperation(operation);
    for (Executable validation :
        List.<Executable>of(
            () -> ClientOperation.fromRequest(operation),
            () -> EntryCodec.decode(entry.build().toByteArray()))) {
      RuntimeException error = assertThrowsExactly(type, validation, message);
      assertTrue(error.toString().contains(message), error::toString);
    }
  }

  private static Operation parse(String text) {
    try {
      return TextFormat.parse(text, Operation.class);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
