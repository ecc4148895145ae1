package io.quorate.server.replication.snapshot;

import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves snapshots of this node's state to other nodes, from {@code <data>/snapshots/<id>}.
 *
 * <p>A snapshot is retained until its reader closes it, the same node needs a newer one, it has
 * been idle for {@link TransferConfig#idleTimeout}, or the process exits. Snapshots left by an
 * earlier process are deleted at startup. Thread-safe; the methods block.
 */
public final class SnapshotServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotServer.class);
  private static final int RETRY_AFTER_MS = 5_000;

  /**
   * The time without a read after which a backup job or a mirror is assumed to have died, so that
   * another one may take its slot. A running download reads continuously.
   */
  private static final Duration ABANDONED_AFTER = Duration.ofSeconds(30);

  /**
   * The number of large files that can be sent to backup jobs at once, and likewise to mirrors. A
   * reader downloads one large file at a time, but its previous stream may not have been closed
   * yet.
   */
  private static final int MAX_SINGLE_READER_STREAMS = 2;

  /**
   * The limits of one kind of reader. Members, backups and mirrors each have their own, so that
   * none can delay the others. The object's monitor is held while a snapshot is created.
   */
  private static final class Slots {
    /** Has one permit for each small file that may be sent at once. */
    final Semaphore streams;

    Slots(int maxStreams) {
      this.streams = new Semaphore(maxStreams * TransferConfig.SMALL_FILES_PER_STREAM);
    }
  }

  /** A download of the snapshot at a log index. */
  public record Download(String requesterId, long index) {}

  private final Path root;
  private final Function<String, Optional<Origin>> groups;
  private final TransferConfig config;
  private final LongSupplier nanoTime;
  private final Throttle throttle;
  private final Slots members;
  private final Slots backups = new Slots(MAX_SINGLE_READER_STREAMS);
  private final Slots mirrors = new Slots(MAX_SINGLE_READER_STREAMS);
  private final AtomicLong bytesSent = new AtomicLong();
  private final AtomicLong memberBytesSent = new AtomicLong();

  /**
   * The snapshots that are kept on disk for download, keyed by ID. Only {@link #open} adds entries,
   * while holding a lock. Any thread may remove entries.
   */
  private final Map<String, RetainedSnapshot> retained = new ConcurrentHashMap<>();

  private final BackgroundTask expiry = new BackgroundTask("quorate-snapshot-expiry", this::expire);

  /** Whether the server has been closed. No snapshot is created afterward. */
  private volatile boolean closed;

  /**
   * The source of snapshots for an open group. Reopening the group creates a new instance, because
   * the tail of its log may have been rolled back.
   *
   * @param minimumIndex supplies the lowest snapshot index from which this node's log can continue,
   *     which is the first log index minus 1
   * @param fullSyncs receives the progress of downloads by members
   */
  public record Origin(
      SnapshotFactory factory, LongSupplier minimumIndex, FullSyncRetention fullSyncs) {

    /** Creates an origin whose log is not retained for full syncs. */
    public Origin(SnapshotFactory factory, LongSupplier minimumIndex) {
      this(factory, minimumIndex, new FullSyncRetention(System::nanoTime));
    }
  }

  /**
   * Creates a server, and deletes any snapshots left by an earlier process.
   *
   * @param dataDir the node's data directory, which must be on the same file system as the state
   *     because snapshots use hard links
   * @param groups looks up a group by ID, and returns empty if this node has no state for it
   */
  public SnapshotServer(
      Path dataDir, Function<String, Optional<Origin>> groups, TransferConfig config)
      throws IOException {
    this(dataDir, groups, config, System::nanoTime);
  }

  SnapshotServer(
      Path dataDir,
      Function<String, Optional<Origin>> groups,
      TransferConfig config,
      LongSupplier nanoTime)
      throws IOException {
    this.root = dataDir.resolve("snapshots");
    this.groups = groups;
    this.config = config;
    this.nanoTime = nanoTime;
    this.throttle = Throttle.withoutBursts(config.bytesPerSecond());
    this.members = new Slots(config.streams());
    DurableFiles.deleteTree(root);
    Files.createDirectories(root);
  }

  /**
   * Returns the download of a snapshot, or empty if the snapshot does not exist. Throws {@code
   * REFUSED} if it belongs to another kind of requester.
   */
  public Optional<Download> find(String id, Kind kind) {
    RetainedSnapshot snapshot = retained.get(id);
    if (snapshot == null) {
      return Optional.empty();
    }
    if (snapshot.requester.kind() != kind) {
      throw RequestException.refused("snapshot %s does not belong to a %s".formatted(id, kind));
    }
    return Optional.of(new Download(snapshot.requester.id(), snapshot.manifest.position().index()));
  }

  /**
   * Returns the manifest of a snapshot for the given node. The node's previous snapshot is reused
   * if the log still contains all entries after it; otherwise a new one is created. Throws {@code
   * OVERLOADED} if too many snapshots are retained, and {@code REFUSED} if the Raft group is not
   * open on this node.
   */
  public Manifest open(String group, SnapshotRequester requester) throws IOException {
    synchronized (slotsOf(requester)) {
      return findOrCreate(group, requester);
    }
  }

  private Manifest findOrCreate(String group, SnapshotRequester requester) throws IOException {
    if (closed) {
      throw RequestException.unavailable("this node is shutting down");
    }
    Origin origin =
        groups
            .apply(group)
            .orElseThrow(() ->
                RequestException.refused(
                    "cannot create a snapshot of group "
                        + group
                        + ", which is not open on this node"));
    Optional<RetainedSnapshot> previous =
        retained.values().stream().filter(snapshot -> snapshot.isFor(group, requester)).findFirst();
    if (previous.isPresent()) {
      RetainedSnapshot snapshot = previous.get();
      if (snapshot.isValidFor(origin)) {
        // This does not count as a use. A requester that retries without reading would otherwise
        // keep its slot, and the disk space of the snapshot, indefinitely.
        return snapshot.manifest;
      }
      close(snapshot.manifest.id());
    }
    // Delete the requester's previous snapshot, because a node downloads only one at a time. Also
    // delete the snapshots of Raft groups that have been closed.
    for (RetainedSnapshot other : List.copyOf(retained.values())) {
      if (other.requester.equals(requester) || groups.apply(other.groupId).isEmpty()) {
        close(other.manifest.id());
      }
    }
    switch (requester.kind()) {
      case BACKUP -> requireUnused(backups, "another backup is being copied from this node");
      case MIRROR ->
          requireUnused(mirrors, "another mirror is downloading a snapshot from this node");
      case MEMBER -> {
        int transfers = retainedFor(members).size();
        if (transfers >= config.snapshots()) {
          throw RequestException.overloaded(
              RETRY_AFTER_MS, "%d snapshot transfers are already in progress".formatted(transfers));
        }
      }
    }
    return create(group, origin, requester);
  }

  private Slots slotsOf(SnapshotRequester requester) {
    return switch (requester.kind()) {
      case MEMBER -> members;
      case MIRROR -> mirrors;
      case BACKUP -> backups;
    };
  }

  private List<RetainedSnapshot> retainedFor(Slots slots) {
    return retained.values().stream()
        .filter(snapshot -> slotsOf(snapshot.requester).equals(slots))
        .toList();
  }

  private void requireUnused(Slots slots, String message) {
    for (RetainedSnapshot other : retainedFor(slots)) {
      if (other.idleNanos(nanoTime.getAsLong()) < ABANDONED_AFTER.toNanos()) {
        throw RequestException.overloaded(RETRY_AFTER_MS, message);
      }
      close(other.manifest.id());
    }
  }

  private Manifest create(String group, Origin origin, SnapshotRequester requester)
      throws IOException {
    String id = UUID.randomUUID().toString();
    Path directory = root.resolve(id);
    try {
      SnapshotFactory.Contents contents = origin.factory().create(directory, requester);
      var files = new ArrayList<>(contents.files());
      if (requester.kind() != Kind.BACKUP) {
        files.addAll(origin.factory().addIndexes(directory, requester));
      }
      Manifest manifest = new Manifest(id, contents.format(), contents.position(), files);
      retained.put(
          id,
          new RetainedSnapshot(
              group, requester, manifest, directory, origin, nanoTime.getAsLong()));
      scheduleExpiry();
      LOG.info(
          "created snapshot {} at {} for {}: {} files, {} bytes",
          id,
          manifest.position(),
          requester,
          manifest.files().size(),
          manifest.totalBytes());
      return manifest;
    } catch (IOException | RuntimeException e) {
      delete(directory);
      throw e;
    }
  }

  /**
   * Opens a stream of a snapshot file from the given offset. The caller must close it. Throws
   * {@code NOT_FOUND} if the snapshot or the file does not exist, and {@code OVERLOADED} if the
   * memory limit allows no more streams.
   */
  public ChunkStream read(String id, String file, long offset) throws IOException {
    RetainedSnapshot snapshot = retained.get(id);
    if (snapshot == null) {
      throw RequestException.notFound(
          "snapshot " + id + " does not exist on this node; open a new one");
    }
    // Accept only file names that the snapshot's manifest lists, so that a request cannot read any
    // other file on this node.
    ManifestFile found =
        snapshot
            .manifest
            .file(file)
            .orElseThrow(
                () -> RequestException.notFound("snapshot " + id + " has no file " + file));
    if (offset < 0 || offset > found.sizeBytes()) {
      throw RequestException.invalid(
          "%s has %d bytes, but offset %d was requested"
              .formatted(file, found.sizeBytes(), offset));
    }
    Slots slots = slotsOf(snapshot.requester);
    int permits = config.isSmall(found) ? 1 : TransferConfig.SMALL_FILES_PER_STREAM;
    if (!slots.streams.tryAcquire(permits)) {
      throw RequestException.overloaded(
          RETRY_AFTER_MS, "too many snapshot files are already being sent");
    }
    try {
      return new ChunkReader(
          snapshot.directory.resolve(found.name()),
          found,
          offset,
          config.sentChunkBytes(),
          throttle,
          sent -> {
            snapshot.markUsed(nanoTime.getAsLong());
            if (slots.equals(members)) {
              snapshot.retainLog();
              memberBytesSent.addAndGet(sent);
            }
            bytesSent.addAndGet(sent);
          },
          () -> slots.streams.release(permits));
    } catch (IOException e) {
      slots.streams.release(permits);
      throw e;
    }
  }

  /** Deletes a snapshot if it still exists. Streams that are already open are not affected. */
  public void close(String id) {
    RetainedSnapshot snapshot = retained.remove(id);
    if (snapshot != null) {
      delete(snapshot.directory);
    }
  }

  /** Deletes the snapshots that have been idle for longer than the configured timeout. */
  void expire() {
    long now = nanoTime.getAsLong();
    for (RetainedSnapshot snapshot : List.copyOf(retained.values())) {
      if (snapshot.idleNanos(now) >= config.idleTimeout().toNanos()) {
        LOG.info(
            "deleting snapshot {} of {}: not read for {}",
            snapshot.manifest.id(),
            snapshot.requester,
            config.idleTimeout());
        close(snapshot.manifest.id());
      }
    }
    scheduleExpiry();
  }

  private void scheduleExpiry() {
    if (!retained.isEmpty()) {
      expiry.wakeIn(config.idleTimeout().dividedBy(10));
    }
  }

  /** Returns the number of snapshots that are currently retained. */
  public int retainedCount() {
    return retained.size();
  }

  /** Returns the number of snapshot bytes sent since this server was created. */
  public long bytesSent() {
    return bytesSent.get();
  }

  /** Returns the part of {@link #bytesSent} that went to members, not to mirrors or backups. */
  public long memberBytesSent() {
    return memberBytesSent.get();
  }

  /** Waits for snapshots that are being created, and then deletes all snapshots. */
  @Override
  public void close() {
    closed = true;
    for (Slots slots : List.of(members, backups, mirrors)) {
      synchronized (slots) {
        retainedFor(slots).forEach(snapshot -> close(snapshot.manifest.id()));
      }
    }
    expiry.close();
  }

  /** Deletes a snapshot directory. A failure is only logged, because the next startup cleans up. */
  private static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      LOG.warn("could not delete {}", directory, e);
    }
  }

  /** A snapshot that the sender retains on disk for the node that requested it. */
  private static final class RetainedSnapshot {
    final String groupId;
    final SnapshotRequester requester;
    final Manifest manifest;
    final Path directory;
    private final Origin origin;
    private final long totalBytes;
    private volatile long usedAt;

    RetainedSnapshot(
        String groupId,
        SnapshotRequester requester,
        Manifest manifest,
        Path directory,
        Origin origin,
        long now) {
      this.groupId = groupId;
      this.requester = requester;
      this.manifest = manifest;
      this.directory = directory;
      this.origin = origin;
      this.totalBytes = manifest.totalBytes();
      this.usedAt = now;
    }

    boolean isFor(String group, SnapshotRequester other) {
      return groupId.equals(group) && requester.equals(other);
    }

    /**
     * Returns whether this snapshot can still be offered. This requires that the Raft group has not
     * been reopened since the snapshot was created, and that the log still contains all entries
     * after it.
     */
    boolean isValidFor(Origin current) {
      return origin.equals(current)
          && manifest.position().index() >= current.minimumIndex().getAsLong();
    }

    /** Keeps the log entries that follow this snapshot from being purged. */
    void retainLog() {
      origin.fullSyncs().onProgress(manifest.position().index(), totalBytes);
    }

    void markUsed(long now) {
      usedAt = now;
    }

    long idleNanos(long now) {
      return now - usedAt;
    }
  }
}
