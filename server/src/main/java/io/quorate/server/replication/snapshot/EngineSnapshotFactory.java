package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.ManifestFile;
import io.quorate.store.Checkpoint;
import io.quorate.store.Keyspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the storage engine's snapshots for transfer to another node. The transferred files
 * include the engine's own manifest, so that the receiver can open the directory as an ordinary
 * snapshot.
 */
public final class EngineSnapshotFactory implements SnapshotFactory {
  private static final Logger LOG = LoggerFactory.getLogger(EngineSnapshotFactory.class);

  private final BiFunction<Path, String, Checkpoint> createCheckpoint;
  private final BiFunction<Path, String, List<List<Path>>> indexes;

  /**
   * Creates a factory.
   *
   * @param createCheckpoint creates a snapshot of the current state in a new directory, for the
   *     node with the given ID; typically {@code Engine::snapshot}
   * @param indexes links the search index files that the node needs into the same directory, and
   *     returns the links grouped by index
   */
  public EngineSnapshotFactory(
      BiFunction<Path, String, Checkpoint> createCheckpoint,
      BiFunction<Path, String, List<List<Path>>> indexes) {
    this.createCheckpoint = createCheckpoint;
    this.indexes = indexes;
  }

  @Override
  public Contents create(Path directory, String member) throws IOException {
    Checkpoint snapshot = createCheckpoint.apply(directory, member);
    List<ManifestFile> files = new ArrayList<>();
    // Send the storage engine's manifest first, so that the receiver learns early whether it can
    // use the remaining files.
    files.add(describe(directory.resolve(Checkpoint.MANIFEST)));
    for (Checkpoint.CheckpointFile file : snapshot.files()) {
      files.add(new ManifestFile(file.name(), file.sizeBytes(), file.crc32c()));
    }
    return new Contents(Keyspace.FORMAT, snapshot.applied(), files);
  }

  @Override
  public List<ManifestFile> addIndexes(Path directory, String member) {
    List<ManifestFile> files = new ArrayList<>();
    for (List<Path> index : indexes.apply(directory, member)) {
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
