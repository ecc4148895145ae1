package io.quorate.server.replication.snapshot;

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
 * Checkpoints of the engine as transfers see them: the files that it lists, and its own list as one
 * more file, so that what arrives is a checkpoint of the engine again.
 */
public final class StateCheckpoints implements CheckpointFactory {
  private static final Logger LOG = LoggerFactory.getLogger(StateCheckpoints.class);

  /**
   * Version of what a transfer carries. A receiver refuses a newer one before it fetches any file.
   */
  public static final int FORMAT = Keyspace.FORMAT;

  private final BiFunction<Path, String, Checkpoint> take;
  private final BiFunction<Path, String, List<List<Path>>> indexes;

  /**
   * @param take takes a checkpoint of the state in use in a directory that does not exist, for the
   *     node of this id: {@code Engine::checkpoint}
   * @param indexes links the files of indexes that this node needs into the same directory, and
   *     answers the links of each
   */
  public StateCheckpoints(
      BiFunction<Path, String, Checkpoint> take,
      BiFunction<Path, String, List<List<Path>>> indexes) {
    this.take = take;
    this.indexes = indexes;
  }

  @Override
  public Contents make(Path directory, String member) throws IOException {
    Checkpoint checkpoint = take.apply(directory, member);
    List<ManifestFile> files = new ArrayList<>();
    // First, so that a receiver learns early whether it can make use of the rest.
    files.add(describe(directory.resolve(Checkpoint.MANIFEST)));
    for (Checkpoint.CheckpointFile file : checkpoint.files()) {
      files.add(new ManifestFile(file.name(), file.sizeBytes(), file.crc32c()));
    }
    return new Contents(FORMAT, checkpoint.applied(), files);
  }

  @Override
  public List<ManifestFile> addIndexes(Path directory, String member) {
    List<ManifestFile> files = new ArrayList<>();
    for (List<Path> index : indexes.apply(directory, member)) {
      try {
        files.addAll(describeAll(index));
      } catch (IOException e) {
        LOG.warn("an index cannot be read and is not sent", e);
      }
    }
    return files;
  }

  private static List<ManifestFile> describeAll(List<Path> files) throws IOException {
    List<ManifestFile> all = new ArrayList<>();
    for (Path each : files) {
      all.add(describe(each));
    }
    return all;
  }

  private static ManifestFile describe(Path file) throws IOException {
    return new ManifestFile(
        file.getFileName().toString(), Files.size(file), Checkpoint.crc32c(file));
  }
}
