package io.quorate.server.backup;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.server.TestOperations;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.SnapshotDownloadClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.replication.snapshot.EngineSnapshotFactory;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Checkpoint;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A fake node for backup tests. It accepts writes, serves snapshots, and records the digest of its
 * data at every log index.
 */
public final class SourceNode implements SnapshotDownloadClient, AutoCloseable {
  public static final String GROUP = "11111111-2222-3333-4444-555555555555";

  public final Map<Long, String> digests = new ConcurrentHashMap<>();
  private final SnapshotRequester id = SnapshotRequester.newBackup();
  private final String groupId;
  private final long term;
  private final Engine engine;
  private final SnapshotServer snapshots;

  /**
   * The number of snapshot files that the backup may still read before this node simulates a crash
   * of the backup process.
   */
  final AtomicInteger filesLeft = new AtomicInteger(Integer.MAX_VALUE);

  public SourceNode(Path directory) throws IOException {
    this(directory, StoreOptions.SMALL);
  }

  public SourceNode(Path directory, StoreOptions options) throws IOException {
    this(directory, options, GROUP, 7);
  }

  /**
   * Opens the data in {@code directory/state}. New log entries are written with the given Raft
   * term.
   */
  public SourceNode(Path directory, String groupId, long term) throws IOException {
    this(directory, StoreOptions.SMALL, groupId, term);
  }

  /**
   * Returns a node restored from a backup, running in the given epoch. The restore is not recorded
   * in the repository.
   */
  public static SourceNode inEpoch(
      long epoch, Path directory, BackupStore backups, BackupManifest backup) throws IOException {
    Path copy = directory.resolve("copy");
    new RestoreJob(backups, backup).copyTo(copy, 0);
    new StateDirectory(directory.resolve("state")).install(Checkpoint.read(copy));
    return new SourceNode(
        directory, backup.groupId(), (epoch - 1) * TermHistory.TERMS_PER_EPOCH + 1);
  }

  private SourceNode(Path directory, StoreOptions options, String groupId, long term)
      throws IOException {
    this.groupId = groupId;
    this.term = term;
    engine = Engine.open(directory.resolve("state"), options);
    var origin =
        new SnapshotServer.Origin(
            new EngineSnapshotFactory(
                (target, member) -> engine.compactedCheckpoint(target),
                (into, member) -> List.of()),
            () -> Long.MIN_VALUE);
    snapshots = new SnapshotServer(directory, group -> Optional.of(origin), TransferConfig.DEFAULT);
  }

  public void put(String key, String value) {
    put(List.of(TestOperations.put(Bytes.utf8(key), Bytes.utf8(value))));
  }

  /** Applies the put operations to this node's storage engine as a single log entry. */
  void put(List<ClientOperation> puts) {
    long index = Math.max(0, engine.applied().index()) + 1;
    engine.apply(
        term, index, new Entry(index, index, puts.stream().map(ProposedCommand::of).toList()));
    digests.put(index, engine.digest().root());
  }

  public LocalState state() {
    var state = new LocalState(Runnable::run);
    state.onOpened(engine);
    return state;
  }

  public Engine engine() {
    return engine;
  }

  public BackupJob.Source asSource() {
    return new BackupJob.Source("test", groupId, "n2", "n2:7400", engine.applied().index());
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    return snapshots.open(groupId, id);
  }

  @Override
  public ChunkStream read(String address, String snapshotId, String file, long offset)
      throws IOException {
    if (filesLeft.decrementAndGet() < 0) {
      throw new IllegalStateException("killed");
    }
    return snapshots.read(snapshotId, file, offset);
  }

  @Override
  public void close(String address, String snapshotId) {
    snapshots.close(snapshotId);
  }

  @Override
  public void close() {
    snapshots.close();
    engine.close();
  }
}
