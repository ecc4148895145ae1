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
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.Collection;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.raft.ratis.log.LoggedEntries;
import io.quorate.store.DurableFiles;
import java.io.BufferedReader;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Writes down the operations of clients that a node has and the cluster's new history has not, one
 * line of JSON each. A key or value that is no text stands in {@code key_base64} or {@code
 * value_base64}.
 */
final class RolledBackOperations implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final BufferedWriter out;
  private long operations;

  private RolledBackOperations(BufferedWriter out) {
    this.out = out;
  }

  /**
   * Writes the file anew; durable on return.
   *
   * @param current the folder of a log that is not open
   * @param end where the histories part, by term and then by index
   * @return how many there are
   */
  static long write(Path current, TermIndex end, Path file) throws IOException {
    long operations;
    try (RolledBackOperations writes = new RolledBackOperations(Files.newBufferedWriter(file))) {
      LoggedEntries.after(
          current,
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

  /** Position of the last operation in such a file; empty = it has none, or is gone. */
  static Optional<TermIndex> last(Path file) {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      for (long size = 4096; ; size *= 4) { // until the whole last line is in it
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

  /** Reads the position and ID of each operation in a file; a missing file has none. */
  static List<ChangeHeader> operations(Path file) throws IOException {
    var operations = new ArrayList<ChangeHeader>();
    if (Files.exists(file)) {
      try (BufferedReader in = Files.newBufferedReader(file)) {
        for (String text = in.readLine(); text != null; text = in.readLine()) {
          JsonNode line = JSON.readTree(text);
          operations.add(
              ChangeHeader.newBuilder()
                  .setTerm(line.path("term").asLong())
                  .setIndex(line.path("index").asLong())
                  .setSessionId(line.path("session").asLong())
                  .setSequence(line.path("sequence").asLong())
                  .build());
        }
      }
    }
    return operations;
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
        switch (command) {
          case KvOperation.Transaction transaction -> describe(transaction, line);
          case KvOperation.Step step -> describe(step, line);
          case DocumentOperation.CreateCollection(Collection collection) ->
              line.put("operation", "create_collection")
                  .put("collection", collection.getName())
                  .put("dimension", collection.getDimension())
                  .put("metric", collection.getMetric().name())
                  .putPOJO("indexes", List.copyOf(collection.getIndexesList()));
          case DocumentOperation.DropCollection(String name) ->
              line.put("operation", "drop_collection").put("collection", name);
          default ->
              throw new IllegalStateException("neither of keys nor of documents: " + command);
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

  private static void describe(KvOperation.Transaction transaction, ObjectNode into) {
    into.put("operation", "transaction");
    into.put("conditions", transaction.compares().toString());
    var then = into.putArray("then");
    transaction.then().forEach(step -> describe(step, then.addObject()));
    var otherwise = into.putArray("otherwise");
    transaction.otherwise().forEach(step -> describe(step, otherwise.addObject()));
  }

  private static void describe(KvOperation.Step step, ObjectNode into) {
    switch (step) {
      case KvOperation.Put put -> {
        into.put("operation", "put");
        put(into, "key", put.key());
        put(into, "value", put.value());
      }
      case KvOperation.Delete delete -> {
        into.put("operation", "delete");
        put(into, "key", delete.key());
      }
      case KvOperation.DeleteRange range -> {
        into.put("operation", "delete_range");
        put(into, "start", range.start());
        put(into, "end", range.end());
      }
      case KvOperation.Get get -> {
        into.put("operation", "get");
        put(into, "key", get.key());
      }
      case DocumentOperation.Put put -> {
        into.put("operation", "put_documents").put("collection", put.collection());
        var documents = into.putArray("documents");
        put.documents().forEach(document -> documents.add(DocumentJson.of(document)));
      }
      case DocumentOperation.Delete delete -> {
        into.put("operation", "delete_documents").put("collection", delete.collection());
        into.putPOJO("ids", delete.ids()).set("filter", DocumentJson.of(delete.filter()));
      }
    }
  }

  private static void put(ObjectNode into, String name, Bytes bytes) {
    byte[] array = bytes.array();
    try {
      into.put(name, StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(array)).toString());
    } catch (CharacterCodingException noText) {
      into.put(name + "_base64", array);
    }
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
