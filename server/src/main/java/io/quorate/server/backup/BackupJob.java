package io.quorate.server.backup;

import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import io.quorate.engine.StateVerification;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.RepositoryFormat;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotDownloadClient;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.StagedSnapshot;
import io.quorate.server.replication.snapshot.Throttle;
import io.quorate.server.replication.snapshot.TransferConfig;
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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates one backup. Downloads a snapshot from a node, uploads the files that the repository does
 * not have yet, verifies the stored copy, and then writes the manifest.
 */
public final class BackupJob {
  private static final Logger LOG = LoggerFactory.getLogger(BackupJob.class);
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").withZone(ZoneOffset.UTC);

  private final BackupStore store;
  private final SnapshotDownloadClient source;
  private final Options options;
  private final Throttle throttle;
  private final ToLongFunction<Path> reserve;

  /**
   * The files that earlier restorable backups have already stored in the repository. They do not
   * have to be copied again.
   */
  private final Map<ManifestFile, BackupManifest.Content> storedFiles = new HashMap<>();

  /**
   * The node to back up.
   *
   * @param index the node's applied index; the backup includes at least the entries up to this
   *     index
   */
  public record Source(String cluster, String groupId, String node, String address, long index) {}

  /**
   * The result of a successful backup.
   *
   * @param copiedBytes the total size of the files that had to be uploaded
   */
  public record Result(BackupManifest backup, CatalogEntry entry, long copiedBytes) {}

  /**
   * The options of a backup.
   *
   * @param scheduled whether a node's scheduler creates the backup, and may therefore prune it
   * @param changeKey whether to accept a key other than the repository's and make it the current
   *     key
   * @param bytesPerSecond the combined rate limit for downloading, storing and verifying; 0 means
   *     no limit
   */
  public record Options(boolean scheduled, boolean changeKey, long bytesPerSecond) {
    public static Options scheduled(long bytesPerSecond) {
      return new Options(true, false, bytesPerSecond);
    }
  }

  /**
   * Prepares a manual backup that uses the repository's current encryption key and has no rate
   * limit.
   */
  public BackupJob(BackupStore store, SnapshotDownloadClient source) {
    this(store, source, new Options(false, false, 0));
  }

  public BackupJob(BackupStore store, SnapshotDownloadClient source, Options options) {
    this(store, source, options, _ -> TransferConfig.DEFAULT.spareBytes());
  }

  /**
   * Prepares a backup.
   *
   * @param reserve returns the number of bytes that must remain free on the disk of a directory
   */
  BackupJob(
      BackupStore store,
      SnapshotDownloadClient source,
      Options options,
      ToLongFunction<Path> reserve) {
    this.reserve = reserve;
    this.store = store;
    this.options = options;
    this.throttle = Throttle.of(options.bytesPerSecond());
    this.source = source;
  }

  /**
   * Creates the backup, and blocks until it is verified and its manifest is stored.
   *
   * @throws RequestException if {@link SnapshotFetcher#fetch} fails, with {@code REFUSED} if the
   *     key is not the repository's, or with {@code DATA_CORRUPT} if verification fails; no backup
   *     was created
   */
  public Result run(Source from) throws IOException, InterruptedException {
    Repository repository = store.repository();
    RepositoryFormat.check(repository);
    try (Closeable _ = repository.lock(Repository.Operation.BACKUP)) {
      RepositoryFormat.mark(repository);
      for (BackupStore.Listed listed : store.list(checkedCatalog())) {
        if (listed.backup() != null && listed.isRestorable()) {
          listed.backup().files().forEach(file -> storedFiles.put(file.file(), file));
        }
      }
      Path scratch = repository.scratch();
      try (Closeable _ = () -> DurableFiles.deleteTree(scratch)) {
        deleteLinks(scratch);
        return store(from, fetch(from));
      }
    }
  }

  private BackupCatalog checkedCatalog() throws IOException {
    BackupCatalog catalog = store.catalog();
    if (!options.changeKey()) {
      store.requireKey(catalog);
    }
    return catalog;
  }

  /**
   * Deletes the symbolic links that a killed backup left behind, because their targets may have
   * been deleted or replaced.
   */
  private static void deleteLinks(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      try (var paths = Files.walk(directory)) {
        for (Path link : paths.filter(Files::isSymbolicLink).toList()) {
          Files.delete(link);
        }
      }
    }
  }

  private StagedSnapshot fetch(Source from) throws IOException, InterruptedException {
    Path scratch = Files.createDirectories(store.repository().scratch());
    TransferConfig config = TransferConfig.DEFAULT.withSpareBytes(reserve.applyAsLong(scratch));
    try (var fetcher = new SnapshotFetcher(scratch, source, config, this::provide, throttle)) {
      store.progress().onProgress("waiting for " + from.node(), 0, 0);
      CompletableFuture<StagedSnapshot> fetched =
          fetcher.fetch(List.of(from.address()), from.groupId(), from.index());
      while (true) {
        try {
          return fetched.get(100, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          var stats = fetcher.stats();
          store
              .progress()
              .onProgress("copying from " + from.node(), stats.bytesReceived(), stats.bytesTotal());
        } catch (ExecutionException e) {
          switch (e.getCause()) {
            case RequestException refused -> throw refused;
            case IOException cause -> throw cause;
            case null, default ->
                throw new IOException("failed to download the node's snapshot", e);
          }
        }
      }
    }
  }

  /**
   * Supplies a snapshot file from the backup repository if it is already stored there, so that it
   * need not be downloaded from the node. Consecutive backups of a node share most of their files.
   */
  private void provide(ManifestFile file, Path target) throws IOException {
    BackupManifest.Content stored = storedFiles.get(file);
    Path existing = stored == null ? null : store.repository().file(stored.object()).orElse(null);
    if (existing == null) {
      return;
    }
    throttle.acquire(file.sizeBytes());
    if (checksumMatches(existing, file)) {
      Files.createSymbolicLink(target, existing);
    }
  }

  private static boolean checksumMatches(Path existing, ManifestFile file) {
    try {
      return Checkpoint.crc32c(existing) == file.crc32c();
    } catch (IOException e) {
      LOG.warn("{} cannot be read and will be copied again", existing, e);
      return false;
    }
  }

  private Result store(Source from, StagedSnapshot staged) throws IOException {
    Manifest manifest = staged.manifest();
    Path copy = store.repository().scratch().resolve("verify");
    DurableFiles.deleteTree(copy);
    Files.createDirectories(copy);
    List<BackupManifest.Content> files = new ArrayList<>();
    long done = 0;
    long copied = 0;
    long missing =
        manifest.files().stream()
            .filter(file -> !storedFiles.containsKey(file))
            .mapToLong(ManifestFile::sizeBytes)
            .sum();
    for (ManifestFile file : manifest.files()) {
      store.progress().onProgress("storing", done, manifest.totalBytes());
      Path received = staged.directory().resolve(file.name());
      throttle.acquire(file.sizeBytes());
      BackupManifest.Content stored =
          Files.isSymbolicLink(received)
              ? Objects.requireNonNull(storedFiles.get(file))
              : new BackupManifest.Content(
                  file.name(),
                  file.sizeBytes(),
                  file.crc32c(),
                  MoreFiles.asByteSource(received).hash(Hashing.sha256()).toString());
      // Check for the object immediately before uploading. A concurrent backup may have stored it
      // in the meantime, and some S3 servers delete an object as soon as another upload to the
      // same name begins.
      if (!isIntact(stored, received, copy)) {
        requireSpace(Math.max(missing, file.sizeBytes()));
        store.repository().put(stored.object(), received);
        store.read(stored, copy, false);
        copied += file.sizeBytes();
      }
      // The stored object has been verified, so delete the local copy to free disk space.
      Files.deleteIfExists(received);
      files.add(stored);
      done += file.sizeBytes();
      missing -= storedFiles.containsKey(file) ? 0 : file.sizeBytes();
    }
    return commit(from, manifest, files, store.verifyState(copy, throttle), copied);
  }

  /**
   * Checks that the remaining uploads fit in an encrypted directory repository. Without encryption,
   * the files were downloaded to the repository's disk, and are only renamed.
   */
  private void requireSpace(long bytes) throws IOException {
    Optional<Path> root = store.repository().withoutKey().file("");
    if (root.isPresent() && !store.keyId().isEmpty()) {
      BackupStore.requireSpace(root.get(), bytes + reserve.applyAsLong(root.get()));
    }
  }

  /**
   * Reads an object back from the repository and returns whether it is intact. If not, the caller
   * uploads the file again.
   */
  private boolean isIntact(BackupManifest.Content stored, Path received, Path copy)
      throws IOException {
    try {
      store.read(stored, copy, false);
      return true;
    } catch (RequestException e) {
      if (Files.isSymbolicLink(received)) {
        throw e;
      }
      if (storedFiles.containsKey(stored.file())) {
        LOG.warn("{}; it will be copied again", e.error().getMessage());
      }
      Files.deleteIfExists(copy.resolve(stored.name()));
      return false;
    }
  }

  /**
   * Writes the backup's catalog entry and then its manifest. The backup becomes visible once the
   * manifest exists.
   */
  private Result commit(
      Source from,
      Manifest manifest,
      List<BackupManifest.Content> files,
      StateVerification verification,
      long copied)
      throws IOException {
    // Read the backup catalog again, because another backup to the same bucket may have finished
    // while this one was running.
    BackupCatalog catalog = checkedCatalog();
    Instant now = Instant.now();
    var backup =
        new BackupManifest(
            BackupManifest.FORMAT,
            unusedId(catalog, TIME.format(now) + "-" + verification.applied().index()),
            now.toString(),
            from.cluster(),
            from.groupId(),
            from.node(),
            options.scheduled() ? null : System.getProperty("user.name"),
            verification.applied().term(),
            verification.applied().index(),
            verification.timeMs(),
            verification.digest(),
            verification.keys(),
            verification.documents(),
            verification.accessControl(),
            manifest.format(),
            files);
    byte[] json = backup.toJson();
    Path file = store.repository().scratch().resolve("manifest.json");
    Files.write(file, json);
    store.requireObjects(backup);
    String name = BackupStore.manifestName(backup.id(), json);
    CatalogEntry entry =
        CatalogEntry.of(
            backup,
            name,
            catalog.nextSequence(),
            options.scheduled() ? CatalogEntry.Kind.SCHEDULED : CatalogEntry.Kind.MANUAL,
            store.keyId(),
            // The state's own timeline is correct even if a restore was never recorded.
            ClusterOrigin.parse(verification.origin())
                .timeline(from.groupId(), verification.history(), catalog.nextSequence()));
    store.catalogStore().add(entry);
    store.repository().put(name, file);
    // Check that the backup's objects still exist. The repository lock does not prevent S3
    // lifecycle rules or users from deleting them.
    try {
      store.requireObjects(backup);
    } catch (RequestException missing) {
      try {
        store.repository().delete(name);
      } catch (IOException e) {
        // If the manifest cannot be deleted, the backup is listed as incomplete.
        missing.addSuppressed(e);
      }
      throw missing;
    }
    return new Result(backup, entry, copied);
  }

  /**
   * Returns a unique backup ID, appending a counter if another backup has the same timestamp and
   * index.
   */
  private static String unusedId(BackupCatalog catalog, String base) {
    List<String> used = catalog.backups().stream().map(CatalogEntry::id).toList();
    String id = base;
    for (int counter = 2; used.contains(id); counter++) {
      id = base + "-" + counter;
    }
    return id;
  }
}
