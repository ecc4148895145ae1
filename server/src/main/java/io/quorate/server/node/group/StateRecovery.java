package io.quorate.server.node.group;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ratis.log.LogDamagedException;
import io.quorate.server.raft.ratis.log.LogRecovery;
import io.quorate.server.raft.ratis.log.LogSegmentFile;
import io.quorate.server.raft.ratis.log.LogSummary;
import io.quorate.server.replication.snapshot.CheckpointFetcher;
import io.quorate.server.replication.snapshot.CheckpointInstaller;
import io.quorate.server.replication.snapshot.StagedCheckpoint;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.CheckpointTransfer;
import io.quorate.store.RocksLibrary;
import io.quorate.store.StateDirectory;
import io.quorate.store.StorageException;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the state, at the start and after every checkpoint; makes sure before Ratis starts that log
 * and state fit together, because Ratis waits for ever on a gap between them.
 */
final class StateRecovery implements CheckpointTransfer, Supplier<Engine>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateRecovery.class);

  private static final Duration SYNC_PAUSE = Duration.ofSeconds(1);

  private final GroupDirectory folder;
  private final StoreOptions options;
  private final CheckpointFetcher fetcher;
  private final String groupId;
  private @Nullable Engine opened; // by the check at the start, for the first get()

  private StateRecovery(
      GroupDirectory folder, StoreOptions options, CheckpointFetcher fetcher, String groupId) {
    this.folder = folder;
    this.options = options;
    this.fetcher = fetcher;
    this.groupId = groupId;
  }

  /**
   * Verifies the log, opens the state and, if the log does not go on from it, fetches a checkpoint
   * from the other members first.
   *
   * @throws StartupException if the log's metadata or the state is damaged
   */
  static StateRecovery prepare(
      NodeConfig config, DataDirectory directory, GroupSpec group, CheckpointFetcher fetcher)
      throws IOException {
    loadLibrary(directory);
    GroupDirectory folder = directory.folder(group.groupId());
    StateRecovery opening =
        new StateRecovery(
            folder,
            folder.isWitness(false) ? StoreOptions.SMALL : options(config),
            fetcher,
            group.groupId());
    try {
      opening.open(directory, group);
    } catch (IOException | RuntimeException e) {
      opening.close();
      throw e;
    }
    return opening;
  }

  private static void loadLibrary(DataDirectory directory) {
    RocksLibrary.loadFrom(directory.nativeLibrary())
        .ifPresent(
            why ->
                LOG.warn(
                    "the store's library is in the temporary directory, and stays there when this"
                        + " process is killed: {}",
                    why));
  }

  private void open(DataDirectory directory, GroupSpec group) throws IOException {
    try {
      installStaged();
      opened = Engine.open(folder.state(), options);
      TermIndex applied = opened.applied();
      LogRecovery recovery = new LogRecovery(folder.log(), group);
      LogSummary log = repair(folder, group, applied::index);
      if (log.isEmpty()) {
        checkEmptyLog(folder, group, applied.index());
      }
      if (!log.carriesOnFrom(applied.index())) {
        applied = bridge(log, group, directory.nodeId());
      }
      recovery.repairMetadata(log, applied.compareTo(log.last()) > 0 ? applied : log.last());
      // Ratis cannot append after a gap between the log and the state.
      if (!log.isEmpty() && log.last().index() < applied.index()) {
        LOG.info(
            "discarding the log, which ends at {}, before the state at {}",
            log.last().index(),
            applied.index());
        folder.markInstalled(applied.index());
        LogSegmentFile.deleteAll(folder.log());
      }
    } catch (StorageException e) {
      throw unreadableState(folder, e);
    }
  }

  /**
   * Repairs the log at process start, before a promotion or a change of epoch reads it.
   *
   * @throws StartupException if the log's metadata is damaged, or both the log and the state are
   */
  static void recoverLog(DataDirectory directory, GroupSpec group) throws IOException {
    GroupDirectory folder = directory.folder(group.groupId());
    LogRecovery.AppliedIndex applied =
        () -> {
          loadLibrary(directory);
          try (Engine state = Engine.open(folder.state(), StoreOptions.SMALL)) {
            return state.applied().index();
          }
        };
    try {
      // Opening a missing state would create it, and a new node could no longer become a witness.
      if (repair(folder, group, applied).isEmpty() && Files.exists(folder.state())) {
        checkEmptyLog(folder, group, applied.get());
      }
    } catch (StorageException e) {
      throw unreadableState(folder, e);
    }
  }

  /** Marks an empty log as lost, unless the state is empty too or is an installed checkpoint. */
  private static void checkEmptyLog(GroupDirectory folder, GroupSpec group, long applied)
      throws IOException {
    if (applied > 0 && applied != installedIndex(folder)) {
      new LogRecovery(folder.log(), group)
          .markLost("the log is empty, but the state has applied entries up to " + applied);
      folder.markInstalled(applied);
    }
  }

  private static LogSummary repair(
      GroupDirectory folder, GroupSpec group, LogRecovery.AppliedIndex applied) throws IOException {
    try {
      return new LogRecovery(folder.log(), group)
          .repairSegments(
              () -> {
                long index = applied.get();
                // The repair may leave a log that ends before the state.
                folder.markInstalled(index);
                return index;
              });
    } catch (LogDamagedException e) {
      throw new StartupException(
          "the Raft metadata of this node is damaged: "
              + e.getMessage()
              + ". Nothing was removed. If the other members have a leader, move node.data_dir"
              + " aside and start this node again. Otherwise this may be the last copy of the data;"
              + " see \"Damaged log\" in docs/runbooks.md (lowest term: "
              + group.termBefore()
              + ")",
          e);
    }
  }

  private static StartupException unreadableState(GroupDirectory folder, StorageException e) {
    return new StartupException(
        "the state of this node cannot be opened: "
            + e.getMessage()
            + ". It serves nothing. If another member has the data, move the directory "
            + folder.state()
            + " (and nothing else) aside and start this node again to resync it. Keep that"
            + " directory until the resync has finished: it may be the last copy",
        e);
  }

  private static StoreOptions options(NodeConfig config) {
    StoreOptions defaults = StoreOptions.DEFAULT;
    // The key means all column families together, whichever are busy: all of them are flushed at
    // once, and a small one that is full would flush the others half empty.
    long memtable = config.state().memtable();
    return new StoreOptions(
        memtable,
        memtable,
        config.state().blockCache(),
        recordCache(config.state().recordCache()),
        defaults.maxOpenFiles(),
        defaults.backgroundJobs());
  }

  /** Half of the JVM's memory outside the heap at most: Raft's messages need it, too. */
  private static long recordCache(long wanted) {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long set = Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
    long most = (set == 0 ? Runtime.getRuntime().maxMemory() : set) / 2;
    if (wanted > most) {
      LOG.warn(
          "state.record_cache is {} and gets {}: half of -XX:MaxDirectMemorySize", wanted, most);
    }
    return Math.min(wanted, most);
  }

  /**
   * The log begins after what the state holds (its folder was deleted, say): a checkpoint of
   * another member closes the gap.
   */
  private TermIndex bridge(LogSummary log, GroupSpec group, String self) throws IOException {
    LOG.warn(
        "the state ends before the log begins at {}: a full sync is needed before this node can"
            + " start",
        log.first());
    close();
    List<String> addresses = new ArrayList<>();
    group.peers().stream()
        .filter(peer -> !peer.id().equals(self))
        .forEach(peer -> addresses.add(peer.grpc()));
    if (addresses.isEmpty()) {
      throw new StartupException(
          "the state of this node ends before its log begins, and there is no other member to copy"
              + " what is missing from. Put back the folder "
              + folder.state()
              + " as it was, or empty node.data_dir to begin with nothing");
    }
    try {
      while (!isFetched(addresses, log.first() - 1)) {
        Thread.sleep(SYNC_PAUSE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while syncing", e);
    }
    installStaged();
    opened = Engine.open(folder.state(), options);
    return opened.applied();
  }

  private boolean isFetched(List<String> addresses, long minimumIndex)
      throws IOException, InterruptedException {
    try {
      fetcher.fetch(addresses, groupId, minimumIndex).get();
      return true;
    } catch (ExecutionException e) {
      if (fetcher.isClosed()) {
        throw new IOException("stopped while syncing", e);
      }
      LOG.warn("the full sync failed and is tried again: {}", String.valueOf(e.getCause()));
      return false;
    }
  }

  @Override
  public synchronized Engine get() {
    Engine first = opened;
    opened = null;
    return first != null ? first : Engine.open(folder.state(), options);
  }

  @Override
  public CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex) {
    return fetcher
        .fetch(() -> leader.get().grpc(), groupId, minimumIndex)
        .thenApply(staged -> staged.manifest().position());
  }

  @Override
  public synchronized void installStaged() throws IOException {
    Optional<StagedCheckpoint> staged = fetcher.staged();
    if (staged.isEmpty() || !staged.get().groupId().equals(groupId)) {
      return;
    }
    close();
    TermIndex position = staged.get().manifest().position();
    if (condemned().isEmpty() && isObsolete(position)) {
      return;
    }
    folder.markInstalled(position.index());
    SearchIndexes.receive(staged.get().directory(), folder.root());
    new CheckpointInstaller(new StateDirectory(folder.state())).install(staged.get());
    LOG.info("full sync done: the state is now at {}", position);
  }

  @Override
  public synchronized void discardStaged(long index) {
    LOG.info("the full sync is given up: the leader's log has what this node lacks");
    try {
      Optional<StagedCheckpoint> staged = fetcher.staged();
      if (staged.isPresent() && staged.get().manifest().position().index() == index) {
        CheckpointInstaller.delete(staged.get());
      }
    } catch (IOException e) {
      LOG.warn("the checkpoint of that full sync stays on the disk until the next start", e);
    }
  }

  private boolean isObsolete(TermIndex staged) throws IOException {
    TermIndex before;
    try (Engine current = Engine.open(folder.state(), options)) {
      before = current.applied();
    }
    if (staged.index() > before.index()) {
      return false;
    }
    CheckpointInstaller.discardObsolete(fetcher, before);
    return true;
  }

  /** See {@link StateDirectory#condemn}. */
  void condemn(String why) throws IOException {
    new StateDirectory(folder.state()).condemn(why);
  }

  /** Makes a halt survive restarts, until the state is replaced. */
  void recordHalt(String why) {
    try {
      condemn(why);
    } catch (IOException | StorageException e) {
      LOG.warn("The halt could not be recorded and will not survive a restart", e);
    }
  }

  Optional<String> condemned() throws IOException {
    return new StateDirectory(folder.state()).condemned();
  }

  /** Index of the last checkpoint that was installed, -1 = none. */
  private static long installedIndex(GroupDirectory folder) throws IOException {
    Path mark = folder.installedCheckpoint();
    return Files.exists(mark) ? Long.parseLong(Files.readString(mark).strip()) : -1;
  }

  /** Closes what nobody has taken. */
  @Override
  public synchronized void close() {
    Engine first = opened;
    opened = null;
    if (first != null) {
      first.close();
    }
  }
}
