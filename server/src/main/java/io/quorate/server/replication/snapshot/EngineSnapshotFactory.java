package io.quorate.server.replication.snapshot;

import io.quorate.engine.Engine;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates snapshots from RocksDB checkpoints. The files include the engine's own manifest, so that
 * the receiver can open the directory as a {@link Checkpoint}.
 */
public final class EngineSnapshotFactory implements SnapshotFactory {
  private static final Logger LOG = LoggerFactory.getLogger(EngineSnapshotFactory.class);

  private final BiFunction<Path, SnapshotRequester, Checkpoint> createCheckpoint;
  private final BiFunction<Path, SnapshotRequester, List<List<Path>>> indexes;

  /**
   * Creates a factory.
   *
   * @param createCheckpoint writes the current state into a new directory
   * @param indexes links the search index files that the node needs into the same directory, and
   *     returns the links grouped by index
   */
  public EngineSnapshotFactory(
      BiFunction<Path, SnapshotRequester, Checkpoint> createCheckpoint,
      BiFunction<Path, SnapshotRequester, List<List<Path>>> indexes) {
    this.createCheckpoint = createCheckpoint;
    this.indexes = indexes;
  }

  /**
   * Returns the factory for a node's state. A snapshot for a witness contains no user data. One for
   * a backup is compacted, so that successive backups share most of their files.
   *
   * @param witness whether this node is a witness, and therefore can serve only other witnesses
   */
  public static SnapshotFactory of(LocalState state, SearchIndexes indexes, boolean witness) {
    return new EngineSnapshotFactory(
        (target, requester) ->
            Optional.of(state)
                .filter(local -> local.haltReason() == null && (!witness || requester.witness()))
                .flatMap(local -> local.query(engine -> checkpoint(engine, target, requester)))
                .orElseThrow(
                    () -> RequestException.unavailable("this node cannot provide a snapshot now")),
        (directory, requester) -> requester.witness() ? List.of() : indexes.link(directory));
  }

  private static Checkpoint checkpoint(Engine engine, Path target, SnapshotRequester requester) {
    if (requester.witness()) {
      return engine.checkpointWithoutData(target);
    }
    return requester.kind() == SnapshotRequester.Kind.BACKUP
        ? engine.compactedCheckpoint(target)
        : engine.checkpoint(target);
  }

  @Override
  public Contents create(Path directory, SnapshotRequester requester) throws IOException {
    Checkpoint checkpoint = createCheckpoint.apply(directory, requester);
    List<ManifestFile> files = new ArrayList<>();
    // Send the storage engine's manifest first, so that the receiver learns early whether it can
    // use the remaining files.
    files.add(describe(directory.resolve(Checkpoint.MANIFEST)));
    for (Checkpoint.CheckpointFile file : checkpoint.files()) {
      files.add(new ManifestFile(file.name(), file.sizeBytes(), file.crc32c()));
    }
    return new Contents(checkpoint.format(), checkpoint.applied(), files);
  }

  @Override
  public List<ManifestFile> addIndexes(Path directory, SnapshotRequester requester) {
    List<ManifestFile> files = new ArrayList<>();
    for (List<Path> index : indexes.apply(directory, requester)) {
      try {
        files.addAll(describeAll(index));
      } catch (IOException e) {
        LOG.warn("omitting an unreadable search index from the snapshot", e);
      }
    }
    return files;
  }

  private static List<ManifestFile> describeAll(List<Path> files) throws IOException {
    List<ManifestFile> all = new ArrayList<>();
    for (Path file : files) {
      all.add(describe(file));
    }
    return all;
  }

  private static ManifestFile describe(Path file) throws IOException {
    return new ManifestFile(
        file.getFileName().toString(), Files.size(file), Checkpoint.crc32c(file));
  }
}
