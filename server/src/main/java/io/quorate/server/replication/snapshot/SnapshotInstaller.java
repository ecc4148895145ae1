package io.quorate.server.replication.snapshot;

import io.quorate.command.TermIndex;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StateDirectory;
import java.io.IOException;

/**
 * Replaces the node's state with a downloaded snapshot. Each copy of the state is in its own
 * directory, called a generation. A single rename switches from the old generation to the new one,
 * so a crash at any step leaves one of them intact:
 *
 * <ol>
 *   <li>The new generation is built next to the old one, under a temporary name that is never
 *       opened.
 *   <li>The new generation gets its final name. The old one is still in use.
 *   <li>{@code CURRENT} is replaced by a rename. From here on the new generation is in use.
 *   <li>The staging directory is deleted. If a crash prevents this, {@link #discardObsolete}
 *       deletes it at the next startup.
 * </ol>
 *
 * <p>The next {@link StateDirectory#open} removes unused generations. After a failed installation,
 * the state directory must be reopened before the next attempt.
 */
public final class SnapshotInstaller {
  private SnapshotInstaller() {}

  /**
   * Installs the snapshot with its search indexes, and returns its log position. The Raft member
   * must be stopped.
   *
   * @throws CorruptStateException if the staged files were corrupted after they were received; the
   *     staging directory is deleted and the state is unchanged
   */
  public static TermIndex install(GroupDirectory group, StagedSnapshot staged) throws IOException {
    try {
      Checkpoint snapshot = Checkpoint.read(staged.directory());
      if (!snapshot.applied().equals(staged.manifest().position())) {
        throw new CorruptStateException(
            "the snapshot's manifest specifies position %s, but its data is at %s"
                .formatted(staged.manifest().position(), snapshot.applied()));
      }
      SearchIndexes.receive(staged.directory(), group.root());
      group.install(snapshot);
    } catch (CorruptStateException e) {
      staged.delete();
      throw e;
    }
    staged.delete();
    return staged.manifest().position();
  }

  /**
   * Deletes a downloaded snapshot whose log position the local state has already reached. Such a
   * snapshot is left behind by a crash right after its installation. Called at startup.
   */
  public static void discardObsolete(SnapshotFetcher fetcher, TermIndex durable)
      throws IOException {
    var staged = fetcher.staged();
    if (staged.isPresent() && staged.get().manifest().position().index() <= durable.index()) {
      staged.get().delete();
    }
  }
}
