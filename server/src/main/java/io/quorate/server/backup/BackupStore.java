package io.quorate.server.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.quorate.engine.StateVerification;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.repository.ArchiveStore;
import io.quorate.server.backup.repository.BackupCipher;
import io.quorate.server.backup.repository.EncryptedRepository;
import io.quorate.server.backup.repository.FileRepository;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.RepositoryFormat;
import io.quorate.server.backup.repository.S3Repository;
import io.quorate.server.backup.repository.ScratchDirectory;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.OptionalLibrary;
import io.quorate.server.replication.snapshot.Throttle;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DiskSpace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lists, verifies and prunes the backups in one repository. Not thread-safe. */
public final class BackupStore {
  static final String MANIFESTS = "backups/";

  private static final Pattern OTHER_SCHEME = Pattern.compile("^[A-Za-z][A-Za-z0-9+.-]+:/");

  static final Pattern MANIFEST = Pattern.compile(MANIFESTS + "([0-9-]+)\\.([0-9a-f]{16})\\.json");

  /** A placeholder key ID for an encrypted backup whose catalog entry is lost. */
  private static final String UNKNOWN_KEY = "?";

  private final Repository repository;
  private final ProgressListener progress;
  private final String keyId;
  private final CatalogStore catalogStore;

  /**
   * The name of the node whose configuration supplies the encryption key, for use in error
   * messages. May be empty.
   */
  private final String node;

  /** The group ID of the cluster whose timeline is current, or null if the catalog decides. */
  private final @Nullable String selected;

  /**
   * A backup as it appears in a listing of the repository.
   *
   * @param name the object name of its manifest
   * @param backup the manifest, or null if it cannot be read
   * @param entry the catalog entry, or null if it is lost and the manifest cannot be read
   * @param abandoned whether a restore or a forced promotion left it off the current timeline
   * @param formerKey whether it is unreadable only because the repository's key has since changed;
   *     always false unless the repository was opened with its current key
   * @param problem the reason why it cannot be restored, or empty if no problem is known
   */
  public record Listed(
      String id,
      String name,
      @Nullable BackupManifest backup,
      @Nullable CatalogEntry entry,
      boolean abandoned,
      boolean formerKey,
      String problem) {
    private boolean isKnownToFollow(BackupCatalog.Unknown other) {
      return entry != null && !other.mayBeNewerThan(entry);
    }

    /**
     * Returns whether the backup appears to be restorable. The content of its files has not been
     * verified.
     */
    public boolean isRestorable() {
      return problem.isEmpty();
    }
  }

  /**
   * The result of {@link #prune}.
   *
   * @param backups the IDs of the deleted backups
   * @param segments the number of deleted archive segments
   * @param bytes the total size of the deleted files and segments
   * @param unreadable the IDs of the remaining backups that cannot be read; all objects that they
   *     might need were kept
   */
  public record Pruned(
      List<String> backups, int files, int segments, long bytes, List<String> unreadable) {}

  public BackupStore(Repository repository, ProgressListener progress) {
    this(repository, progress, "", null);
  }

  private BackupStore(
      Repository repository, ProgressListener progress, String node, @Nullable String selected) {
    this.selected = selected;
    this.node = node;
    this.repository = repository;
    this.progress = progress;
    this.keyId = repository.keyId();
    this.catalogStore = new CatalogStore(repository);
  }

  /**
   * Opens a repository in a directory, which need not exist yet, or in an S3 bucket.
   *
   * @param location a path, or {@code s3://BUCKET/PREFIX}
   * @param keyFile the file that contains the encryption key, or null for no encryption
   * @throws RequestException REFUSED if a development build or a newer version wrote the repository
   */
  public static BackupStore open(String location, @Nullable Path keyFile, ProgressListener progress)
      throws IOException {
    // A method reference would link the class even for a directory, and so need the AWS SDK.
    return open(location, keyFile, progress, bucket -> S3Repository.of(bucket));
  }

  public static BackupStore open(
      String location,
      @Nullable Path keyFile,
      ProgressListener progress,
      Function<String, S3Repository> openBucket)
      throws IOException {
    if (!location.startsWith("s3://") && OTHER_SCHEME.matcher(location).find()) {
      throw new IllegalArgumentException(
          "\"%s\" is neither a directory nor s3://BUCKET/PREFIX".formatted(location));
    }
    if (location.startsWith("s3://") && OptionalLibrary.S3.problem().isPresent()) {
      throw RequestException.refused(location + " " + OptionalLibrary.S3.problem().orElseThrow());
    }
    Repository repository =
        location.startsWith("s3://")
            ? openBucket.apply(location)
            : new FileRepository(Path.of(location));
    if (keyFile != null) {
      repository = new EncryptedRepository(repository, BackupCipher.read(keyFile));
    }
    RepositoryFormat.check(repository);
    return new BackupStore(repository, progress);
  }

  /** Returns a node's {@code backup.key_file}, or null if it has none. */
  public static @Nullable Path keyFile(NodeConfig config) {
    String file = config.get(BackupSettings.KEY_FILE);
    return file.isEmpty() ? null : Path.of(file);
  }

  /**
   * Returns a view of this store whose error messages about the encryption key tell the operator to
   * fix the named node's configuration.
   */
  public BackupStore onNode(String name) {
    return new BackupStore(repository, progress, name, selected);
  }

  /**
   * Returns a view of this store whose current timeline is that of one cluster, whichever other
   * clusters have used the repository.
   *
   * @param id the cluster's group ID, or a prefix of it
   * @throws RequestException NOT_FOUND unless exactly one cluster in the repository matches
   */
  public BackupStore ofCluster(String id) throws IOException {
    List<String> all = catalog().groupIds();
    List<String> matching = all.stream().filter(it -> it.startsWith(id)).toList();
    if (id.isEmpty() || matching.size() != 1) {
      throw RequestException.notFound(
          all.isEmpty()
              ? "there is no backup in " + repository
              : "\"%s\" does not identify a cluster in %s; the cluster IDs there are %s"
                  .formatted(id, repository, String.join(", ", all)));
    }
    return new BackupStore(repository, progress, node, matching.getFirst());
  }

  /** Returns the prefix of a group ID that messages and tables show. */
  public static String shortId(String groupId) {
    return groupId.split("-", 2)[0];
  }

  /** Returns a filter for the selected cluster and its predecessors, or else for all clusters. */
  public Predicate<String> selectedGroups() throws IOException {
    if (selected == null) {
      return _ -> true;
    }
    Set<String> groups = new HashSet<>(Set.of(selected));
    for (BackupCatalog.Cluster cluster : catalog().current()) {
      cluster.head().timeline().segments().forEach(segment -> groups.add(segment.groupId()));
    }
    return groups::contains;
  }

  /** Returns the option, or on a node the setting, that selects a cluster. */
  public String selector(String groupId) {
    return (node.isEmpty() ? "--cluster-id " : "mirror.cluster_id: ") + shortId(groupId);
  }

  public Repository repository() {
    return repository;
  }

  public ProgressListener progress() {
    return progress;
  }

  /** Opens the archive in the repository. */
  public ArchiveStore archive() {
    return new ArchiveStore(repository);
  }

  public CatalogStore catalogStore() {
    return catalogStore;
  }

  public BackupCatalog catalog() throws IOException {
    return catalogStore.load(selected);
  }

  /**
   * Returns the ID of the encryption key that the repository was opened with, or an empty string if
   * no key was given.
   */
  public String keyId() {
    return keyId;
  }

  /** Lists all backups, oldest first. Checks that their objects exist, but does not read them. */
  public List<Listed> list() throws IOException {
    return list(catalog());
  }

  public List<Listed> list(BackupCatalog catalog) throws IOException {
    SortedMap<String, Long> objects = repository.list(Repository.OBJECTS);
    List<Listed> found = new ArrayList<>();
    boolean hasCurrentKey = currentKey(catalog).equals(keyId);
    for (CatalogEntry entry : catalog.backups()) {
      boolean formerKey = hasCurrentKey && !entry.keyId().equals(keyId);
      listed(entry, catalog.isAbandoned(entry), formerKey, objects).ifPresent(found::add);
    }
    for (BackupCatalog.Unknown unknown :
        catalog.unknown().stream()
            .sorted(Comparator.comparing(BackupCatalog.Unknown::id))
            .toList()) {
      int position = found.size();
      while (position > 0 && found.get(position - 1).isKnownToFollow(unknown)) {
        position--;
      }
      String problem = problem(unknown).error().getMessage();
      found.add(
          position,
          new Listed(unknown.id(), unknown.manifest(), null, null, false, false, problem));
    }
    return found;
  }

  /**
   * Reads the manifest of one backup. Returns empty if a concurrent prune has deleted the manifest.
   */
  private Optional<Listed> listed(
      CatalogEntry entry, boolean abandoned, boolean formerKey, Map<String, Long> objects)
      throws IOException {
    String id = entry.id();
    String name = entry.manifest();
    try {
      BackupManifest backup = readManifest(entry);
      return Optional.of(
          new Listed(id, name, backup, entry, abandoned, false, missing(backup, objects)));
    } catch (RequestException e) {
      return Optional.of(
          new Listed(id, name, null, entry, abandoned, formerKey, e.error().getMessage()));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  public BackupManifest readManifest(CatalogEntry entry) throws IOException {
    if (!entry.keyId().equals(keyId)) {
      throw RequestException.refused("backup " + entry.id() + " " + mismatch(entry.keyId()));
    }
    return parseManifest(entry.manifest(), repository.read(entry.manifest()));
  }

  public RequestException problem(BackupCatalog.Unknown unknown) {
    return unknown.otherKey()
        ? RequestException.refused(
            "backup " + unknown.id() + " " + mismatch(unknown.encrypted() ? UNKNOWN_KEY : ""))
        : RequestException.corrupt(unknown.damage());
  }

  /**
   * Parses a decrypted backup manifest. Throws DATA_CORRUPT if the content is invalid or does not
   * match the ID and checksum in the object name.
   */
  static BackupManifest parseManifest(String name, byte[] json) throws IOException {
    try {
      if (!name.endsWith(manifestSuffix(json))) {
        throw RequestException.corrupt(
            name + " is damaged: its content does not match the checksum in its name");
      }
      BackupManifest backup = BackupManifest.parse(json);
      if (!name.equals(manifestName(backup.id(), json))) {
        throw RequestException.corrupt(name + " is the manifest of " + backup.id());
      }
      return backup;
    } catch (JsonProcessingException | IllegalArgumentException e) {
      throw RequestException.corrupt(name + " cannot be used: " + e.getMessage());
    }
  }

  /**
   * Returns whether the backup's manifest can be read and all the files that it lists exist in the
   * repository.
   */
  public boolean isRestorable(CatalogEntry entry) throws IOException {
    return entry.keyId().equals(keyId)
        && listed(entry, false, false, repository.list(Repository.OBJECTS))
            .filter(Listed::isRestorable)
            .isPresent();
  }

  private static String missing(BackupManifest backup, Map<String, Long> objects) {
    for (BackupManifest.Content file : backup.files()) {
      Long size = objects.get(file.object());
      if (size == null) {
        return file.object() + " is missing";
      } else if (size != file.sizeBytes()) {
        return "%s has %d bytes, but should have %d"
            .formatted(file.object(), size, file.sizeBytes());
      }
    }
    return "";
  }

  /**
   * Checks that the repository was opened with its current key, which is the key of the most
   * recently written backup.
   *
   * @throws RequestException REFUSED if the key is missing, unexpected or different
   */
  public void requireKey(BackupCatalog catalog) {
    String current = currentKey(catalog);
    if (!current.equals(keyId)) {
      throw RequestException.refused(
          "backup repository %s %s. To change the repository's key, run `quorate backup create --change-key --key-file NEW_KEY`; without --key-file, --change-key turns encryption off"
              .formatted(repository, mismatch(current)));
    }
  }

  private String currentKey(BackupCatalog catalog) {
    Optional<CatalogEntry> last = BackupCatalog.last(catalog.backups());
    if (last.isPresent() && last.get().sequence() > 0) {
      return last.get().keyId();
    }
    // The catalog is lost, so the manifests must show the key.
    return catalog.unknown().stream()
        .filter(BackupCatalog.Unknown::otherKey)
        .filter(other -> last.map(other::mayBeNewerThan).orElse(true))
        .max(Comparator.comparing(BackupCatalog.Unknown::id))
        .map(other -> other.encrypted() ? UNKNOWN_KEY : "")
        .orElse(keyId);
  }

  private String mismatch(String required) {
    if (required.isEmpty()) {
      return node.isEmpty()
          ? "is not encrypted, but a key was given; omit --key-file (backup.key_file on a node)"
          : "is not encrypted, but node %s has a backup.key_file; unset it and restart the node"
              .formatted(node);
    }
    String other =
        required.equals(UNKNOWN_KEY) ? " with another key, or damaged" : " with another key";
    if (!node.isEmpty()) {
      return keyId.isEmpty()
          ? "is encrypted, but node %s has no backup.key_file; set it and restart the node"
              .formatted(node)
          : "is encrypted%s; set backup.key_file on node %s to the backup's key and restart the node"
              .formatted(other, node);
    }
    return "is encrypted%s; pass its key with --key-file (backup.key_file on a node)"
        .formatted(keyId.isEmpty() ? ", but no key was given" : other);
  }

  /**
   * Throws DATA_CORRUPT if the most recent catalog entry cannot be read. That entry may record a
   * restore, so without it the latest valid backup cannot be determined.
   */
  public static void requireReadable(BackupCatalog catalog) {
    if (!catalog.problem().isEmpty()) {
      throw RequestException.corrupt(
          "the current timeline is unknown because %s. Choose a backup with --id, and add --latest to replay the archive on it; or create a new backup"
              .formatted(catalog.problem()));
    }
  }

  /**
   * Checks that all files of the backup exist in the repository, and returns the backup. Throws
   * DATA_CORRUPT if a file is missing or truncated.
   */
  public BackupManifest requireObjects(BackupManifest backup) throws IOException {
    String missing = missing(backup, repository.list(Repository.OBJECTS));
    if (!missing.isEmpty()) {
      throw RequestException.corrupt(
          "backup %s cannot be restored: %s".formatted(backup.id(), missing));
    }
    return backup;
  }

  /**
   * Verifies a backup by reading all its files, opening them as a database, and comparing the
   * digest of the records with the manifest.
   *
   * @throws RequestException DATA_CORRUPT, with a message that names the corrupt or missing file
   */
  public void verify(BackupManifest backup) throws IOException {
    backup.requireSupportedVersion();
    try (var scratch = new ScratchDirectory()) {
      if (repository.file(Repository.OBJECTS).isEmpty()) {
        requireSpace(scratch.directory(), backup.sizeBytes());
      }
      assemble(backup.files(), scratch.directory(), false);
      requireMatchesManifest(backup, verifyState(scratch.directory()));
    }
  }

  /**
   * Throws an {@link IOException} if the directory's file system has less than the given space
   * available.
   */
  public static void requireSpace(Path directory, long bytes) throws IOException {
    long usable = DiskSpace.usable(directory);
    if (bytes > usable) {
      throw new IOException(
          "%s has only %d bytes available, but the backup needs %d"
              .formatted(directory, usable, bytes));
    }
  }

  /**
   * Places a backup's files in an empty directory and verifies their checksums.
   *
   * @param copy whether the caller needs its own copies; if false, the files may be links into the
   *     repository and must not be modified
   */
  public void assemble(List<BackupManifest.Content> files, Path directory, boolean copy)
      throws IOException {
    long total = files.stream().mapToLong(BackupManifest.Content::sizeBytes).sum();
    long done = 0;
    for (BackupManifest.Content file : files) {
      progress.onProgress("reading", done, total);
      read(file, directory, copy);
      done += file.sizeBytes();
    }
  }

  /**
   * Places one file of a backup in the directory and verifies its checksum, like {@link #assemble}.
   */
  public void read(BackupManifest.Content file, Path directory, boolean copy) throws IOException {
    Path target = directory.resolve(file.name());
    try {
      Optional<Path> localFile = copy ? Optional.empty() : repository.file(file.object());
      if (localFile.isPresent()) {
        Files.createSymbolicLink(target, localFile.get());
      } else {
        repository.get(file.object(), target);
      }
      int found = Checkpoint.crc32c(target);
      if (found != file.crc32c()) {
        throw damaged(
            file,
            "is damaged: its CRC32C is %08x, but should be %08x".formatted(found, file.crc32c()));
      }
    } catch (NoSuchFileException e) {
      throw damaged(file, "is missing");
    } catch (IOException e) {
      // If the target is a local copy rather than a link into the repository, the error may come
      // from the local disk, so do not report the backup as damaged.
      if (!Files.isSymbolicLink(target)) {
        throw e;
      }
      throw damaged(file, "cannot be read: " + e.getMessage());
    }
  }

  private RequestException damaged(BackupManifest.Content file, String problem) {
    return RequestException.corrupt(
        "%s in %s (state file %s) %s".formatted(file.object(), repository, file.name(), problem));
  }

  /**
   * Opens the database in a directory and recomputes the digest of all its records, so that a
   * backup's content can be verified.
   */
  public StateVerification verifyState(Path directory) {
    return verifyState(directory, Throttle.NONE);
  }

  StateVerification verifyState(Path directory, Throttle throttle) {
    try {
      return StateVerification.of(
          directory,
          records -> progress.onProgress("records verified", records, 0),
          throttle::acquire);
    } catch (CorruptStateException e) {
      throw RequestException.corrupt(String.valueOf(e.getMessage()));
    }
  }

  public static void requireMatchesManifest(BackupManifest backup, StateVerification found) {
    if (!found.digest().equals(backup.digest()) || found.applied().index() != backup.index()) {
      throw RequestException.corrupt(
          "backup %s has digest %s at index %d, but its manifest specifies %s at %d"
              .formatted(
                  backup.id(),
                  found.digest(),
                  found.applied().index(),
                  backup.digest(),
                  backup.index()));
    }
  }

  /**
   * Keeps the latest {@code keep} restorable backups of each active cluster's timeline and all
   * backups that are newer than those, and deletes the rest. Also deletes the uploads of failed
   * backups, and the archived segments that no remaining backup needs.
   *
   * @param keep at least 1
   * @param unreadable whether to delete expired backups that cannot be read, for example because
   *     they have a former key
   * @throws RequestException DATA_CORRUPT if the latest backup is damaged, or REFUSED if the key is
   *     not the repository's; nothing was deleted
   */
  public Pruned prune(int keep, boolean unreadable) throws IOException {
    return new PruneJob(this, keep, _ -> true, unreadable, null).run();
  }

  /**
   * Prunes the scheduled backups of the cluster that has just created and verified the given
   * backup. Manual backups are not deleted.
   */
  public Pruned pruneScheduled(int keep, BackupManifest created) throws IOException {
    return pruneScheduled(keep, created.groupId(), created);
  }

  Pruned pruneScheduled(int keep, String groupId, @Nullable BackupManifest verified)
      throws IOException {
    Predicate<CatalogEntry> scope =
        entry -> entry.kind() == CatalogEntry.Kind.SCHEDULED && entry.groupId().equals(groupId);
    return new PruneJob(this, keep, scope, false, verified).run();
  }

  static String manifestName(String id, byte[] json) {
    return MANIFESTS + id + manifestSuffix(json);
  }

  private static String manifestSuffix(byte[] json) {
    return "." + Repository.hash(json) + ".json";
  }
}
