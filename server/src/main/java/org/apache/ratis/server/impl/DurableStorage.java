package org.apache.ratis.server.impl;

import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.server.ratis.log.TruncationMarker;
import io.quorate.server.ratis.workaround.PrivateField;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.BoundedLogCache;
import org.apache.ratis.server.raftlog.segmented.DurableLogQueue;
import org.apache.ratis.server.storage.DurableRaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.MemoizedCheckedSupplier;
import org.apache.ratis.util.MemoizedSupplier;

/**
 * Adds the fsyncs that Ratis 3.3.0 omits for its log and metadata (docs/design/storage.md). This
 * class is in Ratis' package because the server state is not public. Tested by {@code
 * FollowerMismatchTest} and {@code PowerCutIT}.
 */
public final class DurableStorage {
  private DurableStorage() {}

  /**
   * Adds the missing fsyncs and the {@link BoundedLogCache} to a Ratis division (the local Raft
   * member). Call after its storage is initialized and before its log is opened.
   */
  public static void install(RaftServer.Division division) throws IOException {
    Path directory = division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    TruncationMarker.finish(directory);
    // Ratis treats every entry that it reads at startup as flushed, but a killed process may have
    // left entries only in the page cache.
    DurableFiles.syncAll(directory);
    ServerState state = ((RaftServerImpl) division).getState();
    var storage = new DurableRaftStorage(state.getStorage());
    MemoizedCheckedSupplier<DurableRaftStorage, IOException> supplier =
        MemoizedCheckedSupplier.valueOf(() -> storage);
    // Ratis refuses a storage that its supplier has not returned yet.
    var _ = supplier.get();
    PrivateField.STORAGE.set(state, supplier);
    PrivateField.LOG.<MemoizedSupplier<RaftLog>>replace(
        state,
        original ->
            MemoizedSupplier.valueOf(
                () -> {
                  discardLogBehindState(division, directory);
                  RaftLog log = original.get();
                  DurableLogQueue.install(log, directory);
                  BoundedLogCache.install(log);
                  return log;
                }));
  }

  /**
   * Deletes the Raft log if it ends before the state machine's last applied index, because Ratis
   * cannot append after a gap. Such a gap arises when the local Raft member restarts and installs a
   * snapshot that it downloaded earlier.
   */
  private static void discardLogBehindState(RaftServer.Division division, Path directory) {
    SnapshotInfo state = division.getStateMachine().getLatestSnapshot();
    try {
      if (state != null && OfflineLogEditor.end(directory).index() < state.getIndex()) {
        LogSegmentFile.deleteAll(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
