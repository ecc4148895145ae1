package io.quorate.server.replication.snapshot;

import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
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
 * Gives this node's state to others, as checkpoints in {@code <data>/checkpoints/<id>}. A
 * checkpoint is kept until its reader closes it, the same node needs a newer one, nobody read it
 * for {@link TransferConfig#unusedTimeout}, or the process ends: what an earlier process left is
 * deleted at the start. Its methods block and may be called from any thread.
 */
public final class CheckpointServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointServer.class);
  private static final int RETRY_AFTER_MS = 5_000;

  /**
   * The ids of those who copy for a backup begin so. They are no members: one of them gets a
   * checkpoint beside those that are kept for members.
   */
  private static final String FOR_BACKUP = "backup-";

  /** So do those of witnesses, which know better than any registry that they keep no data. */
  private static final String FOR_WITNESS = "witness-";

  /** Who copies for a backup reads all the time. */
  private static final Duration GIVEN_UP = Duration.ofSeconds(30);

  private final Path root;
  private final Function<String, Optional<Origin>> groups;
  private final TransferConfig config;
  private final LongSupplier nanoTime;
  private final RateLimiter limit;
  private final Semaphore streams;
  private final AtomicLong bytesSent = new AtomicLong();

  /**
   * Held while a checkpoint is made: for a member, and for a backup. That one may take long, and a
   * member that needs the state does not wait for it.
   */
  private final Object membersLock = new Object();

  private final Object backupsLock = new Object();

  /** By id. Only {@link #open} adds, under one of the locks; anybody removes. */
  private final Map<String, RetainedCheckpoint> kept = new ConcurrentHashMap<>();

  private final ScheduledExecutorService expiry = NodeThreads.scheduler("checkpoint-expiry");

  /** Set under both locks. */
  private volatile boolean closed;

  /**
   * A group whose state this node has, while it is open: when it is opened again it may have given
   * up the end of its log.
   *
   * @param forBackups makes checkpoints that have most files in common
   * @param minimumIndex the lowest index of a checkpoint from which this node's log carries on: the
   *     log's start − 1
   */
  public record Origin(
      CheckpointFactory maker, CheckpointFactory forBackups, LongSupplier minimumIndex) {
    Origin(CheckpointFactory maker, LongSupplier minimumIndex) {
      this(maker, maker, minimumIndex);
    }
  }

  /**
   * @param dataDir the node's data directory, on the same file system as the state (hard links)
   * @param groups by id; empty = this node has no state of it
   */
  public CheckpointServer(
      Path dataDir, Function<String, Optional<Origin>> groups, TransferConfig config)
      throws IOException {
    this(dataDir, groups, config, System::nanoTime);
  }

  CheckpointServer(
      Path dataDir,
      Function<String, Optional<Origin>> groups,
      TransferConfig config,
      LongSupplier nanoTime)
      throws IOException {
    this.root = dataDir.resolve("checkpoints");
    this.groups = groups;
    this.config = config;
    this.nanoTime = nanoTime;
    this.limit = new RateLimiter(config.bytesPerSecond());
    this.streams = new Semaphore(config.streams());
    DurableFiles.deleteTree(root);
    Files.createDirectories(root);
    long period = Math.max(1, config.unusedTimeout().toMillis() / 10);
    var _ = expiry.scheduleWithFixedDelay(this::expire, period, period, TimeUnit.MILLISECONDS);
  }

  /** The id by which a new backup asks for checkpoints, which no member has. */
  public static String idForBackup() {
    return FOR_BACKUP + UUID.randomUUID();
  }

  /** The id by which a member asks for checkpoints; a witness gets them without data. */
  public static String readerId(String nodeId, boolean witness) {
    return witness ? FOR_WITNESS + nodeId : nodeId;
  }

  public static boolean isForWitness(String id) {
    return id.startsWith(FOR_WITNESS);
  }

  /**
   * A checkpoint for this node: the one it has, while the log carries on from there, or a new one.
   * Throws OVERLOADED when as many as configured are kept for others, REFUSED for another group.
   */
  public Manifest open(String group, String nodeId) throws IOException {
    synchronized (isForBackup(nodeId) ? backupsLock : membersLock) {
      return findOrMake(group, nodeId);
    }
  }

  private static boolean isForBackup(String nodeId) {
    return nodeId.startsWith(FOR_BACKUP);
  }

  private Manifest findOrMake(String group, String nodeId) throws IOException {
    if (closed) {
      throw RequestException.unavailable("this node is shutting down");
    }
    Origin origin =
        groups
            .apply(group)
            .orElseThrow(
                () ->
                    RequestException.refused(
                        "asked for a checkpoint of group " + group + ", which is not open here"));
    Optional<RetainedCheckpoint> previous =
        kept.values().stream().filter(checkpoint -> checkpoint.isFor(group, nodeId)).findFirst();
    if (previous.isPresent()) {
      RetainedCheckpoint checkpoint = previous.get();
      if (checkpoint.isOf(origin)) {
        checkpoint.usedAt(nanoTime.getAsLong());
        return checkpoint.manifest;
      }
      close(checkpoint.manifest.id());
    }
    // A node copies one state at a time, and that of a group that is over is of no use.
    for (RetainedCheckpoint other : List.copyOf(kept.values())) {
      if (other.nodeId.equals(nodeId) || groups.apply(other.groupId).isEmpty()) {
        close(other.manifest.id());
      }
    }
    if (isForBackup(nodeId)) {
      requireNoBackup();
      return make(group, origin, origin.forBackups(), nodeId);
    }
    int transfers = keptFor(false).size();
    if (transfers >= config.checkpoints()) {
      throw RequestException.overloaded(
          RETRY_AFTER_MS, "%d checkpoint transfers are under way".formatted(transfers));
    }
    return make(group, origin, origin.maker(), nodeId);
  }

  private List<RetainedCheckpoint> keptFor(boolean backups) {
    return kept.values().stream().filter(each -> isForBackup(each.nodeId) == backups).toList();
  }

  private void requireNoBackup() {
    for (RetainedCheckpoint other : keptFor(true)) {
      if (other.unusedNanos(nanoTime.getAsLong()) < GIVEN_UP.toNanos()) {
        throw RequestException.overloaded(
            RETRY_AFTER_MS, "another backup is being copied from this node");
      }
      close(other.manifest.id());
    }
  }

  private Manifest make(String group, Origin origin, CheckpointFactory maker, String nodeId)
      throws IOException {
    String id = UUID.randomUUID().toString();
    Path directory = root.resolve(id);
    try {
      CheckpointFactory.Contents contents = maker.make(directory, nodeId);
      var files = new ArrayList<>(contents.files());
      if (!isForBackup(nodeId)) {
        files.addAll(maker.addIndexes(directory, nodeId));
      }
      Manifest manifest = new Manifest(id, contents.format(), contents.position(), files);
      kept.put(
          id,
          new RetainedCheckpoint(group, nodeId, manifest, directory, origin, nanoTime.getAsLong()));
      LOG.info(
          "made checkpoint {} at {} for node {}: {} files, {} bytes",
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
   * The file from this offset on; close it. Throws NOT_FOUND when the checkpoint is not kept (any
   * more) or has no such file, OVERLOADED when as many streams are open as the memory allows.
   */
  public ChunkStream read(String id, String file, long offset) throws IOException {
    RetainedCheckpoint checkpoint = kept.get(id);
    if (checkpoint == null) {
      throw RequestException.notFound("checkpoint " + id + " is not kept here; open a new one");
    }
    // The name reaches the disk only if the manifest has it: no path from the wire is ever
    // resolved.
    ManifestFile found =
        checkpoint
            .manifest
            .file(file)
            .orElseThrow(
                () -> RequestException.notFound("checkpoint " + id + " has no file " + file));
    if (offset < 0 || offset > found.sizeBytes()) {
      throw RequestException.invalid(
          "%s has %d bytes, asked from %d".formatted(file, found.sizeBytes(), offset));
    }
    if (!streams.tryAcquire()) {
      throw RequestException.overloaded(
          RETRY_AFTER_MS, "%d files are being sent".formatted(config.streams()));
    }
    try {
      return new ChunkReader(
          checkpoint.directory.resolve(found.name()),
          found,
          offset,
          config.sentChunkBytes(),
          limit,
          sent -> {
            checkpoint.usedAt(nanoTime.getAsLong());
            bytesSent.addAndGet(sent);
          },
          streams::release);
    } catch (IOException e) {
      streams.release();
      throw e;
    }
  }

  /**
   * Deletes the checkpoint; nothing happens when it is gone. Streams that still read it end as they
   * would have.
   */
  public void close(String id) {
    RetainedCheckpoint checkpoint = kept.remove(id);
    if (checkpoint != null) {
      delete(checkpoint.directory);
    }
  }

  /** Deletes the checkpoints that nobody used for too long. */
  void expire() {
    long now = nanoTime.getAsLong();
    for (RetainedCheckpoint checkpoint : List.copyOf(kept.values())) {
      if (checkpoint.unusedNanos(now) >= config.unusedTimeout().toNanos()) {
        LOG.info(
            "deleting checkpoint {} of node {}: not read for {}",
            checkpoint.manifest.id(),
            checkpoint.nodeId,
            config.unusedTimeout());
        close(checkpoint.manifest.id());
      }
    }
  }

  /** Checkpoints kept now. */
  public int kept() {
    return kept.size();
  }

  /** Bytes of files sent since the start. */
  public long bytesSent() {
    return bytesSent.get();
  }

  /** Waits for checkpoints being made, then deletes all. */
  @Override
  public void close() {
    synchronized (membersLock) {
      synchronized (backupsLock) {
        closed = true;
      }
    }
    expiry.shutdownNow();
    List.copyOf(kept.keySet()).forEach(this::close);
  }

  /** The next start deletes what cannot be deleted now. */
  private static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      LOG.warn("could not delete {}", directory, e);
    }
  }
}
