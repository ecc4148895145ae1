package io.quorate.server.node.group;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.api.MemoryMonitor;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.log.LogDamagedException;
import io.quorate.server.ratis.log.LogRecovery;
import io.quorate.server.ratis.log.LogSummary;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.SnapshotInstaller;
import io.quorate.server.replication.snapshot.StagedSnapshot;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.state.SnapshotTransfer;
import io.quorate.store.RocksLibrary;
import io.quorate.store.StateDirectory;
import io.quorate.store.StorageException;
import io.quorate.store.StorageFullException;
import io.quorate.store.StoreOptions;
import io.quorate.store.UnknownFormatException;
import java.io.IOException;
import java.nio.file.Files;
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
 * Opens the state machine's data at startup and after each snapshot is installed. Before Ratis
 * starts, this class also ensures that no entries are missing between the last applied entry and
 * the start of the log, because Ratis would wait for them indefinitely.
 */
public final class StateMachineRecovery implements SnapshotTransfer, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateMachineRecovery.class);

  private static final Duration SYNC_RETRY_DELAY = Duration.ofSeconds(1);

  private final DataDirectory directory;
  private final GroupDirectory groupDirectory;
  private final StoreOptions options;
  private final SnapshotFetcher fetcher;
  private final String groupId;
  // This storage engine is opened at startup and handed to the first caller of takeEngine().
  private @Nullable Engine initialEngine;

  private StateMachineRecovery(
      DataDirectory directory,
      GroupDirectory groupDirectory,
      StoreOptions options,
      SnapshotFetcher fetcher,
      String groupId) {
    this.groupDirectory = groupDirectory;
    this.directory = directory;
    this.options = options;
    this.fetcher = fetcher;
    this.groupId = groupId;
  }

  /**
   * Verifies the Raft log and opens the state machine's data. If entries are missing between the
   * last applied entry and the start of the log, first fetches a snapshot from another member.
   *
   * @throws StartupException if the log's metadata or the state machine's data is damaged
   */
  static StateMachineRecovery prepare(
      NodeConfig config, DataDirectory directory, GroupSpec group, SnapshotFetcher fetcher)
      throws IOException {
    loadLibrary(directory);
    GroupDirectory groupDirectory = directory.groupDirectory(group.groupId());
    StateMachineRecovery recovery =
        new StateMachineRecovery(
            directory,
            groupDirectory,
            groupDirectory.isWitness(false) ? StoreOptions.SMALL : options(config),
            fetcher,
            group.groupId());
    try {
      recovery.open(group);
    } catch (IOException | RuntimeException e) {
      recovery.close();
      throw e;
    }
    return recovery;
  }

  /** Loads the RocksDB native library, preferably from the data directory. */
  public static void loadLibrary(DataDirectory directory) {
    RocksLibrary.loadFrom(directory.nativeLibrary())
        .ifPresent(reason ->
            LOG.warn(
                "the RocksDB native library was extracted to the temporary directory and will"
                    + " be left there if this process is killed: {}",
                reason));
  }

  private void open(GroupSpec group) throws IOException {
    try {
      installStaged();
      initialEngine = Engine.open(groupDirectory.state(), options);
      TermIndex applied = initialEngine.applied();
      LogRecovery recovery = new LogRecovery(groupDirectory.log(), group);
      LogSummary log = repair(groupDirectory, group, applied::index);
      if (log.isEmpty()) {
        checkEmptyLog(groupDirectory, group, applied.index());
      }
      if (!log.canReplayFrom(applied.index())) {
        applied = closeGap(log, group, directory.nodeId());
      }
      recovery.repairMetadata(log, applied.compareTo(log.last()) > 0 ? applied : log.last());

    } catch (StorageException e) {
      throw unreadableState(groupDirectory, e);
    }
  }

  /**
   * Repairs the Raft log at startup, before any promotion reads it.
   *
   * @throws StartupException if the log's metadata is damaged, or if both the log and the state
   *     machine's data are damaged
   */
  public static void recoverLog(DataDirectory directory, GroupSpec group) throws IOException {
    GroupDirectory groupDirectory = directory.groupDirectory(group.groupId());
    LogRecovery.AppliedIndex applied =
        () -> {
          loadLibrary(directory);
          try (Engine state = Engine.open(groupDirectory.state(), StoreOptions.SMALL)) {
            return state.applied().index();
          }
        };
    try {
      if (!repair(groupDirectory, group, applied).isEmpty()) {
        return;
      }
      // Open the state machine's directory only if it exists, because opening creates it. A node
      // that has this directory can no longer become a witness, which stores no data.
      if (Files.exists(groupDirectory.state())) {
        checkEmptyLog(groupDirectory, group, applied.get());
      } else if (groupDirectory.installedIndex() > 0) {
        new LogRecovery(groupDirectory.log(), group)
            .markLost("the log is empty, and the snapshot that replaced it is missing");
      }
    } catch (StorageException e) {
      throw unreadableState(groupDirectory, e);
    }
  }

  /**
   * Records that the Raft log was lost if the log is empty although the state machine has applied
   * entries. An empty log is valid only if the state machine is also empty or was just installed
   * from a snapshot.
   */
  private static void checkEmptyLog(GroupDirectory groupDirectory, GroupSpec group, long applied)
      throws IOException {
    if (applied > 0 && applied != groupDirectory.installedIndex()) {
      new LogRecovery(groupDirectory.log(), group)
          .markLost("the log is empty, but the state has applied entries up to " + applied);
      groupDirectory.markInstalled(applied);
    }
  }

  private static LogSummary repair(
      GroupDirectory groupDirectory, GroupSpec group, LogRecovery.AppliedIndex applied)
      throws IOException {
    try {
      return new LogRecovery(groupDirectory.log(), group)
          .repairSegments(() -> {
            long index = applied.get();
            // The repaired log may end before the last applied entry. Mark the state machine's
            // data as if it had been installed from a snapshot, so that the short log is not
            // mistaken for a lost one.
            groupDirectory.markInstalled(index);
            return index;
          });
    } catch (LogDamagedException e) {
      throw new StartupException(
          "the Raft metadata of this node is damaged: "
              + e.getMessage()
              + ". Nothing was removed. If the other members have a leader, move node.data_dir"
              + " aside and start this node again. Otherwise this may be the last copy of the data;"
              + " see \"Damaged Raft metadata\" in docs/runbooks/nodes.md (lowest term: "
              + group.termBefore()
              + ")",
          e);
    }
  }

  private static StartupException unreadableState(
      GroupDirectory groupDirectory, StorageException e) {
    if (e instanceof StorageFullException) {
      return new StartupException(
          "the disk of this node is full: "
              + e.getMessage()
              + ". Free some space outside node.data_dir or enlarge the disk, and start this node"
              + " again. Do not remove any of its files",
          e);
    }
    if (e instanceof UnknownFormatException) {
      // A resync would not help, because the other members have the same format.
      return new StartupException("the state of this node cannot be opened: " + e.getMessage(), e);
    }
    return new StartupException(
        "the state of this node cannot be opened: "
            + e.getMessage()
            + ". The node cannot serve requests. If another member has the data, move the directory"
            + " "
            + groupDirectory.state()
            + " (and nothing else) aside and start this node again to resync it. Keep that"
            + " directory until the resync has finished: it may be the last copy",
        e);
  }

  /** Returns the storage options that the configuration specifies. */
  public static StoreOptions options(NodeConfig config) {
    StoreOptions defaults = StoreOptions.DEFAULT;
    // The memtable setting is the total for all column families, and any one of them may use all
    // of it. They are flushed together, so a smaller limit per family would flush the other
    // memtables half empty.
    long memtable = config.get(StorageSettings.MEMTABLE);
    return new StoreOptions(
        memtable,
        memtable,
        config.get(StorageSettings.BLOCK_CACHE),
        recordCache(config.get(StorageSettings.RECORD_CACHE)),
        config.get(StorageSettings.HEADER_TABLE),
        StoreOptions.fileBytesFor(config.get(StorageSettings.MIN_FREE_BYTES)),
        defaults.maxOpenFiles(),
        defaults.backgroundJobs());
  }

  /**
   * Caps the record cache at half of the JVM's direct memory, because Raft messages also need
   * direct memory.
   */
  private static long recordCache(long configured) {
    long max = MemoryMonitor.maxDirectBytes() / 2;
    if (configured > max) {
      LOG.warn(
          "state.record_cache is {} but is capped at {}, half of -XX:MaxDirectMemorySize",
          configured,
          max);
    }
    return Math.min(configured, max);
  }

  /**
   * Fetches a snapshot from another member when entries are missing between the last applied entry
   * and the start of the log. This happens, for example, if the state machine's directory was
   * deleted. Returns the new applied position.
   */
  private TermIndex closeGap(LogSummary log, GroupSpec group, String self) throws IOException {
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
              + " the missing data from. Restore the directory "
              + groupDirectory.state()
              + ", or empty node.data_dir to start without data");
    }
    try {
      while (!tryFetch(addresses, log.first() - 1)) {
        Thread.sleep(SYNC_RETRY_DELAY);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted during a full sync", e);
    }
    installStaged();
    initialEngine = Engine.open(groupDirectory.state(), options);
    return initialEngine.applied();
  }

  private boolean tryFetch(List<String> addresses, long minimumIndex)
      throws IOException, InterruptedException {
    try {
      var usable =
          new SnapshotFetcher.Requirement(
              end -> end.index() >= minimumIndex && !isRolledBack(end), "index " + minimumIndex);
      fetcher.fetch(addresses, groupId, usable).get();
      return true;
    } catch (ExecutionException e) {
      if (fetcher.isClosed()) {
        throw new IOException("stopped during a full sync", e);
      }
      LOG.warn("the full sync failed and will be retried: {}", String.valueOf(e.getCause()));
      return false;
    }
  }

  /** Returns the engine that was opened at startup, or opens another. The caller must close it. */
  synchronized Engine takeEngine() {
    Engine engine = initialEngine;
    initialEngine = null;
    return engine != null ? engine : Engine.open(groupDirectory.state(), options);
  }

  @Override
  public CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex) {
    return fetcher
        .fetch(() -> leader.get().grpc(), groupId, minimumIndex)
        .thenApply(staged -> staged.manifest().position());
  }

  @Override
  public boolean isRetrying() {
    return fetcher.stats().lastError().isPresent();
  }

  @Override
  public synchronized void installStaged() throws IOException {
    SnapshotFetcher.discard(groupDirectory.root(), this::isRolledBack);
    Optional<StagedSnapshot> staged = fetcher.staged();
    if (staged.isEmpty() || !staged.get().groupId().equals(groupId)) {
      return;
    }
    close();
    TermIndex position = staged.get().manifest().position();
    if (unusableReason().isEmpty() && isObsolete(position)) {
      return;
    }
    SnapshotInstaller.install(groupDirectory, staged.get());
    LOG.info("full sync done: the state is now at {}", position);
  }

  /**
   * Returns whether a promotion has rolled back a snapshot's last entry, perhaps during its
   * download.
   */
  private boolean isRolledBack(TermIndex end) {
    return directory.enteredGroup().orElseThrow().hasRolledBack(end);
  }

  private boolean isObsolete(TermIndex staged) throws IOException {
    TermIndex before;
    try (Engine current = Engine.open(groupDirectory.state(), options)) {
      before = current.applied();
    }
    if (staged.index() > before.index()) {
      return false;
    }
    SnapshotInstaller.discardObsolete(fetcher, before);
    return true;
  }

  /**
   * Marks the on-disk state as unusable until it is replaced; see {@link
   * StateDirectory#markUnusable}.
   */
  void markUnusable(String reason) throws IOException {
    new StateDirectory(groupDirectory.state()).markUnusable(reason);
  }

  /**
   * Records on disk that this node has halted, so that it stays halted after a restart until its
   * data is replaced.
   */
  void recordHalt(String reason) {
    try {
      markUnusable(reason);
    } catch (IOException | StorageException e) {
      LOG.warn("the halt could not be recorded and will not survive a restart", e);
    }
  }

  Optional<String> unusableReason() throws IOException {
    return new StateDirectory(groupDirectory.state()).unusableReason();
  }

  /**
   * Closes the storage engine that was opened at startup, unless a caller of {@link #takeEngine}
   * has already taken ownership of it.
   */
  @Override
  public synchronized void close() {
    Engine engine = initialEngine;
    initialEngine = null;
    if (engine != null) {
      engine.close();
    }
  }
}
