package org.apache.ratis.server.impl;

import io.quorate.server.ratis.log.TruncationMarker;
import io.quorate.server.ratis.workaround.PrivateField;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.BoundedLogCache;
import org.apache.ratis.server.raftlog.segmented.DurableLogQueue;
import org.apache.ratis.server.storage.DurableRaftStorage;
import org.apache.ratis.util.MemoizedCheckedSupplier;
import org.apache.ratis.util.MemoizedSupplier;

/**
 * Adds the fsyncs that Ratis 3.3.1 omits for its log and metadata
 * (docs/development/design/storage.md). This class is in Ratis' package because the server state is
 * not public. Tested by {@code FollowerMismatchTest} and {@code PowerCutIT}.
 */
public final class DurableStorage {
  private DurableStorage() {}

  /**
   * Adds the missing fsyncs and the {@link BoundedLogCache} to a Ratis division (the local Raft
   * member). Call after its storage is initialized and before its log is opened.
   *
   * @param onLogOpened receives the log before the member takes a role
   */
  public static void install(RaftServer.Division division, Consumer<RaftLog> onLogOpened)
      throws IOException {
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
            MemoizedSupplier.valueOf(() -> {
              RaftLog log = original.get();
              DurableLogQueue.install(log, directory);
              BoundedLogCache.install(log);
              onLogOpened.accept(log);
              return log;
            }));
  }
}
