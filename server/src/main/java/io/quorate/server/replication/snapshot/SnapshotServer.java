package io.quorate.server.replication.snapshot;

import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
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
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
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
   * The prefix of the reader ID that a backup job sends when it requests a snapshot. Only one
   * backup at a time may hold a snapshot, and that snapshot does not count toward the limit for
   * members.
   */
  private static final String BACKUP_ID_PREFIX = "backup-";

  /**
   * The prefix of the reader ID that a witness (a voter without data) sends when it requests a
   * snapshot. The prefix tells the sender to omit the data. The sender cannot use its member
   * registry for this, because the registry may be out of date.
   */
  private static final String WITNESS_ID_PREFIX = "witness-";

  /** The prefix of a mirror's reader ID. Like backups, mirrors have a slot of their own. */
  private static final String MIRROR_ID_PREFIX = "mirror-";

  /**
   * The time without a read after which a backup job or a mirror is assumed to have died, so that
   * another one may take its slot. A running download reads continuously.
   */
  private static final Duration ABANDONED_AFTER = Duration.ofSeconds(30);

  /**
   * The number of files that can be sent to backup jobs at once, and likewise to mirrors. A reader
   * downloads one file at a time, but its previous stream may not have been closed yet.
   */
  private static final int MAX_SINGLE_READER_STREAMS = 2;

  /**
   * The limits of one kind of reader. Members, backups and mirrors each have their own, so that
   * none can delay the others. The object's monitor is held while a snapshot is created.
   */
  private static final class Slots {
    final int maxStreams;
    final Semaphore streams;

    Slots(int maxStreams) {
      this.maxStreams = maxStreams;
      this.streams = new Semaphore(maxStreams);
    }
  }

  /** A mirror's download of the snapshot at a log index. */
  public record MirrorDownload(String nodeId, long index) {}

  private final Path root;
  private final Function<String, Optional<Origin>> groups;
  private final TransferConfig config;
  private final LongSupplier nanoTime;
  private final RateLimiter rateLimiter;
  private final Slots members;
  private final Slots backups = new Slots(MAX_SINGLE_READER_STREAMS);
  private final Slots mirrors = new Slots(MAX_SINGLE_READER_STREAMS);
  private final AtomicLong bytesSent = new AtomicLong();

  /**
   * The snapshots that are kept on disk for download, keyed by ID. Only {@link #open} adds entries,
   * while holding a lock. Any thread may remove entries.
   */
  private final Map<String, RetainedSnapshot> retained = new ConcurrentHashMap<>();

  private final ScheduledExecutorService expiry = NodeThreads.scheduler("snapshot-expiry");

  /** Whether the server has been closed. No snapshot is created afterward. */
  private volatile boolean closed;

  /**
   * The source of snapshots for an open group. Reopening the group creates a new instance, because
   * the tail of its log may have been rolled back.
   *
   * @param backupFactory the factory for backups, whose successive snapshots share most of their
   *     files
   * @param minimumIndex supplies the lowest snapshot index from which this node's log can continue,
   *     which is the first log index minus 1
   * @param fullSyncs receives the progress of downloads by members
   */
  public record Origin(
      SnapshotFactory factory,
      SnapshotFactory backupFactory,
      LongSupplier minimumIndex,
      FullSyncRetention fullSyncs) {
    /** Creates an origin whose log is not retained for full syncs. */
    public Origin(
        SnapshotFactory factory, SnapshotFactory backupFactory, LongSupplier minimumIndex) {
      this(factory, backupFactory, minimumIndex, new FullSyncRetention(System::nanoTime));
    }

    Origin(SnapshotFactory factory, LongSupplier minimumIndex) {
      this(factory, factory, minimumIndex);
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
    this.rateLimiter = new RateLimiter(config.bytesPerSecond());
    this.members = new Slots(config.streams());
    DurableFiles.deleteTree(root);
    Files.createDirectories(root);
    long period = Math.max(1, config.idleTimeout().toMillis() / 10);
    var _ = expiry.scheduleWithFixedDelay(this::expire, period, period, TimeUnit.MILLISECONDS);
  }

  /**
   * Returns the reader ID of a backup job, which cannot collide with a member's ID.
   *
   * @param job a random ID that the job chose
   */
  public static String idForBackup(String job) {
    return BACKUP_ID_PREFIX + job;
  }

  /** Returns the reader ID of a mirror, which cannot collide with a member's ID. */
  public static String idForMirror(String nodeId) {
    return MIRROR_ID_PREFIX + nodeId;
  }

  /** Returns whether a snapshot is retained for a member or a mirror, rather than for a backup. */
  public boolean isRetainedForFullSync(String id) {
    RetainedSnapshot snapshot = retained.get(id);
    return snapshot != null && !isForBackup(snapshot.nodeId);
  }

  /**
   * Returns the mirror for which a snapshot is retained, or empty if the snapshot does not exist.
   * Throws {@code REFUSED} if it belongs to a member or a backup.
   */
  public Optional<MirrorDownload> findForMirror(String id) {
    RetainedSnapshot snapshot = retained.get(id);
    if (snapshot == null) {
      return Optional.empty();
    }
    if (!snapshot.nodeId.startsWith(MIRROR_ID_PREFIX)) {
      throw RequestException.refused("snapshot " + id + " does not belong to a mirror");
    }
    return Optional.of(
        new MirrorDownload(
            snapshot.nodeId.substring(MIRROR_ID_PREFIX.length()),
            snapshot.manifest.position().index()));
  }

  /**
   * Returns the ID that a member sends when it requests a snapshot. For a witness (a voter without
   * data), the ID has a prefix that tells the sender to omit the data.
   */
  public static String readerId(String nodeId, boolean witness) {
    return witness ? WITNESS_ID_PREFIX + nodeId : nodeId;
  }

  /** Returns the node ID within the result of {@link #readerId}. */
  public static String nodeIdOf(String readerId) {
    return readerId.startsWith(WITNESS_ID_PREFIX)
        ? readerId.substring(WITNESS_ID_PREFIX.length())
        : readerId;
  }

  public static boolean isForWitness(String id) {
    return id.startsWith(WITNESS_ID_PREFIX);
  }

  /**
   * Returns the manifest of a snapshot for the given node. The node's previous snapshot is reused
   * if the log still contains all entries after it; otherwise a new one is created. Throws {@code
   * OVERLOADED} if too many snapshots are retained, and {@code REFUSED} if the Raft group is not
   * open on this node.
   */
  public Manifest open(String group, String nodeId) throws IOException {
    synchronized (slotsOf(nodeId)) {
      return findOrCreate(group, nodeId);
    }
  }

  private static boolean isForBackup(String nodeId) {
    return nodeId.startsWith(BACKUP_ID_PREFIX);
  }

  private Manifest findOrCreate(String group, String nodeId) throws IOException {
    if (closed) {
      throw RequestException.unavailable("this node is shutting down");
    }
    Origin origin =
        groups
            .apply(group)
            .orElseThrow(
                () ->
                    RequestException.refused(
                        "cannot create a snapshot of group "
                            + group
                            + ", which is not open on this node"));
    Optional<RetainedSnapshot> previous =
        retained.values().stream().filter(snapshot -> snapshot.isFor(group, nodeId)).findFirst();
    if (previous.isPresent()) {
      RetainedSnapshot snapshot = previous.get();
      if (snapshot.isValidFor(origin)) {
        // A mirror that keeps retrying without reading, such as one whose disk is too small, must
        // not keep the only slot from the other mirrors.
        if (!nodeId.startsWith(MIRROR_ID_PREFIX)) {
          snapshot.markUsed(nanoTime.getAsLong());
        }
        return snapshot.manifest;
      }
      close(snapshot.manifest.id());
    }
    // Delete the requester's previous snapshot, because a node downloads only one at a time. Also
    // delete the snapshots of Raft groups that have been closed.
    for (RetainedSnapshot other : List.copyOf(retained.values())) {
      if (other.nodeId.equals(nodeId) || groups.apply(other.groupId).isEmpty()) {
        close(other.manifest.id());
      }
    }
    if (isForBackup(nodeId)) {
      requireUnused(backups, "another backup is being copied from this node");
      return create(group, origin, origin.backupFactory(), nodeId);
    }
    if (nodeId.startsWith(MIRROR_ID_PREFIX)) {
      requireUnused(mirrors, "another mirror is downloading a snapshot from this node");
      return create(group, origin, origin.factory(), nodeId);
    }
    int transfers = retainedFor(members).size();
    if (transfers >= config.snapshots()) {
      throw RequestException.overloaded(
          RETRY_AFTER_MS, "%d snapshot transfers are already in progress".formatted(transfers));
    }
    return create(group, origin, origin.factory(), nodeId);
  }

  private Slots slotsOf(String nodeId) {
    return isForBackup(nodeId) ? backups : nodeId.startsWith(MIRROR_ID_PREFIX) ? mirrors : members;
  }

  private List<RetainedSnapshot> retainedFor(Slots slots) {
    return retained.values().stream()
        .filter(snapshot -> slotsOf(snapshot.nodeId).equals(slots))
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

  private Manifest create(String group, Origin origin, SnapshotFactory factory, String nodeId)
      throws IOException {
    String id = UUID.randomUUID().toString();
    Path directory = root.resolve(id);
    try {
      SnapshotFactory.Contents contents = factory.create(directory, nodeId);
      var files = new ArrayList<>(contents.files());
      if (!isForBackup(nodeId)) {
        files.addAll(factory.addIndexes(directory, nodeId));
      }
      Manifest manifest = new Manifest(id, contents.format(), contents.position(), files);
      retained.put(
          id,
          new RetainedSnapshot(group, nodeId, manifest, directory, origin, nanoTime.getAsLong()));
      LOG.info(
          "created snapshot {} at {} for node {}: {} files, {} bytes",
          id,
          manifest.position(),
          nodeId,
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
    Slots slots = slotsOf(snapshot.nodeId);
    Semaphore permits = slots.streams;
    if (!permits.tryAcquire()) {
      throw RequestException.overloaded(
          RETRY_AFTER_MS, "%d snapshot files are already being sent".formatted(slots.maxStreams));
    }
    try {
      return new ChunkReader(
          snapshot.directory.resolve(found.name()),
          found,
          offset,
          config.sentChunkBytes(),
          rateLimiter,
          sent -> {
            snapshot.markUsed(nanoTime.getAsLong());
            if (slots.equals(members)) {
              snapshot.retainLog();
            }
            bytesSent.addAndGet(sent);
          },
          permits::release);
    } catch (IOException e) {
      permits.release();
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
            "deleting snapshot {} of node {}: not read for {}",
            snapshot.manifest.id(),
            snapshot.nodeId,
            config.idleTimeout());
        close(snapshot.manifest.id());
      }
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

  /** Waits for snapshots that are being created, and then deletes all snapshots. */
  @Override
  public void close() {
    closed = true;
    for (Slots slots : List.of(members, backups, mirrors)) {
      synchronized (slots) {
        retainedFor(slots).forEach(snapshot -> close(snapshot.manifest.id()));
      }
    }
    expiry.shutdownNow();
  }

  /** Deletes a snapshot directory. A failure is only logged, because the next startup cleans up. */
  private static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      LOG.warn("could not delete {}", directory, e);
    }
  }
}
