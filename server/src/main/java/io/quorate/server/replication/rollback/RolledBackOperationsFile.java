package io.quorate.server.replication.rollback;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.store.DurableFiles;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Writes the client operations that are in a node's log but not in the cluster's new history to a
 * file, as one JSON object per line. An object has the fields of the operation's protobuf message
 * that are set. A key or value that is not valid UTF-8 is stored in a field such as {@code
 * key_base64}.
 */
final class RolledBackOperationsFile implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final BufferedWriter out;
  private long operations;

  private RolledBackOperationsFile(BufferedWriter out) {
    this.out = out;
  }

  /**
   * Writes the operations after {@code end} to a file, replacing any previous content. The file is
   * durable when this method returns.
   *
   * @param logDirectory the directory of a Raft log that is not open
   * @param end the position at which the histories diverge, compared by term and then by index
   * @return the number of operations written
   */
  static long write(Path logDirectory, TermIndex end, Path file) throws IOException {
    long operations;
    try (RolledBackOperationsFile writes =
        new RolledBackOperationsFile(Files.newBufferedWriter(file))) {
      OfflineLogEditor.forEachAfter(
          logDirectory,
          -1,
          (position, entry) -> {
            if (position.compareTo(end) > 0) {
              writes.entry(position, entry);
            }
          });
      operations = writes.operations;
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    DurableFiles.sync(file);
    return operations;
  }

  /**
   * Returns the position of the last operation in the file, or empty if the file is empty or
   * missing.
   */
  static Optional<TermIndex> last(Path file) {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      // Read increasingly large parts of the end of the file until one contains the whole last
      // line.
      for (long size = 4096; ; size *= 4) {
        byte[] end = new byte[Math.toIntExact(Math.min(size, in.length()))];
        in.seek(in.length() - end.length);
        in.readFully(end);
        List<String> lines = new String(end, StandardCharsets.UTF_8).lines().toList();
        if (lines.isEmpty()) {
          return Optional.empty();
        }
        if (lines.size() > 1 || end.length == in.length()) {
          JsonNode line = JSON.readTree(lines.getLast());
          return Optional.of(
              new TermIndex(line.path("term").asLong(), line.path("index").asLong()));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void entry(TermIndex position, Entry entry) {
    for (ProposedCommand proposed : entry.commands()) {
      if (proposed.command() instanceof ClientOperation(Operation operation)
          && OperationInfo.of(operation).scope().isUserData()) {
        ObjectNode line = JSON.createObjectNode();
        line.put("term", position.term());
        line.put("index", position.index());
        line.put("time", Instant.ofEpochMilli(entry.wallMs()).toString());
        line.put("session", proposed.sessionId());
        line.put("sequence", proposed.sequence());
        if (proposed.idempotencyKey() != null) {
          line.put("user", proposed.requester().user());
          line.put("idempotency_key", proposed.idempotencyKey().key());
        }
        line.setAll(describe(operation));
        write(line);
        operations++;
      }
    }
  }

  private void write(ObjectNode line) {
    try {
      out.write(JSON.writeValueAsString(line));
      out.newLine();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static ObjectNode describe(Operation operation) {
    return JSON.createObjectNode()
        .put("operation", OperationInfo.name(operation))
        .setAll(fields(OperationInfo.message(operation)));
  }

  private static ObjectNode fields(Message message) {
    ObjectNode json = JSON.createObjectNode();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (value instanceof ByteString bytes && !bytes.isValidUtf8()) {
            json.put(field.getName() + "_base64", bytes.toByteArray());
          } else {
            json.set(field.getName(), toJson(value));
          }
        });
    return json;
  }

  private static JsonNode toJson(Object value) {
    return switch (value) {
      case Operation step -> describe(step);
      case Document document -> DocumentJson.of(document);
      case Fields metadata -> DocumentJson.of(metadata);
      case Message message -> fields(message);
      case List<?> list ->
          JSON.createArrayNode()
              .addAll(list.stream().map(RolledBackOperationsFile::toJson).toList());
      case ByteString bytes -> JSON.valueToTree(bytes.toStringUtf8());
      case EnumValueDescriptor constant -> JSON.valueToTree(constant.getName());
      default -> JSON.valueToTree(value);
    };
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
