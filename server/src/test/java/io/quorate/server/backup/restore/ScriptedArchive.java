package io.quorate.server.backup.restore;

import com.google.protobuf.ByteString;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.server.TestOperations;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.SourceNode;
import io.quorate.server.backup.repository.ArchiveStore;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.store.Checkpoint;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** A fake cluster whose test decides when entries are written, archived and backed up. */
final class ScriptedArchive implements AutoCloseable {
  private final Path directory;
  private final BackupStore store;
  private final ArchiveStore archive;
  private SourceNode node;
  private long term = 1;
  private long clusterTimeMs;
  private LogBatch.Builder pending = LogBatch.newBuilder();

  /** The state after an entry, and a time between that entry and the next. */
  record Mark(TermIndex position, String digest, Instant time) {
    long index() {
      return position.index();
    }
  }

  ScriptedArchive(Path directory, BackupStore store) throws IOException {
    this.directory = directory;
    this.store = store;
    this.archive = store.archive();
    this.node = new SourceNode(directory.resolve("first"));
    put("initial");
    skip();
  }

  /** Returns the current time, after the clock has advanced. */
  static Instant tick() {
    long start = System.currentTimeMillis();
    while (System.currentTimeMillis() == start) {
      Thread.onSpinWait();
    }
    return Instant.ofEpochMilli(System.currentTimeMillis());
  }

  Mark put(String key) {
    return write(TestOperations.put(Bytes.utf8(key), Bytes.utf8("secret value")));
  }

  Mark write(Command... commands) {
    return write(tick(), Arrays.stream(commands).map(ProposedCommand::of).toList());
  }

  Mark write(Instant wallTime, List<ProposedCommand> commands) {
    var entry = new Entry(++clusterTimeMs, wallTime.toEpochMilli(), commands);
    node.engine().apply(term, Math.max(0, node.engine().applied().index()) + 1, entry);
    pending
        .addEntriesBuilder()
        .setTerm(term)
        .setData(ByteString.copyFrom(EntryCodec.encode(entry)));
    return new Mark(node.engine().applied(), node.engine().digest().root(), tick());
  }

  void advanceClusterTime(long ms) {
    clusterTimeMs += ms;
  }

  /** Starts a term with one of Raft's own entries, which has no time. */
  void startTerm(long newTerm) {
    term = newTerm;
    node.engine().advance(term, node.engine().applied().index() + 1);
    pending.addEntriesBuilder().setTerm(term);
  }

  /** Archives the pending entries, and returns the last segment. */
  SegmentInfo archive() throws IOException {
    return archive(_ -> {});
  }

  SegmentInfo archive(Consumer<LogBatch.Builder> change) throws IOException {
    change.accept(pending.setDigest(node.engine().digest().root()));
    var written = archive.append(SourceNode.GROUP, pending.build(), tick().toEpochMilli());
    skip();
    return written.getLast();
  }

  /** Leaves the pending entries out of the archive. */
  void skip() {
    TermIndex applied = node.engine().applied();
    pending =
        LogBatch.newBuilder().setPreviousTerm(applied.term()).setPreviousIndex(applied.index());
  }

  BackupManifest backup() throws IOException, InterruptedException {
    BackupManifest backup = new BackupJob(store, node).run(node.asSource()).backup();
    tick();
    return backup;
  }

  /** Continues from a plan's state in a new epoch, without recording that in the repository. */
  void restoreInPlace(RestorePlan plan, long epoch) throws IOException {
    Path next = directory.resolve("epoch-" + epoch);
    new RestoreJob(store, plan).copyTo(next.resolve("copy"), 0);
    new StateDirectory(next.resolve("state")).install(Checkpoint.read(next.resolve("copy")));
    node.close();
    node = new SourceNode(next);
    skip();
    startTerm((epoch - 1) * TermHistory.TERMS_PER_EPOCH + 1);
  }

  @Override
  public void close() {
    node.close();
  }
}
