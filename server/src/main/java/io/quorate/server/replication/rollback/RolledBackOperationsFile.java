package io.quorate.server.replication.rollback;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.KvOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.store.DurableFiles;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes the client operations that are in a node's log but not in the cluster's new history to a
 * file, as one JSON object per line. A key or value that is not valid UTF-8 is stored in {@code
 * key_base64} or {@code value_base64}.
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
      Command command = proposed.command();
      if (command instanceof KvOperation || command instanceof DocumentOperation) {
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
        switch (command) {
          case KvOperation.Transaction transaction -> describe(transaction, line);
          case KvOperation.Step step -> describe(step, line);
          case DocumentOperation.CreateCollection(Collection collection) -> {
            line.put("operation", "create_collection")
                .put("collection", collection.getName())
                .put("dimension", collection.getDimension())
                .put("metric", collection.getMetric().name())
                .putPOJO("indexes", List.copyOf(collection.getIndexesList()));
            line.putPOJO("text_fields", List.copyOf(collection.getTextFieldsList()));
            describe(collection.hasEmbedder() ? collection.getEmbedder() : null, line);
          }
          case DocumentOperation.AlterCollection alter -> {
            line.put("operation", "alter_collection")
                .put("collection", alter.name())
                .putPOJO("add_indexes", alter.addIndexes())
                .putPOJO("drop_indexes", alter.dropIndexes());
            describe(alter.embedder(), line);
          }
          case DocumentOperation.DropCollection(String name) ->
              line.put("operation", "drop_collection").put("collection", name);
          default -> throw new IllegalStateException("not a key or document operation: " + command);
        }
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

  private static void describe(@Nullable EmbedderConfig embedder, ObjectNode json) {
    if (embedder != null) {
      json.putObject("embedder")
          .put("url", embedder.getUrl())
          .put("model", embedder.getModel())
          .put("field", embedder.getField());
    }
  }

  private static void describe(KvOperation.Transaction transaction, ObjectNode json) {
    json.put("operation", "transaction");
    json.put("conditions", transaction.compares().toString());
    var then = json.putArray("then");
    transaction.then().forEach(step -> describe(step, then.addObject()));
    var otherwise = json.putArray("otherwise");
    transaction.otherwise().forEach(step -> describe(step, otherwise.addObject()));
  }

  private static void describe(KvOperation.Step step, ObjectNode json) {
    switch (step) {
      case KvOperation.Put put -> {
        json.put("operation", "put");
        put(json, "key", put.key());
        put(json, "value", put.value());
        if (put.ttlMs() != 0) {
          json.put("ttl_ms", put.ttlMs());
        }
      }
      case KvOperation.Delete delete -> {
        json.put("operation", "delete");
        put(json, "key", delete.key());
      }
      case KvOperation.DeleteRange range -> {
        json.put("operation", "delete_range");
        put(json, "start", range.start());
        put(json, "end", range.end());
      }
      case KvOperation.Get get -> {
        json.put("operation", "get");
        put(json, "key", get.key());
      }
      case DocumentOperation.Put put -> {
        json.put("operation", "put_documents").put("collection", put.collection());
        var documents = json.putArray("documents");
        put.documents().forEach(document -> documents.add(DocumentJson.of(document)));
      }
      case DocumentOperation.Delete delete -> {
        json.put("operation", "delete_documents").put("collection", delete.collection());
        json.putPOJO("ids", delete.ids()).set("filter", DocumentJson.of(delete.filter()));
      }
      case DocumentOperation.Update update -> {
        json.put("operation", "update_documents").put("collection", update.collection());
        json.putPOJO("ids", update.ids()).set("set", DocumentJson.of(update.set()));
        json.putPOJO("unset", update.unset());
      }
    }
  }

  private static void put(ObjectNode json, String name, Bytes bytes) {
    byte[] array = bytes.array();
    try {
      json.put(name, StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(array)).toString());
    } catch (CharacterCodingException e) {
      json.put(name + "_base64", array);
    }
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
