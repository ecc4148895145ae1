package io.quorate.server.replication.rollback;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.TextFormat;
import io.quorate.change.ChangeRecord;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.ReadRollbackReply;
import io.quorate.proto.v1.ReadRollbackRequest;
import io.quorate.proto.v1.RecordReplayWritesRequest;
import io.quorate.proto.v1.Rollback;
import io.quorate.proto.v1.RollbackList;
import io.quorate.proto.v1.RollbackPart;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.proto.v1.UpdateRollbackReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.store.DurableFiles;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the writes that a promotion or a restore discarded on this node, so that an operator can
 * inspect and replay them (docs/development/design/primary-replica.md). Each rollback is a set of
 * files named after the epoch. The file that describes the rollback is written last. Thread-safe.
 */
public final class RollbackStore {
  private static final Logger LOG = LoggerFactory.getLogger(RollbackStore.class);

  /**
   * The version of a rollback's files. It is independent of the state's version, so that a new
   * state format does not hide the rollbacks that a node has saved.
   */
  static final int FORMAT = 1;

  /**
   * The suffix of the human-readable file of logged operations; see {@link
   * RolledBackOperationsFile}.
   */
  private static final String OPERATIONS = ".jsonl";

  // The suffixes of a rollback's binary files, each of which contains length-delimited protobuf
  // messages.
  private static final String RECORDS = ".keys";
  private static final String CHANGES = ".changes";
  private static final String REPLAY_WRITES = ".replays";

  private static final String DESCRIPTION = ".txt";
  private static final List<String> CONTENTS = List.of(OPERATIONS, CHANGES, RECORDS);
  private static final long PART_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private static final int PAGE_RECORDS = 1000;
  private static final int PAGE_BYTES = 1 << 20;

  private final Path directory;
  private final String node;

  /**
   * Creates a store in the given directory.
   *
   * @param node the name of this node
   */
  public RollbackStore(Path directory, String node) {
    this.directory = directory;
    this.node = node;
  }

  /**
   * Saves the writes after log position {@code end}, which are about to be rolled back, unless they
   * have already been saved. Returns empty if there are no client writes among them.
   *
   * @param reserveBytes the disk space that must remain after a restore. A restore affects every
   *     member, so it saves an empty, incomplete rollback instead of waiting for space
   */
  public Optional<Rollback> add(
      GroupSpec former, GroupSpec next, Path log, StateView state, TermIndex end, long reserveBytes)
      throws IOException {
    String name = "epoch-%d-%s".formatted(former.epoch(), former.epochId());
    Path description = directory.resolve(name + DESCRIPTION);
    if (Files.exists(description)) {
      Rollback existing = read(description);
      if (existing.getIndex() == Math.max(0, end.index())) {
        return Optional.of(existing);
      }
    }
    DurableFiles.createDirectories(directory);
    EpochHistory history = Objects.requireNonNull(next.history());
    Rollback.Builder saved = null;
    try {
      long operations =
          RolledBackOperationsFile.write(log, end, directory.resolve(name + OPERATIONS));
      long firstChange = state.firstChangeAfter(end);
      var changed =
          new RolledBackChanges(state, firstChange, history::mayHaveCommitted, PART_BYTES);
      changed.collect(directory.resolve(name + CHANGES));
      if (operations == 0 && changed.isEmpty()) {
        deleteContents(name);
        return Optional.empty();
      }
      saved =
          saveRecords(name, changed, state, firstChange)
              .setOperations(operations)
              .setIncomplete(isIncomplete(log, state, end.index()));
    } catch (IOException e) {
      if (!history.restored() || hasSpace(reserveBytes)) {
        deleteContents(name);
        throw e;
      }
    }
    if (saved == null || (history.restored() && !hasSpace(reserveBytes))) {
      LOG.warn(
          "the writes that the restore discards are not saved, because the disk has too little free"
              + " space");
      deleteContents(name);
      for (String suffix : CONTENTS) {
        Files.createFile(directory.resolve(name + suffix));
      }
      saved = describe(name).setIncomplete(true);
    }
    Rollback rollback =
        saved
            .setEpoch(former.epoch())
            .setNewEpoch(next.epoch())
            .setIndex(Math.max(0, end.index()))
            .setTerm(Math.max(0, end.term()))
            .build();
    writeDescription(rollback);
    return Optional.of(rollback);
  }

  private boolean hasSpace(long bytes) throws IOException {
    return Files.getFileStore(directory).getUsableSpace() > bytes;
  }

  private void deleteContents(String name) throws IOException {
    for (String suffix : CONTENTS) {
      Files.deleteIfExists(directory.resolve(name + suffix));
    }
  }

  /**
   * Saves the effects of the entries after {@code commonIndex} that a mirror has applied and the
   * cluster has discarded. Returns empty if they changed no key or document.
   *
   * @param newEpoch the cluster's current epoch
   */
  public Optional<Rollback> addApplied(StateView state, long commonIndex, long newEpoch)
      throws IOException {
    TermIndex end = new TermIndex(state.applied().term(), commonIndex);
    long firstChange = state.firstChangeAfter(end);
    // The discarded entries can span several terms, so search again in each earlier one.
    while (firstChange > state.firstChange()) {
      Change before = state.changes(firstChange - 1, 1).getFirst().change();
      if (before.getIndex() <= commonIndex) {
        break;
      }
      end = new TermIndex(before.getTerm(), commonIndex);
      firstChange = state.firstChangeAfter(end);
    }
    String name = "epoch-%d-index-%d".formatted(state.epoch(), state.applied().index());
    DurableFiles.createDirectories(directory);
    var changed = new RolledBackChanges(state, firstChange, _ -> true, PART_BYTES);
    changed.collect(directory.resolve(name + CHANGES));
    if (changed.isEmpty()) {
      Files.delete(directory.resolve(name + CHANGES));
      return Optional.empty();
    }
    Rollback rollback =
        saveRecords(name, changed, state, firstChange)
            .setEpoch(state.epoch())
            .setNewEpoch(newEpoch)
            .setIndex(commonIndex)
            .setTerm(state.termAt(commonIndex))
            .setIncomplete(!isKnownFirst(state, firstChange))
            .build();
    writeDescription(rollback);
    return Optional.of(rollback);
  }

  /**
   * Writes the changed records, and returns a description with the fields that follow from them.
   */
  private Rollback.Builder saveRecords(
      String name, RolledBackChanges changed, StateView state, long firstChange)
      throws IOException {
    changed.writeRecords(directory.resolve(name + RECORDS));
    return describe(name)
        .setFirstChange(isKnownFirst(state, firstChange) ? firstChange : 0)
        .setRevision(revisionBefore(state, firstChange))
        .setKeys(changed.keys())
        .setDocuments(changed.documents())
        .setCollections(changed.collections());
  }

  private Rollback.Builder describe(String name) {
    return Rollback.newBuilder()
        .setFormat(FORMAT)
        .setName(name)
        .setNode(node)
        .setWrittenMs(System.currentTimeMillis());
  }

  /**
   * Returns false if a change is the oldest one left in the change log, so that earlier rolled-back
   * changes may have been trimmed.
   */
  private static boolean isKnownFirst(StateView state, long firstChange) {
    return firstChange == 1 || firstChange > state.firstChange();
  }

  /**
   * Returns the revision of the state before a change. If the change log no longer has the previous
   * change, returns the revision before the oldest one that it has.
   */
  private static long revisionBefore(StateView state, long change) {
    List<ChangeRecord> found = state.changes(Math.max(change - 1, state.firstChange()), 1);
    if (found.isEmpty()) {
      return state.revision();
    }
    long revision = found.getFirst().change().getRevision();
    return found.getFirst().counter() < change ? revision : Math.max(0, revision - 1);
  }

  /**
   * Returns whether some rolled-back writes cannot be saved, because the Raft log or the change log
   * has been trimmed past the last entry that is kept.
   */
  private static boolean isIncomplete(Path log, StateView state, long end) throws IOException {
    List<LogSegmentFile> segments = LogSegmentFile.scan(log);

    return (!segments.isEmpty() && segments.getFirst().start() > end + 1)
        || state.lastTrimmedChange().index() > end;
  }

  private void writeDescription(Rollback rollback) throws IOException {
    DurableFiles.replace(
        directory.resolve(rollback.getName() + DESCRIPTION),
        TextFormat.printer().printToString(rollback).getBytes(StandardCharsets.UTF_8));
  }

  public synchronized RollbackList list() {
    try {
      return RollbackList.newBuilder().addAllRollbacks(all()).build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public ReadRollbackReply read(ReadRollbackRequest request) {
    String name = request.getName();
    return onRollback(name, () -> page(name, request.getPart(), request.getPage()));
  }

  public UpdateRollbackReply markReplayed(String name) {
    return onRollback(
        name,
        () -> {
          Rollback rollback = read(directory.resolve(name + DESCRIPTION));
          writeDescription(rollback.toBuilder().setReplayed(true).build());
          return UpdateRollbackReply.getDefaultInstance();
        });
  }

  public UpdateRollbackReply recordReplayWrites(RecordReplayWritesRequest request) {
    return onRollback(
        request.getName(),
        () -> {
          append(
              directory.resolve(request.getName() + REPLAY_WRITES), request.getReplayWritesList());
          return UpdateRollbackReply.getDefaultInstance();
        });
  }

  private interface FileAccess<T> {
    T run() throws IOException;
  }

  /** Accesses the files of a rollback, or throws {@code NOT_FOUND} if none has the name. */
  private synchronized <T> T onRollback(String name, FileAccess<T> access) {
    try {
      if (all().stream().noneMatch(rollback -> rollback.getName().equals(name))) {
        throw RequestException.notFound("%s has no rollback %s".formatted(node, name));
      }
      return access.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<Rollback> all() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(DESCRIPTION))
          .sorted()
          .flatMap(description -> load(description).stream())
          .toList();
    }
  }

  /**
   * Reads a rollback's description file. Returns empty if the file is damaged or has another
   * format, so that the other rollbacks can still be listed.
   */
  private Optional<Rollback> load(Path description) {
    try {
      Rollback rollback = read(description);
      if (rollback.getFormat() == FORMAT) {
        return Optional.of(withOperations(rollback));
      }
      LOG.warn("skipping rollback {}, which another version of Quorate saved", description);
      return Optional.empty();
    } catch (UncheckedIOException e) {
      LOG.warn("skipping rollback {}, which cannot be read", description, e);
      return Optional.empty();
    }
  }

  /**
   * Returns the rollback's description with two fields added: the path of the file that lists the
   * rolled-back operations, and the log position of the last one.
   */
  private Rollback withOperations(Rollback rollback) {
    Path file = directory.resolve(rollback.getName() + OPERATIONS);
    TermIndex last = RolledBackOperationsFile.last(file).orElse(new TermIndex(0, 0));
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

  private ReadRollbackReply page(String name, RollbackPart part, long from) throws IOException {
    var reply = ReadRollbackReply.newBuilder();
    Path replays = directory.resolve(name + REPLAY_WRITES);
    long next =
        switch (part) {
          case ROLLED_BACK_RECORDS ->
              page(
                  directory.resolve(name + RECORDS),
                  from,
                  RolledBackRecord.parser(),
                  reply::addRecords);
          case ROLLED_BACK_CHANGES ->
              page(
                  directory.resolve(name + CHANGES),
                  from,
                  ChangeHeader.parser(),
                  reply::addChanges);
          case REPLAY_WRITES ->
              Files.exists(replays)
                  ? page(replays, from, ChangeHeader.parser(), reply::addChanges)
                  : 0;
          case UNRECOGNIZED -> throw RequestException.invalid("unknown part of a rollback");
        };
    return reply.setNextPage(next).build();
  }

  /**
   * Reads one page of messages, starting at a byte offset. Returns the offset of the next page, or
   * 0 at the end of the file.
   */
  private static <M extends MessageLite> long page(
      Path file, long from, Parser<M> parser, Consumer<M> consumer) throws IOException {
    long size = Files.size(file);
    long read = from;
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      in.skipNBytes(from);
      for (int count = 0;
          read < size && count < PAGE_RECORDS && read - from < PAGE_BYTES;
          count++) {
        M message = parser.parseDelimitedFrom(in);
        consumer.accept(message);
        read += CodedOutputStream.computeMessageSizeNoTag(message);
      }
    }
    return read < size ? read : 0;
  }

  /**
   * Appends the changes by atomically replacing the whole file, so that a crash cannot leave a
   * partially written message.
   */
  private static void append(Path file, List<ChangeHeader> changes) throws IOException {
    var content = new ByteArrayOutputStream();
    if (Files.exists(file)) {
      Files.copy(file, content);
    }
    for (ChangeHeader change : changes) {
      change.writeDelimitedTo(content);
    }
    DurableFiles.replace(file, content.toByteArray());
  }
}
