package io.quorate.server.replication.snapshot;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The directory {@code <data>/transfer/<snapshot id>/} into which a snapshot is downloaded. It
 * contains {@code manifest.json}, which is written first, and {@code files/}.
 *
 * <p>A file is named {@code <name>.part} until it has been verified and fsynced. A file with its
 * final name therefore never needs to be rechecked after a crash, and the download is complete when
 * all files have their final names.
 */
final class StagingDirectory {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /**
   * The content of {@code manifest.json}. The group ID prevents a snapshot from being installed in
   * the wrong group.
   */
  private record Header(String groupId, Manifest manifest) {}

  private final Path root;
  private final Header header;
  private final Manifest manifest;

  private StagingDirectory(Path root, Header header) {
    this.root = root;
    this.header = header;
    this.manifest = header.manifest();
  }

  /**
   * Opens the staging directory for this manifest under {@code parent}, creating it if necessary.
   */
  static StagingDirectory open(Path parent, String groupId, Manifest manifest) throws IOException {
    Path root = parent.resolve(manifest.id());
    Header header = new Header(groupId, manifest);
    Optional<StagingDirectory> existing = find(root);
    if (existing.isPresent() && existing.get().matches(header)) {
      return existing.get();
    }
    DurableFiles.deleteTree(root);
    Files.createDirectories(root.resolve("files"));
    StagingDirectory created = new StagingDirectory(root, header);
    created.write();
    DurableFiles.sync(parent);
    return created;
  }

  private void write() throws IOException {
    DurableFiles.replace(root.resolve("manifest.json"), JSON.writeValueAsBytes(header));
  }

  /**
   * Returns whether this directory holds a download of the given snapshot, even if some files were
   * excluded with {@link #without}.
   */
  private boolean matches(Header offered) {
    return offered.manifest().files().containsAll(manifest.files())
        && header.equals(
            new Header(offered.groupId(), offered.manifest().withFiles(manifest.files())));
  }

  /**
   * Deletes the matching files and removes them from the stored manifest, so that they are not
   * downloaded again after a restart.
   */
  StagingDirectory without(Predicate<ManifestFile> unwanted) throws IOException {
    for (ManifestFile file : manifest.files().stream().filter(unwanted).toList()) {
      Files.deleteIfExists(finished(file));
      Files.deleteIfExists(partial(file));
    }
    List<ManifestFile> rest = manifest.files().stream().filter(unwanted.negate()).toList();
    StagingDirectory smaller =
        new StagingDirectory(root, new Header(header.groupId(), manifest.withFiles(rest)));
    smaller.write();
    return smaller;
  }

  /**
   * Opens an existing staging directory. Returns empty if there is none or its manifest cannot be
   * read.
   */
  static Optional<StagingDirectory> find(Path root) {
    try {
      Header header =
          JSON.readValue(Files.readAllBytes(root.resolve("manifest.json")), Header.class);
      return Files.isDirectory(root.resolve("files"))
          ? Optional.of(new StagingDirectory(root, header))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  Path root() {
    return root;
  }

  Manifest manifest() {
    return manifest;
  }

  Path finished(ManifestFile file) {
    return root.resolve("files").resolve(file.name());
  }

  Path partial(ManifestFile file) {
    return root.resolve("files").resolve(file.name() + ".part");
  }

  boolean isFinished(ManifestFile file) {
    return Files.exists(finished(file));
  }

  boolean isComplete() {
    return manifest.files().stream().allMatch(this::isFinished);
  }

  /** Renames a verified and fsynced partial file to its final name. */
  void finish(ManifestFile file) throws IOException {
    Files.move(partial(file), finished(file), StandardCopyOption.ATOMIC_MOVE);
  }

  /**
   * Returns how many bytes of the snapshot have already been downloaded, including partial files.
   */
  long presentBytes() throws IOException {
    long present = 0;
    for (ManifestFile file : manifest.files()) {
      if (isFinished(file)) {
        present += file.sizeBytes();
      } else if (Files.exists(partial(file))) {
        present += Math.min(Files.size(partial(file)), file.sizeBytes());
      }
    }
    return present;
  }

  /**
   * Moves matching files, complete or partial, from an older staging directory into this one.
   * Consecutive snapshots of a node share most of their RocksDB SST files.
   */
  void adopt(StagingDirectory older) throws IOException {
    Predicate<ManifestFile> wanted =
        file -> !isFinished(file) && older.manifest.files().contains(file);
    for (ManifestFile file : manifest.files().stream().filter(wanted).toList()) {
      if (older.isFinished(file)) {
        Files.move(older.finished(file), finished(file), StandardCopyOption.ATOMIC_MOVE);
      } else if (Files.exists(older.partial(file))) {
        Files.move(
            older.partial(file),
            partial(file),
            StandardCopyOption.ATOMIC_MOVE,
            StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  /**
   * Fsyncs the directory so that the renames are durable, and returns the staged snapshot. All
   * files must be complete.
   */
  StagedSnapshot complete() throws IOException {
    DurableFiles.sync(root.resolve("files"));
    return new StagedSnapshot(root.resolve("files"), header.groupId(), manifest);
  }
}
