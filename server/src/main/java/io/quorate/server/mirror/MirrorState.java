package io.quorate.server.mirror;

import io.quorate.cluster.TermHistory;
import io.quorate.command.EntryCodec;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.node.group.StateMachineRecovery;
import io.quorate.server.replication.snapshot.EngineSnapshotFactory;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.shipping.LogReplayer;
import io.quorate.server.shipping.ShippingException;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateFlusher;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.store.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mirror's copy of the data: the engine, its search indexes, the access control policy, and what
 * is known about its freshness. The copy can be replaced while the mirror serves reads.
 *
 * <p>Only one thread at a time may call {@link #apply}, {@link #replace} and {@link #reopen}. The
 * other methods are thread-safe.
 */
final class MirrorState implements AutoCloseable {
  static final String RESET_ADVICE =
      "move node.data_dir aside and start this mirror again to copy the data from its source";

  private static final Logger LOG = LoggerFactory.getLogger(MirrorState.class);
  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(10);

  private final NodeConfig config;
  private final DataDirectory dataDirectory;
  private final GroupDirectory directory;
  private final StateDirectory generations;
  private final ReplacedEngines replaced;
  private final Path recordFile;
  private final DiskSpaceMonitor disk;
  private final AuthPolicyStore policies;
  private final CloseableStack resources = new CloseableStack();
  private final LocalState local;
  private final SearchIndexes indexes;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final Object recordLock = new Object();

  /** The open engine. Unlike {@link #local}, it is also set while the data must not be served. */
  private volatile @Nullable Engine engine;

  private volatile MirrorRecord record;
  private volatile @Nullable String unusableReason;
  private volatile @Nullable ConfirmedReadIndex confirmation;
  private volatile CompletableFuture<Void> switching = CompletableFuture.completedFuture(null);
  private volatile SnapshotServer.Origin snapshots;
  private volatile LongSupplier logStart = () -> 0;
  private volatile long lastEntryMs;

  /** Creates the mirror's directory if necessary, without opening the data. */
  MirrorState(
      NodeConfig config,
      DataDirectory dataDirectory,
      DiskSpaceMonitor disk,
      FileDescriptorBudget files,
      boolean tls)
      throws IOException {
    this.config = config;
    this.dataDirectory = dataDirectory;
    this.directory = dataDirectory.mirrorDirectory();
    this.generations = new StateDirectory(directory.state());
    this.replaced = resources.add(new ReplacedEngines(generations));
    this.recordFile = dataDirectory.mirrorRecord();
    this.disk = disk;
    DurableFiles.createDirectories(directory.root());
    this.record = MirrorRecord.read(recordFile);
    this.policies = new AuthPolicyStore(() -> Optional.of(directory.authPolicy()), tls);
    ExecutorService waiters =
        Executors.newSingleThreadExecutor(
            NodeThreads.platform().name("quorate-apply-notifier").factory());
    resources.add(waiters::shutdown);
    this.local = new LocalState(waiters);
    local.observeWith(opened -> policies.onApplied(opened.applied(), opened.authPolicy()));
    resources.add(this::closeEngine);
    this.indexes =
        resources.add(
            new SearchIndexes(directory.root(), local, disk::usage, files, this::onCorruption));
    local.indexes(indexes::of);
    this.snapshots = newSnapshotOrigin();
  }

  /**
   * Opens the data, which is empty on a new mirror.
   *
   * @throws StartupException if the data cannot be read
   */
  void open() throws IOException {
    StateMachineRecovery.loadLibrary(dataDirectory);
    try {
      reopen();
    } catch (StorageException e) {
      throw new StartupException(
          "the state of this mirror cannot be opened: " + e.getMessage() + "; " + RESET_ADVICE, e);
    }
    if (hasData() && record.groupId().isEmpty()) {
      throw new StartupException(
          recordFile + " is missing, so the cluster of the data is unknown; " + RESET_ADVICE);
    }
    resources.add(
        new StateFlusher(
            local,
            config.get(StorageSettings.FLUSH_BYTES),
            config.get(StorageSettings.FLUSH_INTERVAL),
            disk::usage));
    resources.add(
        new BackgroundTask("quorate-mirror-record", this::saveConfirmation).every(SAVE_INTERVAL));
  }

  /** Lets the scans that are open during a {@link #replace} finish on the old data. */
  void keepReplacedDataForScans() {
    local.keepReplacedData();
    resources.add(
        new BackgroundTask("quorate-state-cleanup", this::deleteReplaced)
            .every(Duration.ofSeconds(1)));
  }

  private synchronized void deleteReplaced() throws IOException {
    replaced.deleteUnused();
  }

  SearchIndexes indexes() {
    return indexes;
  }

  LocalState local() {
    return local;
  }

  AuthPolicyStore policies() {
    return policies;
  }

  /** Returns the directory that contains all of the mirror's data. */
  GroupDirectory directory() {
    return directory;
  }

  /** Returns the last applied position, even if the data must not be served. */
  TermIndex applied() {
    Engine current = engine;
    return current == null ? TermIndex.NONE : current.applied();
  }

  boolean hasData() {
    return !applied().equals(TermIndex.NONE);
  }

  /** Returns the ID of the cluster, or an empty string if the mirror has no data yet. */
  String groupId() {
    return hasData() ? record.groupId() : "";
  }

  /** Returns the leader's wall clock for the last applied entry, or 0 if it is unknown. */
  long lastEntryMs() {
    return lastEntryMs;
  }

  /** Returns why the data must be replaced before it is served again, or empty if it is usable. */
  Optional<String> unusableReason() {
    return Optional.ofNullable(unusableReason);
  }

  /** Returns whether the mirror has no data that log entries could continue. */
  boolean needsFullSync() {
    return !hasData() || unusableReason != null;
  }

  /** Returns why reads are rejected at every consistency level, or empty if they are served. */
  Optional<String> notServingReason() {
    String reason = unusableReason;
    if (reason != null) {
      return Optional.of(reason + "; this mirror serves no reads until its data is replaced");
    }
    if (!hasData()) {
      return Optional.of("this mirror has not received its data yet");
    }
    return policies.isCatchingUp()
        ? Optional.of("this mirror has not caught up with the cluster's users and roles yet")
        : Optional.empty();
  }

  /** Returns a future that is incomplete while one copy of the data is exchanged for another. */
  CompletableFuture<Void> switching() {
    return switching;
  }

  /** Registers a listener for changes of the epoch and the data's usability. It must not block. */
  void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Returns the source of this mirror's snapshots, or empty if it cannot serve that cluster. */
  Optional<SnapshotServer.Origin> snapshots(String groupId) {
    return Optional.of(snapshots)
        .filter(_ -> groupId.equals(groupId()) && notServingReason().isEmpty());
  }

  /** Sets the supplier of the lowest snapshot index from which the local log can continue. */
  void useLogStart(LongSupplier supplier) {
    logStart = supplier;
  }

  /** Applies the entries of a batch that are new; see {@link LogReplayer#apply}. */
  void apply(LogBatch batch) throws ShippingException {
    long epoch = TermHistory.epochOf(applied().term());
    long startNanos = System.nanoTime();
    LogReplayer.apply(Objects.requireNonNull(engine), batch, Long.MAX_VALUE, local::applied);
    local.addApplyTime(System.nanoTime() - startNanos);
    for (ShippedEntry entry : batch.getEntriesList().reversed()) {
      if (!entry.getData().isEmpty()) {
        lastEntryMs = EntryCodec.wallMs(entry.getData());
        break;
      }
    }
    if (TermHistory.epochOf(applied().term()) != epoch) {
      listeners.forEach(Runnable::run);
    }
  }

  /**
   * Replaces the data with a snapshot. The old data is served until the new data is ready, and
   * {@link MirrorReads} repeats the reads that overlap with the switch.
   *
   * @param onSwitch runs after the old data has been closed and before the new data is opened
   * @throws RequestException if the snapshot belongs to another cluster than the current data
   * @throws StorageException if the snapshot is damaged or cannot be stored; nothing has changed
   */
  void replace(String groupId, Checkpoint snapshot, Runnable onSwitch) throws IOException {
    if (hasData() && !groupId.equals(record.groupId())) {
      throw RequestException.of(
          ErrorCode.WRONG_CLUSTER,
          Outcome.NOT_APPLIED,
          "the new data belongs to the cluster with ID %s, but this mirror has the data of %s; to switch clusters, %s"
              .formatted(groupId, record.groupId(), RESET_ADVICE));
    }
    update(stored -> stored.withGroupId(groupId));
    SearchIndexes.receive(snapshot.directory(), directory.root());
    generations.install(snapshot);
    switchEngine(onSwitch, local.keepsReplacedData());
  }

  /** Opens the data again at its last flushed position, which a full disk makes necessary. */
  void reopen() throws IOException {
    switchEngine(() -> {}, false);
  }

  private synchronized void switchEngine(Runnable onSwitch, boolean keepOld) throws IOException {
    var done = new CompletableFuture<Void>();
    switching = done;
    try {
      local.onClosed();
      Engine old = engine;
      if (old != null && keepOld) {
        replaced.add(old);
      } else if (old != null) {
        old.close();
      }
      onSwitch.run();
      snapshots = newSnapshotOrigin();
      Set<Long> inUse = replaced.generations();
      Engine opened = Engine.open(directory.state(), StateMachineRecovery.options(config), inUse);
      engine = opened;
      lastEntryMs = opened.lastChangeWallMs();
      unusableReason = generations.unusableReason().orElse(null);
      if (unusableReason == null) {
        local.onOpened(opened);
      }
    } finally {
      listeners.forEach(Runnable::run);
      done.complete(null);
    }
  }

  private SnapshotServer.Origin newSnapshotOrigin() {

    return new SnapshotServer.Origin(
        EngineSnapshotFactory.of(local, indexes, false), () -> logStart.getAsLong());
  }

  void onCorruption(CorruptStateException cause) {
    markUnusable(String.valueOf(cause.getMessage()));
  }

  /** Stops serving the data until it is replaced, even across restarts. */
  synchronized void markUnusable(String reason) {
    if (unusableReason != null) {
      return;
    }
    unusableReason = reason;
    local.onClosed();
    confirmation = null;
    listeners.forEach(Runnable::run);
    LOG.warn("this mirror stops serving reads until its data is replaced: {}", reason);
    try {
      generations.markUnusable(reason);
      update(stored -> stored.withConfirmation(0, 0));
    } catch (IOException e) {
      LOG.warn("cannot record that the data is unusable; it may be served after a restart", e);
    }
  }

  /** Returns a view of the data even if it is unusable. The caller must close the view. */
  StateView inspect() {
    return Objects.requireNonNull(engine).view();
  }

  /** Records a read index that this mirror has applied on the leader's history. */
  void confirm(ConfirmedReadIndex point) {
    ConfirmedReadIndex previous = confirmation;
    if (previous == null || point.asOfNanos() - previous.asOfNanos() > 0) {
      confirmation = point;
    }
    if (policies.isCatchingUp()) {
      policies.onCaughtUp();
    }
  }

  /** Returns the most recent read index that the served data reflects, or null if there is none. */
  @Nullable ConfirmedReadIndex confirmation() {
    ConfirmedReadIndex point = confirmation;
    // Reopening the data can undo entries, and an outdated upstream can then reuse their indexes.
    TermIndex applied = applied();
    return point != null
            && unusableReason == null
            && point.index() <= applied.index()
            && point.term() <= applied.term()
        ? point
        : null;
  }

  /**
   * Returns an upper bound on the age of the data in milliseconds, or empty if none is known. Until
   * the first confirmation after a restart, the bound depends on the wall clock, so it is only
   * reported and never decides whether a read is fresh enough.
   */
  OptionalLong stalenessMs() {
    ConfirmedReadIndex point = confirmation();
    if (point != null) {
      return OptionalLong.of(point.ageMs(System.nanoTime()));
    }
    MirrorRecord stored = record;
    return stored.confirmedAtMs() > 0 && stored.confirmedIndex() <= applied().index()
        ? OptionalLong.of(Math.max(0, System.currentTimeMillis() - stored.confirmedAtMs()))
        : OptionalLong.empty();
  }

  private void saveConfirmation() throws IOException {
    synchronized (recordLock) {
      ConfirmedReadIndex point = confirmation();
      if (point != null && disk.space() != DiskSpace.FULL) {
        long atMs = System.currentTimeMillis() - point.ageMs(System.nanoTime());
        update(stored -> stored.withConfirmation(point.index(), atMs));
      }
    }
  }

  /** Returns the stored facts about this mirror. */
  MirrorRecord record() {
    return record;
  }

  /** Durably changes the stored facts about this mirror. */
  void update(UnaryOperator<MirrorRecord> change) throws IOException {
    synchronized (recordLock) {
      MirrorRecord next = change.apply(record);
      if (!next.equals(record)) {
        next.write(recordFile);
        record = next;
      }
    }
  }

  private void closeEngine() throws IOException {
    local.stop();
    try (Engine current = engine) {
      if (current != null && local.isOpen()) {
        current.flush();
        saveConfirmation();
      }
    } finally {
      local.onClosed();
    }
  }

  /** Flushes and closes the data. The source must have been closed. */
  @Override
  public void close() {
    resources.close();
  }
}
