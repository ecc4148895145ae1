package io.quorate.server.group;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.TextFormat;
import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.document.NoSuchCollectionException;
import io.quorate.engine.View;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.internal.v1.DocumentChange;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.LostRecord;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Rollback;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.consensus.GroupSpec;
import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.store.DurableFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Writes that this node had and its cluster has given up. For each epoch there are three files: the
 * operations ({@link LostWrites}), the keys and documents as this node had them last, and a
 * description, which is written last. Any thread.
 */
public final class Rollbacks {
  private static final String OPERATIONS = ".jsonl";
  private static final String RECORDS = ".keys"; // and documents, since there are any
  private static final String DESCRIPTION = ".txt";
  private static final int CHANGES = 10_000;
  private static final int PAGE_RECORDS = 1000;
  private static final int PAGE_BYTES = 1 << 20;

  private final Path folder;
  private final String node;

  /**
   * @param node its name
   */
  public Rollbacks(Path folder, String node) {
    this.folder = folder;
    this.node = node;
  }

  /**
   * Writes down what a log and state have after {@code end}, unless that is done already; empty
   * when there is nothing of clients.
   */
  Optional<Rollback> add(GroupSpec former, GroupSpec next, Path log, View state, TermIndex end)
      throws IOException {
    String name = "epoch-%d-%s".formatted(former.epoch(), former.epochId());
    Path description = folder.resolve(name + DESCRIPTION);
    if (Files.exists(description)) {
      Rollback before = read(description);
      if (before.getIndex() == Math.max(0, end.index())) {
        return Optional.of(before);
      }
    }
    DurableFiles.createDirectories(folder);
    long operations = LostWrites.write(log, end, folder.resolve(name + OPERATIONS));
    Changed changed = Changed.after(state, end);
    if (operations == 0 && changed.records.isEmpty()) {
      Files.delete(folder.resolve(name + OPERATIONS));
      return Optional.empty();
    }
    changed.write(state, folder.resolve(name + RECORDS));
    Rollback rollback =
        Rollback.newBuilder()
            .setName(name)
            .setNode(node)
            .setEpoch(former.epoch())
            .setContinuedIn(next.epoch())
            .setIndex(Math.max(0, end.index()))
            .setWrittenMs(System.currentTimeMillis())
            .setOperations(operations)
            .setKeys(changed.keys())
            .setDocuments(changed.records.size() - changed.keys())
            .setCollections(changed.collections.size())
            .setIncomplete(isIncomplete(log, state, end.index()))
            .build();
    describe(rollback);
    return Optional.of(rollback);
  }

  /** The key, or the id of a document of a collection. */
  private record Name(String collection, ByteString key) {}

  /**
   * What was put or deleted, also by transactions, ranges and leases; and the lease that each key
   * had last.
   */
  private record Changed(Map<Name, Long> records, Set<String> collections) {
    static Changed after(View state, TermIndex after) {
      var all = new Changed(new LinkedHashMap<>(), new HashSet<>());
      List<ChangeRecord> changes = state.changes(first(state, after), CHANGES);
      while (!changes.isEmpty()) {
        changes.forEach(record -> all.add(record.change()));
        changes = state.changes(changes.getLast().counter() + 1, CHANGES);
      }
      return all;
    }

    /** Counter of the first change after that entry: there may be millions before. */
    private static long first(View state, TermIndex after) {
      long low = state.firstChange();
      long high = state.operations() + 1;
      while (low < high) {
        long middle = (low + high) / 2;
        Change change = state.changes(middle, 1).getFirst().change();
        if (new TermIndex(change.getTerm(), change.getIndex()).compareTo(after) > 0) {
          high = middle;
        } else {
          low = middle + 1;
        }
      }
      return low;
    }

    private void add(Change change) {
      if (change.hasPut() || change.hasDelete()) {
        KeyValue kv = change.hasPut() ? change.getPut() : change.getDelete();
        records.put(new Name("", kv.getKey()), kv.getLeaseId());
      } else if (change.hasDocument()) {
        DocumentChange document = change.getDocument();
        records.put(new Name(document.getCollection(), document.getDocument().getIdBytes()), 0L);
      } else if (change.hasCollection()) {
        collections.add(change.getCollection().getCollection().getName());
      }
    }

    long keys() {
      return records.keySet().stream().filter(name -> name.collection.isEmpty()).count();
    }

    void write(View state, Path file) throws IOException {
      try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
        for (var changed : records.entrySet()) {
          describe(state, changed.getKey(), changed.getValue()).writeDelimitedTo(out);
        }
      }
      DurableFiles.sync(file);
    }

    private static LostRecord describe(View state, Name name, long lease) {
      var record =
          LostRecord.newBuilder().setCollection(name.collection).setKey(name.key).setLeaseId(lease);
      if (name.collection.isEmpty()) {
        state
            .get(Bytes.wrap(name.key.toByteArray()))
            .ifPresent(found -> record.setValue(ByteString.copyFrom(found.value().array())));
      } else {
        document(state, name).ifPresent(record::setDocument);
      }
      return record.build();
    }

    private static Optional<Document> document(View state, Name name) {
      try {
        return state
            .documents(
                GetDocuments.newBuilder()
                    .setCollection(name.collection)
                    .addIds(name.key.toStringUtf8())
                    .setVectors(true)
                    .build())
            .getDocumentsList()
            .stream()
            .findFirst();
      } catch (NoSuchCollectionException dropped) {
        return Optional.empty();
      }
    }
  }

  /** Whether the log or the changes begin only after the end of what both histories have. */
  private static boolean isIncomplete(Path log, View state, long end) throws IOException {
    List<LogSegmentFile> segments = LogSegmentFile.scan(log);
    List<ChangeRecord> first = state.changes(state.firstChange(), 1);
    return (!segments.isEmpty() && segments.getFirst().start() > end + 1)
        || (state.firstChange() > 1
            && !first.isEmpty()
            && first.getFirst().change().getIndex() > end + 1);
  }

  private void describe(Rollback rollback) throws IOException {
    DurableFiles.replace(
        folder.resolve(rollback.getName() + DESCRIPTION),
        TextFormat.printer().printToString(rollback).getBytes(StandardCharsets.UTF_8));
  }

  /** Throws RequestException where there is none of that name. */
  public RollbackReply answer(RollbackRequest request) {
    try {
      List<Rollback> all = all();
      if (request.getName().isEmpty()) {
        return RollbackReply.newBuilder().addAllRollbacks(all).build();
      }
      Rollback rollback =
          all.stream()
              .filter(each -> each.getName().equals(request.getName()))
              .findFirst()
              .orElseThrow(
                  () ->
                      RequestException.of(
                          ErrorCode.NOT_FOUND,
                          Outcome.NOT_APPLIED,
                          "%s has no rollback %s".formatted(node, request.getName())));
      if (request.getReplayed()) {
        describe(
            read(folder.resolve(rollback.getName() + DESCRIPTION)).toBuilder()
                .setReplayed(true)
                .build());
        return RollbackReply.getDefaultInstance();
      }
      return records(folder.resolve(rollback.getName() + RECORDS), request.getFrom());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<Rollback> all() throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(file -> file.toString().endsWith(DESCRIPTION))
          .sorted()
          .map(Rollbacks::read)
          .map(this::withOperations)
          .toList();
    }
  }

  /** With their file, and where they end. */
  private Rollback withOperations(Rollback rollback) {
    Path file = folder.resolve(rollback.getName() + OPERATIONS);
    TermIndex last = LostWrites.last(file).orElse(new TermIndex(0, 0));
    return rollback.toBuilder()
        .setFile(file.toString())
        .setLastTerm(last.term())
        .setLastIndex(last.index())
        .build();
  }

  private static Rollback read(Path description) {
    try {
      Rollback.Builder rollback = Rollback.newBuilder();
      TextFormat.merge(Files.readString(description), rollback);
      return rollback.build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A page of them, from this byte of the file on. */
  private static RollbackReply records(Path file, long from) throws IOException {
    RollbackReply.Builder reply = RollbackReply.newBuilder();
    long size = Files.size(file);
    long read = from;
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      in.skipNBytes(from);
      while (read < size && reply.getRecordsCount() < PAGE_RECORDS && read - from < PAGE_BYTES) {
        LostRecord record = LostRecord.parseDelimitedFrom(in);
        reply.addRecords(record);
        int length = record.getSerializedSize();
        read += CodedOutputStream.computeUInt32SizeNoTag(length) + length;
      }
    }
    return reply.setNext(read < size ? read : 0).build();
  }
}
