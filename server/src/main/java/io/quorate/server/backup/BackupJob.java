package io.quorate.server.backup;

import io.quorate.engine.StateVerification;
import io.quorate.server.api.RequestException;
import io.quorate.server.replication.snapshot.CheckpointFetcher;
import io.quorate.server.replication.snapshot.CheckpointSource;
import io.quorate.server.replication.snapshot.Manifest;
import io.quorate.server.replication.snapshot.ManifestFile;
import io.quorate.server.replication.snapshot.StagedCheckpoint;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.replication.snapshot.TransferStats;
import io.quorate.store.Checkpoint;
import io.quorate.store.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one backup: copies the state of a node, stores what the place does not have yet, and proves
 * it from there before the manifest is written.
 */
public final class BackupJob {
  private static final Logger LOG = LoggerFactory.getLogger(BackupJob.class);
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").withZone(ZoneOffset.UTC);

  private final BackupStore backups;
  private final CheckpointSource source;
  private final Options options;
  private final Throttle throttle;

  /** What the place has already, of all its backups. */
  private final Map<ManifestFile, BackupManifest.Content> known = new HashMap<>();

  /**
   * The node to copy from.
   *
   * @param index that it has applied: the backup has at least that
   */
  public record Source(String cluster, String groupId, String node, String address, long index) {}

  /**
   * A new backup.
   *
   * @param copiedBytes what the place did not have before
   */
  public record Made(BackupManifest backup, CatalogEntry entry, long copiedBytes) {}

  /**
   * How to make a backup.
   *
   * @param scheduled whether a node's schedule makes it, and may therefore prune it
   * @param changeKey whether to accept a key that is not the repository's and make it the new one
   * @param bytesPerSecond limits copying, storing and verifying together; 0 for no limit
   */
  public record Options(boolean scheduled, boolean changeKey, long bytesPerSecond) {
    static Options scheduled(long bytesPerSecond) {
      return new Options(true, false, bytesPerSecond);
    }
  }

  /** Prepares a manual backup with the repository's current key and no rate limit. */
  public BackupJob(BackupStore backups, CheckpointSource source) {
    this(backups, source, new Options(false, false, 0));
  }

  public BackupJob(BackupStore backups, CheckpointSource source, Options options) {
    this.backups = backups;
    this.options = options;
    this.throttle = new Throttle(options.bytesPerSecond());
    this.source = throttle.limit(source);
  }

  /**
   * Blocks until the backup counts.
   *
   * @throws RequestException as {@link CheckpointFetcher#fetch} fails, REFUSED if the key is not
   *     the repository's, or DATA_CORRUPT if verification fails; no backup was created
   */
  public Made run(Source from) throws IOException, InterruptedException {
    Repository place = backups.place();
    try (Closeable _ = place.lock(Repository.Work.BACKUP)) {
      for (BackupStore.Listed each : backups.list(checkedCatalog())) {
        if (each.backup() != null && each.isWhole()) {
          each.backup().files().forEach(file -> known.put(file.file(), file));
        }
      }
      deleteLinks(place.scratch());
      StagedCheckpoint staged = fetch(from);
      Made made = store(from, staged);
      DurableFiles.deleteTree(place.scratch());
      return made;
    }
  }

  private Catalog checkedCatalog() throws IOException {
    Catalog catalog = backups.catalog();
    if (!options.changeKey()) {
      backups.requireKey(catalog);
    }
    return catalog;
  }

  /** Of a run that was interrupted: what they lead to may be gone, or be replaced. */
  private static void deleteLinks(Path folder) throws IOException {
    if (Files.isDirectory(folder)) {
      try (var left = Files.walk(folder)) {
        for (Path each : left.filter(Files::isSymbolicLink).toList()) {
          Files.delete(each);
        }
      }
    }
  }

  private StagedCheckpoint fetch(Source from) throws IOException, InterruptedException {
    Path scratch = backups.place().scratch();
    try (var fetcher =
        new CheckpointFetcher(scratch, source, TransferConfig.DEFAULT, this::provide)) {
      backups.progress().at("waiting for " + from.node(), 0, 0);
      CompletableFuture<StagedCheckpoint> fetched =
          fetcher.fetch(List.of(from.address()), from.groupId(), from.index());
      while (true) {
        try {
          return fetched.get(100, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          TransferStats stats = fetcher.stats();
          backups
              .progress()
              .at("copying from " + from.node(), stats.bytesReceived(), stats.bytesTotal());
        } catch (ExecutionException e) {
          switch (e.getCause()) {
            case RequestException refused -> throw refused;
            case IOException failed -> throw failed;
            case null, default -> throw new IOException("the state could not be copied", e);
          }
        }
      }
    }
  }

  /** Most files of a node are the same ones in its next backup. */
  private void provide(ManifestFile file, Path target) throws IOException {
    BackupManifest.Content same = known.get(file);
    Path there = same == null ? null : backups.place().file(same.object()).orElse(null);
    if (there == null) {
      return;
    }
    throttle.acquire(file.sizeBytes());
    if (isSame(there, file)) {
      Files.createSymbolicLink(target, there);
    }
  }

  private static boolean isSame(Path there, ManifestFile file) {
    try {
      return Checkpoint.crc32c(there) == file.crc32c();
    } catch (IOException e) {
      LOG.warn("{} cannot be read, and is copied again", there, e);
      return false;
    }
  }

  private Made store(Source from, StagedCheckpoint staged) throws IOException {
    Manifest manifest = staged.manifest();
    Path copy = backups.place().scratch().resolve("proof");
    DurableFiles.deleteTree(copy);
    Files.createDirectories(copy);
    List<BackupManifest.Content> files = new ArrayList<>();
    long done = 0;
    long copied = 0;
    for (ManifestFile file : manifest.files()) {
      backups.progress().at("storing", done, manifest.totalBytes());
      Path received = staged.directory().resolve(file.name());
      throttle.acquire(file.sizeBytes());
      BackupManifest.Content stored =
          Files.isSymbolicLink(received)
              ? Objects.requireNonNull(known.get(file))
              : new BackupManifest.Content(
                  file.name(), file.sizeBytes(), file.crc32c(), Sha256.of(received));
      // Check just before uploading: a concurrent backup may have stored the object meanwhile, and
      // some servers drop an object as soon as another upload to its name begins.
      if (!isSound(stored, received, copy)) {
        backups.place().put(stored.object(), received);
        backups.read(stored, copy, false);
        copied += file.sizeBytes();
      }
      Files.deleteIfExists(received); // it has been read back, and the disk need not have it twice
      files.add(stored);
      done += file.sizeBytes();
    }
    return commit(from, manifest, files, backups.prove(copy, throttle), copied);
  }

  /**
   * Reads back what the place had before. If that is damaged, what the node has sent replaces it.
   */
  private boolean isSound(BackupManifest.Content stored, Path received, Path copy)
      throws IOException {
    try {
      backups.read(stored, copy, false);
      return true;
    } catch (RequestException damaged) {
      if (Files.isSymbolicLink(received)) { // to the very file, which was sound a moment ago
        throw damaged;
      }
      if (known.containsKey(stored.file())) {
        LOG.warn("{}; it is copied again", damaged.error().getMessage());
      }
      Files.deleteIfExists(copy.resolve(stored.name()));
      return false;
    }
  }

  /** Writes the catalog entry and then the manifest, which makes the backup visible. */
  private Made commit(
      Source from,
      Manifest manifest,
      List<BackupManifest.Content> files,
      StateVerification proof,
      long copied)
      throws IOException {
    Catalog catalog = checkedCatalog(); // again, because backups to a bucket can overlap
    Instant now = Instant.now();
    var backup =
        new BackupManifest(
            BackupManifest.FORMAT,
            unusedId(catalog, TIME.format(now) + "-" + proof.applied().index()),
            now.toString(),
            from.cluster(),
            from.groupId(),
            from.node(),
            options.scheduled() ? null : System.getProperty("user.name"),
            proof.applied().term(),
            proof.applied().index(),
            proof.timeMs(),
            proof.digest(),
            proof.keys(),
            proof.documents(),
            manifest.format(),
            proof.entryVersion(),
            files);
    byte[] json = backup.toJson();
    Path file = backups.place().scratch().resolve("manifest.json");
    Files.write(file, json);
    backups.requireObjects(backup);
    String name = BackupStore.manifestName(backup.id(), json);
    CatalogEntry entry =
        CatalogEntry.of(
            backup,
            name,
            catalog.nextSequence(),
            options.scheduled() ? CatalogEntry.Kind.SCHEDULED : CatalogEntry.Kind.MANUAL,
            backups.keyId(),
            timeline(from.groupId(), proof, catalog.nextSequence()));
    backups.catalogStore().add(entry);
    backups.place().put(name, file);
    try { // no lock keeps a bucket's own rules or a person from deleting
      backups.requireObjects(backup);
    } catch (RequestException gone) {
      try {
        backups.place().delete(name);
      } catch (IOException e) { // without the right to, it stays in the list as incomplete
        gone.addSuppressed(e);
      }
      throw gone;
    }
    return new Made(backup, entry, copied);
  }

  /** Adds a counter if another backup has the same second and index. */
  private static String unusedId(Catalog catalog, String base) {
    List<String> used = catalog.backups().stream().map(CatalogEntry::id).toList();
    String id = base;
    for (int counter = 2; used.contains(id); counter++) {
      id = base + "-" + counter;
    }
    return id;
  }

  /** Reads the timeline from the state itself, so it is right even if a restore went unrecorded. */
  private static Timeline timeline(String groupId, StateVerification proof, long sequence)
      throws IOException {
    Timeline own = Timeline.of(groupId, proof.history());
    if (proof.origin().isEmpty()) {
      return own;
    }
    Timeline origin =
        BackupManifest.parse(proof.origin().array(), CatalogEntry.FORMAT, Timeline.class);
    // The cluster may have been restored from another repository with higher sequence numbers.
    return origin.followedBy(own, Math.min(origin.startSequence(), sequence));
  }
}
